package main

import (
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"weir/configs"
	"weir/topology/event"
	"weir/topology/metric"
	"weir/topology/rule"
	"weir/views/monitors"
	"weir/views/query"
)

// manual returns the text of README.md and of each page in docs, by path from the top folder.
func manual(t *testing.T) map[string]string {
	t.Helper()
	files, err := filepath.Glob("../../docs/*.md")
	if err != nil || len(files) < 10 {
		t.Fatal(files, err)
	}
	pages := map[string]string{}
	for _, file := range append(files, "../../README.md") {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		pages[strings.TrimPrefix(filepath.ToSlash(file), "../../")] = string(text)
	}
	return pages
}

var codeBlock = regexp.MustCompile("(?ms)^```(\\w*)\n(.*?)^```$")

func TestExamplesInTheManualLoad(t *testing.T) {
	checked := map[string]int{}
	for page, text := range manual(t) {
		for _, block := range codeBlock.FindAllStringSubmatch(text, -1) {
			kind, err := loadExample(t, page, block[1], block[2])
			checked[kind]++
			if err != nil {
				t.Errorf("%s: %v\n%s", page, err, block[2])
			}
		}
	}
	for kind, minimum := range map[string]int{"events": 1, "metrics": 1, "rules": 1, "configuration": 3} {
		if checked[kind] < minimum {
			t.Errorf("found %d examples of %s, want at least %d", checked[kind], kind, minimum)
		}
	}
}

// loadExample reads an example the way weir reads it in production, and says what kind it is.
func loadExample(t *testing.T, page, language, text string) (kind string, err error) {
	t.Helper()
	switch {
	case page == "docs/contributing.md": // package preset tests its YAML
	case language == "json":
		for d := json.NewDecoder(strings.NewReader(text)); ; {
			var record json.RawMessage
			if err := d.Decode(&record); err == io.EOF {
				return "events", nil
			} else if err != nil {
				return "events", err
			}
			if _, err := event.Canonical().ByReference().Parse(record, 0); err != nil {
				return "events", err
			}
		}
	case language == "yaml" && strings.Contains(text, "\nmetrics:"):
		_, err = metric.Load(page, []byte(text))
		return "metrics", err
	case language == "yaml" && (strings.Contains(text, "\nrules:") || strings.HasPrefix(text, "rules:\n  - ")):
		d, err := rule.Parse(page, []byte(text))
		if err == nil {
			_, err = rule.Compile(d)
		}
		return "rules", err
	case language == "yaml" && strings.HasPrefix(text, "monitors:\n  - "):
		builtIn, err := configs.EmbeddedMetrics(configs.MetricsDefault)
		if err != nil {
			t.Fatal(err)
		}
		set, err := metric.Load("built-in", builtIn)
		if err == nil {
			_, err = monitors.ParseFiles(query.NewCatalogue(set), []string{page},
				func(string) ([]byte, error) { return []byte(text), nil })
		}
		return "monitors", err
	case language == "yaml":
		file := filepath.Join(t.TempDir(), "weir.yaml")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err = configs.Load(configs.Sourced{File: file})
		return "configuration", err
	}
	return "other", nil
}

// Every command line in the manual names commands, flags and make targets that exist.
func TestCommandsInTheManualExist(t *testing.T) {
	makefile, err := os.ReadFile("../../Makefile")
	if err != nil {
		t.Fatal(err)
	}
	root := newRoot(system{in: strings.NewReader(""), out: io.Discard, err: io.Discard})
	found := 0
	for page, text := range manual(t) {
		for _, line := range commandLines(text) {
			words := strings.Fields(line)
			if words[0] == "make" {
				if !regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(words[1]) + `:`).Match(makefile) {
					t.Errorf("%s: %q: no such target", page, line)
				}
				continue
			}
			found++
			command, rest, err := root.Find(words[1:])
			if err != nil || command.HasSubCommands() && len(rest) > 0 && !strings.HasPrefix(rest[0], "-") {
				t.Errorf("%s: %q: no such command: %v", page, line, err)
				continue
			}
			for _, word := range rest {
				if name, isFlag := strings.CutPrefix(word, "--"); isFlag && name != "help" && !hasFlag(command, name) {
					t.Errorf("%s: %q: weir %s has no %s", page, line, command.Name(), word)
				}
			}
		}
	}
	if found < 50 {
		t.Errorf("found only %d command lines", found)
	}
}

func hasFlag(c *cobra.Command, name string) bool {
	name, _, _ = strings.Cut(name, "=")
	return c.Flags().Lookup(name) != nil || c.InheritedFlags().Lookup(name) != nil
}

// commandLines finds calls of weir and make, in blocks and in running text, without their comments.
func commandLines(text string) (lines []string) {
	call := `(?:weir|make) [a-z]`
	for _, block := range codeBlock.FindAllStringSubmatch(text, -1) {
		if block[1] == "" || block[1] == "sh" {
			lines = append(lines, regexp.MustCompile(`(?m)^`+call+`[^#\n]*`).FindAllString(block[2], -1)...)
		}
	}
	for _, code := range regexp.MustCompile("`("+call+"[^`\n]*)`").FindAllStringSubmatch(codeBlock.ReplaceAllString(text, ""), -1) {
		lines = append(lines, code[1])
	}
	return lines
}

