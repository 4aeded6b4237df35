package infer

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"weir/topology/event"
	"weir/topology/spelling"
)

// Shape describes the sample records and the mapping proposed for them.
type Shape struct {
	Stream  string // main stream of the records, such as orders or payments
	Preset  string // preset that matches the records; if "", use Mapping
	Mapping event.Mapping
	Matches []Match  // where each mapped field comes from
	Unknown []string // unrecognized event types, which the mapping ignores
	Assumed []string // assumptions made where the samples are ambiguous
	Columns []Column // the paths found in the samples

	Questions []string // guesses that decide the figures, which the user has to confirm

	from *evidence // for Reconcile; nil for a preset
}

// Column is a path in the sample records that holds scalar values.
type Column struct {
	List    string // path of the enclosing array, or ""
	Path    string // in mapping syntax
	Example string
}

// Match is the source proposed for one field.
type Match struct {
	Field  string
	Source string
	Sure   float64 // confidence, from 0 to 1
}

// Sure returns the confidence in the proposal, from 0 to 1. It is the lowest confidence of any required field.
func (s *Shape) Sure() float64 {
	if s.Preset != "" {
		return 1
	}
	least := 1.0
	for _, m := range s.Matches {
		if slices.Contains(needed, m.Field) {
			least = min(least, m.Sure)
		}
	}
	return least
}

// Streams returns the streams of the event types in the mapping, or just s.Stream if the mapping lists no types.
func (s *Shape) Streams() (names []string) {
	for _, stream := range event.Streams() {
		for _, name := range s.Mapping.Types {
			if t, ok := event.ParseType(name); ok && t.Stream() == stream && !slices.Contains(names, stream) {
				names = append(names, stream)
			}
		}
	}
	if len(names) == 0 {
		return []string{s.Stream}
	}
	return names
}

var needed = []string{"id", "type", "time", "order_id"}

// streamNames maps each stream's singular noun to its name.
var streamNames = map[string]string{"order": "orders", "payment": "payments", "shipment": "shipments",
	"account": "accounts", "inventory": "inventory", "product": "products"}

// ErrLines means that the records are line items without their orders.
var ErrLines = errors.New("line items must be nested in their order; separate line item records aren't supported")

// ErrForeign means that the records don't look like shop events.
var ErrForeign = errors.New("no recognizable order id and timestamp in the records")

// From proposes a mapping for the samples. Their topic or file name helps to identify the stream. The given currency
// applies to amounts that have none. Even if the error is ErrForeign, the returned Shape holds whatever was found.
func From(samples [][]byte, name, currency string) (*Shape, error) {
	preset := readBy(samples)
	if preset == "canonical" {
		return ofPreset(preset, samples, currency), nil
	}
	shape, err := inferTopic(samples, name, currency, nil)
	if preset != "" && (err != nil || !missesMoney(preset, shape)) {
		return ofPreset(preset, samples, currency), nil
	}
	return shape, err
}

func ofPreset(preset string, samples [][]byte, currency string) *Shape {
	shape := &Shape{Stream: cmp.Or(streamIn(samples), "orders"), Preset: preset, Mapping: inCurrency(preset, currency)}
	if hasNegativePayments(samples, preset) {
		shape.Mapping.NegativeAmounts = "refunds"
		shape.Assumed = []string{negativeAreRefunds}
	}
	return shape
}

// FromRecords is like From, but always proposes a mapping instead of a preset, so it reports all of its assumptions.
// It is for a complete file, so it keeps to one event per record, with the ids that earlier imports gave them.
func FromRecords(samples [][]byte, name, currency string) (*Shape, error) {
	g := &guess{table: newTable(samples), chosen: map[string]*column{}, currency: currency, name: name}
	return g.infer()
}

// inferTopic proposes a mapping for a topic. The decided types, by the value that names them, replace those that it
// would find. The value "" stands for all records of a topic that has no such values.
func inferTopic(samples [][]byte, name, currency string, decided map[string]event.Type) (*Shape, error) {
	g := &guess{table: newTable(samples), chosen: map[string]*column{}, currency: currency, name: name, isTopic: true,
		decided: decided}
	shape, err := g.infer()
	if err == nil && g.isUnclear {
		err = errUnclear
	}
	g.isUnclear = err != nil
	shape.from = &evidence{samples, name, currency, g.at(kafkaTime) != nil, g.findKinds()}
	return shape, err
}

