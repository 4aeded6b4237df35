package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"weir/configs"
	"weir/topology/retry"
	"weir/topology/rulebook"
	"weir/views/api"
)

// How long commands wait for the view server's check of the rules.
const (
	listNoiseWithin = 3 * time.Second
	tuneNoiseWithin = 90 * time.Second
)

var errCheckingNoise = errors.New("the view server is still trying the rules on your orders; retry in a minute")

func newRulesTune(sys system) *cobra.Command {
	var by signature
	const use = "tune ID…"
	c := rulesCommand(sys, use, &cobra.Command{
		Short: "Apply the proposed threshold to a rule that matches too many orders",
		Long: `Raises a built-in rule's threshold to the value that weir rules list proposes. The view server
(--server) works that out from your newest orders. weir rules rollback undoes the change.`,
		Example:     "  weir rules tune velocity_card",
		Args:        wanted(rulebook.Rules, use, 1),
		Annotations: map[string]string{moreKeys: "tune"},
	}, func(ctx context.Context, a *app, ids []string) error {
		rules, book, err := a.readRules(ctx)
		if err != nil {
			return err
		}
		next, err := book.Edited(ids, func(r rulebook.Rule) (string, error) {
			served, err := a.askForNoise(ctx, tuneNoiseWithin, r.ID)
			if err != nil {
				return "", err
			}
			n := served[r.ID].Noise
			if n == nil || n.Proposal == nil {
				return "", fmt.Errorf("no threshold is proposed for %s; see `weir rules list`", r.ID)
			}
			if served[r.ID].Text != r.YAML {
				return "", fmt.Errorf("the view server shows another definition of %s; check that --server is the same "+
					"installation, and that your token may see personal data", r.ID)
			}
			_, err = fmt.Fprintf(a.out, "%s: %s %s, was %s\n", r.ID, n.Proposal.Condition, n.Proposal.To, n.Proposal.From)
			return n.Proposal.YAML, err
		})
		if err != nil {
			return err
		}
		by.comment = cmp.Or(by.comment, "apply the proposed threshold")
		return a.writeBook(ctx, rules, book, next, by)
	})
	by.flags(c, rulebook.Rules)
	return c
}

// askForNoise returns the view server's rules by id. It waits for a check in progress, unless the wanted rule has a
// notice already.
func (a *app) askForNoise(ctx context.Context, within time.Duration, wanted string) (map[string]api.Rule, error) {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	var served map[string]api.Rule
	for {
		body, err := a.getFromServer(ctx, "/v1/rules", "or pass its address with --server")
		if err != nil && served != nil && ctx.Err() != nil {
			return served, errCheckingNoise
		} else if err != nil {
			return nil, err
		}
		var all api.Rules
		if err := json.Unmarshal(body, &all); err != nil {
			return nil, fmt.Errorf("invalid response: %w; check that the server runs the same version of weir", err)
		}
		served = map[string]api.Rule{}
		for _, r := range all.Rules {
			served[r.ID] = r
		}
		if !all.CheckingNoise || served[wanted].Noise != nil {
			return served, nil
		}
		retry.Pause(ctx, 250*time.Millisecond)
	}
}

// addNoise adds the view server's notices to the rules. The list works without a server. With other brokers than the
// default, the default server may belong to another installation, so it isn't asked.
func (a *app) addNoise(ctx context.Context, list *api.Rules) {
	isNamed := a.Origin("inspect.server").Place != configs.Default
	if !isNamed && !slices.Equal(a.Kafka.Brokers, []string{configs.DefaultText("kafka.brokers")}) {
		return
	}
	served, err := a.askForNoise(ctx, listNoiseWithin, "")
	if list.CheckingNoise = errors.Is(err, errCheckingNoise); list.CheckingNoise || err != nil && isNamed {
		a.log.Warn("cannot tell yet which rules match too many orders", "error", err)
	}
	for i, r := range list.Rules {
		if served[r.ID].Version == r.Version {
			list.Rules[i].Noise = served[r.ID].Noise
		}
	}
}

func (a *app) printNoise(list api.Rules) {
	for _, r := range list.Rules {
		if r.Noise == nil {
			continue
		}
		fmt.Fprintf(a.out, "\n%s matches too many orders.\n  %s\n", r.ID, strings.ReplaceAll(r.Noise.Text, ". ", ".\n  "))
		if r.Noise.Proposal != nil {
			fmt.Fprintf(a.out, "  To apply that, run `weir rules tune %s`.\n", r.ID)
		}
	}
}
