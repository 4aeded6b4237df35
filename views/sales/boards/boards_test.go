package boards

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/internal/testkit/querytest"
	"weir/topology/books"
	"weir/topology/rulebook"
	"weir/views/route"
	"weir/views/route/personal"
)

// site serves the routes over a book that keeps its newest revision in memory.
type site struct {
	*testing.T
	http.Handler
	book rulebook.Book
	mask *personal.Mask // set for a user who sees masks
}

func (s *site) Newest() (rulebook.Book, string) { return s.book, "" }

func (s *site) History(context.Context) ([]rulebook.Book, error) { return []rulebook.Book{s.book}, nil }

func (s *site) Change(_ context.Context, _ books.RuleChange,
	edit func(rulebook.Book) (rulebook.Document, error)) error {
	next, err := edit(s.book)
	if err == nil {
		s.book = rulebook.Book{Revision: s.book.Revision + 1, Document: next}
	}
	return err
}

func open(t *testing.T) *site {
	s := &site{T: t}
	server := &route.Server{Catalogue: querytest.Catalogue(), Logger: slog.New(slog.DiscardHandler), Now: time.Now}
	s.Handler = server.Handler((&Routes{Server: server, PanelBook: s}).Feature())
	return s
}

// send makes a request as ann, checks its status, and returns the response's body.
func (s *site) send(want int, method, path, version string, body any) string {
	s.Helper()
	r := httptest.NewRequest(method, "http://127.0.0.1"+path, strings.NewReader(encode(body)))
	r.URL.RawQuery += "&author=ann"
	r.URL.RawQuery = strings.TrimPrefix(r.URL.RawQuery, "&")
	if method == http.MethodGet {
		r.URL.RawQuery = ""
	}
	r.RemoteAddr = "127.0.0.1:1"
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("If-Match", version)
	w := httptest.NewRecorder()
	s.ServeHTTP(w, r.WithContext(personal.With(r.Context(), s.mask)))
	if w.Code != want {
		s.Fatalf("%s %s: got %d %s, want %d", method, path, w.Code, w.Body, want)
	}
	return w.Body.String()
}

func get[T any](s *site, path string) (out T) {
	s.Helper()
	if err := json.Unmarshal([]byte(s.send(200, "GET", path, "", nil)), &out); err != nil {
		s.Fatal(err)
	}
	return out
}

func (s *site) boards() []board { return get[boardList](s, "/v1/boards").Boards }
func (s *site) team() []Panel   { return get[PanelList](s, "/v1/panels").Panels }

func (s *site) put(want int, b board) string {
	s.Helper()
	return s.send(want, "PUT", "/v1/boards/"+b.ID, b.Version, boardBody{b.Title, append([]boardPanel{}, b.Panels...)})
}

func (s *site) putTeamPanel(id, yaml string) {
	s.Helper()
	s.send(200, "PUT", "/v1/panels/"+id, "", map[string]string{"yaml": yaml})
}

func number(id string, where ...string) boardPanel {
	return boardPanel{ID: id, Show: "number", Metric: "net_sales", Where: where, Width: 2, Height: 2}
}

func TestBoardsAreAddedChangedAndDeleted(t *testing.T) {
	s := open(t)
	first := s.boards()[0]
	if first.ID != "overview" || first.Panels[0].Metric != "total_sales" {
		t.Fatalf("got %+v, want Overview, led by Sales", first)
	}
	panels := []boardPanel{number("a", "total>=100", "customer!:(none)", "coupon:a%2Cb"),
		{ID: "late", Show: "stuck", Query: "rule=paid_not_shipped", Width: 6, Height: 5},
		{ID: "b", Show: "orders", Title: `Held: "<b>" #1`, Query: "risk_status=held&sort=-total", Width: 6, Height: 5}}
	s.put(200, board{ID: "ops", Version: "0", Title: "Operations", Panels: panels})
	s.put(200, board{ID: "overview", Version: first.Version, Title: "Shop"})
	got := s.boards()
	if len(got) != 2 || got[0].Title != "Shop" || len(got[0].Panels) != 0 || !reflect.DeepEqual(got[1].Panels, panels) {
		t.Errorf("got %+v", got)
	}
	s.send(200, "DELETE", "/v1/boards/ops", got[1].Version, nil)
	s.send(404, "DELETE", "/v1/boards/ops", "", nil)
	s.send(200, "DELETE", "/v1/boards/overview", "", nil)
	if got := s.boards(); !reflect.DeepEqual(got, []board{first}) {
		t.Errorf("got %+v, want only the default", got)
	}
}