func (g *guess) infer() (*Shape, error) {
	name := g.name
	if g.isOutbox() {
		g.table, g.ofOutbox = newTable(g.insertedRows()), true
	}
	for _, c := range g.columns {
		g.shape.Columns = append(g.shape.Columns, Column{c.list, c.path, c.example()})
	}
	g.shape.Mapping = emptyMapping()
	if g.records == 0 {
		return &g.shape, ErrForeign
	}
	g.isTranslated = g.lacksCommonNames()
	g.stream = g.detectStream(name)
	g.topicType = typeOfTopic(name)
	if g.isTopic {
		named := typeOfTopic(spaced(name))
		if named == 0 && !g.isChange() { // a table called paid_orders still has orders
			named = typeOfTopic(verbLast(name))
		}
		g.topicType = cmp.Or(g.decided[""], heed(named, name, ""))
	}
	if g.topicType != 0 {
		g.stream = streamOf(g.topicType.Stream())
	}
	g.shape.Stream = streamNames[g.stream]
	switch {
	case g.stream == "product":
		return &g.shape, g.products()
	case g.hasOnlyLines(name):
		return &g.shape, ErrLines
	case slices.Contains([]string{"order", "payment", "shipment"}, g.stream) && g.decided == nil && g.isRow():
		return &g.shape, g.eventsOfRows()
	}
	isNamed := g.isShop
	g.isShop = g.isShop || g.isTopic && g.hasOrderAndAmount()
	g.types()
	if g.isTopic && g.chosen["type"] != nil {
		g.findOutcomes()
		g.approvalsArePayments()
		g.createdRefundsAreRefunds()
		g.dropUselessType()
		g.applyDecided()
	}
	if !isNamed && slices.Contains(g.shape.Streams(), "orders") {
		g.shape.Stream = "orders"
	}
	g.fields = g.possible()
	g.required()
	if g.chosen["time"] == nil || g.chosen["order_id"] == nil && g.fields["order_id"] {
		return &g.shape, ErrForeign
	}
	g.money()
	g.others()
	for _, field := range []string{"promised_at", "customer_created_at", "expected_at"} {
		g.detectTimeFormat(field)
	}
	g.lines()
	g.id()
	g.nested()
	g.unseenTypes()
	g.mapOutcomes()
	g.askAboutRefunds()
	g.explainTime()
	g.shape.Mapping.Unwrap = g.isTopic && slices.ContainsFunc(g.columns, (*column).looksEnveloped)
	if g.ofOutbox {
		g.readOnlyInserts()
	}
	_, err := event.Compile(g.shape.Mapping)
	return &g.shape, err
}

func emptyMapping() event.Mapping {
	return event.Mapping{Fields: map[string]string{}, Constants: map[string]string{}, Defaults: map[string]string{},
		Types: map[string]string{}}
}

// guess holds the state of one inference run.
type guess struct {
	*table
	shape    Shape
	chosen   map[string]*column // the column chosen for each field
	stream   string             // singular noun of the stream, such as order or payment
	isShop   bool               // the topic name or event types confirm that these are shop records
	fields   map[string]bool    // fields that the detected event types can have
	currency string

	name      string     // of the topic or file
	topicType event.Type // the type that this name gives to all records, or 0
	outcomes  []outcome
	states    map[string]event.Type // event type of each status value; nil unless the records are rows
	decided   map[string]event.Type // see inferTopic
	isUnclear bool                  // nothing says what the records are, so they can't be mapped

	isTopic      bool // more records will follow, which the samples may not show
	ofOutbox     bool // the records are changes to an outbox table
	isTranslated bool // the names of the topic, arrays and later times are translated too
}

// detectStream returns the singular noun of the records' stream, based on the topic name or else the columns.
func (g *guess) detectStream(name string) string {
	for _, words := range [][]string{wordsOf(name), g.nounsOf(name)} {
		for _, streams := range []string{"order payment shipment", "account inventory product"} {
			for _, word := range words {
				if of := streamOf(word); of != "" && slices.Contains(strings.Fields(streams), of) {
					g.isShop = true
					return of
				}
			}
		}
	}
	for _, of := range []struct{ field, stream string }{
		{"payment_id", "payment"}, {"decline_code", "payment"}, {"shipment_id", "shipment"}, {"carrier", "shipment"},
	} {
		c, sure := g.find(of.field, "")
		if !g.isTranslated {
			c, sure = g.bestBy((*column).nameScore, of.field, "")
		}
		if _, cancelled := g.find("cancel_reason", ""); c != nil && (of.field != "decline_code" || sure > cancelled) {
			return of.stream
		}
	}
	return "order"
}

