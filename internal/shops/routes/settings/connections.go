package settings

import (
	"context"
	"net/http"

	"weir/topology/access"
	"weir/views/imports"
	"weir/views/route"
)

const connectionsPath = "/v1/settings/connections"

type connectionsOutput struct{ Body ConnectionList }

type connectionAccountOutput struct{ Body ConnectionAccount }

type checkConnectionInput struct {
	route.Raw
	Body ConnectionLogin
}

type addConnectionInput struct {
	SettingsAuthor
	route.Raw
	Body ConnectionChange
}

type connectionInput struct {
	ID string `path:"id" maxLength:"200" doc:"the connection's id" example:"shop.example.com"`
	SettingsAuthor
	route.Raw
}

type switchHoldsInput struct {
	ID string `path:"id" maxLength:"200" doc:"the connection's id" example:"shop.example.com"`
	SettingsAuthor
	route.Raw
	Body HoldsChange
}

func (s *Routes) registerConnections(r route.Router) {
	op := opsBelow(connectionsPath)
	route.Add(r, access.Admin, op("list-connections", "GET", "", "List the stores and accounts that weir reads"),
		func(_ context.Context, in *route.Raw) (*connectionsOutput, error) {
			return s.connections(in.Request()), nil
		})
	route.Add(r, access.Admin, op("check-connection", "POST", "/check", "Try an address and a key"),
		s.checkConnection)
	route.Add(r, access.Admin, op("add-connection", "POST", "", "Connect a store or account, or replace its key"),
		func(ctx context.Context, in *addConnectionInput) (*connectionsOutput, error) {
			ctx = context.WithValue(ctx, toDoKey{}, new([]string))
			return s.changeConnections(ctx, in.Request(), in.Author, in.Body.Provider, func(by string) error {
				if err := s.Imports.Admit(imports.PrepareFolder); err != nil {
					return err
				}
				id, err := s.Connections.Connect(ctx, by, &in.Body)
				if err == nil {
					route.SetAuditDetail(ctx, id+holdsDetail(in.Body.Holds), "settings")
				}
				return err
			})
		})
	route.Add(r, access.Admin, op("delete-connection", "DELETE", "/{id}", "Disconnect, and delete weir's webhooks"),
		func(ctx context.Context, in *connectionInput) (*connectionsOutput, error) {
			ctx = context.WithValue(ctx, toDoKey{}, new([]string))
			return s.changeConnections(ctx, in.Request(), in.Author, in.ID, func(by string) error {
				return s.Connections.Disconnect(ctx, by, in.ID)
			})
		})
	route.Add(r, access.Admin, op("compare-connection", "POST", "/{id}/compare", "Compare the books now"),
		func(ctx context.Context, in *connectionInput) (*connectionsOutput, error) {
			return s.changeConnections(ctx, in.Request(), in.Author, in.ID, func(by string) error {
				return s.Connections.Compare(ctx, by, in.ID)
			})
		})
	s.registerHolds(r)
}

func (s *Routes) registerHolds(r route.Router) {
	op := opsBelow(connectionsPath)
	holds, canHold := s.Connections.(holder)
	route.Add(r, access.Admin, op("switch-holds", "PUT", "/{id}/holds", "Turn holds in a store on or off"),
		func(ctx context.Context, in *switchHoldsInput) (*connectionsOutput, error) {
			if !canHold {
				return nil, noSettings()
			}
			detail := in.ID + holdsDetail(&in.Body.On)
			return s.changeConnections(ctx, in.Request(), in.Author, detail, func(by string) error {
				return holds.SwitchHolds(ctx, by, in.ID, in.Body.On)
			})
		})
	route.Add(r, access.Admin, op("check-holds", "POST", "/{id}/holds/check", "Check that a key may hold orders"),
		func(ctx context.Context, in *connectionInput) (*connectionsOutput, error) {
			if !canHold {
				return nil, noSettings()
			}
			return s.changeConnections(ctx, in.Request(), in.Author, in.ID, func(string) error {
				return holds.CheckHolds(ctx, in.ID)
			})
		})
}

// holdsDetail returns the end of an audit record's detail for a request that may switch holds.
func holdsDetail(on *bool) string {
	switch {
	case on == nil:
		return ""
	case *on:
		return ", holds on"
	}
	return ", holds off"
}

func (s *Routes) connections(r *http.Request) *connectionsOutput {
	if s.Connections == nil {
		return &connectionsOutput{ConnectionList{ReadOnly: noSettings().Error()}}
	}
	list := s.Connections.List()
	if s.mayChangeSettings(r) != nil {
		list.ReadOnly = notLocal
	}
	return &connectionsOutput{list}
}

func (s *Routes) checkConnection(ctx context.Context, in *checkConnectionInput) (*connectionAccountOutput, error) {
	if err := s.mayChangeSettings(in.Request()); err != nil {
		return nil, err
	}
	if s.Connections == nil {
		return nil, noSettings()
	}
	route.SetAuditDetail(ctx, in.Body.Provider, "settings")
	if err := s.Imports.Admit(imports.CheckFolder); err != nil {
		return nil, err
	}
	account, err := s.Connections.Check(ctx, &in.Body)
	return &connectionAccountOutput{account}, err
}

// changeConnections is like changeSettings, but returns the connections.
func (s *Routes) changeConnections(ctx context.Context, r *http.Request, named, detail string,
	change func(author string) error) (*connectionsOutput, error) {
	if s.Connections == nil {
		return nil, noSettings()
	}
	if _, err := s.changeSettings(ctx, r, named, detail, change); err != nil {
		return nil, err
	}
	out := s.connections(r)
	if toDo, ok := ctx.Value(toDoKey{}).(*[]string); ok {
		out.Body.ToDo = *toDo
	}
	return out, nil
}
