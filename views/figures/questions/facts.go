package questions

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/danielgtaylor/huma/v2"

	"weir/internal/domain/expr"
	"weir/internal/domain/metric"
	"weir/internal/lib/zones"
	"weir/views/facts"
	"weir/views/facts/scan"
	"weir/views/figures"
	"weir/views/query"
	"weir/views/route"
	"weir/views/route/personal"
)

// This file has what all routes that read the facts share: the snapshot, the parameters, and the check of roles.

// OpenFacts returns a snapshot of the facts, and the function that releases it.
type OpenFacts func(context.Context) (source facts.Source, release func(), err error)

// Reader is one request's access to the facts.
type Reader struct {
	*figures.Reader
	Engine scan.Engine
	Close  func()

	routes *Routes
	fresh  func(route.Freshness) (query.Meta, error) // see route.Server.Fresh
}

// Run runs a user's query, whose conditions come from ParseFilter. It checks it with MayAsk, so run each query only
// once. It also names its subjects for the audit log, and counts only placed orders. Errors are problems. For a query
// that the user had no say in, use the embedded reader's Run.
func (r *Reader) Run(ctx context.Context, q facts.Query) (facts.Result, error) {
	if err := r.routes.MayAsk(ctx, r.Source.Schema(), &q); err != nil {
		return facts.Result{}, err
	}
	subjects := QuerySubjects(q) // with masks revealed
	route.SetAuditDetail(ctx, "", subjects[:min(len(subjects), route.MaxSearched)]...)
	if err := r.PlacedOnly(ctx, &q); err != nil {
		return facts.Result{}, r.routes.Problem(err)
	}
	result, err := r.Reader.Run(ctx, q)
	if err != nil {
		return result, r.routes.Problem(err)
	}
	return result, nil
}

// Open returns a reader on the current facts, which the caller must close. Errors are problems.
func (s *Routes) Open(ctx context.Context) (*Reader, error) {
	if s.Facts == nil {
		return nil, huma.Error503ServiceUnavailable("this server has no facts; only windowed metrics work here")
	}
	trail := factsTrailOf(ctx)
	var source facts.Source
	defer func() { trail.open(source) }()
	exchange, err := s.Catalogue.Exchange(s.metrics(ctx), s.Now())
	if err != nil {
		return nil, s.Problem(err)
	}
	progress := s.Orders.Progress() // before the snapshot, so that an answer is at least as fresh as it says
	source, release, err := s.Facts(ctx)
	if err != nil {
		return nil, s.Problem(err)
	}
	engine := scan.Engine{Exchange: exchange, Cache: &s.results}
	run := func(ctx context.Context, q facts.Query) (facts.Result, error) {
		trail.add(q, s.Now().UnixMilli())
		result, err := engine.Run(ctx, source, q)
		if p, ok := query.IsParam(err); ok && p.Param == "limit" && q.Limit == 0 { // figures have no sort or limit
			err = &query.ParamError{Param: "from", Status: p.Status, Detail: "the result has too many groups to " +
				"fit in memory; use a shorter range, a filter, a longer window or fewer fields"}
		}
		return result, err
	}
	reader := &figures.Reader{Source: source, Scan: run, RebuiltAt: int64(progress.RebuiltAt),
		Unchecked: s.unchecked(), Now: s.Now()}
	if s.StatusesLag != nil {
		reader.StatusesLag = sync.OnceValue(s.StatusesLag)
	}
	if s.awaitsOrders() {
		reader.Warn(figures.AwaitsOrders)
	}
	reader.ArchivedBefore = int64(s.ArchivedBefore())
	fresh := func(in route.Freshness) (query.Meta, error) {
		extent := source.Extent()
		meta, err := s.Fresh(in, progress, extent.Partial)
		meta.Loading = extent.Partial && !extent.Behind
		return meta, err
	}
	return &Reader{reader, engine, release, s, fresh}, nil
}

// awaitsOrders reports whether imported events are waiting for their orders. They count only once event time has
// reached the end of the import, which is rounded up to the hour.
func (s *Routes) awaitsOrders() bool {
	p := s.Metrics.Progress()
	return p.Now() != p.Watermark && s.WaitingEvents() > 0
}

func (s *Routes) unchecked() figures.Unchecked {
	if s.Unchecked == nil {
		return nil
	}
	return s.Unchecked()
}

// FactFilter has the parameters that select rows of facts.
type FactFilter struct {
	Where []string `query:"where,explode" doc:"a condition such as country:DE, country!:DE, total>=100 or product~mug, or an expression such as total > 100 and not paid, with money in major units. Several values for one field are alternatives; otherwise all conditions must hold" example:"country:DE"`
	From  string   `query:"from" doc:"RFC 3339, a date, now-30d (now is the watermark of the metrics) or wall-1h (the server's clock)" example:"now-30d"`
	To    string   `query:"to" doc:"exclusive; same formats as from"`
	Zone  string   `query:"tz" maxLength:"64" doc:"IANA time zone for dates and windows; defaults to the shop's" example:"Europe/Madrid"`
}

