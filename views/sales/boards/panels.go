// Package boards keeps what the team has put on the dashboard: boards, monthly goals, and the team panels that are
// part of the board Overview. All are stored in one book of package rulebook.
package boards

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"weir/internal/domain/expr"
	"weir/internal/domain/metric"
	"weir/topology/rulebook"
	"weir/views/query"
)

const (
	// maxPanels is low because every open dashboard follows several queries per panel.
	maxPanels      = 24
	maxTitle       = 80
	maxBy          = 2
	maxFilters     = 16
	maxFilterBytes = 600
)

// Panel is a chart on the team's dashboard. It has no time range, because it follows the page's.
type Panel struct {
	ID       string   `yaml:"id" json:"id"`
	Title    string   `yaml:"title" json:"title"`
	Metric   string   `yaml:"metric" json:"metric" doc:"may have been removed since the panel was saved"`
	Where    []string `yaml:"where" json:"where" doc:"label:value filters, as in metric queries"`
	By       []string `yaml:"by" json:"by" doc:"up to two labels; the panel lists their worst values"`
	Compare  string   `yaml:"compare" json:"compare,omitempty" enum:"normal,previous,week,year,none"`
	Quantile string   `yaml:"quantile" json:"quantile,omitempty" enum:"0.5,0.9,0.95,0.99"`
	Worse    string   `yaml:"worse" json:"worse,omitempty" enum:"up,down" doc:"the direction that is bad"`
}

// Parse parses a file of panels, and checks them against the current metrics. Errors are of type rule.Problems.
func Parse(file string, yaml []byte, catalogue *query.Catalogue) (rulebook.Document, error) {
	return rulebook.ParseEntries(rulebook.Panels, file, yaml, func(p *Panel) (string, error) {
		return p.ID, errors.Join(p.checkTitle(), p.checkQuery(catalogue),
			oneOf("compare", p.Compare, "normal", "previous", "week", "year", "none"),
			oneOf("quantile", p.Quantile, "0.5", "0.9", "0.95", "0.99"),
			oneOf("worse", p.Worse, "up", "down"))
	})
}

// CheckNumber returns an error if a document has too many panels.
func CheckNumber(d *rulebook.Document) error {
	if len(d.Entries)-count(d, boardPrefix)-count(d, goalPrefix)-count(d, schedulePrefix) > maxPanels {
		return fmt.Errorf("the dashboard can have at most %d panels; remove one first", maxPanels)
	}
	return nil
}

// List returns the panels of a document in the order in which they were added. It skips those that this version of
// weir can't read.
func List(d *rulebook.Document) []Panel {
	all := []Panel{}
	for _, entry := range d.Entries {
		if !isPanel(entry) {
			continue
		}
		if p, err := rulebook.DecodeEntry[Panel](entry); err == nil {
			p.Where, p.By = append([]string{}, p.Where...), append([]string{}, p.By...)
			all = append(all, p)
		}
	}
	return all
}

func invalid(field, format string, args ...any) error {
	return &rulebook.FieldError{Field: field, Message: fmt.Sprintf(format, args...)}
}

func oneOf(field, value string, choices ...string) error {
	if value != "" && !slices.Contains(choices, value) {
		return invalid(field, "must be one of %s", strings.Join(choices, ", "))
	}
	return nil
}

func (p *Panel) checkTitle() error {
	if strings.TrimSpace(p.Title) == "" || utf8.RuneCountInString(p.Title) > maxTitle {
		return invalid("title", "must have 1 to %d characters", maxTitle)
	}
	return nil
}

func (p *Panel) checkQuery(catalogue *query.Catalogue) error {
	q, err := catalogue.Parse(p.Metric, url.Values{"where": p.Where, "by": p.By})
	if wrong, ok := query.IsParam(err); ok {
		if wrong.Param == "name" {
			return invalid("metric", "%s", wrong.Detail)
		}
		return invalid(wrong.Param, "%s", wrong.Detail)
	} else if err != nil {
		return err
	}
	unknown := func(label string) bool { return !slices.Contains(q.Def.Labels, label) }
	switch {
	case len(p.By) > maxBy || slices.ContainsFunc(p.By, unknown):
		return invalid("by", "must list at most %d labels, such as [country, method]", maxBy)
	case len(p.Where) > maxFilters:
		return invalid("where", "at most %d filters are allowed", maxFilters)
	case p.Quantile != "" && q.Def.Kind != metric.Quantiles:
		return invalid("quantile", "%s has no quantiles", p.Metric)
	}
	for _, filter := range p.Where {
		short, _ := expr.ParseShort(filter)
		label := short.Field
		// A comma would hide a second filter from the check below.
		if label == "" || strings.Contains(filter, ",") || len(filter) > maxFilterBytes {
			return invalid("where", "each filter must be one label:value of up to %d bytes; write a comma as %%2C",
				maxFilterBytes)
		}
		// Every role sees panels.
		if metric.IsPersonalLabel(label) {
			return invalid("where", "%s is personal data, so a panel can't filter on it; remove this filter", label)
		}
	}
	return nil
}
