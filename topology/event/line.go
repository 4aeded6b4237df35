package event

import (
	"strconv"

	"weir/topology/event/jsonscan"
)

// readLines reads an order's line items. An invalid field is omitted from its item and doesn't reject the event.
func (p *Parser) readLines(e *Event, w *walk, money *iso) {
	if w.linesBad {
		e.omit(&Malformed{ReasonBadValue, "items", "must be an array of objects"})
	}
	if w.linesTooMany {
		e.omit(&Malformed{ReasonTooLarge, "items",
			"more than " + strconv.Itoa(p.limits.Items) + " items; the rest are dropped"})
	}
	record := w.spans
	for n := range w.lines {
		w.spans = w.lineSpans[n*p.lineSlots : (n+1)*p.lineSlots]
		for _, c := range p.copied {
			w.spans[c.line] = record[c.record]
		}
		e.Items = append(e.Items, p.readLine(e, w, money))
	}
}

// line holds an order's line item during parsing.
type line struct {
	Item
	quantity int64 // scaled by 10^fineDecimals; set only for fractional quantities
	price    int64 // scaled by 10^fineDecimals; set only for fractions of a minor unit
}

func (p *Parser) readLine(e *Event, w *walk, money *iso) Item {
	l := line{Item: Item{Quantity: 1, NoPrice: true}}
	for i := range p.lines {
		s := &p.lines[i]
		raw, kind := w.lookup(s)
		if kind == jsonscan.None || s.field == fieldItemPrice && !e.Type.HasOrder() { // inventory events have no prices
			continue
		}
		if m := p.readItem(&l, w, s, raw, kind, money); m != nil {
			e.omit(m)
		}
	}
	if m := p.multiply(&l); m != nil {
		e.omit(m)
	}
	return l.Item
}

// readItem reads one field of a line item. Negative prices are allowed because shops send discounts as items, and
// negative quantities because they send returns the same way.
func (p *Parser) readItem(l *line, w *walk, s *source, raw []byte, kind jsonscan.Kind, money *iso) *Malformed {
	switch s.field {
	case fieldItemQuantity:
		return p.readQuantity(l, raw, kind)
	case fieldItemPrice:
		return p.readPrice(l, s, raw, kind, money)
	}
	text, m := p.readText(s, raw, kind)
	switch s.field {
	case fieldItemProductID:
		l.ProductID = w.own(text)
	case fieldItemCategory:
		l.Category = w.own(text)
	case fieldItemSellerID:
		l.SellerID = w.own(text)
	case fieldItemName:
		l.Name = w.own(text)
	}
	return m
}

// readQuantity reads an item's quantity. A fractional quantity, such as 0.75 kg, counts as one piece; the exact value
// is kept to compute the item's amount.
func (p *Parser) readQuantity(l *line, raw []byte, kind jsonscan.Kind) *Malformed {
	quantity, fault := int64(0), notNumber
	if kind >= jsonscan.Number && kind <= jsonscan.Escaped {
		quantity, fault = scaled(raw, 0, refuse)
	}
	if fault == tooFine {
		if l.quantity, fault = scaled(raw, fineDecimals, round); fault == numberOK {
			if quantity = 1; l.quantity < 0 {
				quantity = -1
			}
		}
	}
	if fault != numberOK || quantity > p.limits.Quantity || quantity < -p.limits.Quantity {
		return &Malformed{ReasonBadValue, fieldItemQuantity.String(),
			quote(raw) + " must be a number no larger than " + strconv.FormatInt(p.limits.Quantity, 10)}
	}
	l.Quantity = quantity
	return nil
}

func (p *Parser) readPrice(l *line, s *source, raw []byte, kind jsonscan.Kind, money *iso) *Malformed {
	price, m := p.readMoney(s, raw, kind, money)
	if m != nil && money.code != "" {
		fine, fault := p.amounts.read(raw, kind, *money, fineDecimals, round)
		rounded, fault2 := p.amounts.read(raw, kind, *money, 0, round)
		if fault == numberOK && fault2 == numberOK {
			l.price, price, m = fine, rounded, nil
		}
	}
	if m == nil {
		l.PriceMinor, l.NoPrice = price, false
	}
	return m
}

// multiply sets AmountMinor if the item's exact amount differs from PriceMinor × Quantity. If the amount is out of
// range, it drops the price and returns an error.
func (p *Parser) multiply(l *line) *Malformed {
	amount, ok := int64(0), true
	if l.price != 0 || l.quantity != 0 {
		price, quantity := l.price, l.quantity
		if price == 0 {
			price, ok = times(l.PriceMinor, int64(powersOf10[fineDecimals]))
		}
		if quantity == 0 {
			quantity = l.Quantity * int64(powersOf10[fineDecimals])
		}
		if ok {
			amount, ok = lineAmount(price, quantity)
		}
		if l.AmountMinor = amount; amount == 0 {
			l.PriceMinor = 0
		}
	}
	product, fits := times(l.PriceMinor, l.Quantity)
	if l.AmountMinor == product {
		l.AmountMinor = 0
	}
	if ok && fits && max(magnitude(amount), magnitude(product)) <= uint64(p.limits.AmountMinor) {
		return nil
	}
	m := &Malformed{ReasonBadMoney, fieldItemPrice.String(), strconv.FormatInt(l.PriceMinor, 10) + " minor units times quantity " +
		strconv.FormatInt(l.Quantity, 10) + " is out of range"}
	l.PriceMinor, l.AmountMinor, l.NoPrice = 0, 0, true
	return m
}

func times(a, b int64) (int64, bool) { return mulDiv(a, b, 1) }
