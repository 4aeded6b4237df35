package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"weir/topology/access"
	"weir/topology/window"
	"weir/views/api"
	"weir/views/tokens"
)

const never = "never"

func newTokens(sys system) *cobra.Command {
	list := below(sys, "tokens", "list", &cobra.Command{
		Short:   "List all tokens, without their secrets",
		Example: "  weir tokens list\n  weir tokens list --format json",
		Args:    cobra.NoArgs,
	}, listTokens)
	var flags struct{ role, expires, file string }
	create := below(sys, "tokens", "create NAME", &cobra.Command{
		Short: "Create a token and print its secret",
		Long: long(`Creates a token and prints its secret. weir stores only a hash, so the secret can't be shown again.
All view servers accept the token within a second.`,
			`Name it after the program or person that uses it. Changes made with the token are recorded under
this name.`),
		Example: `  weir tokens create prometheus --role viewer --expires never --file /etc/prometheus/weir-token
  curl -H "Authorization: Bearer $TOKEN" http://127.0.0.1:8080/v1/metrics`,
		Args: oneName("weir tokens create NAME --role viewer"),
	}, func(ctx context.Context, a *app, args []string) error {
		return createToken(ctx, a, args[0], flags.role, flags.expires, flags.file)
	})
	create.Flags().StringVar(&flags.role, "role", "", "role of the token")
	create.Flags().StringVar(&flags.expires, "expires", "90d", "lifetime of the token, such as 12h or 90d, or never")
	create.Flags().StringVar(&flags.file, "file", "",
		"write the secret to this file instead of printing it; does nothing if the file already has a valid token")
	offerChoices(create, create.Flags().Lookup("role"), access.TokenRoleNames())
	revoke := below(sys, "tokens", "revoke ID", &cobra.Command{
		Short: "Revoke a token",
		Long: `Revokes a token. All view servers reject it within a second, and close its live connections within
five seconds.`,
		Example: "  weir tokens list\n  weir tokens revoke k3vq7xw2pd",
		Args:    oneName("weir tokens revoke ID"),
	}, revokeToken)
	return parent(&cobra.Command{
		Use:   "tokens",
		Short: "Create, list and revoke API tokens",
		Long: long(`Creates, lists and revokes API tokens. Programs use them for the HTTP API, and people can use them
to sign in to the dashboard.`,
			`Tokens are stored in Kafka, so these commands need access to the cluster. View servers ask for a
token only if sign-in is required (access.sign_in).`),
	}, create, list, revoke)
}

// oneName returns a validator that requires exactly one argument.
func oneName(use string) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		if len(args) != 1 {
			return &usageError{errors.New("missing or extra argument; usage: " + use)}
		}
		return nil
	}
}

// openTokens loads the API tokens from Kafka.
func (a *app) openTokens(ctx context.Context) (*tokens.Book, error) {
	if _, err := a.probe(ctx); err != nil {
		return nil, err
	}
	book := tokens.Open(a.Kafka, a.TokensTopic(), a.log)
	return book, book.Load(ctx)
}

func createToken(ctx context.Context, a *app, name, roleName, expires, file string) error {
	role, err := access.ParseRole(roleName)
	if err != nil {
		return &usageError{fmt.Errorf("--role: %w", err)}
	}
	now, ends := time.Now(), time.Time{}
	if expires != never {
		valid, err := window.ParseDuration(expires)
		if err != nil || valid <= 0 {
			return &usageError{fmt.Errorf("--expires: invalid duration %q (examples: 12h, 90d, never)", expires)}
		}
		ends = now.Add(valid)
	}
	t, secret, err := access.NewToken(name, role, (&signature{}).by(a.environ), ends, now)
	if err != nil {
		return err
	}
	book, err := a.openTokens(ctx)
	if err != nil {
		return err
	}
	if file != "" {
		has, err := os.ReadFile(file)
		if who, refused := book.Identify(strings.TrimSpace(string(has)), now); err == nil && refused == nil {
			_, err := fmt.Fprintf(a.err, "%s already has a valid token for %s (%s)\n", file, who.Name, who.Role)
			return err
		}
		if err := os.WriteFile(file, []byte(secret+"\n"), 0o640); err != nil { // group-readable for the token's user
			return err
		}
	}
	if err := book.Create(ctx, t); err != nil {
		return err
	}
	a.auditCommand(ctx, true, access.Deed{Action: "create-token", About: "token:" + t.ID,
		Detail: t.Name + ", " + t.Role.String()})
	if file != "" {
		_, err := fmt.Fprintf(a.err, "token for %s (%s) written to %s\n", t.Name, t.Role, file)
		return err
	}
	if a.Output.Format == "json" {
		return printJSON(a, struct {
			api.TokenInfo
			Token string `json:"token"`
		}{api.DescribeToken(t), secret})
	}
	fmt.Fprintf(a.err, "token for %s (%s), valid until %s; it won't be shown again:\n", t.Name, t.Role,
		untilText(t.Expires))
	_, err = fmt.Fprintln(a.out, secret)
	return err
}

func untilText(at time.Time) string {
	if at.IsZero() {
		return "revoked"
	}
	return at.Local().Format("2006-01-02 15:04")
}

func listTokens(ctx context.Context, a *app, _ []string) error {
	book, err := a.openTokens(ctx)
	if err != nil {
		return err
	}
	all := book.List()
	if a.Output.Format == "json" {
		out := make([]api.TokenInfo, len(all))
		for i, t := range all {
			out[i] = api.DescribeToken(t)
		}
		return printJSON(a, out)
	}
	if len(all) == 0 {
		_, err := fmt.Fprintln(a.out, "no tokens yet; create one with: weir tokens create NAME --role viewer")
		return err
	}
	w := aligned(a.out)
	fmt.Fprintln(w, "ID\tNAME\tROLE\tVALID UNTIL\tCREATED\tBY")
	for _, t := range all {
		by, created := changedBy(t.By, t.Created)
		until := untilText(t.Expires)
		if !t.Expires.IsZero() && t.Expires.Before(time.Now()) {
			until = "expired " + until
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\n", t.ID, t.Name, t.Role, until, created, by)
	}
	return w.Flush()
}

func revokeToken(ctx context.Context, a *app, args []string) error {
	book, err := a.openTokens(ctx)
	if err != nil {
		return err
	}
	for _, t := range book.List() {
		if t.ID != args[0] {
			continue
		}
		if err := book.Revoke(ctx, t.ID); err != nil {
			return err
		}
		a.auditCommand(ctx, true, access.Deed{Action: "revoke-token", About: "token:" + t.ID, Detail: t.Name})
		_, err := fmt.Fprintf(a.out, "revoked the token for %s\n", t.Name)
		return err
	}
	return fmt.Errorf("unknown token id %q; see `weir tokens list`", args[0])
}
