package dashboard_test

import (
	"bytes"
	"os"
	"regexp"
	"testing"
)

// readTabs returns the tabs in pages.js, each with its place at index 1 and its title at index 2.
func readTabs(t *testing.T) [][]string {
	t.Helper()
	list, err := os.ReadFile("web/app/pages.js")
	if err != nil {
		t.Fatal(err)
	}
	tabs := regexp.MustCompile(`place: '(\w+)', title: '([\w ]+)'`).FindAllStringSubmatch(string(list), -1)
	if all := bytes.Count(list, []byte("place:")); len(tabs) < 20 || len(tabs) != all {
		t.Fatalf("found the titles of %d of the %d tabs in pages.js, want all, and at least 20", len(tabs), all)
	}
	return tabs
}

func TestThereAreAtMost24Pages(t *testing.T) {
	if n := len(readTabs(t)); n > 24 {
		t.Errorf("pages.js has %d tabs, want at most 24: extend a page instead of adding one", n)
	}
}

// An entry in pages.js is all that a page needs to get a tab and a window title.
func TestNavigationOpensEveryPage(t *testing.T) {
	tabs := readTabs(t)
	s := openDesk().serve(t, "127.0.0.1:0")
	p := startBrowser(t).open(s.url+"/", 360, 780)
	p.until("the places", texts(".rail a"), "Home; Inbox; Orders; Analytics; Boards; Fraud; Pipeline; Settings")
	for _, m := range tabs {
		place, title := m[1], m[2]
		p.click(`.rail a[title="` + place + `"]`)
		p.until("the place "+place, texts(".rail [aria-current]"), place)
		if title != place && place != "Boards" { // it lists its boards itself
			p.eval(`[...document.querySelectorAll('.place-tabs a')].find(a => a.textContent === '` + title + `').click()`)
			p.until("the tab, on screen", `(a => a.textContent + (r => r.left >= 0 && r.right <= innerWidth)(
				a.getBoundingClientRect()))(document.querySelector('.place-tabs [aria-current]'))`, title+"true")
		}
		p.until(title, `document.title + (!!document.querySelector('h1') && !document.querySelector('.alone'))`,
			title+" · weirtrue")
	}
}
