package webhook

import (
	"net/url"
	"strings"
	"time"

	"weir/topology/alert"
)

// message is what is posted.
type message struct {
	url         *url.URL
	contentType string
	body        []byte
}

const typeJSON = "application/json; charset=utf-8"

// format makes the message for a receiver at u. raw is the event as it is on the topic, link the alert's page or "".
// An Alertmanager gets only samples this way: see mirror.
func format(f Format, u *url.URL, e *alert.Event, raw []byte, link string, now time.Time) (message, error) {
	switch f {
	case Slack:
		if isIncident(e) {
			body, err := slackIncident(raw, link)
			return message{u, typeJSON, body}, err
		}
		if isCase(e) {
			body, err := slackCase(raw, link)
			return message{u, typeJSON, body}, err
		}
		body, err := slackBody(e, link)
		return message{u, typeJSON, body}, err
	case Alertmanager:
		body, err := sampleBody(e, link, now)
		return message{alertsOf(u), typeJSON, body}, err
	}
	return message{u, alert.ContentType, raw}, nil
}

// linkTo is the alert's page on the dashboard that people reach at publicURL.
func linkTo(publicURL string, a *alert.Alert) string {
	if publicURL == "" || a.ID == "" {
		return ""
	}
	return strings.TrimRight(publicURL, "/") + "/fraud/" + url.PathEscape(a.ID)
}
