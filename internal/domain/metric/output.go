package metric

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"sync"
	"time"

	"weir/internal/domain/field"
	"weir/internal/domain/window"
	"weir/internal/event"
	"weir/internal/lib/spelling"
)

// A metric's result is spread over many rows and partitions: by its labels, and by a ratio's parts. So an output has
// rows of its own, with exactly its labels, and one slot for each metric that it reads. Each slot is counted by a
// hidden copy of that metric, which only the orders group knows. See Set.WithOutputs and OutputDeltas.

// Limits of outputs.
const (
	MaxOutputs       = 50
	maxOutputMetrics = 16
	maxOutputName    = 40
)

// Output is a compiled OutputDefinition. It does not change.
type Output struct {
	OutputDefinition
	// ID differs each time an output is added, and starts the keys of its rows. It is empty until the output is in a
	// revision, because only that says from when it counts.
	ID   string
	Hash uint32 // of what its records mean, and where they go

	// The remaining fields are for outputs of windows.

	Values    []OutputValue
	Labels    []string // By, and the currency if there is money
	Windows   Window
	MaxSeries int
	Slots     []*Metric // the hidden metrics

	wait  time.Duration
	shape Shape
}

// OutputValue is one of an output's metrics, and the slots that it is made of. Only a ratio has more than one.
type OutputValue struct {
	Metric      *Metric
	Over, Under []OutputTerm
}

// OutputTerm is a Part whose rows are merged in one slot.
type OutputTerm struct {
	Part
	Slot int
}

// feed says where a hidden metric's rows go.
type feed struct {
	output *Output
	slot   int
	// If selects is set, the metric has one more label than the output. Only its rows with this value count.
	selects string
}

// IsOfOrders reports whether the output sends orders rather than windows.
func (o *Output) IsOfOrders() bool { return len(o.Orders) > 0 }

// IsFromStored reports whether the output includes the orders from before it was added.
func (o *Output) IsFromStored() bool { return o.From == "stored" }

// SendsOnlyFinals reports whether a window is held back until it is final.
func (o *Output) SendsOnlyFinals() bool { return o.Emit == "final" }

// IgnoresLate reports whether a final window never changes.
func (o *Output) IgnoresLate() bool { return o.Late == "ignore" }

// FinalAt returns the watermark at which a window becomes final, or false if the output's windows never do.
func (o *Output) FinalAt(start event.UnixMilli) (event.UnixMilli, bool) {
	return o.Windows.End(start).Add(o.wait), o.Wait != ""
}

// IsFinal reports whether a window is final at the given watermark.
func (o *Output) IsFinal(start, watermark event.UnixMilli) bool {
	at, ok := o.FinalAt(start)
	return ok && at <= watermark
}

// Expiry returns the watermark from which a window's rows are deleted, once they have been sent.
func (o *Output) Expiry(start event.UnixMilli) event.UnixMilli {
	return o.Windows.expiry(start).Add(o.wait)
}

// Outputs returns all outputs in order of declaration. The caller must not modify the slice.
func (s *Set) Outputs() []*Output { return s.published }

// WithOutputs returns the set that the orders group counts with: s, and the hidden metrics of its outputs.
func (s *Set) WithOutputs() *Set {
	if s.withOutputs == nil {
		return s
	}
	return s.withOutputs()
}

// addOutputs compiles the document's outputs into a set of its metrics.
func (d *Document) addOutputs(s *Set) (mistakes Mistakes) {
	var hidden []*Metric
	for i := range d.Outputs {
		o := &Output{OutputDefinition: d.Outputs[i]}
		if field, err := o.compile(d, s); err != nil {
			mistakes = append(mistakes, o.Wrong(field, err))
			continue
		}
		s.published = append(s.published, o)
		if o.ID != "" {
			hidden = append(hidden, o.Slots...)
		}
	}
	if len(hidden) == 0 {
		return mistakes
	}

	s.withOutputs = sync.OnceValue(func() *Set { // later, because the caller has yet to set the revision
		all := &Set{Revision: s.Revision, At: s.At, metrics: slices.Concat(s.metrics, hidden)}
		all = all.Only(func(*Metric) bool { return true })
		all.published = s.published
		return all
	})
	return mistakes
}

var topicName = regexp.MustCompile(`^[a-zA-Z0-9][a-zA-Z0-9._-]{0,199}$`)

