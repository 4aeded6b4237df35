package route

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"
)

const ifMatchHeader = "If-Match"

// refuseIgnoredGuards returns the middleware that refuses a change whose If-Match would have no effect, because its
// sender relies on it. An operation honours the header by having it in its input, so a new one is safe by default.
func refuseIgnoredGuards(api huma.API) func(huma.Context, func(huma.Context)) {
	return func(ctx huma.Context, next func(huma.Context)) {
		if detail := guardProblem(ctx.Operation(), ctx.Header(ifMatchHeader)); detail != "" {
			_ = huma.WriteErr(api, ctx, http.StatusUnprocessableEntity, ifMatchHeader+": "+detail,
				&huma.ErrorDetail{Message: detail, Location: "header." + ifMatchHeader})
			return // an error means that the client is gone
		}
		next(ctx)
	}
}

// guardProblem returns why an operation can't honour an If-Match, or "" if it can.
func guardProblem(op *huma.Operation, tag string) string {
	isGuard := func(p *huma.Param) bool { return p.In == "header" && strings.EqualFold(p.Name, ifMatchHeader) }
	switch {
	case tag == "" || op.Method == http.MethodGet:
		return ""
	case !slices.ContainsFunc(op.Parameters, isGuard):
		return "this request can't be made conditional, so nothing was changed; send it without the header"
	case RevisionOf(tag) == "" && strings.Trim(tag, `"`) != "*": // it would pass for any revision
		return "invalid ETag; GET the resource again and use its ETag"
	}
	return ""
}

// CheckVersion refuses a change that is based on another version of what it changes. What doesn't exist has no
// version, and matches an If-Match of 0.
func CheckVersion(what, ifMatch, version string) error {
	if had := RevisionOf(ifMatch); had == "" || had == cmp.Or(version, "0") {
		return nil
	}
	return huma.Error412PreconditionFailed("somebody else has just changed this "+what+"; review it and try again",
		&huma.ErrorDetail{Message: "doesn't match the current version", Location: "header." + ifMatchHeader})
}
