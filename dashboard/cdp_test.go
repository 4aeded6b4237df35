package dashboard_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gorilla/websocket"

	"weir/topology/testkit/tier"
)

// patience bounds how long a browser may take on a machine that does much else.
const patience = 90 * time.Second

// browser is a test's connection to the Chromium of all tests, told what to do by its DevTools protocol. Tests share its
// profile, so that scripts and processes are there already; what a page stores belongs to its server, which each test has of its own.
type browser struct {
	t    *testing.T
	ws   *websocket.Conn
	tabs []string // their ids
	mu   sync.Mutex
	next int
	wait map[int]chan answer
	bad  []string // console errors and exceptions
}

type answer struct{ result, err json.RawMessage }

// startBrowser skips the test, loudly, where there is no Chromium; in CI that is a failure.
func startBrowser(t *testing.T) *browser {
	t.Helper()
	tier.Browser(t)
	if testing.Short() {
		t.Skip("browser tests don't run with -short")
	}
	chromium, err := sharedChromium()
	if errors.Is(err, errNoChromium) {
		say := "SKIP: dashboard browser tests need Chromium; " + err.Error()
		if os.Getenv("CI") == "true" {
			t.Fatal(say)
		}
		fmt.Fprintln(os.Stderr, say)
		t.Skip(say)
	}
	if err != nil {
		t.Fatal(err)
	}
	b := &browser{t: t, wait: map[int]chan answer{}}
	if b.ws, _, err = websocket.DefaultDialer.Dial(chromium.url, nil); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		for _, id := range b.tabs {
			b.call("", "Target.closeTarget", map[string]any{"targetId": id})
		}
		b.ws.Close()
	})
	go b.read()
	b.call("", "Storage.clearCookies", map[string]any{}) // servers on one host share them
	return b
}

func (b *browser) read() {
	for {
		var m struct {
			ID     int
			Method string
			Result json.RawMessage
			Error  json.RawMessage
			Params json.RawMessage
		}
		if b.ws.ReadJSON(&m) != nil {
			return
		}
		b.mu.Lock()
		switch {
		case m.ID != 0:
			if c := b.wait[m.ID]; c != nil {
				c <- answer{m.Result, m.Error}
				delete(b.wait, m.ID)
			}
		case m.Method == "Log.entryAdded" && strings.Contains(string(m.Params), `/v1/facts"`) &&
			strings.Contains(string(m.Params), "status of 503"):
			// These tests' servers have no store of facts, and say so. The pages must work without it.
		case m.Method == "Runtime.exceptionThrown", m.Method == "Log.entryAdded" && strings.Contains(string(m.Params), `"level":"error"`),
			m.Method == "Runtime.consoleAPICalled" && strings.Contains(string(m.Params), `"type":"error"`):
			b.bad = append(b.bad, string(m.Params))
		}
		b.mu.Unlock()
	}
}

func (b *browser) call(session, method string, params map[string]any) json.RawMessage {
	b.t.Helper()
	a := b.ask(session, method, params)
	if a.err != nil {
		b.t.Fatalf("%s: %s", method, a.err)
	}
	return a.result
}

// ask is a call that may fail.
func (b *browser) ask(session, method string, params map[string]any) answer {
	b.t.Helper()
	b.mu.Lock()
	b.next++
	id, c := b.next, make(chan answer, 1)
	b.wait[id] = c
	request := map[string]any{"id": id, "method": method, "params": params}
	if session != "" {
		request["sessionId"] = session
	}
	err := b.ws.WriteJSON(request)
	b.mu.Unlock()
	if err != nil {
		b.t.Fatal(err)
	}
	select {
	case a := <-c:
		return a
	case <-time.After(patience):
		b.t.Fatalf("chromium does not answer %s within %v", method, patience)
		return answer{}
	}
}

// page is one tab.
type page struct {
	*browser
	session string
}

func (b *browser) open(url string, width, height int) *page {
	b.t.Helper()
	var target struct{ TargetID string }
	b.decode(b.call("", "Target.createTarget", map[string]any{"url": "about:blank"}), &target)
	b.tabs = append(b.tabs, target.TargetID)
	var session struct{ SessionID string }
	b.decode(b.call("", "Target.attachToTarget", map[string]any{"targetId": target.TargetID, "flatten": true}), &session)
	p := &page{b, session.SessionID}
	for _, domain := range []string{"Runtime", "Log", "Page"} {
		p.call(p.session, domain+".enable", map[string]any{})
	}
	p.call(p.session, "Emulation.setDeviceMetricsOverride", map[string]any{"width": width, "height": height, "deviceScaleFactor": 1, "mobile": false})
	p.call(p.session, "Page.navigate", map[string]any{"url": url})
	return p
}

func (b *browser) decode(raw json.RawMessage, into any) {
	b.t.Helper()
	if err := json.Unmarshal(raw, into); err != nil {
		b.t.Fatalf("%v: %s", err, raw)
	}
}

