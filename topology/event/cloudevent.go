package event

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"strings"

	"weir/topology/event/jsonscan"
)

// CloudEvent is a shop's record wrapped in a CloudEvents 1.0 envelope. In binary mode, where the attributes are sent
// separately from the data, the transport fills in the struct itself.
type CloudEvent struct {
	SpecVersion string         `json:"specversion"`
	ID          string         `json:"id"`
	Type        string         `json:"type"`
	Time        string         `json:"time"`
	Data        jsontext.Value `json:"data"`
	Base64      []byte         `json:"data_base64"` // set instead of Data if the sender treated the data as binary
}

// ParseCloudEvent parses a JSON envelope (structured mode). Any error is a *Malformed.
func ParseCloudEvent(envelope []byte) (*CloudEvent, error) {
	c := new(CloudEvent)
	if err := json.Unmarshal(envelope, c, jsontext.AllowInvalidUTF8(true)); err != nil {
		return nil, &Malformed{ReasonJSON, "", "invalid JSON CloudEvent: " + err.Error()}
	}
	return c, nil
}

// Record returns the data as a plain record, adding the envelope's id, type and time unless the data already has them.
// Any error is a *Malformed.
func (c *CloudEvent) Record() ([]byte, error) {
	if !strings.HasPrefix(c.SpecVersion, "1.") {
		return nil, &Malformed{ReasonBadValue, "specversion", quote(c.SpecVersion) + " is not supported; use 1.0"}
	}
	data := []byte(c.Data)
	if len(data) == 0 {
		data = c.Base64
	}
	at := jsonscan.Space(data, 0)
	if at == len(data) || data[at] != '{' {
		return nil, &Malformed{ReasonJSON, "data", quote(data) + " is not a JSON object"}
	}
	var own struct {
		ID   jsontext.Value `json:"id"`
		Type jsontext.Value `json:"type"`
		Time jsontext.Value `json:"time"`
	}
	if err := json.Unmarshal(data, &own, jsontext.AllowInvalidUTF8(true)); err != nil {
		return nil, &Malformed{ReasonJSON, "data", err.Error()}
	}
	w := writer{append(make([]byte, 0, len(data)+len(c.ID)+len(c.Type)+len(c.Time)+64), '{')}
	if own.ID == nil {
		w.text("id", c.ID)
	}
	if own.Type == nil {
		w.text("type", withoutDomain(c.Type))
	}
	if own.Time == nil {
		w.text("time", c.Time)
	}
	rest := bytes.TrimLeft(data[at+1:], " \t\r\n")
	if len(w.dst) > 1 && rest[0] != '}' {
		w.dst = append(w.dst, ',')
	}
	return append(w.dst, rest...), nil
}

// withoutDomain strips the reverse-DNS prefix from a CloudEvents type such as com.example.order.created. Unknown types
// are returned unchanged, because a mapping may translate them.
func withoutDomain(name string) string {
	for rest, more := name, true; more; _, rest, more = strings.Cut(rest, ".") {
		if _, known := ParseType(rest); known {
			return rest
		}
	}
	return name
}