// find returns the best column for a field, and its score. It searches the array with the given path. If the path is
// "", it searches the columns outside all arrays.
func (g *guess) find(field, list string) (*column, float64) {
	if c, sure := g.byName(field, list); c != nil {
		return c, sure
	}
	return g.byValue(field, list)
}

// bestBy returns the column with the best name for a field among those whose values fit, and its score.
func (g *guess) bestBy(score func(*column, string) float64, field, list string) (best *column, sure float64) {
	for _, c := range g.columns {
		if _, isID := entities[field]; isID && field != "order_id" && c == g.chosen["order_id"] {
			continue
		}
		if c.list == list && score(c, field) > max(sure, minScore) {
			if (field == "total" || field == "amount") && g.isUnitPrice(c) {
				continue
			}
			if field == "time" && g.needsOrderTime() && c.isLaterTime() {
				continue
			}
			if g.isForeign(c, field) || !g.carries(c, field) || field == "items.price" && isLineTotal(wordsOf(c.last)) {
				continue
			}
			if s := score(c, field) * g.fits(field, c); s > max(sure, minScore) {
				best, sure = c, s
			}
		}
	}
	return best, sure
}

// needsOrderTime reports whether each record's time will be read as the time at which an order was placed.
func (g *guess) needsOrderTime() bool { return g.stream == "order" && g.chosen["type"] == nil }

// fits returns the fraction of the column's values that are valid for the field.
func (g *guess) fits(field string, c *column) float64 {
	s := sample{c, field, g.currency}
	switch field {
	case "type":
		return 1 // checked separately by typeOf
	case "total", "amount", "items.price":
		_, share := s.best(notations.amounts)
		return share
	case "time", "promised_at", "customer_created_at", "expected_at":
		_, share := s.best(notations.times)
		return share
	}
	return s.read(event.Mapping{})
}

func (g *guess) take(field string, c *column, sure float64) {
	source := c.path
	if g.chosen["type"] != nil && c.list == "" && field != "type" {
		source = g.withAlternatives(field, c)
	}
	g.chosen[field] = c
	g.shape.Mapping.Fields[field] = source
	g.shape.Matches = append(g.shape.Matches, Match{field, source, sure})
}

// setSource replaces the source of a field.
func (g *guess) setSource(field, source string) {
	g.shape.Mapping.Fields[field] = source
	if i := slices.IndexFunc(g.shape.Matches, func(m Match) bool { return m.Field == field }); i >= 0 {
		g.shape.Matches[i].Source = source
	} else {
		g.shape.Matches = append(g.shape.Matches, Match{field, source, clearName})
	}
}

// hasSource reports whether a record has a value in any of the columns that a field is mapped to.
func (g *guess) hasSource(field string, record int) bool {
	return slices.ContainsFunc(strings.Split(g.shape.Mapping.Fields[field], " | "), func(path string) bool {
		return g.at(path) != nil && g.at(path).has(record)
	})
}

// typeAt returns the type that the mapping gives to a record, or 0.
func (g *guess) typeAt(record int) event.Type {
	name := g.shape.Mapping.Constants["type"]
	if c := g.chosen["type"]; c != nil {
		name = c.byRecord[record]
		for _, o := range g.outcomes {
			if o.name == name && o.replaces && slices.Contains(o.values, o.status.byRecord[record]) {
				return o.is
			}
		}
		if len(g.shape.Mapping.Types) > 0 {
			name = cmp.Or(g.shape.Mapping.Types[name], g.shape.Mapping.Types[inserts[0]+":"+name]) // see readOnlyInserts
		}
	}
	t, _ := event.ParseType(name)
	return t
}

// recordsOf returns the indexes of the records whose type passes a test.
func (g *guess) recordsOf(test func(event.Type) bool) (records []int) {
	for record := range g.records {
		if t := g.typeAt(record); t != 0 && test(t) {
			records = append(records, record)
		}
	}
	return records
}

// clearName is the minimum name score for an alternative source. It is high so that a customer's email isn't mistaken
// for the customer id.
const clearName = 0.8

