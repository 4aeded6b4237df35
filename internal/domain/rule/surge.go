package rule

import (
	"cmp"
	"errors"
	"math/bits"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"

	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/internal/domain/table"
	"weir/internal/event"
	"weir/internal/lib/spelling"
)

// ShopEntity is the entity that sees the payments of the whole shop, and that matches of surge rules are about. Its
// kind has a hyphen, so that no kind of a user's can collide with it.
const ShopEntity = ShopKind + ":" + shopID

// SurgeTraits is the text of the predicate that says, without personal data, what the payments of a surge share.
const SurgeTraits = "surge.traits"

// ShopKind is the kind of ShopEntity.
const ShopKind = "whole-shop"

const (
	shopID = "payments"

	// surgeHistory is how far back a surge is compared with the shop's normal.
	surgeHistory = 18 * 24 * time.Hour
	// regularAge is the age from which an account is a regular's. If regulars are declined too, it is an outage.
	regularAge = 30 * 24 * time.Hour
)

// The traits of a payment, by their index in Traits. The indexes are stored.
const (
	traitProduct = iota
	traitAmount
	traitSize
	traitBuyer
	traitBrowser
	traitBIN
	traitCardCountry
	traitFunding
	traitNetwork
	traitMailDomain
	traitCountry
	traitCoupon
	traitMethod
	traitChannel
	traitDevice
	traitIP

	// SharedTraits is how many of the first Traits can describe a surge. The others, the device and the IP address,
	// are entities that rules judge by their own evidence.
	SharedTraits = traitDevice
)

// Traits has a short hash of each trait of a payment, such as its product or browser. An unknown trait is 0.
type Traits [traitIP + 1]uint16

// ShopPayment is what ShopEntity learns of an attempt to pay, or of its result.
type ShopPayment struct {
	Buyer      uint32 // a hash of the mailbox, or else of the best other id
	IsDeclined bool   // by the card's issuer, and not for a technical reason
	IsPaid     bool
	IsRegular  bool
	Traits     Traits
}

// An observation carries a ShopPayment as one value with the buyer and these flags, and then four traits in each value.
const (
	declinedBit = 1 << (32 + iota)
	paidBit
	regularBit

	traitsPerValue = 4
	shopValues     = 1 + len(Traits{})/traitsPerValue
)

// ShopPaymentOf decodes an observation of ShopEntity. It returns false for one that withdraws its event.
func ShopPaymentOf(o *table.Observation) (p ShopPayment, ok bool) {
	if len(o.Values) < shopValues {
		return p, false
	}

	head := o.Values[0].Bits
	p = ShopPayment{Buyer: uint32(head), IsDeclined: head&declinedBit != 0, IsPaid: head&paidBit != 0,
		IsRegular: head&regularBit != 0}
	for i := range p.Traits {
		p.Traits[i] = uint16(o.Values[1+i/traitsPerValue].Bits >> (16 * (i % traitsPerValue)))
	}
	return p, true
}

// shopValues adds the values of an observation for ShopEntity, if the event is a result or a rule asks about it.
func (o *observing) shopValues(series uint32) {
	f, b := o.own, &o.out.obs
	o.as(f)
	result := resultBits(&o.fr)
	if result == 0 && len(b.Gates) == 0 {
		return
	}

	order, e := f.Order, f.Entry
	buyer := cmp.Or(order.EmailOf(e), order.CustomerOf(e), order.ClientOf(e).GetDeviceId(),
		order.CardOf(e).GetFingerprint(), f.OrderID, e.GetEventId())
	head := uint64(uint32(xxhash.Sum64String(buyer))) | result
	if accountAge(f) >= regularAge {
		head |= regularBit
	}
	b.Values = append(b.Values, table.SeriesValue{Series: series, Bits: head})

	traits := traitsOf(f)
	for t := range slices.Chunk(traits[:], traitsPerValue) {
		packed := uint64(t[0]) | uint64(t[1])<<16 | uint64(t[2])<<32 | uint64(t[3])<<48
		b.Values = append(b.Values, table.SeriesValue{Series: series, Bits: packed})
	}
}

