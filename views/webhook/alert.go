package webhook

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"weir/topology/alert"
	"weir/topology/spelling"
)

const (
	typePrefix = "weir.alert."
	maxIDBytes = 200
)

// kind is the last word of the event's type: opened, ended, ….
func kind(e *alert.Event) string { return strings.TrimPrefix(e.Type, typePrefix) }

// parse reads a record of the topic alerts, incident events, case events or digests. A record that it rejects isn't
// sent.
func parse(value []byte) (*alert.Event, error) {
	e := new(alert.Event)
	err := json.Unmarshal(value, e)
	if isIncident(e) { // the type is decoded even if the data doesn't fit an alert
		in, err := parseIncident(value)
		if err != nil {
			return nil, err
		}
		return envelopeOf(in), nil
	}
	if isCase(e) {
		return caseEnvelope(value)
	}
	if isDigest(e) {
		return digestEnvelope(value)
	}
	if err != nil {
		return nil, fmt.Errorf("invalid alert event: %w", err)
	}
	switch {
	case !isHeaderValue(e.ID):
		return nil, errors.New("invalid alert event: id is not a valid HTTP header value")
	case !strings.HasPrefix(e.Type, typePrefix):
		return nil, fmt.Errorf("invalid alert event: type %q does not start with %s",
			spelling.Shorten(e.Type, maxIDBytes), typePrefix)
	case e.Data == nil || e.Data.Alert == nil:
		return nil, errors.New("invalid alert event: data is missing")
	}
	return e, nil
}

// isHeaderValue reports whether an event's id can be sent in the webhook-id header.
func isHeaderValue(id string) bool {
	return id != "" && len(id) <= maxIDBytes && !strings.ContainsFunc(id, func(c rune) bool { return c <= ' ' || c > '~' })
}

// timeOf reads a time of an event; what is none is the zero time.
func timeOf(text string) time.Time {
	t, err := time.Parse(time.RFC3339Nano, text)
	if err != nil {
		return time.Time{}
	}
	return t.UTC()
}
