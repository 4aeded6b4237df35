package dashboard_test

import (
	"encoding/json"
	"os"
	"regexp"
	"strings"
	"testing"
)

// The binary only says how to get the storybook. e2e/storybook.mjs tests the storybook itself.
func TestStorybookIsApart(t *testing.T) {
	if page := get("/storybook"); page.Code != 200 || !strings.Contains(page.Body.String(), "make stories") {
		t.Errorf("%d %s", page.Code, page.Body)
	}
	if get("/storybook/canned.json").Code != 404 {
		t.Error("the recordings are in the binary")
	}
	if s := get("/").Body.String() + get("/all.js").Body.String(); strings.Contains(s, "storybook") {
		t.Error("the dashboard loads the storybook")
	}
}

// What it tells was recorded: for each page there is a path, and answers that nobody's machine can be known from.
func TestStorybookIsRecorded(t *testing.T) {
	text, err := os.ReadFile("storybook/canned.json")
	if err != nil {
		t.Fatal(err)
	}
	var canned struct {
		Pages []struct{ Name, Path string }
		Rest  map[string]json.RawMessage
	}
	if err := json.Unmarshal(text, &canned); err != nil {
		t.Fatal(err)
	}
	if len(canned.Pages) < 8 || len(canned.Rest) < 25 {
		t.Errorf("%d pages, %d answers: record it again with make storybook", len(canned.Pages), len(canned.Rest))
	}
	if m := regexp.MustCompile(`"/(?:tmp|home|root|work)/[^"]*"|127\.0\.0\.1:\d+`).Find(text); m != nil {
		t.Errorf("it tells %s of the machine it was recorded on", m)
	}
}