// resultBits returns declinedBit or paidBit if the event says how a shopper's card fared, or else 0.
func resultBits(fr *frame) uint64 {
	f, e := fr.facts, fr.facts.Entry
	if e.GetUndone() || cmp.Or(f.Order.GetTerms().GetOrigin(), event.OriginCheckout) != event.OriginCheckout {
		return 0
	}

	switch f.Type {
	case event.PaymentFailed:
		if field.WasRefused(f) {
			return declinedBit
		}
	case event.PaymentAuthorized, event.PaymentCaptured:
		isEarlierApproval := func(other *table.Entry) bool {
			return other != e && other.AtMs <= e.GetAtMs() && counts(other, event.PaymentAuthorized)
		}
		isCardCheck := e.GetAmountMinor() == 0 && !e.GetNoAmount()
		if !isCardCheck && (f.Type == event.PaymentAuthorized || !slices.ContainsFunc(f.Order.Entries, isEarlierApproval)) {
			return paidBit
		}
	}
	return 0
}

// accountAge returns the age of the buyer's account, or 0 if it is unknown.
func accountAge(f *Facts) time.Duration {
	if createdAt := field.AccountCreatedAt(f.Order); createdAt != 0 {
		return time.Duration(int64(f.At)-createdAt) * time.Millisecond
	}
	return 0
}

func traitsOf(f *Facts) (t Traits) {
	order, e := f.Order, f.Entry
	client, card := order.ClientOf(e), order.CardOf(e)
	ip := event.IPEntity(client.GetIp())

	// The user agent of a payment isn't stored once its order is known. Having no browser or no account is a trait too,
	// but only of an order: some shops create it after the payment, so all their declines would lack both.
	agent, buyer := client.GetUserAgent(), ""
	if order.Created {
		agent, buyer = cmp.Or(order.GetClient().GetUserAgent(), "none"), buyerKind(f)
	}

	for i, text := range [...]string{
		traitProduct:     cmp.Or(mainItem(order).GetProductId(), mainItem(order).GetName()),
		traitBuyer:       buyer,
		traitBrowser:     agent,
		traitBIN:         card.GetBin(),
		traitCardCountry: card.GetCountry(),
		traitFunding:     card.GetFunding(),
		traitMailDomain:  order.EmailDomainOf(e),
		traitCountry:     cmp.Or(order.GetShippingCountry(), order.GetCountry()),
		traitCoupon:      order.GetCoupon(),
		traitMethod:      e.GetSource(),
		traitChannel:     order.GetChannel(),
		traitDevice:      client.GetDeviceId(),
		traitIP:          ip,
	} {
		if text != "" {
			t[i] = shortHash(xxhash.Sum64String(text))
		}
	}
	t[traitNetwork] = networkTrait(ip)

	minor, currency := e.GetAmountMinor(), e.GetCurrency()
	if order.HasCreatedTotal() {
		minor, currency = order.CreatedTotalMinor, order.Currency
	}
	if currency != "" {
		unit := xxhash.Sum64String(currency)
		t[traitAmount] = shortHash(unit + uint64(minor))
		t[traitSize] = shortHash(unit + uint64(bits.Len64(uint64(minor))/2)) // each size is four times the last
	}
	return t
}

// shortHash mixes a number into 16 bits that aren't 0.
func shortHash(n uint64) uint16 {
	const goldenRatio = 0x9e3779b97f4a7c15
	return max(uint16(n*goldenRatio>>48), 1)
}

// networkTrait returns the hash of the /24 or /48 network around an IP address, or 0 if the text isn't one.
func networkTrait(ip string) uint16 {
	text, _, _ := strings.Cut(ip, "/")
	if text == "" {
		return 0
	}
	addr, err := netip.ParseAddr(text)
	if err != nil {
		return 0
	}

	raw := addr.As16()
	if addr.Is4() {
		return shortHash(xxhash.Sum64(raw[:15]))
	}
	return shortHash(xxhash.Sum64(raw[:6]))
}

func buyerKind(f *Facts) string {
	switch age := accountAge(f); {
	case f.Order.CustomerOf(f.Entry) == "" || f.Order.GetTerms().GetBuyer() == event.BuyerGuest:
		return "guests"
	case age != 0 && age < 24*time.Hour:
		return "new accounts"
	}
	return "accounts"
}

// mainItem returns the order's most expensive line, or nil.
func mainItem(o *table.Order) (main *table.Item) {
	for _, item := range o.OrderedItems() {
		if main == nil || item.PriceMinor > main.PriceMinor {
			main = item
		}
	}
	return main
}

// maxProductName limits the name of a product in the description of a surge.
const maxProductName = 40

