package pipeline

import (
	"context"

	"weir/views"
	"weir/views/api"
	"weir/views/lists"
)

// serveLists connects the stored lists to the API, and returns the task that applies the rules' `add_to`.
func serveLists(deps Deps, alerts *views.Alerts, served *api.Deps) func(context.Context) error {
	if deps.ListStore == nil {
		return nil
	}
	served.Lists, served.ListStore = deps.Lists, deps.ListStore
	return lists.NewFiller(deps.ListStore, alerts, deps.Rules).Run
}