func (o *Output) compile(d *Document, s *Set) (field string, err error) {
	hasName := func(other *Output) bool { return other.Name == o.Name }
	collides := func(other *Output) bool { return other.Topic == o.Topic && (o.IsOfOrders() || other.IsOfOrders()) }
	switch {
	case !validName(o.Name) || len(o.Name) > maxOutputName:
		return "name", fmt.Errorf("%q: use up to %d lowercase letters, digits and _, starting with a letter",
			o.Name, maxOutputName)
	case s.byName[o.Name] != nil || slices.ContainsFunc(s.published, hasName):
		return "name", errors.New("a metric or another output has this name; choose another")
	case len(s.published) == MaxOutputs:
		return "name", fmt.Errorf("too many outputs (maximum %d)", MaxOutputs)
	case len(d.Metrics) == 0:
		return "name", errors.New("no metrics would be left; apply the file on top of the others, without --prune")
	case !topicName.MatchString(o.Topic):
		return "topic", fmt.Errorf("%q: name a topic with up to 200 letters, digits, dots, _ and -", o.Topic)
	case slices.ContainsFunc(s.published, collides):
		return "topic", errors.New("another output writes to this topic, but an output of orders needs its own")
	case o.From != "" && !o.IsFromStored():
		return "from", fmt.Errorf("invalid value %q; write stored, or remove the key to start now", o.From)
	case o.IsOfOrders() == (len(o.Metrics) > 0):
		return "metrics", errors.New(`list either "metrics", or the fields of "orders"`)
	case o.IsOfOrders() && (len(o.By) > 0 || o.Window+o.Emit+o.Wait+o.Late != ""):
		return "orders", errors.New("orders are sent whenever they change; remove by, window, emit, wait and late")
	case !o.IsOfOrders() && o.Personal:
		return "personal", errors.New("only an output of orders can have personal fields; remove this key")
	}
	if o.Began > 0 {
		o.ID = outputID(o.Name, o.Began)
	}
	if !o.IsOfOrders() {
		if field, err := o.compileTiming(); err != nil {
			return field, err
		}
		if field, err := o.compileValues(d, s); err != nil {
			return field, err
		}
	}
	o.Hash = hashOf(o.meaning())
	return "", nil
}

// meaning leaves out emit, wait and late, which only say when records are sent.
func (o *Output) meaning() string {
	text := fmt.Sprintf("%s|%s|%v|%v|%s|%v", o.Topic, o.From, o.Orders, o.Personal, o.Windows.Name, o.Labels)
	for _, v := range o.Values {
		text += fmt.Sprint("|", v.Metric.Name, v.Metric.Hash)
	}
	for _, m := range o.Slots {
		text += fmt.Sprint("|", m.Hash)
	}
	return text
}

func (o *Output) compileTiming() (field string, err error) {
	if o.Window == "" {
		return "window", errors.New("missing; name a window such as 1h, or 5m:1m")
	}
	w, err := window.Parse(o.Window)
	switch {
	case err != nil:
		return "window", err
	case !w.Fixed():
		return "window", fmt.Errorf("%s changes without an event; use a tumbling or hopping window, such as 5m:10s", w)
	case w.Size%time.Second != 0 || w.Advance%time.Second != 0:
		return "window", fmt.Errorf("%s: use whole seconds", o.Window)
	case !slices.Contains([]string{"", "changes", "final"}, o.Emit):
		return "emit", fmt.Errorf("invalid value %q; use changes or final", o.Emit)
	case !slices.Contains([]string{"", "revise", "ignore"}, o.Late):
		return "late", fmt.Errorf("invalid value %q; use revise or ignore", o.Late)
	case o.Wait == "" && (o.SendsOnlyFinals() || o.IgnoresLate()):
		return "wait", errors.New("missing; say how long after its end a window waits for late events, such as 10m")
	}
	o.Windows = Window{Window: w, Name: w.String()}
	if o.Wait != "" {
		o.wait, err = window.ParseDuration(o.Wait)
	}
	if err == nil && o.wait < 0 {
		err = errors.New("it can't be negative")
	}
	return "wait", err
}