// Readers paste whole blocks into a shell: neither a prompt nor output belongs there.
func TestCommandsInTheManualCanBePasted(t *testing.T) {
	prompt := regexp.MustCompile(`(?m)^[$%] .*`)
	call := regexp.MustCompile(`^(weir|make|curl|go run|kcat) `)
	output := regexp.MustCompile(`(?m)^[{\[].*`)
	for page, text := range manual(t) {
		for _, block := range codeBlock.FindAllStringSubmatch(text, -1) {
			if line := prompt.FindString(block[2]); line != "" {
				t.Errorf("%s: leave out the prompt: %s", page, line)
			}
			if line := output.FindString(block[2]); line != "" && call.MatchString(block[2]) {
				t.Errorf("%s: output belongs in a block of its own: %s", page, line)
			}
		}
	}
}

func TestLinksInTheManualResolve(t *testing.T) {
	pages := manual(t)
	anchors := map[string]map[string]bool{}
	for page, text := range pages {
		anchors[page] = anchorsOf(text)
	}
	link := regexp.MustCompile(`\]\(([^)\s]+)\)`)
	for page, text := range pages {
		for _, m := range link.FindAllStringSubmatch(codeBlock.ReplaceAllString(text, ""), -1) {
			if strings.Contains(m[1], "://") {
				continue
			}
			target, anchor, _ := strings.Cut(m[1], "#")
			file := page
			if target != "" {
				file = filepath.ToSlash(filepath.Join(filepath.Dir(page), target))
			}
			if _, err := os.Stat(filepath.Join("../..", file)); err != nil {
				t.Errorf("%s links to %s: %v", page, m[1], err)
			}
			if anchor != "" && !anchors[file][anchor] {
				t.Errorf("%s links to %s, but %s has no such heading", page, m[1], file)
			}
		}
	}
	for page := range pages {
		if filepath.Base(page) != "README.md" && placeInContents(pages, page) < 0 {
			t.Errorf("docs/README.md does not list %s", page)
		}
	}
	if !strings.Contains(pages["README.md"], "](docs/README.md)") {
		t.Error("README.md does not link to docs/README.md")
	}
}

// placeInContents returns the offset of a page's row in docs/README.md, or -1 if it has none.
func placeInContents(pages map[string]string, page string) int {
	return strings.LastIndex(pages["docs/README.md"], "]("+filepath.Base(page)+") |")
}

// anchorsOf returns the anchors that GitHub gives to the headings of a page.
func anchorsOf(text string) map[string]bool {
	anchors := map[string]bool{}
	for _, heading := range regexp.MustCompile(`(?m)^#+ (.*)$`).FindAllStringSubmatch(codeBlock.ReplaceAllString(text, ""), -1) {
		plain := regexp.MustCompile(`[^\p{L}\p{N}_ -]`).ReplaceAllString(strings.ToLower(heading[1]), "")
		anchors[strings.ReplaceAll(plain, " ", "-")] = true
	}
	return anchors
}

// Folders and files in the manual exist, and files have what it names in them: `Step` in `processors/orders/step.go`.
func TestCodeInTheManualExists(t *testing.T) {
	place := regexp.MustCompile("`((?:cmd|configs|dashboard|processors|topology|views)/[\\w./-]+)`")
	named := regexp.MustCompile("((?:`\\w+`(?:,| and)? )+)in " + place.String())
	// The contributors' guide also names files that the reader is about to create.
	create := regexp.MustCompile(`[Cc]reate\s+` + place.String())
	places := 0
	for page, text := range manual(t) {
		if page == "docs/contributing.md" {
			text = create.ReplaceAllString(text, "")
		}
		for _, m := range place.FindAllStringSubmatch(text, -1) {
			places++
			if _, err := os.Stat("../../" + m[1]); err != nil {
				t.Errorf("%s: %v", page, err)
			}
		}
		for _, m := range named.FindAllStringSubmatch(text, -1) {
			source, err := os.ReadFile("../../" + m[2])
			for _, name := range regexp.MustCompile(`\w+`).FindAllString(strings.ReplaceAll(m[1], " and ", " "), -1) {
				declared := regexp.MustCompile(`(?m)^(func|export function|export const|function|var) .*\b` + name + `\b`)
				if err != nil || !declared.Match(source) {
					t.Errorf("%s: there is no %s in %s", page, name, m[2])
				}
			}
		}
	}
	if places < 10 {
		t.Errorf("found only %d places in the code", places)
	}
}

