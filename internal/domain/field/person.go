package field

import (
	"cmp"

	"weir/internal/domain/expr"
	"weir/internal/domain/table"
	"weir/internal/event"
)

// The names of the fields that metrics treat in a way of their own.
const (
	Customer = "customer"
	BIN      = "bin"
)

var (
	payer = Field{Name: Customer, Input: "customer_id", Entity: "customer", For: Rules, On: Anyone,
		Text: ofPayer((*table.Order).CustomerOf),
		Help: "the customer's id; that of the payment if its order is unknown"}
	email = Field{Name: "email", Input: "email_hash", Entity: "email", For: Rules, On: Anyone,
		Text: ofPayer((*table.Order).EmailOf),
		Help: "hash of the email address; that of the payment if its order is unknown"}
	card = Field{Name: "card", Input: "card.fingerprint", Entity: "card", For: Rules, Scope: OfEvent, On: Payments,
		Text: ofCard((*table.Card).GetFingerprint),
		Help: "the card's fingerprint; a refund, dispute or fraud warning has that of its payment"}
	ip = Field{Name: "ip", Input: "client.ip", Entity: "ip", For: Rules, Scope: OfEvent, On: Anyone,
		Text: ofClient((*table.Client).GetIp), Help: "the exact IP address, unlike the entity ip"}
	device = Field{Name: "device", Input: "client.device_id", Entity: "device", For: Rules, Scope: OfEvent, On: Anyone,
		Text: ofClient((*table.Client).GetDeviceId), Help: "the device's id"}
)

