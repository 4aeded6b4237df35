package main

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"weir/cmd/weir/internal/provision"
	"weir/configs"
	"weir/topology/client"
)

func newACLs(sys system) *cobra.Command {
	var user string
	c := below(sys, "topics", "acls [process|serve|topics|replay|forget|sink|backup|repartition]...", &cobra.Command{
		Short: "Print the minimum Kafka ACLs that weir needs",
		Long: long(`Prints the minimum ACLs that weir needs with this configuration. By default it covers weir process,
weir serve and weir topics --ensure; pass command names to choose others. replay also covers weir
generate. Each command gets its own Kafka user, unless you pass --user.`,
			`The formats are text (kafka-acls.sh commands), strimzi (KafkaUser resources), terraform (for the
provider Mongey/kafka) and json. If Kafka is reachable, weir checks which source topics need an
intake group; otherwise it relies on the settings.`),
		Example: `  weir topics acls --config weir.yaml
  weir topics acls process --user fraud --format strimzi`,
		ValidArgs: []string{configs.ACLsOfTopics, configs.ACLsOfProcess, configs.ACLsOfServe, configs.ACLsOfReplay,
			configs.ACLsOfForget, configs.ACLsOfSink, configs.ACLsOfBackup, configs.ACLsOfRepartition},
		Args: cobra.OnlyValidArgs,
	}, func(ctx context.Context, a *app, commands []string) error {
		if len(commands) == 0 {
			commands = []string{configs.ACLsOfTopics, configs.ACLsOfProcess, configs.ACLsOfServe}
		}
		a.detectIntake(ctx)
		if a.declares() {
			a.assumeSignIn()
		}
		users, err := provision.Users(&a.Config, commands, user)
		if err != nil {
			return err
		}
		if a.Output.Format == "json" {
			return printJSON(a, users)
		}
		provision.WriteACLs(a.out, &a.Config, users)
		return nil
	})
	c.Flags().StringVar(&user, "user", "",
		"use one Kafka user for all commands (default: weir-process, weir-serve, weir-topics)")
	return c
}

// declares reports whether the output format is for a tool that creates topics and users: Strimzi or Terraform.
func (a *app) declares() bool { return a.Output.Format == "strimzi" || a.Output.Format == "terraform" }

// assumeSignIn makes generated files always include the topics and ACLs for sign-in. A container may enable sign-in
// with an environment variable that this command can't see, and Strimzi and Terraform delete whatever a file omits.
func (a *app) assumeSignIn() { a.Access.SignIn = true }

// optionalQueryWithin is the timeout for Kafka queries that a command can do without.
const optionalQueryWithin = 5 * time.Second

// detectIntake determines which sources have an intake group. If Kafka is unreachable or denies access, it falls back
// to the settings.
func (a *app) detectIntake(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, optionalQueryWithin)
	defer cancel()
	defer func() { a.Forwards = true }() // always include weir-forwarded, so that it can be added
	_, err := a.probe(ctx)
	if err == nil {
		err = a.chooseIntake(ctx)
	}
	if err == nil {
		return
	}
	a.log.Warn("cannot check which source topics need an intake group; relying on the settings", "error", err)
	_ = a.assumeIntake(a.Aliases.Use == string(configs.IntakeAlways)) // a.ACLs reports invalid sources later
}

// reportACLs checks in the background which ACLs the command is missing, and logs the shell commands that add them.
// Startup continues either way.
func (a *app) reportACLs(parts *stages, command string) error {
	needs, err := a.ACLs(command)
	if err != nil {
		return err
	}
	parts.start("ACL check", func(ctx context.Context) error {
		missing, err := a.missingACLs(ctx, needs)
		if err != nil && ctx.Err() == nil {
			a.log.Warn("cannot check this user's ACLs", "error", err)
		}
		for _, line := range missing {
			a.log.Error("missing Kafka ACL; parts of weir won't work until you add it", "command", line)
		}
		return nil
	})
	return nil
}

// withACLs extends a startup error with the shell commands that add the missing ACLs, if there are any.
func (a *app) withACLs(ctx context.Context, command string, err error) error {
	needs, wrong := a.ACLs(command)
	if wrong != nil {
		return err
	}
	missing, wrong := a.missingACLs(ctx, needs)
	if wrong != nil || len(missing) == 0 {
		return err
	}
	return errors.Join(err, errors.New("this Kafka user is missing ACLs; an administrator can add them:\n  "+
		strings.Join(missing, "\n  ")))
}

// missingACLs returns the shell commands that grant any required ACLs that the current Kafka user lacks.
func (a *app) missingACLs(ctx context.Context, needs []client.ACL) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, optionalQueryWithin)
	defer cancel()
	return provision.MissingACLs(ctx, a.Kafka, needs)
}

var shellWord = provision.ShellWord
