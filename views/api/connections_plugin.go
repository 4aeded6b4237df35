package api

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"weir/topology/access"
	"weir/views/internal/wooplugin"
)

// PluginRequest is the request body of POST /v1/settings/connections/{id}/plugin.
type PluginRequest struct {
	URL string `json:"url,omitempty" maxLength:"200" doc:"where the store reaches weir (default: serve.public_url)"`
}

type pluginInput struct {
	ID   string `path:"id" maxLength:"200" doc:"the connection's id" example:"shop.example.com"`
	Body *PluginRequest
}

type pluginOutput struct {
	ContentType  string `header:"Content-Type"`
	Disposition  string `header:"Content-Disposition"`
	CacheControl string `header:"Cache-Control"`
	Body         []byte
}

const contentZip = "application/zip"

func (s *server) registerPlugin(a huma.API) {
	archive := &huma.MediaType{Schema: &huma.Schema{Type: huma.TypeString, Format: "binary"}}
	route(a, access.Admin, huma.Operation{OperationID: "download-plugin", Method: http.MethodPost,
		Path: connectionsPath + "/{id}/plugin", Tags: []string{"settings"},
		Summary: "Download the WooCommerce plugin for a store", Errors: []int{404, 409, 503},
		Description: "The archive has weir's address and the store's settings. With sign-in, each download also " +
			"creates a token with the role checkout, which stays valid until it is revoked.",
		Responses: map[string]*huma.Response{"200": {Description: "OK",
			Content: map[string]*huma.MediaType{contentZip: archive}}}}, s.downloadPlugin)
}

func (s *server) downloadPlugin(ctx context.Context, in *pluginInput) (*pluginOutput, error) {
	if s.Connections == nil {
		return nil, huma.Error503ServiceUnavailable("this server has no connections")
	}
	list := s.Connections.List()
	i := slices.IndexFunc(list.Connections, func(c ProviderConnection) bool { return c.ID == in.ID })
	if i < 0 {
		return nil, huma.Error404NotFound(fmt.Sprintf("there is no connection %q", in.ID))
	}
	store := list.Connections[i]
	if store.Provider != "woocommerce" {
		return nil, huma.Error409Conflict("the plugin is only for WooCommerce stores")
	}
	address := strings.TrimRight(cmp.Or(cmp.Or(in.Body, new(PluginRequest)).URL, list.PublicURL), "/")
	if problem := pluginAddressProblem(address); problem != "" {
		return nil, wrongField("body.url", problem, nil) // it may have a password
	}
	secret, err := s.createPluginToken(ctx, store.ID)
	if err != nil {
		return nil, err
	}
	archive, err := wooplugin.Zip(wooplugin.Config{URL: address, Token: secret, Store: store.Store,
		Prefix: store.Prefix}, s.Now())
	if err != nil {
		return nil, err
	}
	return &pluginOutput{ContentType: contentZip, Disposition: `attachment; filename="weir-woocommerce.zip"`,
		CacheControl: "no-store", Body: archive}, nil
}

// pluginAddressProblem says why a store shouldn't call weir at an address, or returns "".
func pluginAddressProblem(address string) string {
	u, err := url.Parse(address)
	switch {
	case address == "":
		return "missing url; enter the address at which the store reaches weir, or set serve.public_url"
	case err != nil || u.Hostname() == "" || u.Scheme != "https" && u.Scheme != "http" || u.User != nil ||
		strings.ContainsAny(address, "?# "):
		return "invalid url (example: https://weir.example.com)"
	case u.Scheme == "http" && !isLocalName(u.Hostname()):
		return "the plugin sends customers' details, so a public address needs https"
	}
	return ""
}

// createPluginToken returns the secret of a new token, or "" without sign-in, where POST /v1/decide needs none. Earlier
// tokens stay valid, because the store uses its old one until somebody uploads the new archive.
func (s *server) createPluginToken(ctx context.Context, store string) (string, error) {
	if s.SignIn == nil {
		return "", nil
	}
	if err := s.needTokens(); err != nil {
		return "", err
	}
	t, secret, err := access.NewToken(fmt.Sprintf("WooCommerce plugin of %.70s", store), access.Checkout,
		access.From(ctx).Name, time.Time{}, s.Now())
	if err != nil {
		return "", err
	}
	if err := s.Tokens.Create(ctx, t); err != nil {
		return "", s.tokenProblem(err)
	}
	setAuditDetail(ctx, t.Name+", "+t.Role.String(), "token:"+t.ID)
	s.Logger.Info("token created", "id", t.ID, "name", t.Name, "role", t.Role, "by", t.By)
	return secret, nil
}
