package api

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"weir/topology/access"
	"weir/views/imports"
)

const (
	maxRatesFile = 8 << 20
	// enoughHistory is what weir needs to know what is normal.
	enoughHistory = 14 * 24 * time.Hour
	notLocal      = "without sign-in, settings can only be changed on the server's own machine; " +
		"open the dashboard there, or start weir with --sign-in"
)

type settingsOutput struct{ Body Settings }

// SettingsAuthor is the input that all changes of settings share.
type SettingsAuthor struct {
	Author string `query:"author" maxLength:"100" doc:"author of the change, if sign-in is off"`
}

type settingsInput struct {
	SettingsAuthor
	requestInput
}

type changeSettingsInput struct {
	SettingsAuthor
	requestInput
	Body SettingsChange
}

type putRatesInput struct {
	SettingsAuthor
	requestInput
	RawBody []byte `contentType:"application/octet-stream"`
}

type receiverInput struct {
	ID string `path:"id" pattern:"^[a-z0-9][a-z0-9_-]*$" maxLength:"63" doc:"the receiver's name" example:"owner"`
	SettingsAuthor
	requestInput
}

type putReceiverInput struct {
	ID string `path:"id" pattern:"^[a-z0-9][a-z0-9_-]*$" maxLength:"40" doc:"the receiver's name" example:"owner"`
	SettingsAuthor
	requestInput
	Body ReceiverChange
}

type providerInput struct {
	ID string `path:"id" maxLength:"40" doc:"the provider's name" example:"stripe"`
	SettingsAuthor
	requestInput
}

type putProviderInput struct {
	ID string `path:"id" maxLength:"40" doc:"the provider's name" example:"stripe"`
	SettingsAuthor
	requestInput
	Body ProviderChange
}

func settingsOperation(id, method, path, summary string) huma.Operation {
	o := huma.Operation{OperationID: id, Method: method, Path: path, Tags: []string{"settings"}, Summary: summary,
		Errors: []int{404, 409, 413, 503}}
	if method == http.MethodGet {
		o.Errors = []int{503}
	}
	return o
}

func (s *server) registerSettings(a huma.API) {
	const rates, receiver, provider = "/rates", "/receivers/{id}", "/providers/{id}"
	op := func(id, method, path, summary string) huma.Operation {
		return settingsOperation(id, method, "/v1/settings"+path, summary)
	}
	route(a, access.Admin, op("get-settings", http.MethodGet, "", "Get the settings that the dashboard can change"),
		func(_ context.Context, in *requestInput) (*settingsOutput, error) { return s.settings(in.request) })
	route(a, access.Admin, op("list-setting-revisions", http.MethodGet, "/revisions",
		"List changes to the settings, newest first"), s.listSettingRevisions)
	route(a, access.Admin, op("change-settings", http.MethodPatch, "", "Change the shop's calendar and money"),
		func(ctx context.Context, in *changeSettingsInput) (*settingsOutput, error) {
			detail, _ := json.Marshal(in.Body) // strings and booleans always marshal
			return s.changeSettings(ctx, in.request, in.Author, string(detail), func(by string) error {
				return s.Settings.Change(ctx, by, in.Body)
			})
		})

	upload := op("put-rates", http.MethodPut, rates, "Replace the uploaded exchange rates")
	upload.MaxBodyBytes, upload.BodyReadTimeout = maxRatesFile, time.Minute
	route(a, access.Admin, upload, func(ctx context.Context, in *putRatesInput) (*settingsOutput, error) {
		return s.changeSettings(ctx, in.request, in.Author, "", func(by string) error {
			return s.Settings.PutRates(ctx, by, append([]byte{}, in.RawBody...))
		})
	})
	a.OpenAPI().Paths[upload.Path].Put.RequestBody.Required = false // an empty file is refused like an invalid one
	route(a, access.Admin, op("delete-rates", http.MethodDelete, rates, "Remove the uploaded exchange rates"),
		func(ctx context.Context, in *settingsInput) (*settingsOutput, error) {
			return s.changeSettings(ctx, in.request, in.Author, "", func(by string) error {
				return s.Settings.PutRates(ctx, by, nil)
			})
		})

	route(a, access.Admin, op("put-receiver", http.MethodPut, receiver, "Add or replace a receiver of notifications"),
		func(ctx context.Context, in *putReceiverInput) (*settingsOutput, error) {
			return s.changeSettings(ctx, in.request, in.Author, in.ID, func(by string) error {
				return s.Settings.PutReceiver(ctx, by, in.ID, &in.Body)
			})
		})
	route(a, access.Admin, op("delete-receiver", http.MethodDelete, receiver, "Remove a receiver"),
		func(ctx context.Context, in *receiverInput) (*settingsOutput, error) {
			return s.changeSettings(ctx, in.request, in.Author, in.ID, func(by string) error {
				return s.Settings.PutReceiver(ctx, by, in.ID, nil)
			})
		})
	route(a, access.Admin, op("test-receiver", http.MethodPost, receiver+"/test", "Send a receiver a test message"),
		s.testReceiver)

	route(a, access.Admin, op("put-provider", http.MethodPut, provider, "Set the secret of a provider's webhooks"),
		func(ctx context.Context, in *putProviderInput) (*settingsOutput, error) {
			return s.changeSettings(ctx, in.request, in.Author, in.ID, func(by string) error {
				if err := s.admitImport(imports.PrepareFolder); err != nil { // real orders are about to arrive
					return err
				}
				return s.Settings.PutProvider(ctx, by, in.ID, &in.Body)
			})
		})
	route(a, access.Admin, op("delete-provider", http.MethodDelete, provider, "Remove a provider's secret"),
		func(ctx context.Context, in *providerInput) (*settingsOutput, error) {
			return s.changeSettings(ctx, in.request, in.Author, in.ID, func(by string) error {
				return s.Settings.PutProvider(ctx, by, in.ID, nil)
			})
		})
}