// factQuery returns the query for a filter, after checking that the user may ask it. Errors are problems.
func (s *Routes) factQuery(ctx context.Context, schema *facts.Schema, t facts.Table,
	in FactFilter) (facts.Query, error) {
	q, err := s.ParseFilter(ctx, in)
	if q.Table = t; err == nil {
		err = s.MayAsk(ctx, schema, &q)
	}
	return q, err
}

// ParseFilter returns the query for a filter. It doesn't check roles.
func (s *Routes) ParseFilter(ctx context.Context, in FactFilter) (q facts.Query, err error) {
	if q.Zone, err = zones.Parse(cmp.Or(in.Zone, s.Catalogue.CurrentShop().Location().String())); err != nil {
		return q, route.WrongField("query.tz", err.Error(), nil)
	}
	q.Period, err = figures.ParsePeriod(in.From, in.To, q.Zone, s.Metrics.Progress().Now(), s.Now())
	if err != nil {
		return q, s.Problem(err)
	}
	q.Where, err = s.factConditions(ctx, in.Where)
	return q, err
}

// factConditions parses the parameter where. Masks stay as they were sent, so that MayAsk can tell them from guesses.
func (s *Routes) factConditions(ctx context.Context, where []string) ([]facts.Condition, error) {
	if route.Hides(ctx) {
		where = route.SentParams(ctx)["where"]
	}
	conditions, err := scan.ParseWhere(where)
	if err != nil {
		return nil, s.Problem(err)
	}
	return conditions, nil
}

// MayAsk checks a query for a user who sees masks, and replaces its masks with their values, so call it only once. Such
// a user may count the values of a personal field and compare them with masks. Anything else could reveal them.
func (s *Routes) MayAsk(ctx context.Context, schema *facts.Schema, q *facts.Query) error {
	if !route.Hides(ctx) {
		return nil
	}
	aggregates, conditions := figures.Parts(*q)
	shown := append(slices.Clone(q.By), q.Time) // a query can only sort by what it shows
	for _, a := range aggregates {
		if a.Function != facts.Count && a.Function != facts.Distinct || !expr.IsName(a.Field) {
			shown = append(shown, a.Field)
		}
	}
	for _, c := range conditions {
		if figures.IsPersonal(schema, c.Field) && !revealCondition(personal.From(ctx), c) {
			shown = append(shown, c.Field)
		}
	}
	for _, name := range facts.FieldsIn(shown...) {
		if figures.IsPersonal(schema, name) {
			return huma.Error403Forbidden(name + " is personal data: " + s.NeedsPersonalData(ctx).Error())
		}
	}
	return nil
}

// revealCondition replaces the masks among a condition's values. It returns false unless the condition only tests for
// equality with masks or with (none).
func revealCondition(mask *personal.Mask, c facts.Condition) bool {
	for i, sent := range c.Values {
		value, isMask := mask.RevealWhole(sent)
		if !isMask && sent != metric.None {
			return false
		}
		c.Values[i] = value
	}
	return c.Operator == facts.Is || c.Operator == facts.IsNot
}

// QuerySubjects returns the customers that a query names, and the other personal fields that it filters or splits by.
// Call it after MayAsk, which reveals masks.
func QuerySubjects(q facts.Query) (about []string) {
	fields := slices.Clone(q.By)
	aggregates, conditions := figures.Parts(q)
	for _, a := range aggregates {
		if !expr.IsName(a.Field) {
			fields = append(fields, a.Field)
		}
	}
	for _, c := range conditions {
		if c.Operator != facts.Is || c.Field != "customer" && c.Field != "customer_id" {
			fields = append(fields, c.Field)
			continue
		}
		for _, id := range c.Values {
			about = append(about, "customer:"+id)
		}
	}
	return append(about, slices.DeleteFunc(facts.FieldsIn(fields...), func(field string) bool {
		return field != "customer" && !metric.IsPersonalLabel(field) &&
			!metric.IsPersonalLabel(strings.TrimPrefix(field, "own_"))
	})...)
}

// MayQuery returns a 403 error if the user may not see personal data, and the metric contains customer ids or the
// request guesses the value of a personal label.
func (s *Routes) MayQuery(ctx context.Context, m *metric.Metric) error {
	if m == nil || !personal.Names(m) && !(route.Hides(ctx) && personal.From(ctx).Guesses(route.SentParams(ctx))) {
		return nil
	}
	return s.NeedsPersonalData(ctx)
}
