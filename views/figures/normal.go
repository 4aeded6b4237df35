package figures

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"weir/internal/domain/metric"
	"weir/internal/event"
	"weir/views/facts"
	"weir/views/figures/normal"
	"weir/views/query"
)

// laterFields lists the fields that an order may get days after it was placed.
var laterFields = []string{"paid", "sold", facts.FailedTry, "cancelled", "dispatched", "delivered", "refunded",
	"disputed", "declined", "unshipped", "outstanding", "is_outstanding", "risk_status", "carrier", "captured_amount",
	"refunded_amount", "disputed_amount", "unshipped_value", "sold_at", "paid_at", "dispatched_at", "delivered_at",
	lastRefundAt}

// LaterField returns a field that the figure, a filter or a split depends on, and that recent orders may not have yet.
// The past hour then always differs from the hours before, so there is no normal range. It returns "" if there is none.
func (f Figure) LaterField(set *metric.Set, where []facts.Condition, by ...string) string {
	for _, t := range f.Where(where).Terms() {
		conditions, fields := t.Where, slices.Clone(by)
		if set.Lookup(f.Name) != nil { // a metric's own conditions are the same as in the stream
			conditions = where
		}
		for _, c := range conditions {
			fields = append(fields, c.Field)
		}
		isParcel := slices.ContainsFunc(t.Where, func(c facts.Condition) bool {
			return c.Field == "type" && strings.HasPrefix(c.Values[0], "shipment.")
		})
		for _, field := range facts.FieldsIn(fields...) {
			isKnown := field == "sold" && t.Time != facts.CreatedAt || field == "carrier" && isParcel
			if !isKnown && slices.Contains(laterFields, field) {
				return field
			}
		}
	}
	return ""
}

// Baseline learns what is normal for a request from the facts of the eight weeks before a time. It has no series while
// those are incomplete, or if the request has a LaterField. Nor has it any for personal fields, because it is cached
// for longer than an erasure takes.
func (s Sources) Baseline(ctx context.Context, ranges *normal.Ranges, req Request, at time.Time) (*normal.Baseline,
	error) {
	r, err := s.Facts()
	if err != nil {
		return nil, err
	}
	set, extent, by := s.Catalogue.Set(), r.Source.Extent(), Names(req.Params["by"])
	f, ok := Lookup(set, req.Name)
	fields := slices.Clone(by)
	for _, c := range req.Where {
		fields = append(fields, c.Field)
	}
	if !ok || extent.Partial && !extent.Behind || f.LaterField(set, req.Where, by...) != "" ||
		slices.ContainsFunc(fields, func(name string) bool { return IsPersonal(r.Source.Schema(), name) }) {
		return &normal.Baseline{}, nil
	}
	params := url.Values{}
	for _, key := range []string{"where", "by", "convert", "quantiles", "tz"} {
		params[key] = req.Params[key]
	}
	return ranges.BaselineOf(normal.History{Def: f.Definition(set), Key: f.Name + "?" + params.Encode(),
		Since: time.UnixMilli(r.completeSince()), Progress: s.Progress, Stream: s.Stream,
		Read: func(span url.Values) (*query.Answer, error) {
			past := Request{Name: req.Name, Params: maps.Clone(params), Where: req.Where}
			maps.Copy(past.Params, span)
			line, err := s.Timeline(ctx, past)
			if err == nil {
				return line.Answer(), nil
			} else if errors.Is(err, errTooManyGroups) {
				return nil, err
			}
			// A timeout is a ParamError too. Ranges would take it for a limit, and cache an empty result for the day.
			return nil, fmt.Errorf("reading the past weeks: %s", err.Error())
		}}, at)
}

// WithNormal returns a copy of the facts' answer to a request, with normal ranges as the stream has them.
func (s Sources) WithNormal(ctx context.Context, ranges *normal.Ranges, req Request, a *query.Answer) *query.Answer {
	q, err := s.parse(req)
	if err != nil || a.Meta.Watermark == nil {
		return a
	}
	b, err := s.Baseline(ctx, ranges, req, *a.Meta.Watermark)
	if err != nil { // the values are still right
		own := *a
		own.Warnings = addOnce(a.Warnings, "The normal range couldn't be read. Try again in a minute.")
		return &own
	}
	return b.Annotate(a, q.spans(), req.Params.Get("top") != "")
}

// spans returns the windows of the question's range, up to the watermark if that has no end. It returns none if the
// range has no start, or too many windows.
func (q *question) spans() (all []query.Span) {
	p := facts.Period{From: q.period.From, To: cmp.Or(q.period.To, int64(q.Progress.Watermark)+1)}
	for at := p.From; at != 0 && at < p.To; {
		w := p
		if q.windows != nil {
			w = q.windows(at)
		}
		all, at = append(all, query.Span{From: event.UnixMilli(w.From), To: event.UnixMilli(w.To)}), w.To
		if len(all) > query.MaxPoints {
			return nil
		}
	}
	return all
}