func noSettings() error {
	return huma.Error503ServiceUnavailable("settings aren't available on this server")
}

// mayChangeSettings returns an error unless the request is an admin's, or comes from this machine if sign-in is off.
func (s *server) mayChangeSettings(r *http.Request) error {
	switch {
	case s.Settings == nil:
		return noSettings()
	case s.SignIn == nil && !IsLocal(r):
		return huma.Error403Forbidden(notLocal)
	}
	return nil
}

// changeSettings makes a change, and returns all settings. The detail is for the audit log.
func (s *server) changeSettings(ctx context.Context, r *http.Request, named, detail string,
	change func(author string) error) (*settingsOutput, error) {
	if err := s.mayChangeSettings(r); err != nil {
		return nil, err
	}
	setAuditDetail(ctx, detail, "settings")
	if err := change(author(ctx, cmp.Or(named, "this machine"))); err != nil {
		return nil, s.settingsProblem(err)
	}
	return s.settings(r)
}

func (s *server) settingsProblem(err error) error {
	if errors.As(err, new(huma.StatusError)) {
		return err
	}
	s.Logger.Warn("cannot read or write the settings", "error", err)
	return huma.Error503ServiceUnavailable("couldn't read or write the settings: " + err.Error())
}

func (s *server) settings(r *http.Request) (*settingsOutput, error) {
	if s.Settings == nil {
		return &settingsOutput{Settings{ReadOnly: noSettings().Error(), Locked: map[string]string{},
			Setup: Setup{Hidden: true}}}, nil
	}
	out := s.Settings.Describe()
	if s.mayChangeSettings(r) != nil {
		out.ReadOnly = notLocal
	}
	progress := s.Metrics.Progress()
	overview, _ := s.overview.get(s, progress) // while the table can't be read, these steps aren't done yet
	setup := &out.Setup
	setup.Hidden, setup.Shop = setup.Hidden || s.Demo, out.TimeZone != ""
	setup.History = progress.Imports.GetImportedToMs() != 0 ||
		overview.Since != nil && s.Now().Sub(*overview.Since) >= enoughHistory
	setup.Live = progress.Imports.GetLiveMs() != 0 || progress.Imports == nil && overview.Since != nil
	for _, c := range s.connections(r).Body.Connections { // a new store has no orders to show for it
		setup.History = setup.History || c.History.Done && c.Locked == ""
		setup.Live = setup.Live || c.Polled != nil
	}
	for _, receiver := range out.Receivers {
		setup.Notifications = setup.Notifications || receiver.Worked != nil && receiver.Problem == ""
	}
	return &settingsOutput{out}, nil
}

func (s *server) listSettingRevisions(ctx context.Context, _ *struct{}) (*revisionsOutput, error) {
	if s.Settings == nil {
		return nil, noSettings()
	}
	books, err := s.Settings.History(ctx)
	if err != nil {
		return nil, s.settingsProblem(err)
	}
	return &revisionsOutput{revisionList{Revisions: RevisionsOf(books)}}, nil
}

type receiverTestOutput struct{ Body ReceiverTest }

func (s *server) testReceiver(ctx context.Context, in *receiverInput) (*receiverTestOutput, error) {
	if err := s.mayChangeSettings(in.request); err != nil {
		return nil, err
	}
	setAuditDetail(ctx, in.ID, "settings")
	result, err := s.Settings.TestReceiver(ctx, in.ID)
	if err != nil {
		return nil, s.settingsProblem(err)
	}
	return &receiverTestOutput{result}, nil
}
