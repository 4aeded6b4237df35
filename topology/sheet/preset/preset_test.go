package preset

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"weir/topology/sheet"
	"weir/topology/sheet/join"
)

func open(t *testing.T, name string) *sheet.Table {
	t.Helper()
	tables, err := sheet.Open(t.Context(), filepath.Join("testdata", name), name)
	if err != nil {
		t.Fatal(err)
	}
	return tables[0]
}

// read imports files from testdata together. It returns the result and the notes.
func read(t *testing.T, names ...string) (*join.Result, string) {
	t.Helper()
	var inputs []join.Input
	var notes []string
	for _, name := range names {
		table := open(t, name)
		m := join.Mapping{Preset: Recognize(table.Header), Currency: "GBP"}
		if m.Preset == "paypal" {
			m.DateOrder = "month-first"
		}
		if strings.Contains(name, "german") || strings.Contains(name, "portuguese") {
			m.DateOrder, m.DecimalMark = "day-first", ","
		}
		mappings, err := Resolve(m, table.Header)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range mappings {
			inputs = append(inputs, join.Input{Table: table, Mapping: m})
		}
		notes = append(notes, Notes(t.Context(), m.Preset, table)...)
	}
	result, err := join.Run(t.Context(), inputs, join.Options{TempDir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = result.Close() })
	return result, strings.Join(notes, "\n")
}

// The expected sums were added up by hand. Money is ordered, captured and refunded, in minor units.
func TestExportsAddUp(t *testing.T) {
	for files, want := range map[string]string{
		"shopify.csv":                          "5 orders, CAD 27900 23500 700",
		"shopify.csv shopify-transactions.csv": "5 orders, CAD 27900 23500 700",
		"shopify.outstanding.csv":              "3 orders, USD 6100 4100 0",
		"shopify.unusual.csv":                  "2 orders, USD 5900 3900 3100",
		"woocommerce.few.csv":                  "3 orders, GBP 8700 8000 0",
		"amazon-transaction-view.csv":          "2 orders, INR 72100 72100 10800",
		"shopify.rounded.csv":                  "2 orders, USD 3000 3000 1000",
		"shopify.csv stripe.shopify.csv":       "5 orders, CAD 27900 23500 700",
		"woocommerce.csv":                      "4 orders, EUR 11500 6500 1250",
		"woocommerce.csv stripe.woo.csv":       "4 orders, EUR 11500 6500 1250",
		"woocommerce.skyverge.csv":             "2 orders, USD 5000 5000 2000",
		"woocommerce.advanced.csv":             "2 orders, GBP 4500 3000 500",
		"woocommerce-analytics.csv":            "3 orders, GBP 14500 12500 3500",
		"stripe.csv":                           "5 orders, USD 21000 11000 6500",
		"stripe.old.csv":                       "2 orders, JPY 1200 1200 0, USD 3000 3000 1000",
		"stripe.csv stripe-refunds.csv stripe-disputes.csv stripe-balance.itemized.csv": "5 orders, USD 21000 11000 6500",
		"stripe-balance.csv":                        "2 orders, EUR 2000 2000 0, USD 5000 5000 1500",
		"paypal.csv":                                "3 orders, EUR 4000 4000 0, USD 135000 135000 2500",
		"paypal.short.csv":                          "2 orders, USD 4000 4000 0",
		"paypal.cheques.csv":                        "3 orders, USD 11000 11000 0",
		"paypal.short-cheques.csv":                  "2 orders, USD 3000 3000 0",
		"paypal.german.csv":                         "1 orders, EUR 119000 119000 1900",
		"paypal.portuguese.csv":                     "3 orders, BRL 123000 123000 1900",
		"amazon-settlement-v1.txt":                  "2 orders, CAD 4100 4100 900",
		"amazon.txt":                                "4 orders, EUR 2380 2380 0, USD 5300 4300 0",
		"amazon.orders.txt":                         "1 orders, EUR 3100 3100 0",
		"amazon-transactions.csv":                   "1 orders, USD 4300 4300 1100",
		"amazon.txt amazon-transactions.csv":        "4 orders, EUR 2380 2380 0, USD 5300 4300 1100",
		"amazon-settlement.txt":                     "1 orders, USD 2200 2200 1900",
		"etsy.csv":                                  "2 orders, USD 4600 4600 0",
		"etsy-items.csv":                            "2 orders, USD 4400 4400 0",
		"etsy-payments.csv":                         "2 orders, USD 4600 4600 500",
		"etsy.csv etsy-items.csv etsy-payments.csv": "2 orders, USD 4600 4600 500",
	} {
		result, _ := read(t, strings.Fields(files)...)
		got := fmt.Sprint(result.Tally.Orders, " orders")
		for _, m := range result.Tally.Money {
			got += fmt.Sprint(", ", m.Currency, " ", m.Ordered, " ", m.Captured, " ", m.Refunded)
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", files, got, want)
		}
		for _, reason := range result.Tally.Reasons {
			if reason.Outcome == join.Refused || reason.Outcome == join.Doubted {
				t.Errorf("%s: %+v", files, reason)
			}
		}
	}
}

