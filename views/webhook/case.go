package webhook

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"weir/topology/alert"
	"weir/views/caseevents"
)

const (
	// eventCases is the entry in a receiver's events that subscribes it to cases.
	eventCases  = "cases"
	casesSuffix = ".cases" // like incidentsSuffix
)

// CasesGroup returns the consumer group that delivers the receiver's cases, without topics.prefix. It returns "" if the
// receiver doesn't get cases.
func (r Receiver) CasesGroup() string { return r.groupFor(casesSuffix, eventCases) }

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
	if err != nil || r.CasesGroup() == "" || r.isPast(e, written) || !r.isAfterSubscribing(eventCases, written) {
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

// caseHeadings has the start of a notice by event type, and for a decision by status.
var caseHeadings = map[string]string{
	caseevents.TypeReopened: "Reopened: ", caseevents.TypeMerged: "Merged: ", caseevents.TypeWithdrawn: "Withdrawn: ",
	alert.Confirmed: "Confirmed fraud: ", alert.FalsePositive: "Not fraud: ", alert.Closed: "Closed: ",
}

// caseNotice returns the notice for a case event.
func caseNotice(raw []byte, link string) (notice, error) {
	e, err := parseCase(raw)
	if err != nil {
		return notice{}, err
	}
	c := e.Data
	n := notice{Title: caseHeadings[e.Type] + c.Sentence, Foot: "case " + c.ID, Link: link}
	switch e.Type {
	case caseevents.TypeDecided:
		n.Title = caseHeadings[c.Status] + c.Sentence
	case caseevents.TypeWithdrawn:
		n.Link = ""
	}
	stoppable := "Can still be stopped"
	if c.Held != nil {
		stoppable = "Not shipped"
	}
	n.add(part{Fields: []field{severityField(c.Severity), {"At risk", moneyText(c.AtRisk)},
		{stoppable, moneyText(c.Stoppable)}, {"Already held", moneyText(c.Held)}, {"Orders", countText(c.Orders)},
		{"Alerts", countText(c.Alerts)}, {"Rules", strings.Join(c.Rules, ", ")},
		{"Now includes", strings.Join(c.Merged, ", ")}}})
	return n, nil
}
