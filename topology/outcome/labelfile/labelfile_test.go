package labelfile

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"weir/topology/event"
)

func describe(f *File) string {
	var parts []string
	for _, l := range f.Labels {
		text := l.OrderID + " " + string(l.Kind)
		if l.KnownAt != 0 {
			text += l.KnownAt.Time().Format(" 2006-01-02 15:04")
		}
		parts = append(parts, text)
	}
	if f.Duplicates+f.Contradictions+f.OtherDisputes > 0 {
		parts = append(parts, fmt.Sprint("counts ", f.Duplicates, f.Contradictions, f.OtherDisputes))
	}
	return strings.Join(parts, ", ")
}

func TestFilesAreReadAsPeopleHaveThem(t *testing.T) {
	for file, want := range map[string]string{
		"\uFEFFOrder ID;isFraud\r\n007;yes\r\n8;0\r\n":        "007 fraud, 8 good",
		"order_id,fraud\n1001,1.0\n8,0.0\n":                   "1001 fraud, 8 good",
		`{"order_id":7.0,"fraud":true,"known_at":1767225600}`: "7 fraud 2026-01-01 00:00",
		"transaction_id,has_cbk\n1,TRUE\n2,FALSE\n":           "1 fraud, 2 good",
		"order_id\n7\n8\n7\n":                                 "7 fraud, 8 fraud, counts 1 0 0",
		"order_id,fraud\n1,true\n1,false\n2,false\n2,true\n":  "1 fraud, 2 fraud, counts 0 2 0",
		"order_id,quantity\n1,1\n2,1\n":                       "1 fraud, 2 fraud",
		"order_id,fraud,created_at\n1,true,2026-01-01\n":      "1 fraud",

		"order,fraud,known_at\n1,false,2026-01-09\n1,true,2026-01-02\n": "1 good 2026-01-09 22:59, counts 0 1 0",
		"order_id,dispute_date\n1,01/02/2026\n2,13/02/2026\n":           "1 fraud 2026-02-01 22:59, 2 fraud 2026-02-13 22:59",
		"order_id,dispute_date\n1,01/02/2026\n2,02/13/2026\n":           "1 fraud 2026-01-02 22:59, 2 fraud 2026-02-13 22:59",
		"Order Number,Dispute Created (UTC)\n1,2026-01-05 10:00\n":      "1 fraud 2026-01-05 10:00",

		"order_id,reason\n1,fraudulent\n2,product_not_received\n3,10.4\n4,13.1\n5,\n": "" +
			"1 fraud, 3 fraud, 5 fraud, counts 0 0 2",
		"order_id,reason,dispute_date,refundable\n1,fraudulent,2026-01-02,false\n": "1 fraud 2026-01-02 22:59",

		"order_id,class\n1,1\n2,0\n":                   "if class says whether the order is fraud, rename it",
		"order_id,disputed\n1,true\n":                  "if disputed says whether the order is fraud, rename it",
		"order_id,status\n1,chargeback\n2,ok\n":        "if status says whether the order is fraud, rename it",
		"order_id,fraud\n1,true\n2,\n":                 "line 3 of the labels: the fraud field is set on some lines",
		"order_id,label\n1,\n2,\n":                     "line 2 of the labels: the fraud field is set on some lines",
		"order_id,fraud\n1,maybe\n":                    `line 2 of the labels: invalid fraud value "maybe"`,
		"order_id,known_at\n1,01/02/2026\n":            "line 2 of the labels: invalid or ambiguous time",
		"order_id,known_at\n1,2026-01-01\n2,yesterday": "line 3 of the labels: invalid or ambiguous time",
		`{"charge_id":"ch_1"}`:                         "weir import",
	} {
		f, err := Read(t.Context(), strings.NewReader(file), Options{Zone: time.FixedZone("CET", 3600)})
		if err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", file, err, want)
		} else if err == nil && describe(f) != want {
			t.Errorf("%q: got %s, want %s", file, describe(f), want)
		}
	}
}

func TestALabelThatIsNotLaterThanItsOrderGetsTheDelay(t *testing.T) {
	for known, want := range map[event.UnixMilli]event.UnixMilli{0: 6000, 900: 6000, 1000: 6000, 1001: 1001} {
		if got := (Label{KnownAt: known}).At(1000, 5*time.Second); got != want {
			t.Errorf("known at %d: got %d, want %d", known, got, want)
		}
	}
}
