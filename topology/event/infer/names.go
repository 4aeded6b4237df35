package infer

import (
	"slices"
	"strings"
)

// commonNames lists the folded names that shops use for each field, most common first. A name such as customerid also
// matches the nested path customer.id.
var commonNames = namesOf(`
id: id eventid messageid uuid eventuuid eventkey guid msgid headerid headeruid metaid metauid
  metadataid metadatauid
type: type eventtype event eventname kind action activity op status state orderstatus paymentstatus
  shipmentstatus result outcome
time: time timestamp eventtime occurredat createdat created eventtimestamp ts date datetime datecreated
  orderdate orderedat placedat purchasedat purchasedate orderpurchasetimestamp saledate invoicedate
  orderts paidat paymentdate shippedat updatedat updated
order_id: orderid orderno ordernumber ordernr orderref orderreference orderuuid orderkey ordercode
  merchantreference purchaseid checkoutid reference order invoiceno invoicenumber invoiceid name number
customer_id: customerid userid buyerid clientid customerno customernumber accountid memberid shopperid
  shopperreference customer user customeruuid customeruniqueid customeremail useremail buyeremail email
currency: currency currencycode amountcurrency totalcurrency ordercurrency presentmentcurrency curr cur ccy
total: total totalamount totalprice ordertotal grandtotal orderamount amounttotal totalvalue ordervalue
  totalcents amount amountcents sum revenue value price subtotal
amount: amount paymentamount amountpaid paidamount amountcents paymentvalue amountvalue capturedamount
  refundamount chargeamount totalamount total totalprice value sum totalcents price
channel: channel saleschannel source sourcename platform origin store storename
region: region shipregion shippingregion shippingaddressprovincecode province market customerstate state
country: country countrycode shippingcountry shippingcountrycode shippingaddresscountrycode
  shippingaddresscountry shipcountry deliverycountry customercountry billingcountry shipto shiptocountry
category: category productcategory categoryname department
coupon: coupon couponcode voucher vouchercode discountcode promocode promotioncode
promised_at: promisedat promisedon promiseddate deliveryestimate estimateddeliverydate orderestimateddeliverydate
  deliverby promisedby
billing_country: billingcountry billingcountrycode billingaddresscountrycode billingaddresscountry
shipping_country: shippingcountry shippingcountrycode shippingaddresscountrycode shippingaddresscountry
  shipcountry shiptocountry deliverycountry
shipping_address_hash: shippingaddresshash addresshash shippingaddressid
email_hash: emailhash emailsha256 emailsha mailsha hashedemail
customer_created_at: customercreatedat customersince registeredat signupdate accountcreatedat buyersince
cancel_reason: cancelreason cancellationreason cancelledreason reason why
client.ip: ip clientip ipaddress browserip customeripaddress customerip remoteaddr shopperip
client.device_id: deviceid device devicefingerprint clientdeviceid browserfingerprint clientfingerprint
client.session_id: sessionid session clientsessionid carttoken checkouttoken
client.user_agent: useragent clientuseragent customeruseragent browser
payment_id: paymentid transactionid chargeid paymentintent paymentintentid pspreference paymentreference
  paymentref txid txnid charge paymentno ref
refund_id: refundid
method: method paymentmethod paymenttype paymentmethodtype gateway provider cardtype
decline_code: declinecode failurecode failurereason errorcode declinereason refusalreason reason why
card.fingerprint: cardfingerprint cardhash cardtoken cardid panhash paymentfingerprint
card.bin: cardbin bin creditcardbin iin
card.last4: cardlast4 last4 lastfour cardlastfour
card.country: cardcountry issuercountry bincountry
card.funding: cardfunding funding fundingsource
shipment_id: shipmentid trackingnumber trackingno trackingid parcelid packageid fulfillmentid trackingcode
  deliveryid parcel shipmentno
carrier: carrier trackingcompany shippingcarrier courier carriername carriercode shipper
expected_at: expectedat estimateddelivery estimateddeliveryat eta expecteddelivery estimateddeliverydate
items.product_id: productid sku itemid variantid articleid articleno productsku product id asin stockcode
items.name: productname itemname producttitle articlename name title
items.category: category productcategory categoryname producttype department group productgroup
items.seller_id: sellerid seller vendorid vendor merchantid
items.quantity: quantity qty count units pieces pcs amount number stock stocklevel stockquantity available onhand
  quantityonhand inventory left
items.price: price unitprice itemprice pricecents unitpricecents amount priceeach pricevalue priceamount unitpricevalue
  unitpriceamount cost
`)

