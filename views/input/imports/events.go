package imports

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"iter"
	"os"
	"slices"
	"strings"
	"time"

	"weir/internal/event"
	"weir/internal/files/join"
	"weir/internal/files/jsonfile"
	"weir/internal/lib/statefile"
)

// Parser reads the records of files whose rows are events.
type Parser interface {
	// Fields returns the record paths that it reads.
	Fields() []string
	// Events returns a record's events, or why each is refused. An event is valid until the next one is returned.
	Events(record jsonfile.Record) iter.Seq2[*event.Event, error]
}

// ownFormat is the Parser for weir's own format.
type ownFormat struct{}

func (ownFormat) Fields() []string { return event.Canonical().Paths() }

func (ownFormat) Events(record jsonfile.Record) iter.Seq2[*event.Event, error] {
	return func(yield func(*event.Event, error) bool) {
		var e event.Event
		yield(&e, event.Canonical().ParseInto(&e, record.Data, event.UnixMilli(time.Now().UnixMilli())))
	}
}

const (
	maxRecordBytes = 1 << 20
	maxLogEvents   = 5_000_000 // the orders of event files are kept in memory
)

// eventLog holds the events of event files in a temporary file, and what they add up to for each order.
type eventLog struct {
	file   *os.File
	out    *bufio.Writer
	orders []join.Order
	index  map[[2]string]int // in orders, by id and currency
	seen   map[uint64]bool   // hashes of the facts that have been added up
	seed   maphash.Seed
	report *Report
	now    event.UnixMilli
	store  string

	held         int              // about how many bytes orders and index take
	withoutOrder int64            // events of accounts and stock
	summarized   map[[2]int]int64 // money that only summaries report, by index in orders and kind
}

// readEvents parses the files, marks their events as history, and adds their figures to the report.
func readEvents(ctx context.Context, files []File, o Options, now time.Time, r *Report) (*eventLog, error) {
	file, err := os.CreateTemp(o.TempDir, "weir-events-")
	if err != nil {
		return nil, err
	}
	_ = os.Remove(file.Name()) // so that a crash leaves no personal data; Windows refuses, see close
	l := &eventLog{file: file, out: bufio.NewWriter(statefile.LeaveRoom(file)), index: map[[2]string]int{},
		seen: map[uint64]bool{}, seed: maphash.MakeSeed(), report: r, now: event.UnixMilli(now.UnixMilli()),
		store: o.Store, summarized: map[[2]int]int64{}}
	for _, f := range files {
		parser := cmp.Or(f.parser, o.Parser)
		// A file may be named after its topic.
		if sources, ok := parser.(interface{ ParserFor(file string) Parser }); ok {
			parser = sources.ParserFor(f.Name)
		}
		for record, err := range records(ctx, f, o.Parser) {
			if err == nil && len(l.seen) > maxLogEvents {
				err = fmt.Errorf("more than %d events are too many to check; send them with weir replay", maxLogEvents)
			}
			if err == nil && o.isUpload && l.held > maxUploadHeld {
				err = errTooManyOrders
			}
			if err != nil {
				return nil, errors.Join(fmt.Errorf("reading %s: %w", f.Name, err), l.close())
			}
			if l.addRecord(f.Name, record, parser); r.Read%10_000 == 0 {
				o.Progress(Progress{Stage: Reading, Done: r.Read})
			}
		}
	}
	slices.SortStableFunc(l.orders, func(a, b join.Order) int { return strings.Compare(a.ID, b.ID) })
	l.index, l.seen, l.summarized = nil, nil, nil
	if err := l.out.Flush(); err != nil {
		return nil, errors.Join(err, l.close())
	}
	return l, nil
}

func records(ctx context.Context, f File, p Parser) iter.Seq2[jsonfile.Record, error] {
	if f.parser != nil || f.isWrapped {
		return jsonfile.ExportRecords(ctx, f.Path)
	}
	return func(yield func(jsonfile.Record, error) bool) {
		file, err := os.Open(f.Path)
		if err != nil {
			yield(jsonfile.Record{}, err)
			return
		}
		defer file.Close()
		reader := jsonfile.NewReader(ctx, file, maxRecordBytes, jsonfile.DefaultChunk, p.Fields()...)
		defer reader.Close()
		for {
			record, err := reader.Next()
			if errors.Is(err, io.EOF) || !yield(record, err) || err != nil {
				return
			}
		}
	}
}

// hasEvent reports whether the parser can read one of the file's first n records.
func hasEvent(ctx context.Context, f File, p Parser, n int) bool {
	for record, err := range records(ctx, f, p) {
		if n--; err != nil || n < 0 {
			break
		}
		if record.Err != nil {
			continue
		}
		for _, err := range p.Events(record) {
			if err == nil {
				return true
			}
		}
	}
	return false
}

