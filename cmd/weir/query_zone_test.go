package main

import (
	"net/http"
	"strings"
	"testing"
)

func TestEveryAnswerNamesItsTimeZone(t *testing.T) {
	longForm(t)
	t.Parallel()
	const shops = "Asia/Tokyo"
	up := startUp(t, "watermark: {idle: 1s}\nshop: {time_zone: "+shops+"}", "--partitions", "1")
	up.sell("", "o-1", "c-ann", "web", "Mug", "10.50")
	up.awaitAnswer("", "/v1/facts/orders?where=paid:true", `"count":1`)
	up.awaitAnswer("", "/v1/orders", `"total":1`)

	for path, usual := range map[string]string{
		"metrics/orders?window=all": "UTC", "metrics/orders?window=1h": "UTC", "metrics/orders?window=day": "UTC",
		"metrics/total_sales?window=all": "UTC", "orders?limit=5": "UTC",
		"orders?source=facts&metric=total_sales": "UTC",
		"facts/orders?by=channel":                shops, "orders?source=facts": shops, "metrics/orders/why?from=now-1d": shops,
	} {
		for given, want := range map[string]string{"": usual, "&tz=Europe/Madrid": "Europe/Madrid"} {
			up.awaitAnswer("", "/v1/"+path+given, `"tz":"`+want+`"`)
			if strings.Contains(path, "why") { // it has no table
				continue
			}
			got := up.request("", http.MethodGet, "/v1/"+path+given+"&format=csv", "")
			if got.header.Get("Weir-Time-Zone") != want {
				t.Errorf("%s%s as CSV isn't in %s: %s", path, given, want, got)
			}
		}
	}

	for _, question := range []string{"sales", "orders --value count", "orders --why --from now-1d"} {
		for _, format := range queryFormats {
			args := strings.Fields("query --server " + up.api + " --format " + format + " " + question)
			got := weir(t, invocation{args: args})
			named, other := got.err, got.out
			if format == "json" {
				named, other = got.out, got.err
			}
			if got.code != 0 || !strings.Contains(named, shops) || strings.Contains(other, shops) {
				t.Errorf("%s as %s: %+v", question, format, got)
			}
		}
	}
}
