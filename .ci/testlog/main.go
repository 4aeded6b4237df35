// Command testlog reads `go test -json` and prints what a person wants to see: one line for each package, everything of
// a test that failed, and at the end the slowest tests, what was skipped and why, and data races. Its exit status is 1
// where anything failed, or if a test was left to a tier that wouldn't run it.
//
//	testlog TIER         summarize a run of that tier
//	testlog -list TIER   print the package and name of each test that is marked for it
package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"
)

type event struct {
	Action      string
	Package     string
	ImportPath  string
	Test        string
	Output      string
	Elapsed     float64 // seconds
	FailedBuild string
}

// stillRunning is in the line that datadriven logs every 10 s. Those lines would bury the reason for a timeout.
const stillRunning = ": still running after "

// leftTo matches the message with which package tier skips a test.
var leftTo = regexp.MustCompile("left to `make ([\\w-]+)`")

const (
	maxLine  = 16 << 20
	maxSlow  = 10 // tests in the list of the slowest
	slowFrom = 2  // seconds
	maxRaces = 3  // reports; one race is often seen many times
	excerpt  = 6  // lines from each end of a failure that the summary repeats

	raceBegins = "WARNING: DATA RACE"
	raceEnds   = "=================="
)

type log struct {
	out            io.Writer
	tier           string
	callers        callers
	failures       map[string][]string // output, by the command that repeats the failure
	began          time.Time
	pending        map[string][]string // output of a test that is still running, or of a package
	running        map[string]bool     // packages
	slow           []event             // tests, without their subtests
	skips          skips
	passed, failed int
	packages       int
	failedPackages []string

	// Reports of the race detector. A race fails every test that runs then, but its report stands in the output of one,
	// which may have passed.
	races  []*strings.Builder
	racing map[string]*strings.Builder // the report that a package is in the middle of
}

func newLog(out io.Writer, tier string, c callers) *log {
	return &log{out: out, tier: tier, callers: c, began: time.Now(), failures: map[string][]string{},
		pending: map[string][]string{}, running: map[string]bool{}, racing: map[string]*strings.Builder{},
		skips: skips{}}
}

func main() {
	list := flag.Bool("list", false, "list the tier's tests")
	flag.Parse()
	tier := cmp.Or(flag.Arg(0), "test")
	c, err := readCallers(os.DirFS("."))
	if err != nil {
		fmt.Fprintln(os.Stderr, "testlog:", err)
		os.Exit(1)
	}
	if *list {
		for _, test := range c.testsOf(tier) {
			fmt.Println(test.pkg, test.name)
		}
		return
	}
	l := newLog(os.Stdout, tier, c)
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, maxLine)
	for lines.Scan() {
		var e event
		if json.Unmarshal(lines.Bytes(), &e) != nil {
			fmt.Fprintln(l.out, lines.Text()) // go itself has something to say
			continue
		}
		l.see(e)
	}
	if err := lines.Err(); err != nil {
		fmt.Fprintln(os.Stderr, "testlog:", err)
		os.Exit(1)
	}
	os.Exit(l.summary())
}

func (l *log) see(e event) {
	key := e.Package + " " + e.Test
	switch e.Action {
	case "start":
		l.running[e.Package] = true
	case "output":
		if strings.Contains(e.Output, stillRunning) {
			return
		}
		l.pending[key] = append(l.pending[key], e.Output)
		l.race(e)
	case "build-output":
		fmt.Fprint(l.out, e.Output)
	case "build-fail":
		l.failed++
	case "pass", "skip", "fail":
		output := l.pending[key]
		delete(l.pending, key)
		if e.Test == "" {
			l.pkg(e, output)
			return
		}
		l.test(e, output)
	}
}

func (l *log) race(e event) {
	if strings.HasPrefix(e.Output, raceBegins) {
		l.racing[e.Package] = new(strings.Builder)
		l.races = append(l.races, l.racing[e.Package])
	}
	report := l.racing[e.Package]
	if report == nil {
		return
	}
	report.WriteString(e.Output)
	if strings.HasPrefix(e.Output, raceEnds) {
		delete(l.racing, e.Package)
	}
}

