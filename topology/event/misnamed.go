package event

import (
	"regexp"
	"slices"
	"strings"

	"weir/topology/spelling"
)

// moneyName matches the folded names that shops give to the whole amount of an order or payment.
var moneyName = regexp.MustCompile(`^(order|payment|cart|grand|gross|total|paid|captured?|refund(ed)?|charged?)*` +
	`(total|amount|amt|price|value|sum)(amount|price|value|money|paid|captured|refunded|gross|in|cents|minor|units)*$`)

// moneyValue matches a JSON value that can be an amount: a number, also in a string or as the amount of an object.
var moneyValue = regexp.MustCompile(`^"?([A-Z]{3} ?|\p{Sc} ?)?-?[\d.,' ]*\d ?([A-Z]{3}|\p{Sc})?"?$|` +
	`^\{[^{]*"(amount|value|units)"`)

// countsMoney are the types whose amount goes into a sum of money.
var countsMoney = []Type{OrderCreated, OrderUpdated, PaymentAuthorized, PaymentCaptured, PaymentRefunded,
	PaymentDisputed, PaymentSummary}

// misnamedAmount refuses an event without an amount if its record seems to have one under another name. Accepted, the
// event would count without its money, and a corrected copy would be taken for a duplicate.
//
// A mapping that reads no amount has chosen not to. In a record with several events, the unread amounts may be those of
// the others, so only a typo counts there.
func (p *Parser) misnamedAmount(t Type, record []byte) *Malformed {
	plan := p.plans[t.stream()]
	at := slices.IndexFunc(plan, func(s source) bool { return s.form == formMoney })
	if at < 0 || !slices.Contains(countsMoney, t) {
		return nil
	}

	wanted := &plan[at]
	ownName := spelling.Fold(wanted.said[strings.LastIndexByte(wanted.said, '.')+1:])
	isAlone := !p.listed && p.split == nil
	found := p.unreadWhere(record, t, func(name, value []byte) bool {
		folded := spelling.Fold(string(name))
		return (spelling.IsTypo(folded, ownName) || isAlone && moneyName.MatchString(folded)) && moneyValue.Match(value)
	})
	if len(found) == 0 {
		return nil
	}

	m := wanted.missing()
	m.Detail += ", but it has " + quote(found[0]) + ", which weir doesn't read; rename that field, or map it"
	return m
}
