package webhook

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"weir/topology/spelling"
	"weir/views/incidents"
)

const (
	incidentPrefix = "weir.incident."
	// eventIncidents is the entry in a receiver's events that subscribes it to incidents.
	eventIncidents = "incidents"
	// incidentsSuffix follows a receiver's name in the consumer group and the Prometheus series of its incidents. No
	// receiver's name has a period.
	incidentsSuffix = ".incidents"
)

// IncidentsGroup returns the consumer group that delivers the receiver's incidents, without topics.prefix. It returns
// "" if the receiver doesn't get incidents.
func (r Receiver) IncidentsGroup() string { return r.groupFor(incidentsSuffix, eventIncidents) }

func incidentIsFor(e *cloudEvent[incidents.Incident], r Receiver, written time.Time) bool {
	return r.wantsIncident(e.Data.Severity, written)
}

// wantsIncident filters only by severity, so that a receiver that gets an opening also gets its resolution.
func (r Receiver) wantsIncident(severity string, written time.Time) bool {
	return r.IncidentsGroup() != "" && r.isSevere(severity) && r.isAfterSubscribing(eventIncidents, written)
}

// linkToIncident returns the incident's address on the dashboard, or "" if the dashboard has no public URL.
func linkToIncident(publicURL, id string) string {
	return pageAt(publicURL, "/?incident="+url.QueryEscape(id))
}

// incidentNotice returns the notice for an incident event.
func incidentNotice(e *cloudEvent[incidents.Incident], publicURL string) notice {
	in, title := e.Data, e.Data.Title
	switch {
	case in.Decision != nil:
		title = "Not a problem: " + title
	case e.Type == incidents.TypeResolved:
		title = "Resolved: " + title
	case e.Type == incidents.TypeReopened:
		title = "Reopened: " + title
	}
	fields := []field{severityField(in.Severity), {"Lost", lossText(in.Lost)}}
	add := func(name, value string) { fields = append(fields, field{name, value}) }
	if len(in.Errors) > 0 && in.Errors[0].DeclineCode != "" {
		add("Most frequent error", fmt.Sprintf("%s (%d)", in.Errors[0].DeclineCode, in.Errors[0].Count))
	}
	if len(in.Marks) > 0 {
		add("Just before", in.Marks[len(in.Marks)-1].Text)
	}
	if in.Decision != nil {
		add("Dismissed by", cmp.Or(in.Decision.Author, "unknown")+" ("+in.Decision.Reason+")")
	}
	n := notice{Title: title, Foot: "incident " + in.ID, Link: linkToIncident(publicURL, in.ID)}
	n.add(part{Text: in.Summary}, part{Fields: fields})
	return n
}

// lossText formats what an incident has cost, or returns "" if that is unknown.
func lossText(lost *incidents.IncidentLoss) string {
	switch {
	case lost == nil:
		return ""
	case len(lost.Missing) > 0:
		return "about " + lost.Text() + ", not counting " + strings.Join(lost.Missing, ", ")
	}
	return "about " + lost.Text()
}

// prometheusIncident returns an incident as a firing alert. Its slice is an annotation and not a label, because it can
// become more precise, and Alertmanager would take other labels for another alert.
func prometheusIncident(in *incidents.Incident, link string) prometheusAlert {
	var slice []string
	for _, name := range slices.Sorted(maps.Keys(in.Labels)) {
		slice = append(slice, name+"="+in.Labels[name])
	}
	return prometheusAlert{
		Labels: map[string]string{"alertname": spelling.Shorten(cmp.Or(in.Monitor, "weir_incident"), maxLabel),
			"severity": spelling.Shorten(in.Severity, maxLabel), "weir_incident_id": spelling.Shorten(in.ID, maxLabel)},
		Annotations: map[string]string{"title": spelling.Shorten(in.Title, maxAnnotation),
			"reason": spelling.Shorten(in.Summary, maxAnnotation),
			"kind":   in.Kind, "metric": in.Metric, "slice": spelling.Shorten(strings.Join(slice, ", "), maxAnnotation)},
		StartsAt: in.Since, GeneratorURL: link,
	}
}

// incident updates the alert for a record of the topic of incidents that was written at the given time.
func (f *firing) incident(partition int32, key string, value []byte, written, now time.Time) error {
	p := f.partitions[partition]
	in, fires, err := incidents.Announced(key, value)
	if p == nil || err != nil {
		return err
	}
	var open, ended []*firingAlert
	if in != nil && f.receiver.isSevere(in.Severity) {
		one := &firingAlert{prometheusAlert: prometheusIncident(in, linkToIncident(f.publicURL, in.ID))}
		if fires {
			open = append(open, one)
		} else if !p.caughtUp() && now.Sub(written) <= resolvedFor { // the previous owner may not have sent it
			one.EndsAt = written
			ended = append(ended, one)
		}
	}
	f.replace(p, key, open, ended, written)
	return nil
}
