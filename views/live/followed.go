package live

import (
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"weir/views/route"
)

// errUnanswered is returned by a feed whose route hasn't answered yet. Its cohort is woken when it has.
var errUnanswered = errors.New("the route hasn't answered yet")

// relativeTime finds a time such as now-1h in a parameter.
var relativeTime = regexp.MustCompile(`\b(now|wall)\b`)

// responseFeed shows a question's answers to one cohort. It never waits for the route.
type responseFeed struct {
	responses *responses
	wanted    *question // as the subscription has asked it
	question  *question // the same or an equal one, which is being answered
	shown     *answer
	newest    *answer // the same, unless it ends the subscriptions
	heldRows
}

func (r *responses) hasRoutes() bool { return r.routes.Load() != nil }

// follows reports whether a route answers the topic, whatever else the server offers.
func (r *responses) follows(topic string, filter url.Values) bool {
	return r.hasRoutes() && (strings.HasPrefix(topic, "/") || strings.HasPrefix(topic, string(asFacts)) ||
		strings.HasPrefix(topic, string(asPoints)) && filter.Has("source"))
}

// takesOver reports whether a route may answer what the streaming metrics have refused.
func (r *responses) takesOver(topic string, refusal error) bool {
	p, ok := errors.AsType[*Problem](refusal)
	return ok && r.hasRoutes() && strings.HasPrefix(topic, string(asPoints)) &&
		(p.Status == http.StatusNotFound || p.Status == http.StatusUnprocessableEntity)
}

// open returns the feed of a topic that a route answers. The filter still has its masks.
func (r *responses) open(topic string, filter url.Values, by route.Client, owner client) (Feed, error) {
	routes := r.routes.Load()
	path, params, s := routeOf(topic, filter)
	request, err := routes.Follow(by, path, params)
	if refusal, ok := errors.AsType[huma.StatusError](err); ok {
		status := refusal.GetStatus()
		return nil, &Problem{Title: http.StatusText(status), Status: status, Param: "topic", Detail: refusal.Error()}
	} else if err != nil {
		return nil, err
	}
	isRelative := slices.ContainsFunc(slices.Concat(slices.Collect(maps.Values(params))...), relativeTime.MatchString)
	return &responseFeed{responses: r, wanted: &question{key: string(s) + request.Key, request: request, shape: s,
		isRelative: isRelative, owner: owner, asker: by}}, nil
}

func (f *responseFeed) Key() string { return "route " + f.wanted.key }

func (f *responseFeed) Info() json.RawMessage {
	if f.shown.info == nil {
		return json.RawMessage(`{}`)
	}
	return f.shown.info
}

func (f *responseFeed) Touch(Changed) bool { return false }

func (f *responseFeed) Freshness() Freshness { return f.shown.fresh }

// Refresh takes the newest answer. Point rows end with a problem that leaves none, as those of streaming metrics do.
func (f *responseFeed) Refresh() ([]Op, error) {
	a := f.responses.answerOf(f.question)
	if a == nil {
		return nil, errUnanswered
	}
	if f.newest = a; a.rows == nil && f.wanted.shape != asParts {
		return nil, f.wanted.shape.refusal(a.status, a.state.Error)
	}
	if a == f.shown {
		return nil, nil
	}
	f.shown = a
	return f.replace(a.rows), nil
}

// The following methods of a cohort need its mu, and do nothing unless it follows a route.

// shown returns the answer in the cohort's rows.
func (c *cohort) shown() *answer {
	if c.response == nil {
		return nil
	}
	return c.response.shown
}

// record writes the audit records of a subscriber's first answer. A later one is recorded only if it shows something
// that the log doesn't say yet, such as an order that was missing.
func (c *cohort) record(s *subscription) {
	if c.response == nil || c.response.newest == nil {
		return
	}
	if a := c.response.newest; s.audit == nil || a.status == http.StatusOK && !s.audit.Equal(a.audit) {
		s.audit = a.audit
		s.audit.Write(s.conn.asker())
	}
}

// forgetSteps drops old history, whose keys may have labels that have been erased since.
func (c *cohort) forgetSteps(now time.Time) {
	if c.response != nil {
		c.history = slices.DeleteFunc(c.history, func(s step) bool { return now.Sub(s.at) > responseLinger })
	}
}

func (c *conn) asker() route.Client {
	c.mu.Lock()
	defer c.mu.Unlock()
	return route.Client{Who: c.who, Address: c.address, IsLocal: c.isLocal}
}
