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
		n, err := noticeOf(e, raw, link)
		if err != nil {
			return message{}, err
		}
		body, err := slackBody(n)
		return message{u, typeJSON, body}, err
	case Alertmanager:
		body, err := sampleBody(e, link, now)
		return message{alertsOf(u), typeJSON, body}, err
	}
	return message{u, alert.ContentType, raw}, nil
}

// linkOf returns the page for an event of any kind, or "" if the dashboard has no public URL.
func linkOf(publicURL string, e *alert.Event) string {
	switch {
	case isIncident(e):
		return linkToIncident(publicURL, e.Data.ID)
	case isCase(e):
		return linkToCase(publicURL, e.Data.ID)
	case isDigest(e):
		return publicURL
	}
	return linkTo(publicURL, e.Data.Alert)
}

// linkTo is the alert's page on the dashboard that people reach at publicURL.
func linkTo(publicURL string, a *alert.Alert) string {
	if publicURL == "" || a.ID == "" {
		return ""
	}
	return strings.TrimRight(publicURL, "/") + "/fraud/" + url.PathEscape(a.ID)
}
