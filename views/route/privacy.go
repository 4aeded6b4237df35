package route

import (
	"context"
	"net/http"
	"net/url"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"weir/topology/access"
	"weir/views/personal"
)

// Privacy hides personal data from users whose role is too low to see it.
type Privacy struct {
	Mask  *personal.Mask
	Least access.Role // minimum role that may see personal data
}

// Hides reports whether personal data must be hidden from the given user.
func (p *Privacy) Hides(who access.Identity) bool { return p != nil && !who.Role.Includes(p.Least) }

// unmasked returns the minimum role for a route whose responses can't be masked.
func (p *Privacy) unmasked(minRole access.Role) access.Role {
	if p == nil || minRole.Includes(p.Least) {
		return minRole
	}
	return p.Least
}

// Hides reports whether the response to the current request will be masked.
func Hides(ctx context.Context) bool { return personal.From(ctx) != nil }

// revealedKey marks the context of a request whose parameters contained masks.
type revealedKey struct{}

// sentQueryKey is the context key of a request's query string with its masks still in it.
type sentQueryKey struct{}

// SentQuery returns a request's query string as the client sent it, with any masks still in it.
func SentQuery(ctx huma.Context) string {
	if sent, isMasked := ctx.Context().Value(sentQueryKey{}).(string); isMasked {
		return sent
	}
	return ctx.URL().RawQuery
}

// SentParams returns the parameters as a user who sees masks sent them.
func SentParams(ctx context.Context) url.Values {
	sent, _ := ctx.Value(sentQueryKey{}).(string)
	params, _ := url.ParseQuery(strings.ReplaceAll(sent, ";", "%3B"))
	return params
}

// withMasks prepares a request from a user who may not see personal data. It puts the mask in the context, and replaces
// masks in an operation's id and filters with their real values so that links work. The URL path stays unchanged, so
// headers and logs that echo it still show masks.
func (s *Server) withMasks(r *http.Request) *http.Request {
	mask := s.Privacy.Mask
	r = r.Clone(context.WithValue(personal.With(r.Context(), mask), sentQueryKey{}, r.URL.RawQuery))
	if !s.routes[r.Pattern].isOperation {
		return r
	}
	revealed := false
	if id := r.PathValue("id"); id != "" {
		r.SetPathValue("id", mask.Reveal(id, &revealed))
	}
	// Rebuild the query from what we parse here, so that nothing reaches the handler unchecked. huma treats a semicolon
	// as part of a value, so we do too.
	params := SentParams(r.Context())
	for i, cursor := range params["cursor"] {
		// Accept only masked cursors. With forged ones, a client could find the ids in a sorted list by binary search.
		if mask.Hide(mask.Reveal(cursor, new(bool))) != cursor {
			params["cursor"][i] = "-" // invalid for every list
		}
	}
	revealed = mask.RevealFilters(params) || revealed
	r.URL.RawQuery = params.Encode()
	if revealed {
		return r.WithContext(context.WithValue(r.Context(), revealedKey{}, true))
	}
	return r
}

// hideProblem is a huma transformer that redacts the error for a request that contained masks. Errors quote the
// request, so they would reveal the real values.
func hideProblem(ctx huma.Context, _ string, v any) (any, error) {
	problem, isProblem := v.(huma.StatusError)
	if !isProblem || ctx.Context().Value(revealedKey{}) == nil {
		return v, nil
	}
	return huma.NewError(problem.GetStatus(), RedactedDetail(problem.GetStatus())), nil
}

// RedactedDetail returns a generic error message for a request that contained masks. A specific message could reveal
// the real values.
func RedactedDetail(status int) string {
	switch {
	case status == http.StatusNotFound:
		return "nothing was found with that id"
	case status >= http.StatusInternalServerError:
		return "the server couldn't handle the request; try again later"
	}
	return "invalid request; retry without masked values (~…) to see the details"
}

// NeedsPersonalData returns a 403 error if the user may not see personal data.
func (s *Server) NeedsPersonalData(ctx context.Context) error {
	if !Hides(ctx) {
		return nil
	}
	return huma.Error403Forbidden((&access.RoleError{Who: access.From(ctx), Needs: s.Privacy.Least}).Error())
}
