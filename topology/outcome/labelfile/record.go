package labelfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"weir/topology/event"
	"weir/topology/outcome"
	"weir/topology/sheet"
	"weir/topology/spelling"
)

// The names of a label's columns, in any spelling. If a record has several, the first one counts. A column such as
// "date" or "created_at" isn't among them, because it may be the order's.
var (
	orderColumns = []string{"order_id", "order", "order_number", "order_no", "order_reference", "order_ref",
		"merchant_reference", "transaction_id"}
	verdictColumns = []string{"fraud", "is_fraud", "label", "fraudulent", "is_fraudulent", "fraud_flag", "fraud_label",
		"tx_fraud", "is_chargeback", "has_cbk", "cbk"}
	timeColumns = []string{"known_at", "labelled_at", "labeled_at", "label_time", "label_date", "reported_at",
		"report_date", "disputed_at", "dispute_date", "dispute_created_utc", "dispute_created", "chargeback_at",
		"chargeback_date"}
	reasonColumns = []string{"dispute_reason", "chargeback_reason", "reason", "reason_code"}

	foldedOrders, foldedVerdicts = fold(orderColumns), fold(verdictColumns)
	foldedTimes, foldedReasons   = fold(timeColumns), fold(reasonColumns)
)

func fold(names []string) (folded []string) {
	for _, name := range names {
		folded = append(folded, spelling.Fold(name))
	}
	return folded
}

// reader collects the labels of one file.
type reader struct {
	File
	zone                 *time.Location
	withVerdict, without bool
	flags                map[string]flag // by column, in a file without a fraud column
	times                []writtenTime   // read at the end, when the order of day and month is known
}

// flag is which values a column has had.
type flag struct{ zero, other bool }

// writtenTime is the time of a label as the file has it.
type writtenTime struct {
	label int
	line  int64
	text  string
	isUTC bool
}

// OrderID returns an id as events have it. It converts whole numbers such as 7.0, which pandas writes if a column has
// missing values, to 7.
func OrderID(text string) string {
	text = event.TrimText(text)
	if whole, ok := event.WholeNumber(text); ok {
		return whole
	}
	return text
}

// read takes one record.
func (r *reader) read(record []byte, line int64) error {
	var fields map[string]any
	d := json.NewDecoder(bytes.NewReader(record))
	d.UseNumber() // ids may be numbers
	if err := d.Decode(&fields); err != nil {
		return err
	}
	cells := make(map[string]string, len(fields))
	for name, value := range fields {
		if value != nil {
			cells[spelling.Fold(name)] = OrderID(fmt.Sprint(value))
		}
	}
	if _, isRun := fields["seed"]; isRun { // `weir generate --truth` describes its run
		return nil
	}
	idColumn, id := first(cells, foldedOrders)
	_, verdict := first(cells, foldedVerdicts)
	r.withVerdict, r.without = r.withVerdict || verdict != "", r.without || verdict == ""
	kind, known := parseVerdict(verdict)
	_, reason := first(cells, foldedReasons)
	timeColumn, timeText := first(cells, foldedTimes)
	switch {
	case id == "":
		return errors.New("expected the fields order_id and fraud (true or false); " +
			"load disputes that have no order id with `weir import`")
	case r.withVerdict && r.without:
		return errors.New("the fraud field is set on some lines but not on others; " +
			"set it to true or false on every line")
	case r.withVerdict && !known:
		return fmt.Errorf("invalid fraud value %q (use true or false)", verdict)
	case !r.withVerdict:
		if reason == "" || timeText == "" { // otherwise it is a dispute, and its flags are about something else
			if err := r.noteFlags(fields, idColumn); err != nil {
				return err
			}
		}
		if isOtherReason(reason) {
			r.OtherDisputes++
			return nil
		}
		kind = outcome.Fraud
	}
	if timeText != "" {
		r.times = append(r.times, writtenTime{len(r.Labels), line, timeText, strings.HasSuffix(timeColumn, "utc")})
	}
	r.Labels = append(r.Labels, Label{OrderID: id, Kind: kind})
	return nil
}