// surgeOperands are what a gate carries for DescribeTraits. Neither is personal data.
var surgeOperands = []operandFn{
	func(f *frame) table.Operand {
		item := mainItem(f.facts.Order)
		name := spelling.Shorten(cmp.Or(item.GetName(), item.GetProductId()), maxProductName)
		return table.Operand{Kind: table.OperandText, Text: name}
	},
	func(f *frame) table.Operand { return table.Operand{Kind: table.OperandText, Text: buyerKind(f.facts)} },
}

// traitNouns name the traits whose values a description leaves out, because some are personal data.
var traitNouns = [SharedTraits]string{
	traitBrowser: "browser", traitBIN: "BIN", traitCardCountry: "card country", traitFunding: "type of card",
	traitNetwork: "network", traitMailDomain: "mail domain", traitCountry: "country", traitCoupon: "coupon",
	traitMethod: "payment method", traitChannel: "channel",
}

// DescribeTraits says what the payments of a surge share, as in "all for Sticker at 1.50 EUR, with the same browser".
// It takes the shared traits, with 0 for the others, and the observation of an attempt that has them.
func DescribeTraits(shared *Traits, o *table.Observation) string {
	var product, buyers string
	if len(o.Gates) > 0 && len(o.Gates[0].Operands) == len(surgeOperands) {
		product, buyers = o.Gates[0].Operands[0].Text, o.Gates[0].Operands[1].Text
	}
	amount := "the same amount"
	if o.Flags&table.FlagRiskUnknown == 0 {
		amount = event.FormatMoney(o.RiskMinor, o.Currency)
	}

	var phrases, nouns []string
	switch {
	case shared[traitProduct] != 0 && shared[traitAmount] != 0:
		phrases = append(phrases, "for "+product+" at "+amount)
	case shared[traitProduct] != 0:
		phrases = append(phrases, "for "+product)
	case shared[traitAmount] != 0:
		phrases = append(phrases, "for "+amount)
	case shared[traitSize] != 0:
		phrases = append(phrases, "for similar amounts")
	}
	if shared[traitBuyer] != 0 {
		phrases = append(phrases, "by "+buyers)
	}
	for i, noun := range traitNouns {
		if shared[i] != 0 && noun != "" {
			nouns = append(nouns, noun)
		}
	}
	if len(nouns) > 0 {
		phrases = append(phrases, "with the same "+strings.Join(nouns, " and "))
	}

	if len(phrases) == 0 {
		return "with nothing else in common"
	}
	return "all " + strings.Join(phrases, ", ")
}

// surgeSeries has the events that ShopEntity learns from.
var surgeSeries = []string{event.PaymentAttempted.String(), event.PaymentAuthorized.String(),
	event.PaymentCaptured.String(), event.PaymentFailed.String()}

// isSurge reports whether the rule has the form `anomaly: {surge: …}`.
func (d *Definition) isSurge() bool { return d.Anomaly != nil && d.Anomaly.Surge != "" }

// surgeCondition returns the condition of a surge rule. It is never evaluated, because ShopEntity has a detector of its
// own. But it gives the rule a part and a series, so that attempts are routed, and history is filled, as for any rule.
func (c *compiler) surgeCondition(r *Rule, def *Definition) (key string, cond *node, err error) {
	switch {
	case *def.Anomaly != (AnomalyDefinition{Surge: "declines"}):
		return "anomaly", nil, errors.New("a surge takes no other keys; write {surge: declines}")
	case len(def.On) > 0 && !slices.Equal(def.On, words{event.PaymentAttempted.String()}):
		return "on", nil, errors.New(`a surge rule always checks payment.attempted; remove "on"`)
	case r.Entity != "" && r.Entity != ShopKind:
		return "entity", nil, errors.New(`a surge is always about the whole shop; remove "entity"`)
	case r.Late != Revise:
		return "late", nil, errors.New(`a surge is always revised by late events; remove "late"`)
	}

	c.kinds[ShopKind] = &node{Op: expr.OpLiteral, Type: Text, Str: shopID, Text: `"` + shopID + `"`}
	rd, err := c.reading(readingSpec{agg: "count", kind: ShopKind, types: surgeSeries, window: surgeHistory})
	if err != nil {
		return "anomaly", nil, err
	}
	read := &node{Op: opReading, Type: Number, Text: "surge", Binding: binding{reading: rd, kind: ShopKind}}
	none := &node{Op: expr.OpLiteral, Type: Number, Text: "0"}
	cond = &node{Op: expr.OpCompare, Type: Bool, Sign: ">", Kids: []*node{read, none}, Text: "surge > 0",
		Binding: binding{kind: ShopKind}}
	return "anomaly", cond, nil
}