// personFields are about who ordered or paid.
var personFields = []Field{
	payer,
	payer.named("customer_id", "same as customer"),
	{Name: "customer_id", For: Metrics, On: Anyone, Label: 5, Text: ofOrder((*table.Order).GetCustomerId),
		Help: "the customer's id", Column: Column{In: everywhere, Title: "Customer id"}},
	{Name: Customer, Input: "customer_id", For: Metrics, On: Anyone, FixedOn: Anyone, Text: ofOrder(CustomerOf),
		Help: "the customer's id or, for a guest, the email hash; only in distinct(customer)",
		Column: Column{In: everywhere, Title: "Customer id or, for a guest, the email hash",
			Details: "A guest's orders count for the only account that has ordered with the same email address."}},
	{Name: "customer_created_at", Type: expr.Time, For: Rules, On: Anyone, Integer: moment(AccountCreatedAt),
		Help: "when the account was created"},
	{Name: "customer_age", Input: "customer_created_at", Type: expr.Duration, For: Rules, Scope: OfEvent, On: Anyone,
		Integer: since(AccountCreatedAt), Help: "time since the account was created; unknown for guests"},

	email,
	email.named("email_hash", "same as email"),
	{Name: "email_domain", For: Rules, On: Anyone, IsUnreserved: true, Text: ofPayer((*table.Order).EmailDomainOf),
		Help: "domain of the email address, such as example.com; lists match it without subdomains"},
	{Name: "email.domain", Input: "email_domain", For: Rules, On: Anyone, Text: ofPayer((*table.Order).EmailDomainOf),
		Help: "same as email_domain, under a name that no feature or field of yours can have"},
	{Name: "address", Input: "shipping_address_hash", Entity: "address", For: Rules, On: Anyone,
		Text: ofOrder((*table.Order).Address), Alias: ofOrder((*table.Order).GetShippingAddressHash),
		Help: "hash of the shipping address, however it is spelled; it also matches a constant or list that has the " +
			"shipping_address_hash"},
	{Name: "shipping_address_hash", Entity: "address", For: Rules, On: Anyone,
		Text: ofOrder((*table.Order).GetShippingAddressHash), Alias: ofOrder((*table.Order).GetShippingDoorHash),
		Help: "hash of the shipping address as it was typed; it also matches a constant or list that has the address"},

	card,
	card.named("card.fingerprint", "same as card"),
	{Name: "card.bin", Entity: "bin", For: Rules, Scope: OfEvent, On: Payments, Text: ofCard((*table.Card).GetBin),
		Help: "first digits of the card number"},
	// The label doesn't inherit from other events of the payment, so that no later event changes it.
	{Name: BIN, Input: "card.bin", For: Metrics, Scope: OfEvent, On: Payments, Label: 26,
		Text: ofEntry(func(e *table.Entry) string { return e.GetCard().GetBin() }),
		Help: "first digits of the number of the event's own card"},
	{Name: "card.last4", For: Rules, Scope: OfEvent, On: Payments, Text: ofCard((*table.Card).GetLast4),
		Help: "last four digits of the card number"},
	{Name: "card.country", For: both, Scope: OfEvent, On: Payments, Text: ofCard((*table.Card).GetCountry),
		Help: "country where the card was issued"},
	{Name: "card.funding", For: both, Scope: OfEvent, On: Payments, Text: ofCard((*table.Card).GetFunding),
		Help: "type of card, such as credit, debit or prepaid"},
	{Name: "card_brand", Input: "card.brand", From: "card_brand", For: Metrics, Scope: OfEvent, On: Payments, Label: 23,
		Text: ofPayer((*table.Order).BrandOf), Help: "the card's brand, such as visa",
		Column: Column{In: InEvents, Title: "Card brand",
			Details: "It is the `card.brand` of the same payment as `method`, or else the network of its `card.bin`."}},
	{Name: "order_cards", From: "card.fingerprint", Type: expr.Number, For: Rules, Scope: OfEvent, On: Payments,
		IsUnreserved: true, Integer: orderCards,
		Help: "different cards tried on this order so far, up to 50, without other cards that have paid"},

	ip,
	ip.named("client.ip", "same as ip"),
	{Name: "client.network", From: "client.ip", Entity: "ip", For: Rules, Scope: OfEvent, On: Anyone,
		Text: ofClient(func(c *table.Client) string { return event.IPEntity(c.GetIp()) }),
		Help: "the IPv4 address or IPv6 /64 network"},
	device,
	device.named("client.device_id", "same as device"),
	{Name: "client.session_id", For: Rules, Scope: OfEvent, On: Anyone, Text: ofClient((*table.Client).GetSessionId),
		Help: "the shopper's session"},
	{Name: "client.user_agent", For: Rules, Scope: OfEvent, On: Anyone, Text: ofClient((*table.Client).GetUserAgent),
		Help: "the browser's user agent"},
	{Name: "payment.new_device", Type: expr.Bool, For: Rules, Scope: OfEvent, On: AnyOrder, Integer: flag(hasNewDevice),
		Help: "the payment names a device that its order doesn't have"},
}

// ofPayer reads something of the order's customer, which a payment supplies if the order doesn't.
func ofPayer(get func(*table.Order, *table.Entry) string) TextFunc {
	return func(f *Facts, _ *table.Item) string { return get(f.Order, f.Entry) }
}

func ofClient(get func(*table.Client) string) TextFunc {
	return func(f *Facts, _ *table.Item) string { return get(f.Order.ClientOf(f.Entry)) }
}

func ofCard(get func(*table.Card) string) TextFunc {
	return func(f *Facts, _ *table.Item) string { return get(f.Order.CardOf(f.Entry)) }
}

// CustomerOf returns the order's customer id or, for a guest, the hash of the email address.
func CustomerOf(o *table.Order) string { return cmp.Or(o.CustomerId, o.EmailHash) }

// AccountCreatedAt returns when the customer's account was created, or 0 for a guest. Shops create a customer record at
// each guest checkout, which would make every guest look like a new account.
func AccountCreatedAt(o *table.Order) int64 {
	if o.GetTerms().GetBuyer() == event.BuyerGuest {
		return 0
	}
	return o.GetCustomerCreatedAtMs()
}

func hasNewDevice(f *Facts) bool {
	own := f.Entry.GetClient().GetDeviceId()
	return own != "" && own != f.Order.GetClient().GetDeviceId()
}
