package rule

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"weir/internal/domain/field"
	"weir/internal/event"
)

// holds evaluates a condition against a sample event. The list @listed contains the given entries.
func holds(t *testing.T, entries, condition string, change func(*Facts)) Tri {
	t.Helper()
	d, err := Parse("x.yaml", []byte("lists:\n  - name: listed\n    entries: ["+entries+"]\n"))
	if err != nil {
		t.Fatalf("%s: %v", entries, err)
	}
	b := newBuilder(Defaults{})
	b.addList(&d.Lists[0])
	e, err := (&checker{b: b, on: field.Orders, types: []string{"order.created"}}).typed(condition, Bool)
	if err != nil || len(b.problems) > 0 {
		t.Fatalf("%s with [%s]: %v %v", condition, entries, err, b.problems)
	}
	f := orderFacts()
	change(f)
	return new(maker).Condition(e)(&frame{facts: f})
}

func TestPastedListEntriesAreCleanedUp(t *testing.T) {
	ip := func(f *Facts) { f.Order.Client.Ip, f.Entry.Client = "198.51.100.7", nil }
	for _, entry := range []string{"198.51.100.7", `"198.51.100.7 "`, `"198.51.100.7\u00A0"`, "198.51.100.7:443", "“198.51.100.7”", "'198.51.100.7,'", "198.51.100.7;",
		"::ffff:198.51.100.7", "198.51.100.0/24", "198.51.100.0 / 24", "::ffff:198.51.100.0/120"} {
		if holds(t, entry, "ip in @listed", ip) != True {
			t.Errorf("%s doesn't match", entry)
		}
		if holds(t, "203.0.113.9", "ip in @listed", ip) != False {
			t.Error("an unlisted address matches")
		}
	}
	ipv6 := func(f *Facts) { f.Order.Client.Ip, f.Entry.Client = "2001:db8::1", nil }
	for _, entry := range []string{"2001:DB8:0:0:0:0:0:1", "'[2001:db8::1]:443'", "2001:db8::/32", "2001:db8::1%eth0"} {
		if holds(t, entry, "ip in @listed", ipv6) != True {
			t.Errorf("%s doesn't match", entry)
		}
	}
	for entry, customer := range map[string]string{"0042": "0042", "“c 17”": "c 17", "' c17;'": "c17", "c17;": "c17;", "'\"c17\"'": `"c17"`, "null": "null", "1e5": "1e5"} {
		if holds(t, entry, "customer in @listed", func(f *Facts) { f.Order.CustomerId = customer }) != True {
			t.Errorf("%s doesn't match %s", entry, customer)
		}
	}
}

func TestAnyEntryMatchesItsOwnText(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		text := rapid.StringN(1, 30, -1).Draw(rt, "text")
		l := &list{texts: map[string]int64{}}
		if l.add(text, 0); !l.has(text, 0) && len(l.ranges) == 0 {
			rt.Fatalf("%q is not in its list", text)
		}
	})
}

func TestConstantsAreNormalizedLikeEventFields(t *testing.T) {
	german := func(f *Facts) { f.Order.Country, f.Order.Currency, f.Entry.Currency = "DE", "EUR", "" }
	for condition, want := range map[string]Tri{
		`country == "de"`: True, `"DEU" == country`: True, `country != "de"`: False, `country in ["fr", "de"]`: True, `country not in @listed`: False,
		`order_country in @listed`: True, `currency == "eur"`: True, `currency in ["gbp"]`: False, `type == "order.created"`: True,
		`region in @listed`:    False, // regions are case-sensitive
		"country ==\u00A0'DE'": True,
	} {
		if got := holds(t, "de", condition, func(f *Facts) { german(f); f.Order.Region = "DE" }); got != want {
			t.Errorf("%s: %d, want %d", condition, got, want)
		}
	}
	if holds(t, "x", `country == "uk"`, func(f *Facts) { f.Order.Country = "GB" }) != True {
		t.Error("uk doesn't match GB")
	}
}