func namesOf(lines string) map[string][]string {
	byField := map[string][]string{}
	field := ""
	for _, word := range strings.Fields(lines) {
		if name, ok := strings.CutSuffix(word, ":"); ok {
			field = name
		} else {
			byField[field] = append(byField[field], word)
		}
	}
	return byField
}

// An id column is usually named after an entity plus one of numberWords, as in shopper_no.
var (
	entities = namesOf(`
order_id: order purchase sale booking checkout
customer_id: customer client buyer shopper user member account guest consumer
payment_id: payment transaction charge txn
shipment_id: shipment parcel package delivery tracking consignment
items.product_id: product article item sku variant
`)
	numberWords = strings.Fields("id uid uuid guid no nr num number ref reference key code")
)

// isIDOf reports whether a folded name is one of the field's entities, optionally followed by one of numberWords.
func isIDOf(field, name string) bool {
	return slices.ContainsFunc(entities[field], func(entity string) bool {
		rest, ok := strings.CutPrefix(name, entity)
		return ok && (rest == "" || slices.Contains(numberWords, rest))
	})
}

// The words in "hints" suggest an amount or quantity field. The words in "others" rule a column out, because they
// indicate a different amount such as tax.
var (
	hints = namesOf(`
total: total amount sum gross cents
amount: total amount sum gross cents
items.price: price amount cents each
items.quantity: quantity qty count pieces
`)
	others = strings.Fields("tax vat net shipping delivery discount fee fees tip saved refunded due")
)

func hinted(field string, words []string) bool {
	has := func(names []string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return slices.Contains(names, word) })
	}
	return has(hints[field]) && !has(others)
}

// wrappers are names of objects that only wrap the record. They don't lower a score, so data.order.total scores the
// same as total.
var wrappers = strings.Fields(`data payload event body message record detail object attributes value
	eventdata eventpayload order payment shipment fulfillment transaction charge`)

// Name scores range from 0 to 1.
const (
	byRank      = 0.015 // penalty per position in commonNames
	byParent    = 0.12  // penalty per enclosing object that isn't a wrapper
	guessedUnit = 0.7   // highest score of an amount that may or may not be in cents
	minScore    = 0.5   // a candidate must score higher than this
	byID        = 0.8   // score of a name that only matches isIDOf
	byHint      = 0.7   // score of a name that only contains a hint word
)

// nameScore returns how well the column's name matches the field, from 0 to 1.
func (c *column) nameScore(field string) float64 {
	best := 0.0
	if strings.HasPrefix(c.path, "__") && c.path != operation { // Debezium metadata
		return 0
	}
	for i, name := range c.names {
		named, name := 0.0, inEnglish(name)
		if rank := slices.Index(commonNames[field], name); rank >= 0 {
			named = 1 - byRank*float64(rank)
		} else if isIDOf(field, name) {
			named = byID
		} else if i == len(c.names)-1 && hinted(field, wordsOf(c.last)) {
			named = byHint
		}
		best = max(best, named-byParent*float64(c.foreignParents(i)))
	}
	for _, a := range c.aliases {
		if a.fields == nil || slices.Contains(a.fields, field) {
			best = max(best, a.nameScore(field))
		}
	}
	return best
}

// eventIDScore is nameScore for an event's id, if a plain "id" is known to be something else.
func (c *column) eventIDScore(field string) float64 {
	if c.names[len(c.names)-1] == "id" {
		return 0
	}
	return c.nameScore(field)
}

// productNameScore is nameScore for a product's name. Any other "name" may be a person's, which erasure wouldn't find.
func (c *column) productNameScore(field string) float64 {
	isOfProduct := func(name string) bool {
		return name != "name" && name != "title" && slices.Contains(commonNames[field], name)
	}
	if c.list != "" && len(c.names) == 1 || slices.ContainsFunc(c.names, isOfProduct) {
		return c.nameScore(field)
	}
	return 0
}

// foreignParents counts the path segments before segment i that aren't wrappers.
func (c *column) foreignParents(i int) (n int) {
	for step := range i {
		name := c.names[step][:len(c.names[step])-len(c.names[step+1])]
		if !slices.Contains(wrappers, name) {
			n++
		}
	}
	return n
}
