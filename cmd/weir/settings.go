package main

import (
	"context"
	"errors"

	"weir/cmd/weir/internal/pipeline"
	stored "weir/cmd/weir/internal/settings"
	"weir/configs"
	"weir/views/books"
)

// followSettings reads the settings from the dashboard, and keeps them current. Only a process that serves the
// dashboard gets the key to their secrets.
func (a *app) followSettings(ctx context.Context, parts *stages, serves bool) (err error) {
	var key func() (string, error)
	if serves {
		key = func() (string, error) { return pipeline.OwnSecret(&a.Config, a.log) }
	}
	a.settings, err = stored.Follow(ctx, a.Loaded, books.Process{Logger: a.log, Registry: a.registry}, key)
	if err == nil {
		a.Providers.Stored = a.settings
		parts.start("settings", a.settings.Run)
	}
	return err
}

// errNeedsAliases ends a run of weir up, so that the next one starts with the aliases group.
var errNeedsAliases = errors.New("a payment provider was connected")

// useAliasesIfNeeded turns the aliases group on if a provider from the dashboard needs it. That is safe in weir up,
// where no other instance reads the sources.
func (a *app) useAliasesIfNeeded() {
	if a.settings.RestartsForAliases = true; a.settings.NeedsAliases() {
		a.Aliases.Use = string(configs.IntakeAlways)
	}
}

// waitInUp is parts.wait for weir up. It also ends, with errNeedsAliases, once a provider is connected that needs that
// group: it can only be added while no group runs.
func (a *app) waitInUp(ctx context.Context, parts *stages) error {
	running, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	go func() {
		if a.settings.Await(running, a.settings.NeedsAliases) {
			a.log.Info("starting over, so that the new provider's disputes find their orders")
			stop(errNeedsAliases)
		}
	}()
	err := parts.wait(running)
	if err == nil && ctx.Err() == nil {
		return context.Cause(running)
	}
	return err
}
