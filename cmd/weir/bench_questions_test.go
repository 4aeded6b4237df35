package main

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"weir/internal/testkit/kafkatest"
)

func TestBenchAnswersQuestionsAsDuckDBDoes(t *testing.T) {
	python := kafkatest.Python(t, "duckdb")
	t.Parallel()
	r := weir(t, invocation{args: []string{"bench", "--config", "questions", "--orders", "5000", "--data", t.TempDir()},
		env: []string{"PATH=" + filepath.Dir(python) + string(os.PathListSeparator) + os.Getenv("PATH")}})
	if r.code != 0 || !regexp.MustCompile(`(?s) 5000 orders.*all answers are equal`).MatchString(r.out) {
		t.Errorf("exit code %d:\n%s%s", r.code, r.out, r.err)
	}
}
