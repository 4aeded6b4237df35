package infer

import (
	"errors"
	"testing"
)

func TestTranslatedRecordsWithoutOrdersAreRejected(t *testing.T) {
	for topic, record := range map[string]string{
		"export":    `{"data":"2026-01-31","hora":"10:15:00","status":"Concluído","id_transacao":"T1"}`,
		"productos": `{"id":1,"fecha":"2026-01-31","precio":5.50}`,
		"log":       `{"nombre":"Ana","fecha":"2026-01-31"}`,
	} {
		if shape, err := From([][]byte{[]byte(record), []byte(record)}, topic, ""); !errors.Is(err, ErrForeign) {
			t.Errorf("%s: %+v, %v", topic, shape, err)
		}
	}
}

func TestOrderTsIsTheTime(t *testing.T) {
	record := []byte(`{"order_id":1,"order_ts":"2026-01-31T08:12:00Z","total_amount":5.50,"currency":"EUR"}`)
	if _, err := From([][]byte{record, record}, "export", ""); err != nil {
		t.Error(err)
	}
}

func TestProductNamesAreGuessedButNotThoseOfPeople(t *testing.T) {
	for fields, want := range map[string]string{
		`"items":[{"sku":"p1","title":"Mug"}]`:              "title",
		`"items":[{"sku":"p1","product":{"name":"Mug"}}]`:   "product.name",
		`"items":[{"sku":"p1","recipient":{"name":"Ann"}}]`: "",
		`"sku":"p1","name":"Ann","product_name":"Mug"`:      "product_name",
		`"sku":"p1","name":"Ann"`:                           "",
	} {
		record := []byte(`{"order_id":1,"time":"2026-01-31T08:12:00Z","total":5.50,` + fields + `}`)
		shape, err := From([][]byte{record, record}, "orders", "EUR")
		if err != nil || shape.Mapping.Fields["items.name"] != want {
			t.Errorf("%s: %+v, %v", fields, shape, err)
		}
	}
}