func TestCommonMistakesGetASuggestedFix(t *testing.T) {
	for condition, want := range map[string]string{
		"country == DE":         `:3:22: rule a: when: DE is not a field; if you meant a string, write "DE"`,
		"coupon == null":        `write not known(…)`,
		"ip_country == country": `requires the setting enrich.ip_country_file`,
		"order_age > 15 minutes": `15 minutes is not part of the expression language; write a duration ` +
			`like 30s`,
		"count(ip, 15m) > 3":                `as in count(15m, ip)`,
		"category == books":                 `books is not a field; if you meant a string, write "books"`,
		"region == regoin":                  `did you mean region? (if you meant a string, write "regoin")`,
		"country in [NO, SE]":               `NO is not a field; if you meant a string, write "NO"`,
		"country in (NO, SE)":               `write in ["NO", "SE"]`,
		"country in ('NO', 'SE')":           `write in ['NO', 'SE']`,
		"total >= 80,00":                    "write 80.00",
		"total >= 1,000.00":                 "write 1000.00",
		"total >= 1.000,50":                 "write 1000.50",
		"total >= 1,000":                    "write 1000",
		"total > 5 AND total < 9":           "AND is not part of the expression language; write and",
		"NOT known(coupon)":                 "write not",
		"known(coupon) and NOT (total>5)":   "write not",
		"total = 80.00":                     "= is not part of the expression language; write ==",
		"total => 80.00":                    "write >=",
		"total <> 80.00":                    "write !=",
		"total ≥ 80.00":                     "write >=",
		"country == “DE”":                   `write "`,
		"coupon == 0042":                    `coupon is a string; write "0042"`,
		`country == "Germany"`:              `"Germany" is not a country code`,
		`currency == "Euro"`:                `"Euro" is not a currency code`,
		`type == "order.create"`:            "did you mean order.created?",
		`ip == "198.51.100.*"`:              "use 198.51.100.0/24",
		`ip == "198.51.100.0/24"`:           `use in ["198.51.100.0/24"]`,
		`ip in ["198.51.100.0/33"]`:         "is not an IP address or range",
		`ip in ["198.51.0.0-198.51.9.9"]`:   "use CIDR ranges such as",
		`ip in ["10.0.0.0-10.255.255.255"]`: "use 10.0.0.0/8",
		`ip in ["10.0.0.1; 10.0.0.2"]`:      "list each one separately",
	} {
		_, err := parseAndCompile(
			"x.yaml",
			[]byte("rules:\n  - id: a\n    when: '"+strings.ReplaceAll(condition, "'", "''")+"'\n"),
		)
		if condition == "country == DE" {
			want = strings.Replace(want, ":22", ":23", 1) // skip the opening quote
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\ngot  %v\nwant %s", condition, err, want)
		}
	}
	const broken = "features:\n  - {name: cards, on: payment.attempted, key: IP, agg: count, windows: [1h]}\n" +
		"rules:\n  - {id: a, on: payment.attempted, entity: ip, when: 'cards[1h] > 3'}\n"
	if _, err := parseAndCompile("x.yaml", []byte(broken)); err == nil ||
		!strings.Contains(err.Error(), `"IP"; did you mean ip?`) ||
		!strings.Contains(err.Error(), "feature cards has an error; fix that first") {
		t.Errorf("got %v", err)
	}
}

// Rules that an earlier version accepted keep working, while new documents are checked strictly.
func TestAcceptedRulesKeepConditionsThatNeverMatch(t *testing.T) {
	const text = "lists:\n  - name: office\n    entries:\n      - 10.0.0.1\n      - 198.51.100.*\nrules:\n" +
		"  - {id: a, when: 'country == \"Germany\"'}\n  - {id: b, when: ip in @office}\n" +
		"  - {id: c, entity: seller, when: 'count(1h) > 10 and count(1h, customer) > 3'}\n"
	d, err := Parse("x.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Compile(d); err == nil || !strings.Contains(err.Error(),
		`x.yaml:5:9: list office: entries: entry 2: "198.51.100.*" is not an IP address`) ||
		!strings.Contains(err.Error(), "x.yaml:7:31: rule a: when: \"Germany\"") {
		t.Errorf("got %v", err)
	}
	if _, err := Compile(d.Accepted()); err != nil {
		t.Errorf("previously accepted rules were rejected: %v", err)
	}
}

func TestListEntryExpiryFormats(t *testing.T) {
	for until, want := range map[string]string{
		"2027-01-31": "2027-01-31T00:00:00Z", "2027-01-31T18:00:00+01:00": "2027-01-31T17:00:00Z", "2027-01-31 18:00": "2027-01-31T18:00:00Z",
		"9999-12-31": "9999-12-31T00:00:00Z", "9999-12-31T23:59:59Z": "9999-12-31T23:59:59Z", "20270131": "2027-01-31T00:00:00Z", "soon": "", "31.1.2027": "", "0": "",
	} {
		at, ok := event.ParseTime(until, event.Zone{Location: event.UnixMilli(0).Time().Location()})
		if ok != (want != "") || ok && at.Time().Format("2006-01-02T15:04:05Z07:00") != want {
			t.Errorf("%s: %v, %v", until, at.Time(), ok)
		}
	}
}
