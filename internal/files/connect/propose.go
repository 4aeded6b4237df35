package connect

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"path/filepath"
	"slices"

	"weir/configs"
	"weir/internal/shops/ingest"
	"weir/topology/event"
	"weir/topology/event/infer"
	"weir/topology/event/jsonfile"
	"weir/topology/event/provider"
)

// Samples holds the first records of a file, or the latest records of a topic.
type Samples struct {
	Name    string // name of the file or topic
	Topic   string // topic to map; empty means the default topic for the events' stream
	Records []jsonfile.Record
	Mapping *event.Mapping // mapping chosen by the user, or nil to propose one
	// HasLocalTimes is true if columns without a time zone were decoded to strings without an offset. The processors
	// decode them that way only if the mapping sets a time zone; otherwise they read them as UTC.
	HasLocalTimes bool
	err           error // why reading ended early, or nil
}

// Read adds up to limit records. If reading fails, it keeps the error for the proposal.
func (s *Samples) Read(next func() (jsonfile.Record, error), limit int) {
	for len(s.Records) < limit {
		record, err := next()
		if err != nil {
			if !errors.Is(err, io.EOF) {
				s.err = err
			}
			return
		}
		s.Add(record)
	}
}

// optionalStreams are turned on by setting their topic.
var optionalStreams = []string{"accounts", "inventory", "products"}

// IsOptionalStream reports whether the records are about accounts, stock or products.
func (s *Samples) IsOptionalStream() bool {
	look := recognize(*s, "")
	return look.Omitted == nil && look.Shape != nil && slices.Contains(optionalStreams, look.Shape.Stream)
}

// Add appends a record. If the record is in the format of `kcat -J`, Add unwraps it and takes the topic name from it.
func (s *Samples) Add(record jsonfile.Record) {
	if value, at := ingest.Consumed(record.Data); at.Topic != "" {
		record.Data, s.Topic = event.WithOrigin(value, at, true), at.Topic
		s.HasLocalTimes = s.HasLocalTimes || !bytes.Equal(record.Data, event.WithOrigin(value, at, false))
	}
	s.Records = append(s.Records, record)
}

// Look is the result of analyzing one set of samples.
type Look struct {
	Samples
	Provider string       // name of the provider, if the records are webhooks
	Shape    *infer.Shape // nil for webhooks
	Omitted  error        // why the samples were left out of the proposal, or nil
}

// Source returns the source configuration for the samples' topic.
func (l *Look) Source() configs.Source {
	if l.Provider != "" {
		return configs.Source{Topic: l.Topic, Mapping: configs.Shape{Preset: l.Provider}}
	}
	return configs.Source{Topic: l.Topic, Mapping: configs.Shape{Preset: l.Shape.Preset, Own: l.Shape.Mapping}}
}

// ErrSameKind means that a file contains the same kind of events as an earlier file.
var ErrSameKind = errors.New("it contains the same kind of events as an earlier file")

// Proposal holds the analysis of all samples, and the sources proposed for reading them.
type Proposal struct {
	Looks   []Look
	Sources []configs.Source
	Topics  map[string]string // topic names for the streams accounts, inventory and products
	// Questions asks the user to confirm the units that had to be guessed because the samples were inconclusive.
	Questions []UnitQuestion
}

// IsEmpty reports whether none of the samples looks like shop events.
func (p *Proposal) IsEmpty() bool { return len(p.Sources)+len(p.Topics) == 0 }

// Apply sets the proposed sources and topics in cfg.
func (p *Proposal) Apply(cfg *configs.Config) {
	cfg.Sources = p.Sources
	t := &cfg.Topics
	t.Accounts, t.Inventory, t.Products = p.Topics["accounts"], p.Topics["inventory"], p.Topics["products"]
}

// Trial returns a configuration that interprets the samples the same way as the processors will interpret the original
// records.
func (p *Proposal) Trial(cfg *configs.Config) *configs.Config {
	trial := *cfg
	p.Apply(&trial)
	trial.Sources = slices.Clone(trial.Sources)
	for _, look := range p.Looks {
		i := slices.IndexFunc(trial.Sources, func(s configs.Source) bool { return s.Topic == look.Topic })
		if i >= 0 && look.HasLocalTimes && trial.Sources[i].Mapping.Own.TimeZone == "" {
			trial.Sources[i].Mapping.Own.TimeZone = "UTC"
		}
	}
	return &trial
}

