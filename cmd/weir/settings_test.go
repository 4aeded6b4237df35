package main

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"weir/configs"
)

const settingsPage = "../../docs/settings.md"

const settingsIntro = `# Settings

` + "`weir config KEY` explains a setting. `weir config`" + ` prints all values and where each comes from; its output is a valid
configuration file. For commands and their flags, see ` + "`weir --help` and `weir COMMAND --help`" + `.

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
	page := settingsIntro + settingTables()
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
	for _, part := range parts {
		fmt.Fprintf(&b, "\n## %s\n\n| key | default | description | flag |\n|---|---|---|---|\n", part)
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

// cell escapes text for a Markdown table cell.
func cell(text string) string {
	return strings.ReplaceAll(strings.ReplaceAll(text, "|", `\|`), "\n", " ")
}
