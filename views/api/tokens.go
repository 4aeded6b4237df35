package api

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"weir/topology/access"
	"weir/views/query"
)

// TokenBook stores the API tokens of a cluster.
type TokenBook interface {
	List() []access.Token
	// Create returns once the token is stored where all view servers can read it.
	Create(ctx context.Context, t access.Token) error
	Revoke(ctx context.Context, id string) error
}

// TokenInfo is an API token without its secret.
type TokenInfo struct {
	ID      string     `json:"id"`
	Name    string     `json:"name" doc:"recorded as the author of changes made with the token"`
	Role    string     `json:"role" enum:"viewer,analyst,admin,checkout"`
	Created time.Time  `json:"created"`
	By      string     `json:"by" doc:"who created it"`
	Expires *time.Time `json:"expires" doc:"null if the token never expires"`
}

// DescribeToken converts a token to its API representation, which omits the hash.
func DescribeToken(t access.Token) TokenInfo {
	return TokenInfo{ID: t.ID, Name: t.Name, Role: t.Role.String(), Created: t.Created, By: t.By, Expires: query.Known(t.Expires)}
}

func (s *server) registerTokens(a huma.API) {
	tags := []string{"access"}
	route(a, access.Admin, huma.Operation{OperationID: "list-tokens", Method: http.MethodGet, Path: "/v1/tokens", Tags: tags,
		Summary: "List API tokens, without their secrets", Errors: []int{409, 503}}, s.listTokens)
	route(a, access.Admin, huma.Operation{OperationID: "create-token", Method: http.MethodPost, Path: "/v1/tokens", Tags: tags,
		Summary: "Create an API token", Errors: []int{409, 503}, DefaultStatus: http.StatusCreated,
		Description: "The secret appears only in this response. weir stores only its hash."}, s.createToken)
	route(a, access.Admin, huma.Operation{OperationID: "revoke-token", Method: http.MethodDelete, Path: "/v1/tokens/{id}", Tags: tags,
		Summary: "Revoke an API token", Errors: []int{404, 409, 503},
		Description: "Requests with the token are rejected within one second, and its live connections close " +
			"within five."}, s.revokeToken)
}

func (s *server) needTokens() error {
	switch {
	case s.SignIn == nil:
		return noSignIn()
	case s.Tokens == nil:
		return huma.Error503ServiceUnavailable("API tokens aren't available on this server")
	}
	return nil
}

type tokensOutput struct {
	Body struct {
		Tokens []TokenInfo `json:"tokens" doc:"sorted by name"`
	}
}

func (s *server) listTokens(context.Context, *struct{}) (*tokensOutput, error) {
	if err := s.needTokens(); err != nil {
		return nil, err
	}
	out := &tokensOutput{}
	out.Body.Tokens = []TokenInfo{}
	for _, t := range s.Tokens.List() {
		out.Body.Tokens = append(out.Body.Tokens, DescribeToken(t))
	}
	return out, nil
}

type createTokenInput struct {
	Body struct {
		Name    string     `json:"name" minLength:"1" maxLength:"100" doc:"name of the program or person that will use it"`
		Role    string     `json:"role" enum:"viewer,analyst,admin,checkout"`
		Expires *time.Time `json:"expires,omitempty" doc:"null if the token never expires"`
	}
}

type createTokenOutput struct {
	Body struct {
		TokenInfo
		Token string `json:"token" doc:"the secret, for Authorization: Bearer"`
	}
}

func (s *server) createToken(ctx context.Context, in *createTokenInput) (*createTokenOutput, error) {
	if err := s.needTokens(); err != nil {
		return nil, err
	}
	role, err := access.ParseRole(in.Body.Role)
	if err != nil {
		return nil, wrongField("body.role", err.Error(), in.Body.Role)
	}
	var expires time.Time
	if in.Body.Expires != nil {
		expires = *in.Body.Expires
	}
	t, secret, err := access.NewToken(in.Body.Name, role, access.From(ctx).Name, expires, s.Now())
	if err != nil {
		return nil, huma.Error422UnprocessableEntity(err.Error(), &huma.ErrorDetail{Message: err.Error(), Location: "body"})
	}
	if err := s.Tokens.Create(ctx, t); err != nil {
		return nil, s.tokenProblem(err)
	}
	setAuditDetail(ctx, t.Name+", "+t.Role.String(), "token:"+t.ID)
	s.Logger.Info("token created", "id", t.ID, "name", t.Name, "role", t.Role, "by", t.By)
	out := &createTokenOutput{}
	out.Body.TokenInfo, out.Body.Token = DescribeToken(t), secret
	return out, nil
}

type revokeTokenInput struct {
	ID string `path:"id" maxLength:"100" doc:"the token's id"`
}

func (s *server) revokeToken(ctx context.Context, in *revokeTokenInput) (*tokensOutput, error) {
	if err := s.needTokens(); err != nil {
		return nil, err
	}
	for _, t := range s.Tokens.List() {
		if t.ID != in.ID {
			continue
		}
		if err := s.Tokens.Revoke(ctx, t.ID); err != nil {
			return nil, s.tokenProblem(err)
		}
		setAuditDetail(ctx, t.Name)
		s.Logger.Info("token revoked", "id", t.ID, "name", t.Name, "by", access.From(ctx).Name)
		return s.listTokens(ctx, nil)
	}
	detail := fmt.Sprintf("there is no token %q; GET /v1/tokens lists all tokens", in.ID)
	return nil, huma.Error404NotFound(detail, &huma.ErrorDetail{Message: detail, Location: "path.id", Value: in.ID})
}

func (s *server) tokenProblem(err error) error {
	s.Logger.Warn("cannot write tokens", "error", err)
	return tryAgain(huma.Error503ServiceUnavailable("couldn't save the token change: " + err.Error()))
}
