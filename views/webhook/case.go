package webhook

import (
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

// caseIsFor reports whether a receiver gets a case event. It does if the case has just come within its filters.
func caseIsFor(c *cloudEvent[caseevents.Data], r Receiver, written time.Time) bool {
	if r.CasesGroup() == "" || r.isPast(c.Time.Truncate(time.Second), written) ||
		!r.isAfterSubscribing(eventCases, written) {
		return false
	}
	covers := func(s *caseevents.Scope) bool {
		return s != nil && slices.ContainsFunc(s.Rules, func(rule string) bool { return r.covers(s.Severity, rule) })
	}
	return covers(&c.Data.Scope) && !covers(c.Data.Before)
}

// caseHeadings has the start of a notice by event type, and for a decision by status.
var caseHeadings = map[string]string{
	caseevents.TypeReopened: "Reopened: ", caseevents.TypeMerged: "Merged: ", caseevents.TypeWithdrawn: "Withdrawn: ",
	alert.Confirmed: "Confirmed fraud: ", alert.FalsePositive: "Not fraud: ", alert.Closed: "Closed: ",
}

// caseNotice returns the notice for a case event.
func caseNotice(e *cloudEvent[caseevents.Data], publicURL string) notice {
	c := e.Data
	n := notice{Title: caseHeadings[e.Type] + c.Sentence, Foot: "case " + c.ID,
		Link: pageAt(publicURL, "/cases/"+url.PathEscape(c.ID))}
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
	return n
}