func TestAChangeToAnOutdatedBoardIsRefused(t *testing.T) {
	s := open(t)
	s.put(200, board{ID: "ops", Version: "0", Title: "One"})
	s.put(412, board{ID: "ops", Version: "0", Title: "Two"})
	seen := s.boards()
	s.put(200, board{ID: "ops", Version: seen[1].Version, Title: "Three"})
	s.put(412, seen[1])
	s.send(412, "DELETE", "/v1/boards/ops", seen[1].Version, nil)
	s.put(200, seen[0]) // another board's change doesn't matter
	s.putTeamPanel("late", "title: Late\nmetric: orders")
	s.put(412, seen[0]) // it would remove that panel
}

func TestTeamPanelsArePartOfOverview(t *testing.T) {
	s := open(t)
	s.putTeamPanel("orders", "title: 'Paris: \"<b>\" #1'\nmetric: orders\nwhere: [\"country:FR\"]\nby: [channel]")
	written, team := s.book.Document.Entries[0], s.team()
	edit := func(change func(*board)) boardPanel {
		t.Helper()
		b := s.boards()[0]
		change(&b)
		s.put(200, b)
		return s.boards()[0].Panels[0]
	}
	moved := edit(func(b *board) { slices.Reverse(b.Panels) })
	if !reflect.DeepEqual(moved.definition(), team[0]) || !reflect.DeepEqual(s.book.Document.Entries[0], written) {
		t.Errorf("moving the panel made it %+v, stored as %+v", moved, s.book.Document.Entries[0])
	}

	edit(func(b *board) { b.Panels = b.Panels[1:] })
	if got := s.team(); len(got) != 0 {
		t.Errorf("a removed panel is still listed: %+v", got)
	}
	edit(func(b *board) { b.Panels = slices.Insert(b.Panels, 0, moved) })
	if got := s.team(); !reflect.DeepEqual(got, team) {
		t.Errorf("an undo restored %+v, want %+v", got, team)
	}

	s.putTeamPanel("orders", "title: By the API\nmetric: gmv")
	if got := s.boards()[0].Panels[0]; got.Title != "By the API" || got.Metric != "gmv" || len(got.Where) != 0 {
		t.Errorf("got %+v, want the new panel in the old place", got)
	}
	s.send(200, "DELETE", "/v1/panels/orders", "", nil)
	if got := s.boards()[0].Panels[0]; got.ID == moved.ID {
		t.Errorf("a deleted panel stays: %+v", got)
	}

	moved.Where = []string{"coupon:VIP"} // only the facts have this field
	got := edit(func(b *board) { b.Panels = slices.Insert(b.Panels, 0, moved) })
	if !reflect.DeepEqual(got, moved) || len(s.team()) != 0 {
		t.Errorf("got %+v and the team's %+v, want it only on the board", got, s.team())
	}
}

// Earlier versions list the entries that decode as panels, and write through OverEntries and Without.
func TestPanelRoutesLeaveBoardsAndGoalsAlone(t *testing.T) {
	s := open(t)
	s.put(200, board{ID: "ops", Title: "Operations"})
	s.send(200, "PUT", "/v1/goals/orders", "", goalBody{Target: 5})
	before := slices.Clone(s.book.Document.Entries)
	for _, e := range before {
		if p, err := rulebook.DecodeEntry[Panel](e); err == nil {
			t.Errorf("%s reads as the panel %+v", e.ID, p)
		}
	}
	s.send(422, "PUT", "/v1/panels/board:ops", "", map[string]string{"yaml": "title: T\nmetric: orders"})
	for n := range maxPanels {
		s.putTeamPanel(fmt.Sprint("p", n), "title: T\nmetric: orders")
	}
	s.send(200, "DELETE", "/v1/panels/p0", "", nil)
	if got := s.book.Document.Entries[:2]; !reflect.DeepEqual(got, before) {
		t.Errorf("got %+v, want %+v", got, before)
	}
}

