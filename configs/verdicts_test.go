package configs

import (
	"strings"
	"testing"
	"time"
)

func TestVerdictTargetsAreValidated(t *testing.T) {
	woo := func(url string) Verdicts { return Verdicts{WooCommerce: VerdictWooCommerce{URL: url, KeyFile: "f"}} }
	for want, v := range map[string]Verdicts{
		"":                                      woo("https://example.com/shop"),
		"must begin with https://":              woo("http://example.com"),
		"without /wp-json":                      woo("https://example.com/wp-json/wc/v3"),
		"is not the address of a shop":          woo("https://ck_a:cs_b@example.com"),
		"has no effect without":                 woo(""),
		"requires verdicts.webhook.secret_file": {Webhook: VerdictWebhook{URL: "https://example.com"}},
		"must not contain a password":           {Webhook: VerdictWebhook{URL: "https://a:b@example.com", SecretFile: "f"}},
		"is not the address of a store": {
			Shopify: VerdictShopify{URL: "https://admin.shopify.com/store/example", SecretFile: "f"}},
	} {
		got := ""
		v.Within = time.Hour
		v.validate(func(_ string, err error) { got += err.Error() })
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
