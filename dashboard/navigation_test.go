package dashboard_test

import (
	"os"
	"regexp"
	"testing"
)

// An entry in pages.js is all that a page needs to get a tab and a window title.
func TestNavigationOpensEveryPage(t *testing.T) {
	list, err := os.ReadFile("web/app/pages.js")
	if err != nil {
		t.Fatal(err)
	}
	tabs := regexp.MustCompile(`place: '(\w+)', title: '([\w ]+)'`).FindAllStringSubmatch(string(list), -1)
	if len(tabs) < 20 {
		t.Fatalf("found %d tabs in pages.js, want at least 20", len(tabs))
	}
	s := openDesk().serve(t, "127.0.0.1:0")
	p := startBrowser(t).open(s.url+"/", 360, 780)
	p.until("the places", texts(".rail a"), "Home; Inbox; Orders; Analytics; Fraud; Settings")
	for _, m := range tabs {
		place, title := m[1], m[2]
		p.click(`.rail a[title="` + place + `"]`)
		p.until("the place "+place, texts(".rail [aria-current]"), place)
		if title != place {
			p.eval(`[...document.querySelectorAll('.place-tabs a')].find(a => a.textContent === '` + title + `').click()`)
			p.until("the tab, on screen", `(a => a.textContent + (r => r.left >= 0 && r.right <= innerWidth)(
				a.getBoundingClientRect()))(document.querySelector('.place-tabs [aria-current]'))`, title+"true")
		}
		p.until(title, `document.title + (!!document.querySelector('h1') && !document.querySelector('.alone'))`,
			title+" · weirtrue")
	}
}
