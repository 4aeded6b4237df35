package query

import (
	"errors"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"weir/topology/event"
)

// Shop holds a shop's calendar and money settings. The zero value is a shop in UTC without exchange rates.
type Shop struct {
	Zone     *time.Location // nil means UTC
	Holidays []string       // dates in Zone, such as 2026-12-25
	Currency string         // the base currency; if empty, the currency with the most orders is used
	Rate     RateFunc       // nil if there are no rates
}

// RateFunc returns the price of one unit of the base currency in the given currency, on the UTC day of the given time.
type RateFunc func(currency string, at event.UnixMilli) (event.Rate, bool)

// Location returns the shop's time zone.
func (s Shop) Location() *time.Location {
	if s.Zone == nil {
		return time.UTC
	}
	return s.Zone
}

// IsHoliday reports whether a time falls on one of the shop's holidays.
func (s Shop) IsHoliday(t time.Time) bool {
	return slices.Contains(s.Holidays, t.In(s.Location()).Format(time.DateOnly))
}

// CurrentShop returns the shop's settings, which callers must not modify. The pointer changes when they do, so caches
// can compare it.
func (c *Catalogue) CurrentShop() *Shop {
	if c.LiveShop != nil {
		return c.LiveShop()
	}
	return &c.Shop
}

// Exchange converts money to a base currency.
type Exchange struct {
	Base string   // empty while the shop has neither a setting nor orders
	Rate RateFunc // nil if there are no rates
}

// Convert converts minor units of a currency to minor units of the base currency, at the rate for the given time. It
// returns false if there is no such rate. The base currency itself needs none.
func (x Exchange) Convert(minor int64, currency string, at event.UnixMilli) (int64, bool) {
	if currency == x.Base {
		return minor, true
	}
	if x.Rate == nil {
		return 0, false
	}
	rate, ok := x.Rate(currency, at)
	if !ok {
		return 0, false
	}
	return rate.Exchange(minor, currency, x.Base)
}

// Exchange returns the shop's base currency and rates. It reads src only if no base currency is set.
func (c *Catalogue) Exchange(src Metrics, now time.Time) (Exchange, error) {
	if shop := c.CurrentShop(); shop.Currency != "" {
		return Exchange{shop.Currency, shop.Rate}, nil
	}
	base, err := c.commonest.get(c, src, now)
	return Exchange{Base: base}, err
}

var errFound = errors.New("found a row")

// HasPayments reports whether revenue or any of the payments_ metrics has counted an event.
func (c *Catalogue) HasPayments(src Metrics) (bool, error) {
	for _, name := range c.Names() {
		if name != "revenue" && !strings.HasPrefix(name, "payments_") {
			continue
		}
		err := src.Scan(name+"/", name+"0", func(string, []byte) error { return errFound }) // '0' follows '/'
		if errors.Is(err, errFound) {
			return true, nil
		} else if err != nil {
			return false, err
		}
	}
	return false, nil
}

// commonestCurrency caches the currency with the most orders, because finding it reads all daily rows.
type commonestCurrency struct {
	mu       sync.Mutex
	code     string
	foundAt  time.Time
	progress Progress
}

// commonestFor is how long the cached currency is used while rows change. It is shorter while the table is catching up.
const commonestFor, commonestWhileCatchingUp = 10 * time.Second, time.Second

func (cc *commonestCurrency) get(c *Catalogue, src Metrics, now time.Time) (string, error) {
	cc.mu.Lock()
	defer cc.mu.Unlock()
	validFor := commonestFor
	if cc.progress.CatchingUp(cc.foundAt) {
		validFor = commonestWhileCatchingUp
	}
	if cc.code != "" && now.Sub(cc.foundAt).Abs() < validFor {
		return cc.code, nil
	}
	q, err := c.Parse("orders", url.Values{"window": {WindowAll}, "by": {currencyLabel}})
	if err != nil { // the shop has removed this metric or label
		return "", nil
	}
	progress := src.Progress()
	answer, err := Run(q, src, now)
	if err != nil {
		return "", err
	}
	cc.code, cc.foundAt, cc.progress = "", now, progress
	var most int64
	for _, s := range answer.Series {
		if code := s.Labels[currencyLabel]; Exponent(code) != nil && s.Points[0].Count > most {
			cc.code, most = code, s.Points[0].Count
		}
	}
	return cc.code, nil
}
