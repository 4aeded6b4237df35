package inspect

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"weir/internal/app/env"
	"weir/views/api"
	"weir/views/deadletter"
)

// DeadLetters implements api.DeadLetters through the view server.
type DeadLetters struct{ *env.Env }

const lettersPerPage = 500

// List returns up to limit dead letters, from as many pages as that takes.
func (d DeadLetters) List(ctx context.Context, f *deadletter.Filter, cursor string, limit int,
) (*deadletter.Listing, error) {
	for letters := []*deadletter.Letter{}; ; {
		params := url.Values{"reason": f.Reasons, "topic": f.Topics, "from": {TimeParam(f.From)}, "cursor": {cursor},
			"replayed": {f.Replayed}, "limit": {strconv.Itoa(min(limit-len(letters), lettersPerPage))}}
		l, err := Get[api.DeadLetterList](ctx, d.Env, "/v1/dead-letters?"+params.Encode())
		if letters, cursor = append(letters, l.Letters...), l.Next; err != nil || cursor == "" || len(letters) >= limit {
			return &deadletter.Listing{LeftOut: l.LeftOut, Unread: l.Unread,
				Page: deadletter.Page{Letters: letters, Next: cursor, Total: l.Total, Reasons: l.Reasons}}, err
		}
	}
}

// Get returns one dead letter in full.
func (d DeadLetters) Get(ctx context.Context, id deadletter.ID) (*deadletter.Letter, error) {
	return Get[*deadletter.Letter](ctx, d.Env, fmt.Sprintf("/v1/dead-letters/%d/%d", id.Partition, id.Offset))
}

// Replay has the server replay dead letters.
func (d DeadLetters) Replay(ctx context.Context, o *deadletter.Order) (*deadletter.Report, error) {
	body := api.ReplayBody{Limit: o.Limit, Author: o.Author, Force: o.Force}
	for _, id := range o.IDs {
		body.IDs = append(body.IDs, id.String())
	}
	if len(o.IDs) == 0 {
		body.Reason, body.Topic, body.From = o.Filter.Reasons, o.Filter.Topics, TimeParam(o.Filter.From)
	}
	r, err := Send[api.ReplayResult](ctx, d.Env, http.MethodPost, "/v1/dead-letters/replay", body)
	return &deadletter.Report{Outcomes: r.Results, Left: r.Left,
		Counts: map[string]int{deadletter.StatusReplayed: r.Replayed}}, err
}

// TimeParam formats a time for a request. A zero time is an empty parameter.
func TimeParam(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339Nano)
}