// withAlternatives returns a source expression for a column. If some records lack the column, it adds the paths where
// those records hold the field, as in "order.number | order".
func (g *guess) withAlternatives(field string, c *column) string {
	source, in := c.path, slices.Clone(c.in)
	for len(in) < g.records {
		var best *column
		sure := clearName - byRank/2
		if field == "time" {
			sure = minScore
		}
		for _, other := range g.columns {
			isElsewhere := other.list == "" && len(other.in) > 0 && other.path[0] != '$' &&
				!g.isForeign(other, field) && !slices.ContainsFunc(other.in,
				func(record int) bool { _, found := slices.BinarySearch(in, record); return found })
			if s := other.nameScore(field); isElsewhere && s > sure && g.fits(field, other) > minScore {
				best, sure = other, s
			}
		}
		if best == nil {
			break
		}
		source += " | " + best.path
		in = append(in, best.in...)
		slices.Sort(in)
	}
	return source
}

func (g *guess) assume(what string) {
	if !slices.Contains(g.shape.Assumed, what) {
		g.shape.Assumed = append(g.shape.Assumed, what)
	}
}

func (g *guess) ask(question string) {
	if !slices.Contains(g.shape.Questions, question) {
		g.shape.Questions = append(g.shape.Questions, question)
	}
}

// types finds the column with the event type and maps its values. If there is none, all records get the same type.
func (g *guess) types() {
	if t := g.decided[""]; t != 0 {
		g.shape.Mapping.Constants["type"], g.isShop = t.String(), true
		g.assume("every record is read as " + t.String() + " because of what the other topics have (constants)")
		return
	}
	best, sure := g.typeColumn()
	if best == nil {
		g.constantType()
		return
	}
	if kind := g.transactionKind(); kind != nil && g.isState(best) {
		best.prefixWith(kind)
	}
	g.take("type", best, sure)
	if isSuccessFlag(best) { // the samples may have only one of the two
		for _, flag := range []string{"true", "false"} {
			if t := g.typeOfValue(best, flag, g.stream); t != 0 {
				g.shape.Mapping.Types[flag] = t.String()
			}
		}
	}
	if best.path == operation { // the samples may not include every operation
		for _, op := range []string{"r", "c", "u"} {
			if t := typeOf(op, g.stream); t != 0 {
				g.shape.Mapping.Types[op] = t.String()
			}
		}
	}
	canonical := true
	for value := range best.values {
		text := textOf(value)
		t := g.typeOfValue(best, text, g.stream)
		if g.isCancelledPayment(best, text) {
			t = 0
		}
		canonical = canonical && t.String() == text
		if t != 0 {
			g.shape.Mapping.Types[text] = t.String()
		} else {
			g.shape.Unknown = append(g.shape.Unknown, text)
		}
	}
	g.isShop = g.isShop || g.knownTypes(best, typeOf) > 0 // a translated status is too little to start guessing ids
	if canonical {
		g.shape.Mapping.Types = nil
		return
	}
	slices.Sort(g.shape.Unknown)
	g.shape.Mapping.Types["*"] = "ignore"
}

// applyDecided gives the values of the type's column the types that Reconcile has decided on.
func (g *guess) applyDecided() {
	types := g.shape.Mapping.Types
	if types == nil { // weir's own names
		return
	}
	for _, value := range slices.Sorted(maps.Keys(g.decided)) {
		g.shape.Unknown = slices.DeleteFunc(g.shape.Unknown, func(name string) bool { return name == value })
		if t := g.decided[value]; t != 0 {
			types[value] = t.String()
		} else {
			delete(types, value)
			g.shape.Unknown = append(g.shape.Unknown, value)
		}
	}
}

// typeColumn returns the column with the event type, and its score. It returns nil if all records have the same type.
func (g *guess) typeColumn() (best *column, sure float64) {
	for _, c := range g.columns {
		if c.list != "" || len(c.values) == 0 || c.path == operation && g.ofOutbox {
			continue
		}
		if c.role == roleType && slices.ContainsFunc(c.sortedValues(), namesShopEvent) {
			return c, 1 // however many of a service's other events weir doesn't know
		}
		// Translated values don't count: if the one for a new order were unknown, no order would be counted.
		if s := c.nameScore("type") * g.knownTypes(c, typeOf); s > sure {
			best, sure = c, s
		}
	}
	if named := g.namedTypes(); named != nil && (sure < minScore || g.isState(best)) {
		return named, max(named.nameScore("type"), byValues)
	}
	if best == nil || sure < minScore {
		best, sure = cmp.Or(g.eventNames(), g.stateAsType(), g.paymentOutcome()), byValues
	}
	if best != nil && g.isState(best) && (g.isDecidedByTopic() || g.isTopic && g.topicType == event.OrderCreated) {
		return nil, 0
	}
	return best, sure
}