// declaredTests returns the names of all tests in the repository.
func declaredTests(t *testing.T) map[string]bool {
	t.Helper()
	tests := map[string]bool{}
	declared := regexp.MustCompile(`(?m)^func ((?:Test|Fuzz)\w+)\(`)
	for _, folder := range []string{"cmd", "configs", "dashboard", "processors", "topology", "views"} {
		err := filepath.WalkDir("../../"+folder, func(file string, d fs.DirEntry, err error) error {
			if err == nil && d.Name() == "node_modules" {
				return filepath.SkipDir
			}
			if err != nil || !strings.HasSuffix(file, "_test.go") {
				return err
			}
			source, err := os.ReadFile(file)
			for _, m := range declared.FindAllSubmatch(source, -1) {
				tests[string(m[1])] = true
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return tests
}

// The security checklist in testdata/asvs.md names a test for each claim of docs/security.md.
func TestTestsInTheManualExist(t *testing.T) {
	checklist, err := os.ReadFile("testdata/asvs.md")
	if err != nil {
		t.Fatal(err)
	}
	pages := manual(t)
	pages["testdata/asvs.md"] = string(checklist)
	tests, named := declaredTests(t), 0
	for page, text := range pages {
		for _, m := range regexp.MustCompile("`((?:Test|Fuzz)[A-Z]\\w+)`").FindAllStringSubmatch(text, -1) {
			if named++; !tests[m[1]] {
				t.Errorf("%s: there is no test %s", page, m[1])
			}
		}
	}
	if named < 30 {
		t.Errorf("found only %d tests in the manual", named)
	}
}

func TestLinesOfTheManualFitTheScreen(t *testing.T) {
	for page, text := range manual(t) {
		for i, line := range strings.Split(text, "\n") {
			if n := utf8.RuneCountInString(line); n > 120 && !strings.HasPrefix(line, "|") {
				t.Errorf("%s:%d has %d characters", page, i+1, n)
			}
		}
	}
}

// Whoever is paged searches the manual for the name of the alert, or for the log message.
func TestEachAlertHasARunbookAndAUnitTest(t *testing.T) {
	runbook := manual(t)["docs/runbook.md"]
	tests, err := os.ReadFile(filepath.Join(prometheusDir, "weir-rules.test.yml"))
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range alertingRules(t) {
		if r.Alert == "" {
			continue
		}
		if !strings.Contains(runbook, "\n### "+r.Alert+"\n") {
			t.Errorf("docs/runbook.md has no section on %s", r.Alert)
		}
		if link := "docs/runbook.md#" + strings.ToLower(r.Alert); r.Annotations["runbook"] != link {
			t.Errorf("%s: runbook is %q, want %q", r.Alert, r.Annotations["runbook"], link)
		}
		if !strings.Contains(string(tests), r.Alert) {
			t.Errorf("weir-rules.test.yml doesn't test %s", r.Alert)
		}
	}
}

func TestOperationsExplainsLogMessages(t *testing.T) {
	page := manual(t)["docs/operations.md"]
	_, section, _ := strings.Cut(page, "## Log messages")
	section, _, _ = strings.Cut(section, "\n## ")
	messages := regexp.MustCompile("(?m)^\\| `([^`]+)`").FindAllStringSubmatch(section, -1)
	if len(messages) < 5 {
		t.Fatalf("found only %d log messages", len(messages))
	}
	code := sourcesOf(t, "../../topology/engine") + sourcesOf(t, "../../views/panics")
	for _, m := range messages {
		if !strings.Contains(code, m[1]) {
			t.Errorf("docs/operations.md explains %q, which weir never logs", m[1])
		}
	}
}

func sourcesOf(t *testing.T, folder string) string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(folder, "*.go"))
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	var all strings.Builder
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		all.Write(text)
	}
	return all.String()
}

func TestMetricsPageListsTheBuiltInMetrics(t *testing.T) {
	page := manual(t)["docs/metrics.md"]
	declared, err := os.ReadFile("../../configs/metrics.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range regexp.MustCompile(`(?m)^  - name: (\w+)`).FindAllSubmatch(declared, -1) {
		if !regexp.MustCompile("(?m)^\\|[^|]*`" + string(m[1]) + "`").MatchString(page) {
			t.Errorf("docs/metrics.md does not list %s", m[1])
		}
	}
}

// The README's producer raises the alert that the README promises, and running it again changes nothing.
func TestProducerInTheReadmeRaisesAnAlert(t *testing.T) {
	longForm(t)
	t.Parallel()
	var program string
	for _, block := range codeBlock.FindAllStringSubmatch(manual(t)["README.md"], -1) {
		if block[1] == "go" {
			program = block[2]
		}
	}
	up := startUp(t, "")
	defer up.stop()
	file := filepath.Join(t.TempDir(), "producer.go")
	if err := os.WriteFile(file, []byte(strings.Replace(program, "127.0.0.1:9092", up.kafka, 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if out, err := exec.Command("go", "run", file).CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
	up.settled(12)
	var found struct {
		Alerts []struct{ Entity, Severity, Status string }
	}
	up.eventually("the promised alert is missing", func() string {
		up.must("/v1/alerts?entity=ip:203.0.113.9", &found)
		if len(found.Alerts) != 1 || found.Alerts[0].Severity != "critical" {
			return fmt.Sprint(found.Alerts)
		}
		return ""
	})
	if failed := up.answer("payments_failed", ""); slices.Collect(maps.Values(failed))[0].count != 5 {
		t.Errorf("payments_failed is %v after running the producer twice", failed)
	}
}
