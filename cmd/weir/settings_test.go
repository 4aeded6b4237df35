package main

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"weir/configs"
)

const settingsPage = "../../docs/settings.md"

const settingsIntro = `# Settings and commands

` + "`weir COMMAND --help`" + ` explains a command with examples, ` + "`weir config KEY`" + ` a setting. ` + "`weir config`" + ` prints all
values and where each comes from; its output is a valid configuration file.

weir reads settings from these places. Later ones win:

1. the defaults below
2. the configuration file: ` + "`--config FILE`, `$WEIR_CONFIG`, or `weir.yaml`" + ` in the current folder
3. environment variables: ` + "`kafka.sasl.username` is `WEIR_KAFKA_SASL_USERNAME`" + `
4. flags

The shop's calendar and money, notifications and providers' secrets can also be [set in the dashboard](setup.md), unless
one of the last three sets them.

Unknown keys are errors. Durations look like ` + "`30s`, `12h`, `180d` or `3y`, sizes like `64MiB`" + `.

This page is generated from the code: ` + "`make rewrite`" + ` updates it.
`

func TestSettingsPageMatchesTheCode(t *testing.T) {
	root := newRoot(system{in: strings.NewReader(""), out: io.Discard, err: io.Discard})
	page := settingsIntro + commandTable(root) + settingTables() + flagTable(root)
	if *rewrite {
		if err := os.WriteFile(settingsPage, []byte(page), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	stored, err := os.ReadFile(settingsPage)
	if err != nil {
		t.Fatal(err)
	}
	if string(stored) != page {
		t.Errorf("docs/settings.md is out of date; run go test ./cmd/weir -run SettingsPage -rewrite and commit it")
	}
}

func commandTable(root *cobra.Command) string {
	var b strings.Builder
	b.WriteString("\n## Commands\n\n| command | description |\n|---|---|\n")
	eachCommand(root, func(c *cobra.Command) {
		use := strings.TrimSuffix(c.UseLine(), " [flags]")
		fmt.Fprintf(&b, "| `%s` | %s |\n", cell(use), cell(c.Short))
	})
	return b.String()
}

// settingTables formats one table per section of the configuration file, plus one for the top-level keys.
func settingTables() string {
	var parts []string
	keys := map[string][]configs.Key{}
	for _, k := range configs.Keys() {
		part, _, nested := strings.Cut(k.Path, ".")
		if !nested {
			part = "general"
		}
		if keys[part] == nil {
			parts = append(parts, part)
		}
		keys[part] = append(keys[part], k)
	}
	var b strings.Builder
	b.WriteString("\n## Settings\n")
	for _, part := range parts {
		fmt.Fprintf(&b, "\n### %s\n\n| key | default | description | flag |\n|---|---|---|---|\n", part)
		for _, k := range keys[part] {
			help := k.Help
			if choices := k.Choices(); len(choices) > 0 {
				help += ": " + strings.Join(choices, ", ")
			}
			initial, flag := "", ""
			if text := configs.DefaultText(k.Path); text != "" {
				initial = "`" + text + "`"
			}
			if k.Flag != "" {
				flag = fmt.Sprintf("`--%s` (%s)", k.Flag, strings.Join(k.On, ", "))
			}
			fmt.Fprintf(&b, "| `%s` | %s | %s | %s |\n", k.Path, cell(initial), cell(help), cell(flag))
		}
	}
	return b.String()
}

// flagTable formats a table of the flags that have no matching setting.
func flagTable(root *cobra.Command) string {
	var b strings.Builder
	b.WriteString("\n## Further flags\n\nThese flags are not settings: they exist only on the command line.\n\n| command | flag | description |\n|---|---|---|\n")
	eachCommand(root, func(c *cobra.Command) {
		c.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if _, isSetting := f.Value.(*keyFlag); !isSetting && f.Name != "help" && !f.Hidden {
				fmt.Fprintf(&b, "| `%s` | `--%s` | %s |\n", c.CommandPath(), f.Name, cell(f.Usage))
			}
		})
	})
	return b.String()
}

// eachCommand visits the subcommands of c, parents first. It skips hidden commands and cobra's built-in ones.
func eachCommand(c *cobra.Command, visit func(*cobra.Command)) {
	if c.HasParent() {
		visit(c)
	}
	for _, child := range c.Commands() {
		if !child.Hidden && !slices.Contains([]string{"help", "completion"}, child.Name()) {
			eachCommand(child, visit)
		}
	}
}

// cell escapes text for a Markdown table cell.
func cell(text string) string {
	return strings.ReplaceAll(strings.ReplaceAll(text, "|", `\|`), "\n", " ")
}
