package api

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"weir/topology/access"
)

// Shop is the response body of GET /v1/shop.
type Shop struct {
	TimeZone     string `json:"time_zone" doc:"the IANA time zone in shop.time_zone; pass it as tz to get the shop's days"`
	BaseCurrency string `json:"base_currency" doc:"the currency of converted totals: enrich.base_currency if there are exchange rates, or else the one with the most orders. Empty if there is neither"`
	Rates        bool   `json:"rates" doc:"exchange rates are configured"`
	Payments     bool   `json:"payments" doc:"false while the shop has sent no payments"`
}

type shopOutput struct{ Body Shop }

func (s *server) registerShop(a huma.API) {
	route(a, access.Viewer, huma.Operation{OperationID: "get-shop", Method: http.MethodGet, Path: "/v1/shop",
		Tags: []string{"metrics"}, Summary: "Get the shop's time zone and base currency", Errors: []int{503}}, s.getShop)
}

func (s *server) getShop(context.Context, *struct{}) (*shopOutput, error) {
	exchange, err := s.Catalogue.Exchange(s.Metrics, s.Now())
	if err != nil {
		return nil, s.problem(err)
	}
	payments, err := s.Catalogue.HasPayments(s.Metrics)
	if err != nil {
		return nil, s.problem(err)
	}
	return &shopOutput{Shop{TimeZone: s.Catalogue.CurrentShop().Location().String(), BaseCurrency: exchange.Base,
		Rates: exchange.Rate != nil, Payments: payments}}, nil
}
