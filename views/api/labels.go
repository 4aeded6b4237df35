package api

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"weir/topology/access"
	"weir/topology/event"
	"weir/topology/outcome"
	"weir/topology/outcome/labelfile"
	"weir/topology/table"
	"weir/views/labels"
)

const (
	maxLabelFile  = 64 << 20
	labelsWithin  = 10 * time.Minute
	outcomeWithin = time.Second // how long a request for an order waits for the shop's maturity
)

// OrderOutcome says whether an order is fraud.
type OrderOutcome struct {
	Outcome string     `json:"outcome" enum:"fraud,good,pending"`
	Source  string     `json:"source,omitempty" enum:"dispute,fraud_warning,analyst,upload,shop,age,cancellation,marked"`
	KnownAt *time.Time `json:"known_at,omitempty" doc:"since when the outcome is known"`
}

// OrderLabel is a label event of an order.
type OrderLabel struct {
	Type   string    `json:"type" enum:"order.labelled_fraud,order.labelled_good,order.unlabelled"`
	Source string    `json:"source" enum:"analyst,upload,shop"`
	Time   time.Time `json:"time"`
}

// outcomeOf returns an order's outcome. It waits for the shop's maturity until ctx ends.
func (d *Deps) outcomeOf(ctx context.Context, row *table.Order) OrderOutcome {
	o := d.Labels.Outcome(ctx, row, d.now())
	return OrderOutcome{string(o.Kind), string(o.Source), instant(int64(o.KnownAt))}
}

// labelsOf returns an order's labels. One decision labels it for its case and for each alert, which is shown once.
func labelsOf(row *table.Order) (all []OrderLabel) {
	for _, l := range row.Labels {
		if !outcome.IsRelease(l) {
			all = append(all, OrderLabel{event.Type(l.Type).String(), string(outcome.SourceOf(l.EventId)),
				event.UnixMilli(l.AtMs).Time()})
		}
	}
	return slices.CompactFunc(all, func(a, b OrderLabel) bool {
		return a.Type == b.Type && a.Source == b.Source && a.Source == string(outcome.Analyst) &&
			a.Time.Sub(b.Time).Abs() <= time.Millisecond
	})
}

type labelsInput struct {
	DryRun   bool `query:"dry_run" doc:"only report what would happen"`
	Withdraw bool `query:"withdraw" doc:"withdraw the uploaded labels of the orders that the file labels"`

	request *http.Request
	writer  http.ResponseWriter
}

// Resolve implements huma.Resolver.
func (in *labelsInput) Resolve(ctx huma.Context) []error {
	in.request, in.writer = humago.Unwrap(ctx)
	return nil
}

type labelsOutput struct{ Body *labels.LabelReport }

func (s *server) registerLabels(a huma.API) {
	const path = "/v1/labels"
	route(a, access.Analyst, huma.Operation{OperationID: "upload-labels", Method: http.MethodPost, Path: path,
		Tags: []string{"orders"}, Summary: "Label orders as fraud or good", Errors: []int{413, 429, 503},
		Description: "The body is a CSV, NDJSON or Excel file of up to 64 MiB, with the columns order_id, fraud and " +
			"optionally known_at. A file without a fraud column lists fraudulent orders, or disputes, of which " +
			"only those about fraud count. If any record is invalid, nothing is sent. Uploading a file again " +
			"changes nothing."}, s.uploadLabels)
	// Document the body only after registering the route, so that huma doesn't read it.
	a.OpenAPI().Paths[path].Post.RequestBody = &huma.RequestBody{Required: true, Content: map[string]*huma.MediaType{
		"application/octet-stream": {Schema: &huma.Schema{Type: huma.TypeString, Format: "binary"}}}}
}

func (s *server) uploadLabels(ctx context.Context, in *labelsInput) (*labelsOutput, error) {
	if s.Labels == nil {
		return nil, huma.Error503ServiceUnavailable("this server doesn't accept labels")
	}
	ctx, cancel := context.WithTimeout(ctx, labelsWithin)
	defer cancel()
	read := func() (*labelfile.File, error) { return s.readLabels(ctx, in) }
	report, err := s.Labels.Upload(ctx, read, labels.Mode{DryRun: in.DryRun, Withdraw: in.Withdraw}, s.Now())
	switch {
	case errors.As(err, new(huma.StatusError)):
		return nil, err
	case errors.Is(err, labels.ErrBusy):
		return nil, huma.Error429TooManyRequests(err.Error())
	case errors.Is(err, labels.ErrNotSent):
		return nil, huma.Error503ServiceUnavailable(err.Error())
	case err != nil:
		return nil, s.problem(err)
	}
	sent := "sent"
	if report.Withdraw {
		sent = "withdrawn"
	}
	setAuditDetail(ctx, fmt.Sprintf("fraud: %d, good: %d, %s: %d, dry run: %t", report.Fraud, report.Good, sent,
		report.Sent, report.DryRun))
	return &labelsOutput{report}, nil
}

// readLabels reads the request's file, and then extends the connection's deadlines for sending its labels.
func (s *server) readLabels(ctx context.Context, in *labelsInput) (*labelfile.File, error) {
	end, control := time.Now().Add(labelsWithin), http.NewResponseController(in.writer)
	// Read the body here, because the file's reader could otherwise still be at it when the handler returns.
	body, err := io.ReadAll(&patientBody{http.MaxBytesReader(in.writer, in.request.Body, maxLabelFile), control, end})
	if errors.As(err, new(*http.MaxBytesError)) {
		return nil, huma.NewError(http.StatusRequestEntityTooLarge,
			fmt.Sprintf("the file is larger than %d MiB; compress it with gzip, or split it", maxLabelFile>>20))
	}
	_, _ = control.SetReadDeadline(end), control.SetWriteDeadline(end) // see patientBody
	var f *labelfile.File
	if err == nil {
		zone := s.Catalogue.CurrentShop().Zone
		f, err = labelfile.Read(ctx, bytes.NewReader(body), labelfile.Options{Zone: zone, Now: s.Now()})
	}
	switch {
	case err != nil:
		return nil, huma.Error422UnprocessableEntity(err.Error())
	case len(f.Labels)+f.OtherDisputes+f.Inquiries+f.Undisputed+f.Unclear == 0:
		return nil, huma.Error422UnprocessableEntity("the file has no labels; send the columns order_id and fraud")
	}
	return f, nil
}