func (l *log) test(e event, output []string) {
	if e.Elapsed >= slowFrom && !strings.Contains(e.Test, "/") {
		l.slow = append(l.slow, e)
	}
	parent, _, _ := strings.Cut(e.Test, "/")
	if e.Action == "skip" {
		m := leftTo.FindStringSubmatch(strings.Join(output, ""))
		if m != nil && !slices.Contains(l.callers.testsOf(m[1]), symbol{e.Package, parent}) {
			e.Action = "fail"
			output = []string{"`make " + m[1] + "` doesn't find this test; call the mark in " + parent + " itself\n"}
		}
	}
	switch e.Action {
	case "pass":
		l.passed++
	case "fail":
		l.failed++
		command := l.repeat(e.Package) + " RUN=" + parent
		l.failures[command] = append(l.failures[command], output...)
		fmt.Fprintf(l.out, "FAIL  %s %s\n%s", e.Package, e.Test, strings.Join(output, ""))
	case "skip":
		l.skips.add(output)
	}
}

// repeat returns the command that runs one package of this tier.
func (l *log) repeat(pkg string) string {
	return "make " + l.tier + " PKGS=./" + strings.TrimPrefix(pkg, module)
}

func (l *log) pkg(e event, output []string) {
	l.packages++
	delete(l.running, e.Package)
	switch e.Action {
	case "fail":
		l.failedPackages = append(l.failedPackages, e.Package)
		for _, key := range slices.Sorted(maps.Keys(l.pending)) { // tests that the process died in have no end
			if strings.HasPrefix(key, e.Package+" ") {
				output = append(output, l.pending[key]...)
				delete(l.pending, key)
			}
		}
		fmt.Fprintf(l.out, "FAIL  %s (%.1f s)\n%s", e.Package, e.Elapsed, strings.Join(output, ""))
		for command := range l.failures {
			if strings.HasPrefix(command, l.repeat(e.Package)+" ") {
				return // a test explains the failure
			}
		}
		l.failures[l.repeat(e.Package)] = output
	case "pass":
		took := fmt.Sprintf("%.1f s", e.Elapsed)
		if len(output) > 0 && strings.Contains(output[len(output)-1], "(cached)") {
			took = "cached"
		}
		fmt.Fprintf(l.out, "ok    %s (%s)\n", e.Package, took)
	}
}

func (l *log) summary() int {
	for _, name := range slices.Sorted(maps.Keys(l.running)) { // go itself was killed
		l.pkg(event{Action: "fail", Package: name}, []string{"its results end in the middle\n"})
	}
	if len(l.slow) > 0 {
		slices.SortFunc(l.slow, func(a, b event) int { return cmp.Compare(b.Elapsed, a.Elapsed) })
		fmt.Fprintln(l.out, "\nslowest tests:")
		for _, e := range l.slow[:min(len(l.slow), maxSlow)] {
			fmt.Fprintf(l.out, "  %5.1f s  %s %s\n", e.Elapsed, e.Package, e.Test)
		}
	}
	skipped := l.skips.print(l.out)
	for _, report := range l.races[:min(len(l.races), maxRaces)] {
		fmt.Fprintf(l.out, "\n%s", report)
	}
	for _, command := range slices.Sorted(maps.Keys(l.failures)) {
		lines := slices.DeleteFunc(l.failures[command], func(s string) bool { return strings.HasPrefix(s, "=== ") })
		if len(lines) > 2*excerpt {
			lines = slices.Replace(lines, excerpt, len(lines)-excerpt, "    … (complete output above)\n")
		}
		fmt.Fprintf(l.out, "\n%srepeat with: %s\n", strings.Join(lines, ""), command)
	}
	fmt.Fprintf(l.out, "\n%d tests passed, %d failed, %d skipped, in %d packages and %.0f s\n",
		l.passed, l.failed, skipped, l.packages, time.Since(l.began).Seconds())
	if l.failed > 0 || len(l.failedPackages) > 0 || l.packages == 0 {
		fmt.Fprintln(l.out, "FAILED", strings.Join(l.failedPackages, " "))
		return 1
	}
	return 0
}