func TestInvalidBoardsAreRefused(t *testing.T) {
	s := open(t)
	list := func(show, query string) boardPanel {
		return boardPanel{ID: "a", Show: show, Query: query, Width: 2, Height: 2}
	}
	var many []boardPanel
	for n := range maxOwnPanels + 1 {
		many = append(many, number(fmt.Sprint("p", n)))
	}
	var wordy []boardPanel
	for n := range 9 {
		wordy = append(wordy, boardPanel{ID: fmt.Sprint("p", n), Show: "text", Text: strings.Repeat("x", 2000),
			Width: 2, Height: 2})
	}
	for want, panels := range map[string][]boardPanel{
		"customer is personal data":     {number("a", "customer:c-1")},
		"customer_id is personal data":  {number("a", "customer_id~c-1")},
		"one short condition, such":     {number("a", `total>1 and customer_id == "c-1"`)},
		"ip is personal data":           {number("a", "ip!:203.0.113.9")},
		"no metric has the field phone": {number("a", "phone:5550123")},
		"email is personal data":        {number("a", "email:ann@example.com")},
		"card.fingerprint is personal":  {number("a", "card.fingerprint:fp-1")},
		"a board can have 16384 bytes":  wordy,
		"one short condition":           {number("a", "country:FR,customer:c-1")},
		`filter \"q\"`:                  {list("orders", "q=c-1")},
		`filter \"entity\"`:             {list("cases", "entity=c-1")},
		`filter \"rule\"`:               {list("cases", "rule=ann@example.com")},
		"needs a metric":                {list("chart", "")},
		"another panel has the id a":    {number("a"), number("a")},
		"at most 30 panels":             many,
	} {
		if got := s.put(422, board{ID: "b", Title: "T", Panels: panels}); !strings.Contains(got, want) {
			t.Errorf("got %s, want %q", got, want)
		}
	}
	s.put(422, board{ID: "b", Title: " "})
	for n := range maxBoards {
		s.put(200, board{ID: fmt.Sprint("b", n), Title: "T"})
	}
	s.put(422, board{ID: "more", Title: "T"})
}

func TestAGoalBelongsToAFigureAndItsFilters(t *testing.T) {
	s := open(t)
	const path = "/v1/goals/total_sales?where=method:card&where=country:FR"
	s.send(200, "PUT", "/v1/goals/total_sales", "0", goalBody{Target: 900, Currency: "EUR"})
	s.send(200, "PUT", path, "0", goalBody{Target: 100, Currency: "EUR"})
	seen := get[goalList](s, "/v1/goals").Goals[1].Version
	s.send(200, "PUT", "/v1/goals/total_sales?where=country:FR&where=method:card", seen, goalBody{Target: 200.5})
	s.send(412, "PUT", path, seen, goalBody{Target: 300})
	if got := get[goalList](s, "/v1/goals").Goals; len(got) != 2 || got[0].Target != 900 || got[1].Target != 200.5 {
		t.Errorf("got %+v, want 900 and 200.5", got)
	}
	s.send(200, "DELETE", path, "", nil)
	s.send(404, "DELETE", path, "", nil)
	s.send(422, "PUT", path, "", goalBody{})
	s.send(422, "PUT", "/v1/goals/orders?where=customer:c-1", "", goalBody{Target: 1})
	s.send(422, "PUT", "/v1/goals/orders?where=client.ip:203.0.113.7", "", goalBody{Target: 1})
	for n := 1; n < maxGoals; n++ {
		s.send(200, "PUT", fmt.Sprint("/v1/goals/m", n), "", goalBody{Target: 1})
	}
	s.send(422, "PUT", path, "", goalBody{Target: 1})
}

func TestEveryLabelOfAMetricIsAKnownField(t *testing.T) {
	for _, m := range querytest.Catalogue().Set().Metrics() {
		for _, label := range m.Labels {
			if !isKnown(label) {
				t.Errorf("%s has the unknown label %s", m.Name, label)
			}
		}
	}
}

func TestStoredFiltersOnUnknownFieldsAreMasked(t *testing.T) {
	s := open(t)
	const address = "ann@example.com"
	where := []string{"country:FR", "email:" + address}
	old := goalFor("orders", where)
	s.book.Document.Of = rulebook.Panels.String()
	store(&s.book.Document, old.entryID(), old)
	store(&s.book.Document, boardPrefix+"vip", boardBody{"VIP", []boardPanel{number("a", where...)}})
	s.mask, _ = personal.New("secret") // it can't fail with a secret
	for _, path := range []string{"/v1/boards", "/v1/goals", "/v1/panels/board:vip", "/v1/panels/" + old.entryID()} {
		if got := s.send(200, "GET", path, "", nil); strings.Contains(got, address) {
			t.Errorf("%s shows the address: %s", path, got)
		}
	}
	seen := s.boards()[1]
	if want := []string{"country:FR", "email:" + s.mask.Hide(address)}; !slices.Equal(seen.Panels[0].Where, want) {
		t.Errorf("got %q, want %q", seen.Panels[0].Where, want)
	}
	seen.Title = "Renamed"
	s.put(200, seen)
	s.send(200, "DELETE", "/v1/goals/orders?where=country:FR&where=email:"+s.mask.Hide(address), "", nil)
	s.mask = nil
	if got := s.boards()[1]; got.Title != "Renamed" || !slices.Equal(got.Panels[0].Where, where) {
		t.Errorf("got %+v, want a new title and the stored filters", got)
	}
}
