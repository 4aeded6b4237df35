package imports

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"weir/internal/event"
	"weir/internal/event/envelope"
	"weir/internal/event/provider"
	"weir/internal/files/guess"
	"weir/internal/files/join"
	"weir/internal/files/jsonfile"
	"weir/internal/sheet"
)

// sampleRecords is how many records decide how a JSON file is read.
const sampleRecords = 1000

// openJSON returns the tables of a JSON file, or adds it to the files of events. The first reader that fits takes it:
// a mapping of tables that names it, the configured sources, a provider's webhooks, Kafka's envelopes, or else the one
// for tables.
func (s *survey) openJSON(ctx context.Context, f File, o Options) ([]*sheet.Table, error) {
	// The reader of events must also work on pipes, so it only knows the wrappers that start with their list.
	f.isWrapped = !hasEvent(ctx, f, o.Parser, sampleRecords)

	if tables := namedTables(ctx, f, o.Tables); tables != nil {
		return tables, nil
	}
	if hasEvent(ctx, f, o.Parser, sampleRecords) && !onlyResemblesOwn(ctx, f, o.Parser) {
		s.events = append(s.events, f)
		return nil, nil
	}
	samples := samplesOf(ctx, f)
	for _, name := range provider.Names() {
		if p := (providerFormat{provider.ByName(name)}); p.reads(samples) {
			f.parser, f.preset, f.assumed = p, name, p.notes()
			s.events = append(s.events, f)
			return nil, nil
		}
	}
	if slices.ContainsFunc(samples, isFromKafka) {
		s.addLog(ctx, f, &o.Answers)
		return nil, nil
	}
	return jsonfile.OpenTables(ctx, f.Path, f.Name)
}

// onlyResemblesOwn reports whether some records happen to be valid in weir's format, while many have types that the
// parser doesn't know, as with order.created beside order.paid.
func onlyResemblesOwn(ctx context.Context, f File, p Parser) bool {
	samples, unknown := samplesOf(ctx, f), 0
	for _, record := range samples {
		for _, err := range p.Events(jsonfile.Record{Data: record}) {
			if m, ok := errors.AsType[*event.Malformed](err); ok && m.Reason == event.ReasonUnknownType {
				unknown++
			}
		}
	}
	return unknown >= 3 && unknown*10 > len(samples) && hasEvent(ctx, f, ownFormat{}, sampleRecords)
}

// namedTables returns the tables of a JSON file if a mapping names the file and fits one of them, and otherwise nil.
// Fitting alone isn't enough, because events may have the same fields as an export.
func namedTables(ctx context.Context, f File, mappings []join.Mapping) []*sheet.Table {
	namesFile := func(m join.Mapping) bool {
		m.File, _, _ = strings.Cut(m.File, "!")
		return m.File != "" && m.Names(f.Name)
	}
	if !slices.ContainsFunc(mappings, namesFile) ||
		hasEvent(ctx, f, ownFormat{}, sampleRecords) && !onlyResemblesOwn(ctx, f, ownFormat{}) {
		return nil
	}
	tables, _ := jsonfile.OpenTables(ctx, f.Path, f.Name) // the next reader reports the error
	if !slices.ContainsFunc(tables, func(t *sheet.Table) bool { return len(fitting(t, mappings)) > 0 }) {
		return nil
	}
	return tables
}

// isFromKafka reports whether a record is in an envelope of Kafka Connect or Debezium, or was printed by kcat -J.
func isFromKafka(record []byte) bool {
	_, isEnvelope := envelope.Unwrap(nil, record)
	return isEnvelope || bytes.Contains(record, []byte(`"topic":`)) && bytes.Contains(record, []byte(`"tstype":`))
}

// addLog adds a JSON file whose records only a mapping of sources can read. If that is in doubt, the records
// are refused with the advice to write one.
func (s *survey) addLog(ctx context.Context, f File, a *Answers) {
	f.parser, f.assumed = inferFormat(samplesOf(ctx, f), f.Name, a)
	s.events = append(s.events, f)
}

// maxSampleBytes limits the memory for the samples of a file.
const maxSampleBytes = 16 << 20

func samplesOf(ctx context.Context, f File) (samples [][]byte) {
	size := 0
	for r, err := range jsonfile.ExportRecords(ctx, f.Path) {
		if size += len(r.Data); err != nil || len(samples) == sampleRecords || size > maxSampleBytes {
			break // the error comes again when the file is read
		}
		if r.Err == nil {
			samples = append(samples, r.Data)
		}
	}
	return samples
}