// namesShopEvent reports whether a value is a name such as OrderStatusChanged, even if weir has no such type.
func namesShopEvent(value string) bool {
	stream := streamOfName(value)
	return len(wordsOf(value)) > 1 && (stream == "order" || stream == "payment" || stream == "shipment")
}

// namedTypes returns a column that is called like a type, and has names of a shop's events. It returns nil if there is
// none.
func (g *guess) namedTypes() *column {
	for _, c := range g.columns {
		isType := c.list == "" && len(c.steps) <= 2 && g.inMost(c) && !g.isState(c) && c.nameScore("type") > clearName
		if g.isTopic && isType && slices.ContainsFunc(c.sortedValues(), namesShopEvent) {
			return c
		}
	}
	return nil
}

// paymentOutcome returns the column that says whether each payment went through, if the usual words don't. It returns
// nil if there is none.
func (g *guess) paymentOutcome() *column {
	for _, c := range g.columns {
		isKnown := func(value string) bool {
			return g.typeOfValue(c, textOf(value), g.stream) != 0 ||
				hasAny(wordsOf(value), approvedWords+" "+contraryWords) || isOfRefunds(value)
		}
		if g.isTopic && g.stream == "payment" && g.inMost(c) &&
			(isSuccessFlag(c) || g.isState(c) && slices.ContainsFunc(c.sortedValues(), isKnown)) {
			return c
		}
	}
	return nil
}

// constantType gives all records the type that the topic's name says, or else the usual one of their stream.
func (g *guess) constantType() {
	isContrary := g.isTopic && heed(event.OrderCreated, g.name, "") == 0
	g.isUnclear = isContrary && g.topicType == 0 && (g.stream == "order" || g.stream == "payment")
	if g.stream == "payment" && g.topicType != event.PaymentRefunded && isOfRefunds(g.name) {
		g.shape.Mapping.Constants["type"] = event.PaymentRefunded.String()
		g.ask("every record counts as money that went back. If some are only requests, or have failed, leave the " +
			"topic out or map the field that says so (type)")
		return
	}
	if g.topicType != 0 && (isContrary || g.stream != "payment" || !hasAny(wordsOf(g.name), approvedWords)) {
		g.shape.Mapping.Constants["type"] = g.topicType.String()
		g.assume("every record is read as " + g.topicType.String() + " because of the name " + g.name + " (constants)")
		return
	}
	t := map[string]event.Type{"order": event.OrderCreated, "payment": event.PaymentCaptured,
		"shipment": event.ShipmentDispatched, "account": event.AccountCreated,
		"inventory": event.InventoryChanged}[g.stream]
	g.shape.Mapping.Constants["type"] = t.String()
	g.assume("every record is read as " + t.String() + " because " + g.missingTypeReason())
	if t == event.PaymentCaptured {
		g.ask("every record counts as money that has arrived. If some are only reservations, or are failures or " +
			"refunds, map the field that says so (type)")
	}
}

// eventNames returns a column that holds event names such as order_placed, even if the column's name doesn't suggest an
// event type. It returns nil if there is none.
func (g *guess) eventNames() *column {
	for _, c := range g.columns {
		if c.list != "" || c.path[0] == '$' || c.nameScore("type") > minScore {
			continue
		}
		known, all := 0, 0
		for value, n := range c.values {
			all += n
			if isEventName(textOf(value)) {
				known += n
			}
		}
		if g.inMost(c) && known*2 > all {
			return c
		}
	}
	return nil
}

// possible returns the fields that the mapping's event types can have.
func (g *guess) possible() map[string]bool {
	all := map[string]bool{}
	for _, name := range g.typeNames() {
		if t, ok := event.ParseType(name); ok {
			event.FieldsOf(t).Each(func(field string) { all[field] = true })
		}
	}
	return all
}

