package main

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

func TestCheckoutStopsCardTestingWithOneCall(t *testing.T) {
	t.Parallel()
	const shop, viewer = "the-secret-of-the-checkout", "the-secret-of-the-viewer"
	up := startUp(t, fmt.Sprintf("decide: {timeout: 10s}\naccess: {tokens_file: %s}\n",
		secretFile(t, "shop checkout "+shop, "ann viewer "+viewer)))
	defer up.stop()
	up.awaitAnswer("", "/readyz", `"ok"`)
	ask := func(n int) reply {
		return up.request(shop, http.MethodPost, "/v1/decide?send=true", fmt.Sprintf(`{"order":{"order_id":"o-%d",`+
			`"currency":"EUR","total":"1.00","client":{"ip":"198.51.100.7"}},"payment":{"card":{"fingerprint":"f-%[1]d"}}}`,
			n), "Idempotency-Key", fmt.Sprint(n))
	}
	for n := 1; n <= 12; n++ {
		got := ask(n)
		if got.status != http.StatusOK || strings.Contains(got.body, `"action":"block"`) != (n >= 10) {
			t.Errorf("card %d: %s", n, got)
		}
	}
	if got := ask(1); !strings.Contains(got.body, `"action":"approve"`) || !strings.Contains(got.body, `"replayed":true`) {
		t.Errorf("the first request again: %s", got)
	}
	up.awaitAnswer(viewer, "/v1/alerts", `"rule":"card_testing_attempts"`)
	up.awaitAnswer(viewer, "/v1/orders/o-12/assessments", `"by":"shop"`)
}
