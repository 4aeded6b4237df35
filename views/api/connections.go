package api

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"weir/topology/access"
	"weir/views/imports"
)

const connectionsPath = "/v1/settings/connections"

type connectionsOutput struct{ Body ConnectionList }

type connectionAccountOutput struct{ Body ConnectionAccount }

type checkConnectionInput struct {
	requestInput
	Body ConnectionLogin
}

type addConnectionInput struct {
	SettingsAuthor
	requestInput
	Body ConnectionChange
}

type connectionInput struct {
	ID string `path:"id" maxLength:"200" doc:"the connection's id" example:"shop.example.com"`
	SettingsAuthor
	requestInput
}

func (s *server) registerConnections(a huma.API) {
	op := func(id, method, path, summary string) huma.Operation {
		return settingsOperation(id, method, connectionsPath+path, summary)
	}
	route(a, access.Admin, op("list-connections", http.MethodGet, "", "List the stores and accounts that weir reads"),
		func(_ context.Context, in *requestInput) (*connectionsOutput, error) {
			return s.connections(in.request), nil
		})
	route(a, access.Admin, op("check-connection", http.MethodPost, "/check", "Try an address and a key"),
		s.checkConnection)
	route(a, access.Admin, op("add-connection", http.MethodPost, "", "Connect a store or account, or replace its key"),
		func(ctx context.Context, in *addConnectionInput) (*connectionsOutput, error) {
			return s.changeConnections(ctx, in.request, in.Author, in.Body.Provider, func(by string) error {
				if err := s.admitImport(imports.PrepareFolder); err != nil {
					return err
				}
				id, err := s.Connections.Connect(ctx, by, &in.Body)
				if err == nil {
					setAuditDetail(ctx, id, "settings")
				}
				return err
			})
		})
	route(a, access.Admin, op("delete-connection", http.MethodDelete, "/{id}", "Stop reading a store or account"),
		func(ctx context.Context, in *connectionInput) (*connectionsOutput, error) {
			return s.changeConnections(ctx, in.request, in.Author, in.ID, func(by string) error {
				return s.Connections.Disconnect(ctx, by, in.ID)
			})
		})
	route(a, access.Admin, op("compare-connection", http.MethodPost, "/{id}/compare", "Compare the books now"),
		func(ctx context.Context, in *connectionInput) (*connectionsOutput, error) {
			return s.changeConnections(ctx, in.request, in.Author, in.ID, func(by string) error {
				return s.Connections.Compare(ctx, by, in.ID)
			})
		})
}

func (s *server) connections(r *http.Request) *connectionsOutput {
	if s.Connections == nil {
		return &connectionsOutput{ConnectionList{ReadOnly: noSettings().Error()}}
	}
	list := s.Connections.List()
	if s.mayChangeSettings(r) != nil {
		list.ReadOnly = notLocal
	}
	return &connectionsOutput{list}
}

func (s *server) checkConnection(ctx context.Context, in *checkConnectionInput) (*connectionAccountOutput, error) {
	if err := s.mayChangeSettings(in.request); err != nil {
		return nil, err
	}
	if s.Connections == nil {
		return nil, noSettings()
	}
	setAuditDetail(ctx, in.Body.Provider, "settings")
	if err := s.admitImport(imports.CheckFolder); err != nil {
		return nil, err
	}
	account, err := s.Connections.Check(ctx, &in.Body)
	return &connectionAccountOutput{account}, err
}

// changeConnections is like changeSettings, but returns the connections.
func (s *server) changeConnections(ctx context.Context, r *http.Request, named, detail string,
	change func(author string) error) (*connectionsOutput, error) {
	if s.Connections == nil {
		return nil, noSettings()
	}
	if _, err := s.changeSettings(ctx, r, named, detail, change); err != nil {
		return nil, err
	}
	return s.connections(r), nil
}
