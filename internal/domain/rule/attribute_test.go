package rule

import (
	"strings"
	"testing"

	"weir/internal/domain/field"
	"weir/internal/domain/table"
	"weir/internal/event"
	"weir/internal/testkit/eventtest"
)

func TestConditionsOnCustomFields(t *testing.T) {
	eventtest.Declare(t, event.Attribute{Name: "avs", Values: []string{"match", "mismatch"}}, event.Attribute{Name: "bank", Type: "country"},
		event.Attribute{Name: "loyal", Type: "bool"}, event.Attribute{Name: "risk", Type: "number"})
	own := func(values ...string) func(*Facts) {
		return func(f *Facts) {
			for i := 0; i < len(values); i += 2 {
				f.Order.Entries = append(f.Order.Entries,
					&table.Entry{Attributes: []*table.Attribute{{Name: values[i], Value: values[i+1]}}})
			}
		}
	}
	for _, c := range []struct {
		condition string
		order     func(*Facts)
		want      Tri
	}{
		{`avs == "Mismatch"`, own("avs", "match", "avs", "mismatch"), True},
		{`avs == "match"`, own("avs", "match", "avs", "mismatch"), False},
		{`avs == "match"`, own(), Unknown},
		{`not known(avs)`, own(), True},
		{`bank != "deu"`, own("bank", "FR"), True},
		{`bank != shipping_country`, func(f *Facts) { own("bank", "FR")(f); f.Order.ShippingCountry = "FR" }, False},
		{`loyal`, own("loyal", "true"), True},
		{`not loyal`, own("loyal", "false"), True},
		{`loyal == true`, own("loyal", "false"), False},
		{`not loyal`, own(), Unknown},
		{`risk * 100 >= 85`, own("risk", "0.85"), True},
		{`risk > 0.5`, own("risk", "a text from before"), Unknown},
	} {
		if got := holds(t, "x", c.condition, c.order); got != c.want {
			t.Errorf("%s is %v, want %v", c.condition, got, c.want)
		}
	}
	for condition, want := range map[string]string{
		`avs == "macth"`:  "did you mean match?",
		`avz == "match"`:  "did you mean avs?",
		`risk == "high"`:  "risk is a number",
		`loyal > 1`:       "cannot be compared",
		`bank == "Japan"`: "not a country code",
	} {
		_, err := (&checker{b: newBuilder(Defaults{}), on: field.Orders,
			types: []string{"order.created"}}).typed(condition, Bool)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", condition, err, want)
		}
	}
}
