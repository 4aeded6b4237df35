package bench

import (
	"bytes"
	"math"
	"slices"

	"github.com/cespare/xxhash/v2"
	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/filter"
	"github.com/syndtr/goleveldb/leveldb/opt"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology/event"
	"weir/topology/table"
)

// Duty is work that the floor leaves out, but weir can't. Each includes those before it.
type Duty int

// The duties.
const (
	NoDuty Duty = iota
	Checks
	History
	Disk
	Velocity
	lastDuty = Velocity
)

// String says what the duty adds.
func (d Duty) String() string {
	return [...]string{
		NoDuty:   "the floor",
		Checks:   "+ every field is checked",
		History:  "+ rows have their events, in the stored format",
		Disk:     "+ rows are in LevelDB",
		Velocity: "+ orders meet by customer, for W's alerts",
	}[d]
}

// dutiful is the floor with duties. It knows W: it writes each order once, when its third event has come, and forgets
// it. Its CPU is an estimate of what the duties cost, not a proven lower limit.
type dutiful struct {
	floor
	velocity
	upTo      Duty
	sources   topics
	changelog string
	produce   func(*kgo.Record)
	db        *leveldb.DB // nil: below Disk
	read      int         // events

	parser   *event.Parser
	event    event.Event
	part     orderPart
	unstored []*kgo.Record // of the changelog, for LevelDB
	batch    leveldb.Batch
}

// cheapestLevelDB never merges its tables.
var cheapestLevelDB = opt.Options{
	Filter: filter.NewBloomFilter(10), DisableLargeBatchTransaction: true,
	CompactionL0Trigger: math.MaxInt32, WriteL0SlowdownTrigger: math.MaxInt32, WriteL0PauseTrigger: math.MaxInt32,
}

func newDutiful(upTo Duty, sources topics, changelog string) (*dutiful, error) {
	mappings, err := event.Preset("w")
	if err != nil {
		return nil, err
	}
	parser, err := event.Compile(mappings["orders"])
	if err != nil {
		return nil, err
	}
	return &dutiful{floor: newFloor(), velocity: newVelocity(changelog + "-by-customer"), upTo: upTo, sources: sources,
		changelog: changelog, parser: parser.Borrowing()}, nil
}

func (d *dutiful) ownTopics() []string {
	if d.upTo < Velocity {
		return []string{d.changelog}
	}
	return []string{d.changelog, d.byCustomer}
}

func (d *dutiful) isDone(events int) bool { return d.read >= events && d.underWay == 0 }

func (d *dutiful) add(r *kgo.Record) error {
	if r.Topic == d.byCustomer {
		return d.receive(r.Value)
	}
	d.read++
	isOrder, isShipment := r.Topic == d.sources[0], r.Topic == d.sources[2]
	if d.upTo == NoDuty {
		return d.floor.add(r.Value, isOrder, isShipment)
	}
	e := &d.event
	if err := d.parser.ParseRecord(e, string(r.Key), r.Value, 0); err != nil {
		return err
	}
	o := d.merge(&floorOrder{id: e.OrderID, customer: e.CustomerID, region: e.Region, category: e.Category,
		cents: e.AmountMinor, at: int64(e.At)}, isOrder, isShipment)
	if d.upTo == Checks {
		d.change(o)
		return nil
	}
	if isOrder && d.upTo >= Velocity {
		d.observe(e, d.produce)
	}
	return d.keep(o, e, r)
}

// history is an order's row so far.
type history struct {
	row    []byte
	ids    [3]uint64 // to recognize duplicates
	events int
}

// rowBytes is enough for a row of W.
const rowBytes = 448

// keep adds an event to its order's row. Protobuf merges messages that follow each other, so nothing is decoded.
func (d *dutiful) keep(o *floorOrder, e *event.Event, r *kgo.Record) error {
	if o.history == nil {
		o.history = &history{row: make([]byte, 0, rowBytes)}
	}
	h, id := o.history, xxhash.Sum64String(e.ID)
	if slices.Contains(h.ids[:h.events], id) {
		return nil
	}
	h.ids[h.events] = id
	part := d.part.of(e, id, r)
	size := part.SizeVT()
	h.row = slices.Grow(h.row, size)[:len(h.row)+size]
	if _, err := part.MarshalToSizedBufferVT(h.row); err != nil {
		return err
	}
	if h.events++; h.events == len(h.ids) {
		d.put([]byte(o.id), h.row)
		delete(d.orders, o.id)
	}
	return nil
}

// orderPart is the memory for what one event adds to its row.
type orderPart struct {
	order   table.Order
	entries [1]*table.Entry
	entry   table.Entry
	client  table.Client
	card    table.Card
}

func (p *orderPart) of(e *event.Event, id uint64, r *kgo.Record) *table.Order {
	at := int64(e.At)
	p.entry = table.Entry{IdHash: id, Type: uint32(e.Type), AtMs: at, AmountMinor: e.AmountMinor, Currency: e.Currency,
		Topic: r.Topic, Offset: r.Offset, ArrivedAtMs: r.Timestamp.UnixMilli(), Counted: true, EventId: e.ID}
	p.entries[0] = &p.entry
	p.order = table.Order{Entries: p.entries[:]}
	switch o, entry := &p.order, &p.entry; {
	case e.Type.IsPayment():
		p.card.Fingerprint, p.card.Country = e.Card.Fingerprint, e.Card.Country
		entry.Source, entry.Reference, entry.Country, entry.Card = e.Method, e.PaymentID, e.Card.Country, &p.card
		o.CapturedMinor, o.PaidAtMs = e.AmountMinor, at
	case e.Type.IsShipment():
		entry.Source, entry.Reference, entry.Country = e.Carrier, e.ShipmentID, e.Country
		o.DispatchedAtMs, o.LastAtMs = at, at
	default:
		p.client.Ip, p.client.DeviceId = e.Client.IP, e.Client.DeviceID
		o.Created, o.CreatedAtMs, o.CustomerId, o.Client = true, at, e.CustomerID, &p.client
		o.Currency, o.TotalMinor, o.CreatedTotalMinor = e.Currency, e.AmountMinor, e.AmountMinor
		o.Region, o.Category = e.Region, e.Category
	}
	return &p.order
}

// put writes a row to the changelog.
func (d *dutiful) put(key, row []byte) {
	r := &kgo.Record{Topic: d.changelog, Key: key, Value: row}
	d.produce(r)
	if d.db != nil {
		d.unstored = append(d.unstored, r)
	}
}

// send produces what waits for the commit.
func (d *dutiful) send() {
	d.floor.write(d.put)
	d.velocity.write(d.produce, d.put)
}

// pieceBytes is how much LevelDB gets at once.
const pieceBytes = 256 << 10

// store writes the committed rows to LevelDB, in its order.
func (d *dutiful) store() error {
	slices.SortFunc(d.unstored, func(a, b *kgo.Record) int { return bytes.Compare(a.Key, b.Key) })
	for i, r := range d.unstored {
		if d.batch.Put(r.Key, r.Value); len(d.batch.Dump()) < pieceBytes && i < len(d.unstored)-1 {
			continue
		}
		if err := d.db.Write(&d.batch, nil); err != nil {
			return err
		}
		d.batch.Reset()
	}
	clear(d.unstored)
	d.unstored = d.unstored[:0]
	return nil
}