func (l *eventLog) addRecord(name string, record jsonfile.Record, p Parser) {
	r, cause, isUsed := l.report, record.Err, false
	if cause == nil {
		for e, err := range p.Events(record) {
			if err == nil {
				isUsed = true
				l.add(e)
			} else if !errors.Is(err, event.ErrIgnored) {
				cause = err
			}
		}
	}
	r.Read++
	line := fmt.Sprintf("%s:%d", name, record.Line)
	switch _, isProviders := p.(providerFormat); {
	case cause != nil:
		text, fix := cause.Error(), ""
		if m, ok := errors.AsType[*event.Malformed](cause); ok {
			text, line = strings.TrimSpace(string(m.Reason)+" "+m.Field), line+": "+m.Detail
			fix = "if the records aren't in weir's format, run weir connect --write weir.yaml FILE, check the mapping " +
				"that it writes, and import again"
		}
		addReason(&r.Refused, text, fix, line)
	case isUsed:
		r.Used++
	case isProviders:
		addReason(&r.Skipped, "it is a test, a draft, or of a kind that weir doesn't use", "", line)
	default:
		addReason(&r.Skipped, "the mapping ignores their type", "", line)
	}
}

func (l *eventLog) add(e *event.Event) {
	e.ImportedAt, e.ImportID = l.now, ""
	if !e.Type.HasOrder() {
		l.withoutOrder++
	} else if l.store != "" && e.OrderID != "" {
		if e.Type == event.OrderCreated {
			e.Number = cmp.Or(e.Number, e.OrderID)
		}
		e.Store, e.OrderID, e.ID = l.store, join.InStore(l.store, e.OrderID), join.InStore(l.store, e.ID)
	}
	l.out.Write(append(event.AppendJSON(l.out.AvailableBuffer(), e), '\n')) // Flush reports any error
	l.report.Events++
	l.report.include(e.At)
	kind, fact := 0, e.ID
	switch e.Type {
	case event.OrderCreated:
		fact = "" // an order is placed once, whatever the ids of its events
	case event.PaymentCaptured, event.PaymentSummary:
		kind = 1
	case event.PaymentRefunded:
		kind = 2
	default:
		return
	}
	hash := maphash.Comparable(l.seed, [2]string{e.OrderID, fact})
	isSummary := kind > 0 && (e.Summary || e.Type == event.PaymentSummary)
	if e.OrderID == "" || l.seen[hash] && !isSummary {
		return
	}
	l.seen[hash] = true
	i, ok := l.index[[2]string{e.OrderID, e.Currency}]
	if !ok {
		o := join.Order{ID: strings.Clone(e.OrderID), Currency: strings.Clone(e.Currency)}
		i, l.orders = len(l.orders), append(l.orders, o)
		l.index[[2]string{o.ID, o.Currency}] = i
		l.held += len(o.ID) + 250
	}
	o := &l.orders[i]
	if kind == 0 {
		if o.Placed, o.HasTotal, o.Customer = true, e.HasAmount, strings.Clone(e.CustomerID); !e.TimeAssumed {
			o.PlacedAt = e.At
		}
		for _, item := range e.Items {
			if item.Kind != "" {
				o.Held += cmp.Or(item.AmountMinor, item.Quantity*item.PriceMinor) - item.DiscountMinor - item.IncludedTaxMinor
			}
		}
		l.report.Orders++
	}
	if !e.HasAmount || e.AmountMinor == 0 {
		return
	}
	// A summary says how much has moved so far, so it counts only for what the single events don't cover.
	sum, key := []*int64{&o.Total, &o.Captured, &o.Refunded}[kind], [2]int{i, kind}
	more := e.AmountMinor - min(e.AmountMinor, l.summarized[key])
	if isSummary {
		more = max(0, e.AmountMinor-*sum)
		l.summarized[key] += more
	} else if more < e.AmountMinor {
		l.summarized[key] -= e.AmountMinor - more
	}
	*sum += more
	l.report.sum(kind, o.Currency).InFiles += more
}

func (l *eventLog) each(yield func([]byte, error) bool) {
	in := bufio.NewReader(io.NewSectionReader(l.file, 0, 1<<62))
	for {
		line, err := in.ReadBytes('\n')
		if errors.Is(err, io.EOF) || !yield(line, err) || err != nil {
			return
		}
	}
}

func (l *eventLog) close() error {
	defer os.Remove(l.file.Name())
	return l.file.Close()
}