// providerFormat is the Parser for what a provider's API or webhooks write. Its events have the ids of the webhooks'.
type providerFormat struct{ *provider.Provider }

func (providerFormat) Fields() []string { return nil }

func (p providerFormat) Events(record jsonfile.Record) iter.Seq2[*event.Event, error] {
	return func(yield func(*event.Event, error) bool) {
		events, err := p.ObjectEvents(record.Data, provider.Settings{})
		if err != nil {
			yield(nil, err)
		}
		parseEach(event.Canonical(), events, yield)
	}
}

func parseEach(p *event.Parser, records [][]byte, yield func(*event.Event, error) bool) {
	var e event.Event
	for _, record := range records {
		if !yield(&e, p.ParseInto(&e, record, event.UnixMilli(time.Now().UnixMilli()))) {
			return
		}
	}
}

// reads reports whether most of the samples that look like the provider's give valid events. A shop's own format may
// share a few names with it, and would then lose its totals.
func (p providerFormat) reads(samples [][]byte) bool {
	votes := 0
	for _, record := range samples {
		events, _ := p.ObjectEvents(record, provider.Settings{TestOrders: true}) // an error means another format
		vote := min(len(events), 1)
		parseEach(event.Canonical(), events, func(e *event.Event, err error) bool {
			if err != nil || e.Type == event.OrderCreated && !e.HasAmount {
				vote = -1
			}
			return true
		})
		votes += vote
	}
	return votes > 0
}

func (p providerFormat) notes() []string {
	notes := []string{"the records are read like webhooks, so test orders and test payments are skipped"}
	if p.Pays {
		notes = append(notes, "a payment that names no order is an order of its own, even if a shop system reports it too")
	}
	return notes
}

// inferredFormat is the Parser for events whose mapping was inferred.
type inferredFormat struct{ *event.Parser }

func (p inferredFormat) Fields() []string { return p.Paths() }

func (p inferredFormat) Events(record jsonfile.Record) iter.Seq2[*event.Event, error] {
	return func(yield func(*event.Event, error) bool) {
		parts := [][]byte{record.Data}
		if !p.IsWhole() { // such as a database row, which has an event for each of its steps
			var err error
			if parts, err = p.Parts(nil, record.Data, event.Origin{}); err != nil {
				yield(nil, err)
				return
			}
		}
		parseEach(p.Parser, parts, yield)
	}
}

// sureName is the confidence that an inferred field needs. Below it, weir connect shows a question mark.
const sureName = 0.75

// inferFormat returns a parser for events, with the source of each field. If the samples leave any doubt, it returns
// nil and the first doubt.
func inferFormat(samples [][]byte, name string, a *Answers) (Parser, []string) {
	shape, err := guess.FromRecords(samples, filepath.Base(name), a.Currency)
	if err != nil || shape.Preset != "" {
		return nil, nil
	}
	m, doubts := shape.Mapping, slices.Concat(shape.Assumed, shape.Questions)
	m.TimeZone = cmp.Or(a.TimeZone, m.TimeZone)
	doubts = slices.DeleteFunc(doubts, func(assumed string) bool {
		return strings.HasPrefix(assumed, "deleted rows are ignored") || strings.HasPrefix(assumed, "events derived from") ||
			a.Currency != "" && strings.HasSuffix(assumed, "(--currency)") ||
			a.TimeZone != "" && strings.HasSuffix(assumed, "(time_zone)")
	})
	if len(shape.Unknown) > 0 {
		doubts = append(doubts, fmt.Sprintf("the type %.60q is unknown", shape.Unknown[0]))
	}
	sources := slices.Clone(shape.Assumed)
	for _, match := range shape.Matches {
		if sources = append(sources, match.Field+" is "+match.Source); match.Sure < sureName &&
			slices.Contains([]string{"type", "time", "order_id", "total", "amount", "currency"}, match.Field) {
			doubts = append(doubts, match.Field+" may be "+match.Source)
		}
	}
	delete(m.Types, "*") // a type that the samples lack is refused, not ignored
	parser, err := event.Compile(m)
	if err != nil {
		doubts = append(doubts, err.Error())
	}
	if len(doubts) > 0 {
		return nil, []string{"the events need a mapping, because this one would be a guess: " + doubts[0]}
	}
	return inferredFormat{parser}, sources
}
