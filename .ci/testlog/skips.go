package main

import (
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// skips counts the skipped tests by reason.
type skips map[string]int

var logPrefix = regexp.MustCompile(`^\s*\w+\.go:\d+: (SKIP(PED)?: )?`)

// add counts a skipped test. Its reason is the first line that it logged; later ones come from cleanups.
func (s skips) add(output []string) {
	reason := "no reason given"
	if i := slices.IndexFunc(output, logPrefix.MatchString); i >= 0 {
		reason = strings.TrimSpace(logPrefix.ReplaceAllString(output[i], ""))
	}
	s[reason]++
}

// print writes one line for each reason, and returns the number of skipped tests.
func (s skips) print(w io.Writer) (total int) {
	if len(s) > 0 {
		fmt.Fprintln(w, "\ntests that didn't run here:")
	}
	for _, reason := range slices.Sorted(maps.Keys(s)) {
		fmt.Fprintf(w, "  %3d  %s\n", s[reason], reason)
		total += s[reason]
	}
	return total
}