// typeNames returns the canonical names of the mapping's event types.
func (g *guess) typeNames() []string {
	types := slices.Collect(maps.Values(g.shape.Mapping.Types))
	if c := g.chosen["type"]; c != nil && len(types) == 0 {
		for value := range c.values {
			types = append(types, textOf(value))
		}
	}
	for _, o := range g.outcomes {
		types = append(types, o.is.String())
	}
	return append(types, g.shape.Mapping.Constants["type"])
}

// required finds the time and order id columns.
func (g *guess) required() {
	c, sure := g.find("time", "")
	if changed := g.named(changedNames); changed != nil && g.stream == "inventory" {
		c, sure = changed, 1
	}
	if c != nil {
		g.take("time", c, sure)
		g.detectTimeFormat("time")
	}
	g.completeTime()
	if g.stream == "account" || g.stream == "inventory" {
		return
	}
	if c, sure = g.orderID(); c != nil {
		g.take("order_id", c, sure)
		g.completeOrderID()
	}
}

// detectTimeFormat sets the time zone and date order that the field's values need, unless the mapping already has a
// time zone.
func (g *guess) detectTimeFormat(field string) {
	c := g.chosen[field]
	if c == nil || g.shape.Mapping.TimeZone != "" {
		return
	}
	notation, _ := sample{c, field, ""}.best(notations.times)
	g.shape.Mapping = g.shape.Mapping.Merge(notation)
	switch {
	case notation.DateOrder != "":
		g.assume("dates are " + notation.DateOrder + " and in UTC (date_order, time_zone)")
	case notation.TimeZone != "":
		g.assume("times are in UTC (time_zone)")
	}
}

func (g *guess) orderID() (*column, float64) {
	c, sure := g.find("order_id", "")
	isOfOrder := func(name string) bool {
		name = inEnglish(name)
		return isIDOf("order_id", name) && (strings.HasPrefix(name, "order") || strings.HasPrefix(name, "purchase"))
	}
	if c != nil && g.chosen["type"] != nil && slices.ContainsFunc(c.names, isOfOrder) {
		return c, sure // a plain id column would be the event id
	}
	if c != nil && g.isTopic && c.names[len(c.names)-1] == "orderid" {
		return c, sure // however deep it is
	}

	id := g.entityID()
	hasOrders := g.stream == "order" || slices.Contains(g.typeNames(), event.OrderCreated.String())
	switch {
	case id == nil || sure >= 1-byRank*10:
	case id.role == roleSubject && c == nil && g.isShop && !hasOrders:
		return id, byValues // it may as well be the payment's
	case !hasOrders || id.path == "$key" && (c != nil && c != id || !g.isShop):
	case g.isTopic && id.names[len(id.names)-1] == roleID && g.chosen["type"] != nil: // the event's id
		return cmp.Or(c, id), max(sure, byValues)
	default:
		return id, 0.8
	}
	return c, sure
}

// money finds the amount and currency columns, and detects the amount format.
func (g *guess) money() {
	if !g.fields["currency"] {
		return
	}
	currency := g.currency
	if c, sure := g.find("currency", ""); c != nil {
		g.take("currency", c, sure)
		if _, known := event.Exponent(c.example()); known {
			currency = c.example()
		}
	} else if c, path := g.currencyOfLines(); c != nil && isCurrency(c) {
		g.setSource("currency", path)
		currency = c.example()
		if len(c.values) == 1 { // for events without lines
			g.shape.Mapping.Defaults["currency"] = currency
		}
	} else {
		g.currency = cmp.Or(g.currency, "USD")
		g.shape.Mapping.Defaults["currency"] = g.currency
		g.assume("amounts are in " + g.currency + " (--currency)")
	}
	for _, field := range []string{"total", "amount"} {
		c, sure := g.find(field, "")
		price := slices.IndexFunc(g.columns, g.isUnitPrice)
		var computed *column
		if c == nil && field == "total" && g.fields[field] && g.isTopic {
			computed = g.computeTotal()
		}
		switch {
		case computed != nil:
			c = computed
		case !g.fields[field] || c == nil && (price < 0 || field == "amount" && g.stream == "order"):
			continue
		case c == nil:
			c = g.columns[price] // not mapped, but still useful for detecting the amount format
			g.assume("no " + field + " is mapped: " + c.path + " looks like a unit price, and " +
				"the records have a quantity too. If it is the full price, map it yourself (" + field + ")")
		default:
			if field == "total" && g.isTopic {
				c = g.checkTotal(c)
			}
			g.take(field, c, sure)
			g.shape.Mapping = g.shape.Mapping.Merge(g.refunds(field, c))
		}
		g.detectAmountFormat(sample{c, field, cmp.Or(currency, g.currency)})
	}
	g.preferRefundedAmount()
	g.completeCurrency()
}

