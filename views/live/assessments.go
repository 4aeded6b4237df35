package live

import (
	"encoding/json"
	"errors"
	"net/url"

	"weir/views/query"
)

// AssessmentSource lists the answers that weir gave before payments.
type AssessmentSource interface {
	// AssessmentRows returns the newest answers that match a filter, by id.
	AssessmentRows(filter url.Values) (map[string]json.RawMessage, error)
	Progress() query.Progress
}

// AssessmentTopics serves the topic assessments, and leaves the others to Others.
type AssessmentTopics struct {
	Source AssessmentSource
	Others Topics
}

// Open implements Topics.
func (a AssessmentTopics) Open(topic string, filter map[string][]string) (Feed, error) {
	if topic != "assessments" {
		return a.Others.Open(topic, filter)
	}
	if _, ok := filter["cursor"]; ok {
		return nil, &Problem{Title: "Bad parameter", Status: 422, Param: "cursor",
			Detail: "subscriptions always show the first page; omit cursor"}
	}
	if _, err := a.Source.AssessmentRows(filter); errors.As(err, new(*query.ParamError)) {
		return nil, asProblem(err)
	}
	return &assessmentFeed{source: a.Source, filter: filter}, nil
}

// assessmentFeed reads the first page of one filter once a second. A busy checkout replaces it faster than that.
type assessmentFeed struct {
	source AssessmentSource
	filter url.Values
	heldRows
}

func (f *assessmentFeed) Key() string { return "assessments?" + f.filter.Encode() }

func (f *assessmentFeed) Info() json.RawMessage { return json.RawMessage(`{}`) }

func (f *assessmentFeed) Touch(c Changed) bool { return c.Second }

func (f *assessmentFeed) Refresh() ([]Op, error) {
	rows, err := f.source.AssessmentRows(f.filter)
	if err != nil && f.rows == nil {
		return nil, &Problem{Title: "Not ready", Status: 503, Detail: err.Error()}
	}
	if err != nil {
		return nil, err
	}
	f.fresh = f.source.Progress()
	return f.replace(rows), nil
}
