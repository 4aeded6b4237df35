package api

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"weir/topology/access"
	"weir/topology/monitor"
	"weir/topology/rulebook"
	"weir/views/monitors"
	"weir/views/query"
)

const previewWithin = 20 * time.Second

// Monitors lists the monitors of one revision.
type Monitors struct {
	Revision int64            `json:"revision" doc:"0 if the monitors have never been changed"`
	Monitors []CurrentMonitor `json:"monitors"`
	Notifies bool             `json:"notifies" doc:"at least one webhook receiver takes incidents"`
	Next     string           `json:"next" doc:"cursor for the next page; empty on the last page"`
}

// CurrentMonitor is the current version of one monitor.
type CurrentMonitor struct {
	monitor.Monitor
	Problem   string     `json:"problem" doc:"why it can't be evaluated, such as a removed metric; empty if it can"`
	Version   int64      `json:"version" doc:"starts at 1, and increases with each change"`
	Text      string     `json:"text" doc:"the definition as YAML"`
	Author    string     `json:"author" doc:"author of the last change"`
	ChangedAt *time.Time `json:"changed_at" doc:"null if the configured monitor has never been changed"`
}

// DescribeMonitors converts a revision of the monitors to its API representation.
func DescribeMonitors(book rulebook.Book, catalogue *query.Catalogue) Monitors {
	out := Monitors{Revision: book.Revision, Monitors: []CurrentMonitor{}}
	for _, r := range book.Document.Entries {
		m, err := monitors.Decode(r)
		if err == nil {
			err = monitors.Check(catalogue, &m)
		}
		one := CurrentMonitor{Monitor: m, Version: r.Version, Text: r.YAML, Author: r.Author, ChangedAt: query.Known(r.At)}
		if err != nil {
			one.Problem = err.Error()
		}
		out.Monitors = append(out.Monitors, one)
	}
	return out
}

type monitorsOutput struct {
	ETag string `header:"ETag" doc:"current revision, for use in If-Match"`
	Body Monitors
}

type monitorOutput struct {
	ETag string `header:"ETag" doc:"current revision of the monitors, for use in If-Match"`
	Body struct {
		Monitor  *CurrentMonitor `json:"monitor" doc:"null if the monitor was removed"`
		Revision int64           `json:"revision" doc:"current revision of the monitors"`
		History  []RuleRevision  `json:"history" doc:"changes in the retained revisions, newest first"`
	}
}

func (s *server) registerMonitors(a huma.API) {
	registerEntries(a, &bookRoutes[monitorsOutput, monitorOutput]{s: s, of: rulebook.Monitors, book: s.MonitorBook,
		all: s.allMonitors, page: (*monitorsOutput).page, one: (*monitorsOutput).one},
		func(file string, yaml []byte) (rulebook.Document, error) {
			return monitors.Parse(s.Catalogue, file, yaml)
		})
	route(a, access.Analyst, huma.Operation{OperationID: "preview-monitor", Method: http.MethodPost,
		Path: "/v1/monitors/preview", Tags: []string{"monitors"},
		Summary: "Show when a monitor would have fired in the past four weeks", Errors: []int{413, 415, 422, 429, 503},
		RequestBody: yamlBody("one monitor as YAML; its id may be omitted"), SkipValidateBody: true,
		MaxBodyBytes: maxRuleBody, BodyReadTimeout: ruleBodyWithin}, s.previewMonitor)
}

func (s *server) allMonitors() *monitorsOutput {
	book, _ := s.MonitorBook.Newest()
	out := &monitorsOutput{ETag: revisionETag(book.Revision), Body: DescribeMonitors(book, s.Catalogue)}
	out.Body.Notifies = s.NotifiesIncidents || s.Settings != nil && s.Settings.NotifiesIncidents()
	return out
}

func (all *monitorsOutput) page(p Paging) (err error) {
	all.Body.Monitors, all.Body.Next, err = page(all.Body.Monitors, p, func(m CurrentMonitor) string { return m.ID })
	return err
}

func (all *monitorsOutput) one(id string, history []RuleRevision) (*monitorOutput, bool) {
	out := &monitorOutput{ETag: all.ETag}
	out.Body.Revision, out.Body.History = all.Body.Revision, history
	if i := slices.IndexFunc(all.Body.Monitors, func(m CurrentMonitor) bool { return m.ID == id }); i >= 0 {
		out.Body.Monitor = &all.Body.Monitors[i]
	}
	return out, out.Body.Monitor != nil
}

type previewMonitorOutput struct{ Body *monitors.MonitorPreview }

func (s *server) previewMonitor(ctx context.Context, in *checkRulesInput) (*previewMonitorOutput, error) {
	done, err := s.checks.begin(in.request)
	if err != nil {
		return nil, err
	}
	defer done()
	text, err := readRuleText(in.ContentType, in.RawBody, "", "")
	if err != nil {
		return nil, err
	}
	document, sent := inDocument(rulebook.Monitors, "preview", text.YAML)
	d, err := monitors.Parse(s.Catalogue, sent.name, []byte(document))
	if err != nil {
		return nil, s.ruleProblem(err, sent, false)
	}
	if len(d.Entries) != 1 {
		return nil, wrongField("body", "must define exactly one monitor", nil)
	}
	m, _ := monitors.Decode(d.Entries[0]) // Parse has decoded it before
	ctx, cancel := context.WithTimeout(ctx, previewWithin)
	defer cancel()
	at := s.Now()
	if watermark := s.Metrics.Progress().Watermark; watermark != 0 {
		at = watermark.Time()
	}
	preview, err := monitors.Preview(ctx, m,
		monitors.Source{Catalogue: s.Catalogue, Metrics: s.Metrics, Ranges: s.Ranges}, at)
	if err != nil {
		return nil, huma.Error503ServiceUnavailable("couldn't preview the monitor: " + err.Error() + "; try again")
	}
	return &previewMonitorOutput{preview}, nil
}