// detectAmountFormat sets the unit and the decimal mark that a column's amounts need.
func (g *guess) detectAmountFormat(s sample) {
	c, field := s.column, s.field
	notation, _ := s.best(notations.amounts)
	if NamesCents(c.path) {
		notation = event.Mapping{Money: "minor"}
	} else if example := s.inThousands(); example != "" && g.shape.Mapping.DecimalMark+notation.DecimalMark == "" {
		notation.DecimalMark = ","
		g.assume("the point in " + example + " is a thousands separator (decimal_mark)")
	} else if s.isWhole() && g.shape.Mapping.Money == "" {
		if s.isInCents() {
			notation = event.Mapping{Money: "minor"}
			g.assume("amounts such as " + c.example() + " are in cents because none has decimals (money)")
		} else {
			g.assume("amounts such as " + c.example() + " are not in cents (money)")
		}
		g.doubt(field)
	}
	g.shape.Mapping = g.shape.Mapping.Merge(notation)
}

// doubt lowers the confidence in a field whose column is clear, but whose unit is a guess.
func (g *guess) doubt(field string) {
	for i := range g.shape.Matches {
		if m := &g.shape.Matches[i]; m.Field == field {
			m.Sure = min(m.Sure, guessedUnit)
		}
	}
}

// isUnitPrice reports whether a column's name suggests a unit price, in records that have a quantity but no array of
// line items.
func (g *guess) isUnitPrice(c *column) bool {
	says := func(c *column, words ...string) bool {
		name := Translate(c.path)
		return c.list == "" && !slices.Contains(name, "total") && !slices.Contains(name, "sum") &&
			slices.ContainsFunc(name, func(word string) bool { return slices.Contains(words, word) })
	}
	isQuantity := func(other *column) bool { return other != c && says(other, "quantity") }
	isPrice := max(c.nameScore("items.price"), c.translatedScore("items.price")) > minScore
	return isPrice && says(c, "price", "unit", "each") &&
		slices.ContainsFunc(g.columns, isQuantity) && !slices.ContainsFunc(g.lists(), g.isOfLines) &&
		g.fits("items.price", c) > minScore
}

// others finds the optional fields. One column can feed several fields: an order's country is often its shipping
// country.
func (g *guess) others() {
	for _, field := range slices.Sorted(maps.Keys(commonNames)) {
		if g.chosen[field] != nil || field == "id" || field == "type" || !g.fields[field] {
			continue
		}
		c, sure := g.find(field, "")
		// in a payment record, a plain id is the payment id
		if field == "payment_id" && c == nil && g.stream == "payment" {
			c, sure = g.find("id", "")
			if subject := g.entityID(); c != nil && c.role == roleID && subject != g.chosen["order_id"] {
				c = subject
			}
		}
		if id, _ := g.find("id", ""); id != nil && field == "customer_id" && g.stream == "account" &&
			(g.chosen["type"] == nil || g.isChange()) { // in a customer table, a plain id is the customer id
			c, sure = id, 0.9
		}
		if c != nil {
			g.take(field, c, sure)
		}
	}
	for _, a := range event.Attributes() {
		hasName := func(c *column) bool { return c.list == "" && slices.Contains(c.names, spelling.Fold(a.Name)) }
		if i := slices.IndexFunc(g.columns, hasName); i >= 0 {
			g.take(a.Name, g.columns[i], 1)
		}
	}
}

// lineLists are common names for an order's array of line items.
var lineLists = strings.Fields("items lineitems lines orderlines orderitems products positions cart basket")

func (g *guess) lines() {
	if !g.fields["items"] {
		return
	}
	lists := g.lists()
	slices.SortStableFunc(lists, func(a, b string) int { return strings.Count(a, every) - strings.Count(b, every) })
	if placed := slices.IndexFunc(lists, g.isOfPlacedOrders); g.isTopic && placed > 0 {
		lists = slices.Insert(lists, 0, lists[placed])
	}
	for _, list := range lists {
		if g.shape.Mapping.Fields["items"] != "" || !g.isOfLines(list) || g.keyed[list] {
			continue
		}
		g.shape.Mapping.Fields["items"] = list
		g.shape.Matches = append(g.shape.Matches, Match{"items", list, 1})
		for _, field := range slices.Sorted(maps.Keys(commonNames)) {
			if found, sure := g.findInLine(field, list); found != nil && strings.HasPrefix(field, "items.") {
				g.take(field, found, sure)
			}
		}
	}
	if g.shape.Mapping.Fields["items"] == "" {
		g.ownLine()
	}
}

