package webhook

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/topology/alert"
	"weir/topology/spelling"
	"weir/views/caseevents"
)

const (
	// eventCases is the entry in a receiver's events that subscribes it to cases.
	eventCases  = "cases"
	casesSuffix = ".cases" // like incidentsSuffix
)

// CasesGroup returns the consumer group that delivers the receiver's cases, without topics.prefix. It returns "" if the
// receiver doesn't get cases.
func (r Receiver) CasesGroup() string {
	if !slices.Contains(r.Events, eventCases) {
		return ""
	}
	return GroupPrefix + r.Name + casesSuffix
}

func isCase(e *alert.Event) bool { return strings.HasPrefix(e.Type, caseevents.TypePrefix) }

// parseCase decodes a record of the topic of case events.
func parseCase(value []byte) (*caseevents.Event, error) {
	e := new(caseevents.Event)
	if err := json.Unmarshal(value, e); err != nil {
		return nil, fmt.Errorf("invalid case event: %w", err)
	}
	if !isHeaderValue(e.ID) || e.Data == nil {
		return nil, errors.New("invalid case event: id or data is missing or invalid")
	}
	return e, nil
}

// caseEnvelope returns the fields of a case event that scheduling needs, in the form of an alert's.
func caseEnvelope(value []byte) (*alert.Event, error) {
	e, err := parseCase(value)
	if err != nil {
		return nil, err
	}
	return &alert.Event{ID: e.ID, Type: e.Type, Time: e.Time.Format(time.RFC3339),
		Data: &alert.Data{Alert: &alert.Alert{ID: e.Data.ID, Severity: e.Data.Severity}}}, nil
}

// takes reports whether the receiver is sent a record, which `e` was parsed from. Unlike Wants, it handles cases, whose
// rules don't fit an alert's envelope.
func (r Receiver) takes(e *alert.Event, value []byte, written time.Time) bool {
	if !isCase(e) {
		return r.Wants(e, written)
	}
	c, err := parseCase(value)
	if err != nil || r.CasesGroup() == "" || r.isPast(e, written) {
		return false
	}
	covers := func(s *caseevents.Scope) bool {
		return s != nil && slices.ContainsFunc(s.Rules, func(rule string) bool { return r.covers(s.Severity, rule) })
	}
	return covers(&c.Data.Scope) && !covers(c.Data.Before)
}

// linkToCase returns the case's page on the dashboard, or "" if the dashboard has no public URL.
func linkToCase(publicURL, id string) string {
	if publicURL == "" {
		return ""
	}
	return strings.TrimRight(publicURL, "/") + "/cases/" + url.PathEscape(id)
}

// caseHeadings has the start of a Slack message by event type, and for a decision by status.
var caseHeadings = map[string]string{
	caseevents.TypeReopened: "Reopened: ", caseevents.TypeMerged: "Merged: ", caseevents.TypeWithdrawn: "Withdrawn: ",
	alert.Confirmed: "Confirmed fraud: ", alert.FalsePositive: "Not fraud: ", alert.Closed: "Closed: ",
}

// slackCase returns the Slack message for a case event.
func slackCase(raw []byte, link string) ([]byte, error) {
	e, err := parseCase(raw)
	if err != nil {
		return nil, err
	}
	c := e.Data
	title := caseHeadings[e.Type] + c.Sentence
	if e.Type == caseevents.TypeDecided {
		title = caseHeadings[c.Status] + c.Sentence
	}
	var fields []slackText
	add := func(name, value string) {
		if value != "" && value != "0" {
			fields = append(fields, markdown("*"+name+"*\n"+slackSafe(value, slackField)))
		}
	}
	add("Severity", strings.TrimSpace(severityMark(c.Severity)+" "+c.Severity))
	add("At risk", caseMoney(c.AtRisk))
	if c.Held == nil {
		add("Can still be stopped", caseMoney(c.Stoppable))
	} else {
		add("Not shipped", caseMoney(c.Stoppable))
		add("Already held", caseMoney(c.Held))
	}
	add("Orders", strconv.Itoa(c.Orders))
	add("Alerts", strconv.Itoa(c.Alerts))
	add("Rules", strings.Join(c.Rules, ", "))
	add("Now includes", strings.Join(c.Merged, ", "))
	foot := "case " + slackSafe(c.ID, slackField)
	if link != "" && e.Type != caseevents.TypeWithdrawn {
		foot = "<" + link + "|open in weir> | " + foot
	}
	header := plainText(spelling.Shorten(title, slackHeader))
	return json.Marshal(slackMessage{Text: slackSafe(title, slackSection), Blocks: []slackBlock{
		{Type: "header", Text: &header}, {Type: "section", Fields: fields},
		{Type: "context", Elements: []slackText{markdown(foot)}},
	}})
}

// caseMoney formats a sum, and says if it leaves out orders.
func caseMoney(m *alert.Money) string {
	switch {
	case m == nil:
		return ""
	case m.LeftOut > 0 && !m.Unknown:
		return fmt.Sprintf("at least %s (orders not counted: %d)", m.Text(), m.LeftOut)
	}
	return m.Text()
}
