package api

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"weir/topology/access"
	"weir/views/personal"
	"weir/views/signin"
)

// Every route declares its minimum role where it is registered: operations through route(), other handlers through
// handle(). The gate looks the role up by the route's pattern. A pattern without a declared role requires an admin.

// router inserts the gate between the ServeMux and each handler. Because the role is checked after routing, it is
// always the role of the route that runs, and changes to the request can't redirect it to another route.
type router struct {
	mux    *http.ServeMux
	server *server
}

// HandleFunc implements humago.Mux.
func (m router) HandleFunc(pattern string, h func(http.ResponseWriter, *http.Request)) {
	s := m.server
	m.mux.Handle(pattern, s.gate(s.limitQueries(s.answers(http.HandlerFunc(h)))))
}

// ServeHTTP implements humago.Mux.
func (m router) ServeHTTP(w http.ResponseWriter, r *http.Request) { m.mux.ServeHTTP(w, r) }

// roleExtension is the OpenAPI extension field that holds an operation's minimum role.
const roleExtension = "x-weir-role"

// undeclaredKey is the key in an operation's metadata that lists the response types missing from maskings.
const undeclaredKey = "undeclared"

// route registers an operation that requires at least minRole. For roles that may not see personal data, it masks the
// response, including the headers.
func route[I, O any](a huma.API, minRole access.Role, op huma.Operation, do func(context.Context, *I) (*O, error)) {
	if op.Extensions == nil {
		op.Extensions = map[string]any{}
	}
	op.Extensions[roleExtension] = minRole.String()
	op.Metadata = map[string]any{undeclaredKey: undeclared(reflect.TypeFor[O]())}
	huma.Register(a, op, func(ctx context.Context, in *I) (*O, error) {
		out, err := do(ctx, in)
		return masked(personal.From(ctx), out), err
	})
}

// securitySchemes returns the authentication methods for the OpenAPI document.
func securitySchemes() map[string]*huma.SecurityScheme {
	const only = " Required only if sign-in is enabled."
	return map[string]*huma.SecurityScheme{
		"token": {Type: "http", Scheme: "bearer", Description: "An API token, created with `weir tokens create`." + only},
		"session": {Type: "apiKey", In: "cookie", Name: "weir",
			Description: "Set by the sign-in page. Over HTTPS, the cookie is named __Host-weir." + only},
	}
}

// handle registers a handler that isn't part of the OpenAPI document. Its responses aren't masked, so roles that may
// not see personal data are denied access.
func (s *server) handle(mux router, minRole access.Role, pattern string, h http.Handler) {
	s.handleForMasked(mux, s.Privacy.unmasked(minRole), pattern, h)
}

// handleForMasked is like handle, but also admits roles that may not see personal data. The handler must either return
// no personal data or mask it itself.
func (s *server) handleForMasked(mux router, minRole access.Role, pattern string, h http.Handler) {
	s.roles[pattern] = minRole
	mux.HandleFunc(pattern, h.ServeHTTP)
}

// operationRoles records each operation's minimum role and audit action for the gate, and adds its security
// requirements to the OpenAPI document.
func (s *server) operationRoles(doc *huma.OpenAPI) {
	for path, item := range doc.Paths {
		for method, op := range map[string]*huma.Operation{http.MethodGet: item.Get, http.MethodPut: item.Put, http.MethodPost: item.Post,
			http.MethodDelete: item.Delete, http.MethodPatch: item.Patch} {
			if op == nil {
				continue
			}
			text, _ := op.Extensions[roleExtension].(string)
			minRole, err := access.ParseRole(text)
			if err != nil && text != access.Anyone.String() {
				minRole = access.Admin
			}
			if types, checked := op.Metadata[undeclaredKey].([]string); !checked || len(types) > 0 {
				minRole = s.Privacy.unmasked(minRole)
			}
			s.roles[method+" "+path], s.isOperation[method+" "+path] = minRole, true
			s.isQuery[method+" "+path] = slices.Contains(queries, op.OperationID)
			if action := actionOf(method, op.OperationID, minRole); action != "" {
				s.actions[method+" "+path] = action
			}
			if minRole != access.Anyone {
				op.Security = []map[string][]string{{"token": {}}, {"session": {}}}
			}
			if minRole != access.Anyone && s.SignIn == nil {
				op.Security = append(op.Security, map[string][]string{}) // an empty requirement makes sign-in optional
			}
		}
	}
}

// gate rejects requests from users who lack the route's minimum role. If sign-in is disabled, it allows every request.
func (s *server) gate(next http.Handler) http.Handler {
	if s.SignIn == nil {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		minRole := s.leastRole(r)
		who, err := s.SignIn.Identify(r)
		if err == nil {
			err = who.May(minRole)
		}
		if err == nil && r.Method == http.MethodGet && strings.HasPrefix(r.URL.Path, "/v1/") { // never cached
			if cookie := s.SignIn.Renew(r); cookie != nil {
				http.SetCookie(w, cookie)
			}
		}
		if err == nil || minRole == access.Anyone {
			if r = r.WithContext(access.With(r.Context(), who)); s.Privacy.Hides(who) {
				r = s.withMasks(r)
			}
			s.audited(w, r, who, next)
			return
		}
		s.auditRefusal(r, who, err)
		s.refuse(w, r, err)
	})
}

func (s *server) leastRole(r *http.Request) access.Role {
	if r.Pattern == "/" && s.IsFile != nil && s.IsFile(r.URL.Path) {
		return access.Anyone // the sign-in page needs scripts and styles, which are public anyway
	}
	if minRole, known := s.roles[r.Pattern]; known {
		return minRole
	}
	return access.Admin
}

// refuse redirects unauthenticated page loads to the sign-in page. All other requests get a 401 or 403 problem.
func (s *server) refuse(w http.ResponseWriter, r *http.Request, err error) {
	switch {
	case errors.As(err, new(*access.RoleError)):
		writeAuthError(w, err)
	case r.Method == http.MethodGet && strings.Contains(r.Header.Get("Accept"), "text/html"):
		w.Header().Set("Cache-Control", "no-store")
		http.Redirect(w, r, s.Base+signin.Page+"?to="+url.QueryEscape(r.URL.RequestURI()), http.StatusSeeOther)
	default:
		writeAuthError(w, err)
	}
}

func writeAuthError(w http.ResponseWriter, err error) {
	if errors.As(err, new(*access.RoleError)) {
		writeProblem(w, http.StatusForbidden, err.Error())
		return
	}
	challenge := "Bearer"
	if !errors.Is(err, access.ErrSignIn) {
		challenge = `Bearer error="invalid_token"`
	}
	w.Header().Set("WWW-Authenticate", challenge)
	writeProblem(w, http.StatusUnauthorized, err.Error())
}

// TokensOnly requires a token with at least minRole. It protects the endpoints of processes that don't serve the API.
// If service is nil, it allows every request.
func TokensOnly(service *signin.Service, minRole access.Role, next http.Handler) http.Handler {
	if service == nil {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		who, err := service.Identify(r)
		if err == nil {
			err = who.May(minRole)
		}
		if err != nil {
			writeAuthError(w, err)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// author returns the name to record as the author of a change: the signed-in user if there is one, and otherwise the
// name given in the request.
func author(ctx context.Context, named string) string {
	if who := access.From(ctx); who.SignedIn() {
		return who.Name
	}
	return named
}