// eval is the value of an expression in the page, as a string.
func (p *page) eval(expression string) string {
	p.t.Helper()
	value, err := p.tryEval(expression)
	if err != nil {
		p.t.Fatalf("Runtime.evaluate: %s", err)
	}
	return value
}

func (p *page) tryEval(expression string) (value string, err json.RawMessage) {
	p.t.Helper()
	a := p.ask(p.session, "Runtime.evaluate", map[string]any{"expression": expression, "returnByValue": true, "awaitPromise": true})
	if a.err != nil {
		return "", a.err
	}
	var r struct{ Result struct{ Value any } }
	p.decode(a.result, &r)
	return fmt.Sprint(r.Result.Value), nil
}

// until waits for an expression to have a value. A page that is being left has none: the next one is asked.
func (p *page) until(what, expression, want string) {
	p.t.Helper()
	var got string
	for deadline := time.Now().Add(patience); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
		value, left := p.tryEval(expression)
		if left == nil && value == want {
			return
		}
		got = value + string(left)
	}
	p.t.Fatalf("timed out waiting for %s: got %q, want %q\nerrors: %v\npage: %.2000s",
		what, got, want, p.errors(), p.eval("document.body.innerText"))
}

// press presses a key: a letter, or a name such as Enter.
func (p *page) press(keys ...string) {
	p.t.Helper()
	for _, key := range keys {
		down := map[string]any{"type": "keyDown", "key": key}
		switch {
		case key == "Enter":
			down["text"], down["windowsVirtualKeyCode"], down["code"] = "\r", 13, key
		case key == "Escape":
			down["type"], down["windowsVirtualKeyCode"], down["code"] = "rawKeyDown", 27, key
		case len(key) == 1:
			down["text"] = key
		}
		p.call(p.session, "Input.dispatchKeyEvent", down)
		p.call(p.session, "Input.dispatchKeyEvent", map[string]any{"type": "keyUp", "key": key})
	}
}

// enter types a text into what has the focus.
func (p *page) enter(text string) {
	p.t.Helper()
	p.call(p.session, "Input.insertText", map[string]any{"text": text})
}

// point moves the mouse onto an element, and with click presses it there.
func (p *page) point(selector string, click bool) {
	p.t.Helper()
	p.until("an element "+selector, fmt.Sprintf(`String(!!document.querySelector(%q))`, selector), "true")
	var at [2]float64
	where := p.eval(fmt.Sprintf(`(() => { const e = document.querySelector(%q); e.scrollIntoView({ block: 'nearest' }); const r = e.getBoundingClientRect(); `+
		`return JSON.stringify([r.x + r.width / 2, r.y + r.height / 2]) })()`, selector))
	p.decode(json.RawMessage(where), &at)
	mouse := func(kind string) {
		p.call(p.session, "Input.dispatchMouseEvent", map[string]any{"type": kind, "x": at[0], "y": at[1], "button": map[bool]string{true: "left", false: "none"}[click],
			"clickCount": 1})
	}
	mouse("mouseMoved")
	if click {
		mouse("mousePressed")
		mouse("mouseReleased")
	}
}

// mustBeNamed checks what a reader of the page by ear needs: names of what can be used, ids that are there once, labels that lead somewhere.
func (p *page) mustBeNamed() {
	p.t.Helper()
	nameless := p.eval(`[...document.querySelectorAll('a[href], button, input, select, textarea, [role=img], [role=listbox], [role=group], [role=tablist]')].filter(e => {
		if (!e.checkVisibility()) return false
		const by = id => document.getElementById(id)?.textContent
		return !(e.getAttribute('aria-label') || by(e.getAttribute('aria-labelledby') ?? '') || e.textContent.trim() || e.title || [...(e.labels ?? [])].some(l => l.textContent.trim()))
	}).map(e => e.outerHTML.slice(0, 140)).join('; ')`)
	if nameless != "" {
		p.t.Errorf("these have no name: %s", nameless)
	}
	if twice := p.eval(`[...document.querySelectorAll('[id]')].map(e => e.id).filter((id, i, all) => all.indexOf(id) !== i).join(' ')`); twice != "" {
		p.t.Errorf("these ids are there twice: %s", twice)
	}
	if n := p.eval(`String([document.querySelectorAll('h1').length, document.querySelectorAll('main').length])`); n != "1,1" {
		p.t.Errorf("headings of the page and mains: %s, want one of each", n)
	}
}

// mustFit checks that nothing of the page lies beyond its right edge, but for what scrolls inside a panel that does not.
func (p *page) mustFit() {
	p.t.Helper()
	if over := p.eval(`[...document.querySelectorAll('body *')].filter(e => e.getBoundingClientRect().right > innerWidth + 1 && !e.closest('.sr, [hidden]') && !e.parentElement.closest('.scroll, .sheet')).map(e => e.outerHTML.slice(0, 120)).join('; ')`); over != "" {
		p.t.Errorf("these lie beyond the edge: %s", over)
	}
}

func (b *browser) errors() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return append([]string(nil), b.bad...)
}