func TestEventsHaveTheFacts(t *testing.T) {
	for files, wanted := range map[string][]string{
		"shopify.csv": {`"shopify:5000000001001:created"`, `"shopify_payments"`, `"on_delivery"`, `"quantity":4`},
		"stripe.csv": {`"stripe:pi_1:created"`, `"stripe:ch_1:captured"`, `"stripe:ch_5:failed"`, `"insufficient_funds"`,
			`"stripe:pi_6:cancelled"`, `"shipping":"none"`, `"2024-06-03T09:00:00`, `"reason":"fraud"`},
		"amazon-settlement-v1.txt": {`"quantity":2`, `"quantity":1`},
		"stripe-disputes.csv":      {`"stripe:du_1"`},
		"woocommerce.csv":          {`"woocommerce:71:created"`, `"order_id":"A-1"`, `"product_id":"8"`, `"2024-05-20T`},
		"woocommerce.skyverge.csv": {`"product_id":"7"`, `"product_id":"8"`, `"product_id":"9"`},
		"paypal.csv":               {`"2024-05-14T17:00:00`, `"payment.disputed"`},
		"etsy.csv":                 {`"discount":"3.00"`, `"shipping":"5.00"`, `"tax":"2.00"`},
		"shopify.download.csv":     {`"shipping":"none"`},
		"etsy.csv etsy-items.csv":  {`"product_id":"901"`, `"2024-05-06T`, `"country":"CA"`},
	} {
		result, _ := read(t, strings.Fields(files)...)
		var all strings.Builder
		for e, err := range result.Events(t.Context()) {
			if err != nil {
				t.Fatal(err)
			}
			all.WriteString(string(e.JSON) + "\n")
		}
		for _, want := range wanted {
			if !strings.Contains(all.String(), want) {
				t.Errorf("%s: no event has %s:\n%s", files, want, &all)
			}
		}
	}
}

func TestNotesSayWhatWouldCountAgain(t *testing.T) {
	for file, want := range map[string]bool{"shopify.csv": false, "shopify.rounded.csv": true, "stripe.csv": false,
		"stripe.old.csv": true, "stripe-balance.csv": true, "stripe-balance.itemized.csv": false} {
		if _, notes := read(t, file); strings.Contains(notes, "would count again") != want {
			t.Errorf("%s has these notes:\n%s", file, notes)
		}
	}
}

func TestNotesNameMoneyThatIsUnclear(t *testing.T) {
	for file, want := range map[string]string{"shopify.outstanding.csv": "negative Outstanding Balance",
		"shopify.unusual.csv": "aren't marked as paid", "amazon-transaction-view.csv": "Deferred payments"} {
		if _, notes := read(t, file); !strings.Contains(notes, want) {
			t.Errorf("%s has no note with %q:\n%s", file, want, notes)
		}
	}
}