func (o *Output) compileValues(d *Document, s *Set) (field string, err error) {
	if len(o.Metrics) > maxOutputMetrics {
		return "metrics", fmt.Errorf("too many metrics: %d (maximum %d)", len(o.Metrics), maxOutputMetrics)
	}
	var read []*Metric
	for _, name := range o.Metrics {
		m := s.Lookup(name)
		if m == nil {
			return "metrics", fmt.Errorf("there is no windowed metric %q%s; see `weir metrics list`",
				name, spelling.Suggest(name, s.stored()))
		}
		v := OutputValue{Metric: m, Over: termsOf([]Part{{Metric: m}})}
		if m.Derived != nil {
			v.Over, v.Under = termsOf(m.Derived.Over), termsOf(m.Derived.Under)
		}
		for _, t := range slices.Concat(v.Over, v.Under) {
			read = append(read, t.Metric)
		}
		o.Values = append(o.Values, v)
	}
	if field, err := o.compileLabels(read); err != nil {
		return field, err
	}

	slots := map[Part]int{}
	for _, v := range o.Values {
		for _, terms := range [][]OutputTerm{v.Over, v.Under} {
			for i, t := range terms {
				rows := Part{Metric: t.Metric, Label: t.Label, Value: t.Value}
				if _, exists := slots[rows]; !exists {
					slots[rows] = len(o.Slots)
					if field, err := o.addSlot(d.Metrics[d.find(t.Metric.Name)], t.Part); err != nil {
						return field, fmt.Errorf("%s: %w", v.Metric.Name, err)
					}
				}
				terms[i].Slot = slots[rows]
			}
		}
	}
	o.Windows.Retention = max(o.Windows.Size, (&Set{metrics: read}).keepLike(o.Windows.Window))
	o.shape = shapeOf(o.Labels, "output")
	return "", nil
}

func termsOf(parts []Part) (terms []OutputTerm) {
	for _, p := range parts {
		terms = append(terms, OutputTerm{Part: p})
	}
	return terms
}

// compileLabels sets the output's labels, given the stored metrics that it reads.
func (o *Output) compileLabels(read []*Metric) (field string, err error) {
	for _, label := range o.By {
		if isPersonal(label) {
			return "by", personalInWindows(label)
		}
	}
	o.Labels = slices.Clone(o.By)
	for _, m := range read {
		if m.isInBase != read[0].isInBase {
			return "metrics", fmt.Errorf("only one of %s and %s is in the base currency, so they can't "+
				"share a record; use two outputs", read[0].Name, m.Name)
		}
		if m.Unit == Money && !slices.Contains(o.Labels, "currency") {
			o.Labels = append(o.Labels, "currency")
		}
		o.MaxSeries = max(o.MaxSeries, m.MaxSeries)
	}
	return "", nil
}

func isPersonal(label string) bool { return event.PrivacyOf(field.InputOf(label)) == event.Personal }

func personalInWindows(label string) error {
	fix := "send orders with personal: true instead"
	if event.AttributeOf(label) != nil {
		fix = "if it isn't, list its values in attributes"
	}
	return fmt.Errorf("%s is personal, and an erasure couldn't remove it from the topic; %s", label, fix)
}

// hiddenKeep keeps the orders group from skipping a hidden metric's windows, as it does with those about to expire.
const hiddenKeep = 200 * 365 * 24 * time.Hour

// addSlot adds the hidden metric for a term: the user's definition, with the output's labels and window.
func (o *Output) addSlot(def Definition, p Part) (field string, err error) {
	switch {
	case p.Metric.Session != nil:
		return "metrics", errors.New("outputs don't support sessions; use live push or a sink")
	case p.Metric.Kind == Top && isPersonal(p.Metric.Of):
		return "metrics", personalInWindows(p.Metric.Of)
	case o.IsFromStored() && !p.Metric.CountsRows():
		return "from", errors.New(`weir doesn't store its events; remove "from: stored"`)
	case slices.Contains(o.Labels, p.Label):
		return "by", fmt.Errorf("the ratio selects its terms by %s, so it can't be split by that label", p.Label)
	}

	declared := def.Labels
	def.Labels = nil
	for _, name := range o.Labels {
		def.Labels = append(def.Labels, declared.find(name))
	}
	if p.Label != "" {
		def.Labels = append(def.Labels, declared.find(p.Label))
	}
	def.Windows = []WindowDefinition{{o.Window, window.FormatSpan(o.Windows.Size)}}
	def.Began, def.Former = o.Began, nil
	m, _, err := compile(&def)
	if err != nil {
		return "by", err
	}
	m.average = nil
	m.Name = fmt.Sprintf("%s.%d", cmp.Or(o.ID, o.Name), len(o.Slots))
	m.Windows[0].Retention = hiddenKeep
	m.feed = &feed{output: o, slot: len(o.Slots), selects: p.Value}
	o.Slots = append(o.Slots, m)
	return "", nil
}
