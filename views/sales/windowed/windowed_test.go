package windowed

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/internal/domain/table"
	"weir/internal/event"
	"weir/views/query"
	"weir/views/route"
)

func TestAnyTextSurvivesTheYAML(t *testing.T) {
	texts := []string{"null", "a: b", "x # y", "it's", "two\nlines: 1", "*star", "[a", "Größe", "a  b", "0x10"}
	for _, text := range texts {
		draft := MetricDraft{Name: "m", Help: text, On: "order.created", Window: "300s:60s"}
		if !strings.Contains(text, "\n") {
			draft.Where = `coupon == "` + text + `"`
		}
		d, _, err := compile(draft)
		if err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		if got := d.Metrics[0]; got.Help != text || got.Where != draft.Where || got.Windows[0].Every != "5m:1m" {
			t.Errorf("%q came back as\n%s", text, got.Text)
		}
	}
}

func TestSumsOfItemsGetWhatTheyRequire(t *testing.T) {
	d, _, err := compile(MetricDraft{Name: "m", On: "order.created", Value: "sum(price*quantity)", Window: "30d"})
	if err != nil {
		t.Fatal(err)
	}
	if got := d.Metrics[0]; got.Each != "item" || !slices.Equal(got.Labels, []string{"currency"}) {
		t.Error(got.Text)
	}
}

func TestALabelOfLinesImpliesEachItem(t *testing.T) {
	d, _, err := compile(MetricDraft{Name: "m", On: "order.created", Labels: []string{"product_id"}, Window: "1h"})
	if err != nil {
		t.Fatal(err)
	}
	if got := d.Metrics[0]; got.Each != "item" {
		t.Error(got.Text)
	}
}

func TestMistakesNameTheirField(t *testing.T) {
	for want, d := range map[string]MetricDraft{
		"window: use a tumbling":          {On: "order.created", Window: "sliding-5m:10s"},
		"not longer than the first":       {On: "order.created", Window: "1m:5m"},
		"window: window 1h is longer":     {On: "order.created", Window: "1h", Keep: "1m"},
		`on: "payment.declined" is not`:   {On: "payment.declined", Window: "1m"},
		`labels: "bin" is not available`:  {On: "order.created", Window: "1m", Labels: []string{"bin"}},
		`labels: "a], b" needs a name`:    {On: "order.created", Window: "1m", Labels: []string{"a], b"}},
		`"Germany" is not a country code`: {On: "order.created", Window: "1m", Where: "country == Germany"},
	} {
		d.Name = "m"
		if _, _, err := compile(d); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

var noon = time.Date(2026, 3, 3, 12, 0, 0, 0, time.UTC)

// progressOnly is a table of metrics without rows.
type progressOnly struct{ query.Metrics }

func (progressOnly) Progress() query.Progress {
	return query.Progress{Watermark: event.UnixMilli(noon.UnixMilli())}
}

// previewOf previews declines by BIN on a table with one decline for each of n BINs. A slow table never ends.
func previewOf(t *testing.T, window string, n int, isSlow bool) (*previewOutput, error) {
	each := func(ctx context.Context, fn func(string, *table.Order)) error {
		for i := range n {
			fn("", &table.Order{Entries: []*table.Entry{{Type: uint32(event.PaymentFailed), Counted: true,
				AtMs: noon.UnixMilli(), Card: &table.Card{Bin: fmt.Sprint(400000 + i)}}}})
		}
		if isSlow {
			<-ctx.Done()
		}
		return ctx.Err()
	}
	s := &routes{Server: &route.Server{Metrics: progressOnly{}, Now: func() time.Time { return noon }},
		eachOrder: each, retention: time.Hour, scanWithin: time.Minute, turns: make(chan struct{}, 1)}
	if isSlow {
		s.scanWithin = 100 * time.Millisecond
	}
	draft := MetricDraft{On: "payment.failed", Labels: []string{"bin"}, Window: window}
	return s.preview(t.Context(), &previewInput{draft})
}

func TestAPreviewSaysWhereItMayDiffer(t *testing.T) {
	out, err := previewOf(t, "1m", 6000, true)
	if err != nil {
		t.Fatal(err)
	}
	p := out.Body
	if all := strings.Join(p.Warnings, " "); !p.Partial || !strings.Contains(all, "only 6000 of the orders") ||
		!strings.Contains(all, "One window has 6000 series") {
		t.Errorf("partial %v, warnings %q", p.Partial, all)
	}
	if since := p.Answer.Meta.Since; since == nil || !since.Equal(noon.Add(-time.Hour)) {
		t.Errorf("counted since %v, although orders are kept for an hour", since)
	}
	total := int64(0)
	for _, s := range p.Answer.Series {
		total += s.Points[0].Count
	}
	if len(p.Answer.Series) != previewSeries+1 || total != 6000 {
		t.Errorf("%d series with %d declines", len(p.Answer.Series), total)
	}
}

func TestAPreviewThatNeedsTooMuchMemoryIsRefused(t *testing.T) {
	if _, err := previewOf(t, "1h:1m", 4000, false); err == nil || !strings.Contains(err.Error(), "too many series") {
		t.Error(err)
	}
}