// Propose finds a mapping for each file or topic that contains shop events. currency is the default for amounts that
// have no currency.
func Propose(cfg *configs.Config, samples []Samples, currency string) (*Proposal, error) {
	p := &Proposal{Topics: map[string]string{}}
	needsCanonical := false // weir replay and webhooks write to the canonical topics
	for _, s := range samples {
		needsCanonical = needsCanonical || s.Topic == ""
		p.Looks = append(p.Looks, recognize(s, currency))
	}
	p.preferDedicatedSources()
	streams := cfg.StreamTopics()
	taken := map[string]bool{}
	for i := range p.Looks {
		look := &p.Looks[i]
		if look.Omitted == nil && look.Provider == "" {
			look.Topic = cmp.Or(look.Topic, streams[look.Shape.Stream], look.Shape.Stream)
			if taken[look.Topic] {
				look.Omitted = ErrSameKind
			}
			taken[look.Topic] = true
		}
		needsCanonical = needsCanonical || look.Provider != ""
		if look.Omitted == nil && !p.enableStream(look) {
			p.Sources = append(p.Sources, look.Source())
		}
	}
	if len(p.Sources) > 0 && needsCanonical {
		for _, stream := range event.Streams() {
			if topic := streams[stream]; topic != "" && !taken[topic] {
				p.Sources = append(p.Sources, configs.Source{Topic: topic})
			}
		}
	}
	return p, p.findUnits(cfg)
}

// enableStream registers the topic of an optional stream (accounts, inventory or products), which is turned on by
// setting its topic. It reports whether the topic needs no entry in sources.
func (p *Proposal) enableStream(look *Look) bool {
	if look.Shape == nil || !slices.Contains(optionalStreams, look.Shape.Stream) {
		return false
	}
	stream := look.Shape.Stream
	switch {
	case p.Topics[stream] == "":
		p.Topics[stream] = look.Topic
		return stream == "products" || look.Shape.Preset != ""
	case stream == "products":
		look.Omitted = errors.New("weir reads products from only one topic, and another one was already chosen")
		return true
	}
	return false
}

// preferDedicatedSources stops deriving payments or shipments from an orders table if they have a source of their own.
func (p *Proposal) preferDedicatedSources() {
	for i := range p.Looks {
		orders := p.Looks[i].Shape
		if orders == nil || orders.Stream != "orders" || p.Looks[i].Mapping != nil {
			continue
		}
		for _, other := range p.Looks {
			switch {
			case other.Omitted != nil:
			case other.Provider != "" && provider.ByName(other.Provider).Pays:
				orders.Leave("payments")
			case other.Shape != nil && (other.Shape.Stream == "payments" || other.Shape.Stream == "shipments"):
				orders.Leave(other.Shape.Stream)
			}
		}
	}
}

func recognize(s Samples, currency string) Look {
	look := Look{Samples: s}
	var records [][]byte
	for _, r := range s.Records {
		if r.Err == nil {
			records = append(records, r.Data)
		}
	}
	if p := provider.Recognize(records); p != nil {
		look.Topic, look.Provider = cmp.Or(s.Topic, p.Name), p.Name
		return look
	}
	look.Shape, look.Omitted = infer.From(records, filepath.Base(s.Name), currency)
	switch {
	case s.err != nil:
		look.Omitted = s.err
	case len(s.Records) > 0 && len(records) == 0:
		look.Omitted = s.Records[0].Err
	case len(s.Records) == 0:
		look.Omitted = errors.New("it has no records")
	case s.Mapping != nil:
		look.Shape.Preset, look.Shape.Mapping = "", *s.Mapping
		_, look.Omitted = event.Compile(*s.Mapping)
	default:
		checkQuantity(look.Shape)
	}
	return look
}

// checkQuantity removes the quantity from a mapping if it points at the price field. Line items often use "amount" for
// either one.
func checkQuantity(shape *infer.Shape) {
	fields := flat(&shape.Mapping).Fields
	if price := fields["items.price"]; price != "" && fields["items.quantity"] == price {
		drop(shape, "items.quantity")
		shape.Assumed = append(shape.Assumed, "each line item has quantity 1, as no field gives one (items.quantity)")
	}
}

// IsTable reports whether the records are products, which weir treats as a lookup table instead of events.
func (l *Look) IsTable() bool { return l.Shape != nil && l.Shape.Stream == "products" }