// first returns the first of the columns that has a value.
func first(cells map[string]string, columns []string) (column, value string) {
	for _, column := range columns {
		if value := cells[column]; value != "" {
			return column, value
		}
	}
	return "", ""
}

func parseVerdict(text string) (kind outcome.Kind, ok bool) {
	switch strings.ToLower(text) {
	case "true", "1", "yes", "y", "fraud", "fraudulent":
		return outcome.Fraud, true
	case "false", "0", "no", "n", "good", "legit", "legitimate", "genuine", "ok":
		return outcome.Good, true
	}
	return "", false
}

// noteFlags looks for a column that may say which orders are fraud, under a name that isn't known. Reading such a file
// as a list of chargebacks would make every order fraud.
func (r *reader) noteFlags(fields map[string]any, idColumn string) error {
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		folded := spelling.Fold(name)
		if fields[name] == nil || folded == idColumn || slices.Contains(foldedReasons, folded) {
			continue
		}
		text := OrderID(fmt.Sprint(fields[name]))
		kind, ok := parseVerdict(text)
		if ok && len(text) > 1 {
			return unclear(name)
		}
		f := r.flags[name]
		r.flags[name] = flag{f.zero || kind == outcome.Good, f.other || !ok}
	}
	return nil
}

func unclear(column string) error {
	return fmt.Errorf("missing fraud field; if %s says whether the order is fraud, rename it to fraud, "+
		"otherwise remove it", column)
}

// otherReasons are parts of the names and codes of the disputes that aren't about fraud, folded.
var (
	otherReasons = []string{"received", "described", "unacceptable", "defective", "duplicate", "creditnot", "refund",
		"cancel", "incorrect", "insufficient", "notprovided", "general", "customerinitiated", "noncompliant"}
	otherCodes = []string{"11.", "12.", "13.", "4808", "4831", "4834", "4841", "4853", "4855", "4860"} // Visa, Mastercard
)

// isOtherReason reports whether a dispute's reason is known not to be fraud.
func isOtherReason(reason string) bool {
	folded := spelling.Fold(reason)
	return !strings.Contains(folded, "fraud") && (folded == event.DisputeOther ||
		slices.ContainsFunc(otherReasons, func(part string) bool { return strings.Contains(folded, part) }) ||
		slices.ContainsFunc(otherCodes, func(code string) bool { return strings.HasPrefix(reason, code) }))
}

// finish checks what only the whole file shows, and returns its labels.
func (r *reader) finish() (*File, error) {
	for _, name := range slices.Sorted(maps.Keys(r.flags)) {
		if f := r.flags[name]; f.zero && !f.other {
			return nil, unclear(name)
		}
	}
	if err := r.readTimes(event.NoOrder); err != nil {
		// Dates such as 01/12/2026 are only accepted if others in the file show which number is the day.
		fitting := slices.DeleteFunc([]event.DateOrder{event.DayFirst, event.MonthFirst},
			func(order event.DateOrder) bool { return r.readTimes(order) != nil })
		if len(fitting) != 1 || r.readTimes(fitting[0]) != nil {
			return nil, err
		}
	}
	r.OnlyFraud = !r.withVerdict
	r.merge()
	f := r.File
	return &f, nil
}

// readTimes sets the labels' times. A date means the end of that day, since the label may have arrived only then.
func (r *reader) readTimes(order event.DateOrder) error {
	for _, t := range r.times {
		zone := event.Zone{Location: r.zone, Order: order}
		if t.isUTC {
			zone.Location = time.UTC
		}
		at, isDate, ok := sheet.ParseTime(t.text, zone)
		if !ok {
			return lineError(t.line, fmt.Errorf("invalid or ambiguous time %q (examples: 2026-01-31, "+
				"2026-01-31T09:15:00Z)", t.text))
		}
		if isDate {
			at = event.UnixMilli(at.Time().In(zone.Location).AddDate(0, 0, 1).UnixMilli()) - 1
		}
		r.Labels[t.label].KnownAt = at
	}
	return nil
}
