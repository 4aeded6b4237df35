package dashboard_test

import (
	"os"
	"regexp"
	"testing"
)

// An entry in pages.js is all that a page needs to get a navigation link and a window title.
func TestNavigationOpensEveryPage(t *testing.T) {
	list, err := os.ReadFile("web/app/pages.js")
	if err != nil {
		t.Fatal(err)
	}
	titles := regexp.MustCompile(`title: '(\w+)'(?:, short: '\w+')?, icon:`).FindAllStringSubmatch(string(list), -1)
	if len(titles) < 6 {
		t.Fatalf("found %d navigation entries in pages.js, want at least 6", len(titles))
	}
	s := openDesk().serve(t, "127.0.0.1:0")
	p := startBrowser(t).open(s.url+"/", 1280, 900)
	for _, m := range titles {
		link := `document.querySelector('nav a[title="` + m[1] + `"]')`
		p.until("a link to "+m[1], `String(!!`+link+`)`, "true")
		p.eval(link + `.click()`)
		p.until(m[1], `String(document.title === '`+m[1]+` · weir' && `+link+`.ariaCurrent === 'page' &&
			!!document.querySelector('h1') && !document.querySelector('.alone'))`, "true")
	}
}