func TestSubOrdersCountOnceOrAreReported(t *testing.T) {
	for file, want := range map[string]map[string]any{
		"woocommerce.marketplace.csv": {"captured": 5810, "skipped": []int{2, 4}, "doubted": []int{7}, "refused": []int{8}},
		"woocommerce.no-parents.csv":  {"captured": 8000, "doubted": []int{3}},
	} {
		result, _ := read(t, file)
		got := map[string]any{"captured": result.Tally.Money[0].Captured}
		for _, reason := range result.Tally.Reasons {
			if strings.Contains(reason.Text, "sub-order") {
				got[string(reason.Outcome)] = reason.Lines
			}
		}
		if fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("%s: got %v, want %v", file, got, want)
		}
	}
}

func TestUnknownPaymentIsRefused(t *testing.T) {
	if result, _ := read(t, "paypal.unknown.csv"); result.Tally.Refused != 1 || result.Tally.Orders != 1 {
		t.Errorf("got %+v, want one order and one refused row", result.Tally)
	}
}

// Each file in testdata is named after its preset.
func TestRecognitionSurvivesOtherColumns(t *testing.T) {
	entries, err := os.ReadDir("testdata")
	if err != nil {
		t.Fatal(err)
	}
	missing := Names()
	for _, entry := range entries {
		want, _, _ := strings.Cut(entry.Name(), ".")
		missing = slices.DeleteFunc(missing, func(name string) bool { return name == want })
		header := append(slices.Clone(open(t, entry.Name()).Header), "Warehouse", "note (metadata)")
		slices.Reverse(header)
		if got := Recognize(header); got != want {
			t.Errorf("%s is recognized as %q", entry.Name(), got)
		}
		for i, column := range header {
			fewer := slices.Delete(slices.Clone(header), i, i+1)
			if got := Recognize(fewer); got != want && got != "" {
				t.Errorf("%s without %s is recognized as %s", entry.Name(), column, got)
			}
			mappings, _ := Mappings(want, fewer) // it may need the column
			for _, m := range mappings {
				if err := m.Fits(&sheet.Table{Header: fewer}); err != nil {
					t.Errorf("%s without %s: %v", entry.Name(), column, err)
				}
			}
		}
	}
	if len(missing) > 0 {
		t.Errorf("no test file for %v", missing)
	}
}

func TestLookalikesAreNotClaimed(t *testing.T) {
	for _, header := range []string{
		"id,created,amount,amount_refunded,currency,captured,status,fee", // Stripe's API, in minor units
		"id,Created,Amount,Currency,Status,Fee,Customer Email",
		"id,Created,Charge,Reason,Amount",
		"id,Created,Source,Type,Amount,Net,Available On",
		"Order ID,Date,Status,Fulfilment,Sales Channel,ship-service-level,SKU,ASIN,Qty,currency,Amount,ship-country",
		"order_id,order_item_id,purchase_date,item_price,quantity_purchased,order_status",
		"order_id,order_number,order_date,status,order_total,currency,payment_method,customer_id,billing_postcode",
		"Order ID,Order Date,Status,Total,Currency,Financial Status,Fulfillment Status",
		// Squarespace
		"Order ID,Email,Financial Status,Paid at,Fulfillment Status,Fulfilled at,Currency,Subtotal,Shipping,Taxes," +
			"Amount Refunded,Total,Created at,Lineitem quantity,Lineitem name,Lineitem price,Lineitem variant,Channel Type",
		"Date,Time,Time Zone,Gross Sales,Net Sales,Fees,Net Total,Transaction ID,Description", // Square
		"Date,Time,Time Zone,Type,Description,Amount,Currency,Balance",
		"Date,Type,Gross,Net,Balance",
		"Sales Record Number,Order Number,Buyer Username,Item Number,Quantity,Sold For,Total Price,Sale Date", // eBay
		"Sale Date,Order ID,Item Name,Quantity,Price,Item Total",
		"id,type,time,order_id,customer_id,currency,total",
	} {
		if got := Recognize(strings.Split(header, ",")); got != "" {
			t.Errorf("%s is claimed by %s", header, got)
		}
	}
}