// isOfPlacedOrders reports whether an array has the line items of the records that place an order.
func (g *guess) isOfPlacedOrders(list string) bool {
	placed := g.recordsOf(func(t event.Type) bool { return t == event.OrderCreated })
	return g.isOfLines(list) && slices.ContainsFunc(g.columns, func(c *column) bool {
		return c.list == list && slices.ContainsFunc(placed, c.has)
	})
}

// findInLine is like find, but for a field of a line item. A column such as "amount" may match both price and quantity;
// it is the quantity if all its values are whole numbers.
func (g *guess) findInLine(field, list string) (*column, float64) {
	if field == "items.name" {
		return g.bestBy((*column).productNameScore, field, list)
	}
	if field == "items.price" || field == "items.quantity" {
		price, _ := g.find("items.price", list)
		quantity, _ := g.find("items.quantity", list)
		isQuantity := price != nil && (sample{price, field, g.currency}).isWhole()
		if price == quantity && isQuantity != (field == "items.quantity") {
			return nil, 0
		}
	}
	return g.find(field, list)
}

// isOfLines reports whether an array's name suggests line items.
func (g *guess) isOfLines(list string) bool {
	if words := g.nounsOf(list); len(words) == 1 && hasAny(words, "item product") {
		return true
	}
	name := spelling.Fold(list)
	return slices.ContainsFunc(slices.Concat(lineLists, german["items"]), func(usual string) bool {
		return strings.HasSuffix(name, usual)
	})
}

// id maps the event id to a column that is unique per record, or else to a template of the fields that distinguish
// events.
func (g *guess) id() {
	c, sure := g.find("id", "")
	if own := g.withRole(roleID); own != nil {
		c, sure = own, 1
	} else if g.isTopic && (g.chosen["type"] != nil || g.topicType != 0) &&
		(c == g.chosen["order_id"] || c == g.chosen["payment_id"]) {
		c, sure = g.bestBy((*column).eventIDScore, "id", "") // the order's or payment's next event repeats its id
	}
	if c != nil && !g.isChange() && len(c.in) == g.records && c.isUnique() {
		g.take("id", c, sure)
		return
	}
	var parts []string
	for _, field := range strings.Fields("type order_id payment_id shipment_id customer_id items.product_id time") {
		if field == "customer_id" && g.chosen["order_id"] != nil {
			continue
		}
		if c := g.chosen[field]; c != nil && c.list == "" && c.path != operation && c.path != kafkaTime &&
			len(c.in) == g.records {
			parts = append(parts, asTemplate(c.path))
		}
	}
	if t := g.shape.Mapping.Constants["type"]; g.isTopic && g.topicType != 0 && t != "" && len(parts) > 0 {
		parts = slices.Insert(parts, 0, t) // the order's other topics may give the same parts
	}
	if c := g.chosen["amount"]; g.shape.Mapping.NegativeAmounts != "" && len(c.in) == g.records {
		parts = append(parts, "{"+c.path+"}") // a payment can be refunded several times in one day
	}
	if len(parts) == 0 { // no field is present in every record
		parts = []string{"{" + g.chosen["time"].path + "}"}
	}
	source := strings.Join(parts, ":")
	if c := g.chosen["amount"]; g.isTopic && c != nil && g.chosen["time"].path == kafkaTime {
		source += ":{" + c.path + "} | " + source // without a time, only that tells partial refunds apart
	}
	g.shape.Mapping.Fields["id"] = source
	g.shape.Matches = append(g.shape.Matches, Match{"id", source, 0.9})
}

// isUnique reports whether the column's values are distinct, allowing 5% duplicates for redelivered records.
func (c *column) isUnique() bool {
	all := 0
	for _, n := range c.values {
		all += n
	}
	return (all-len(c.values))*20 <= all
}

// textOf unquotes a JSON string and returns any other JSON value unchanged.
func textOf(value string) string {
	if text, err := jsontext.AppendUnquote(nil, value); err == nil {
		return string(text)
	}
	return value
}