func TestExportsWithoutOrdersNameTheRightOne(t *testing.T) {
	for header, want := range map[string]string{
		"Handle,Title,Body (HTML),Vendor,Option1 Name,Option1 Value,Variant SKU,Variant Price":       "Orders > Export",
		"First Name,Email,Accepts Email Marketing,Province Code,Total Spent,Total Orders,Tax Exempt": "Orders > Export",
		"Payout Date,Status,Charges,Refunds,Adjustments,Reserved Funds,Fees,Retried Amount,Total":    "Orders > Export",
		"id,Amount,Created (UTC),Currency,Livemode,Arrival Date (UTC),Status":                        "Payments > Export",
		"id,Created (UTC),Amount,Amount Refunded,Currency,User ID,Application ID,Transaction ID":     "Payments > Export",
		"id,Description,Email,Name,Created (UTC),Delinquent,Card ID,Total Spend,Payment Count":       "Payments > Export",
		"payout_id,gross,net,reporting_category,balance_transaction_id,payout_expected_arrival_date": "Payments > Export",
		"ID,Type,SKU,Name,Published,Is featured?,Visibility in catalog,In stock?,Regular price":      "Analytics > Orders",
		"Order Date,Order ID,Title,ASIN/ISBN,UNSPSC Code,Purchase Price Per Unit,Quantity":           "Order Reports",
		"Date,Type,Title,Info,Currency,Amount,Fees & Taxes,Net":                                      "Download Data",
		"Date,Amount,Currency,Status,Bank Account Ending Digits":                                     "Download Data",
		"Data,Orario,Fuso orario,Nome,Tipo,Stato,Valuta,Lordo,Tariffa,Netto,Codice transazione":      "English",
		"Date,Time,TimeZone,Name,Gross,From Email Address,Reference Txn ID,Receipt ID":               `"Type" is missing`,
	} {
		columns := strings.Split(header, ",")
		if _, err := Mappings(Recognize(columns), columns); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error with %q", header, err, want)
		}
	}
}

func TestOverridesLeaveThePresetUnchanged(t *testing.T) {
	header := open(t, "etsy.csv").Header
	changed, err := Resolve(join.Mapping{Preset: "etsy", TimeZone: "America/Chicago",
		Columns: map[string]string{"total": "Order Value"}, Constants: map[string]string{"channel": "crafts"}}, header)
	if err != nil {
		t.Fatal(err)
	}
	if m := changed[0]; m.TimeZone != "America/Chicago" || m.Columns["total"] != "Order Value" ||
		m.Columns["order_id"] != "Order ID" || m.Constants["channel"] != "crafts" {
		t.Errorf("got %+v", m)
	}
	if plain, _ := Mappings("etsy", header); plain[0].Constants["channel"] != "etsy" {
		t.Errorf("the preset has changed: %+v", plain[0])
	}
}

func TestColumnsBehindDerivedOnesCountAsRead(t *testing.T) {
	header := open(t, "stripe.csv").Header
	mappings, err := Mappings("stripe", header)
	if err != nil {
		t.Fatal(err)
	}
	if read := mappings[0].Reads(header); !slices.Equal(read, header) {
		t.Errorf("got %q, want %q", read, header)
	}
}

func TestPresetsAreValid(t *testing.T) {
	for _, e := range exports() {
		for _, choices := range e.Derived {
			for _, c := range choices {
				if _, ok := functions[c.Call]; c.Call != "" && !ok {
					t.Errorf("%s calls the unknown function %s", e.Name, c.Call)
				}
			}
		}
		for _, m := range e.Mappings {
			if err := m.Validate(); err != nil {
				t.Errorf("%s: %v", e.Name, err)
			}
			for _, column := range slices.AppendSeq(slices.Collect(maps.Keys(m.Where)), maps.Keys(m.Except)) {
				if e.Derived[column] == nil {
					t.Errorf("%s selects rows by %s, which a file may lack", e.Name, column)
				}
			}
		}
	}
}
