package api

import "time"

// OrderDecision is the body of POST /v1/orders/{id}/decisions.
type OrderDecision struct {
	Action string `json:"action" enum:"hold,release,fraud"`
	Reason string `json:"reason,omitempty" maxLength:"2000" doc:"a note for the order's history"`
	Author string `json:"author,omitempty" maxLength:"200" doc:"who decides; ignored when signed in"`
	DryRun bool   `json:"dry_run,omitempty" doc:"only report what the decision would do"`
}

// OrderUndo is the body of POST /v1/orders/{id}/undo.
type OrderUndo CasesUndo

// OrderDecided reports what a decision on an order or its undo did, or what a dry run would do.
type OrderDecided struct {
	Decision string `json:"decision,omitempty" doc:"pass it to POST /v1/orders/{id}/undo; missing in a dry run"`
	Taken    bool   `json:"taken" doc:"false in a dry run, and with status 202: stored, but not yet processed"`
	Repeated bool   `json:"repeated,omitempty" doc:"an earlier request made this change"`
	Summary  string `json:"summary" example:"Holds the order."`

	Enforcement *Enforcement `json:"enforcement,omitempty" doc:"missing unless the decision holds the order"`
}

// Enforcement says what keeps a decision's held orders from shipping.
type Enforcement struct {
	By         []string `json:"by" enum:"webhook,shopify,woocommerce,verdicts,demo" doc:"verdicts: the shop asks for them"`
	Unenforced int      `json:"unenforced" doc:"held orders that nothing stops; the summary says so too"`
	Observing  bool     `json:"observing,omitempty" doc:"nothing is enforced, because decide.mode is observe"`
}

// OrderDecisions is the response body of GET /v1/orders/{id}/decisions.
type OrderDecisions struct {
	Decisions []PastOrderDecision `json:"decisions" doc:"newest first; without decisions on cases"`
}

// PastOrderDecision is a decision in an order's history.
type PastOrderDecision struct {
	Decision string     `json:"decision" doc:"the newest that isn't undone can be passed to POST /v1/orders/{id}/undo"`
	Action   string     `json:"action" enum:"hold,release,fraud"`
	At       time.Time  `json:"at"`
	Author   string     `json:"author"`
	Reason   string     `json:"reason,omitempty"`
	UndoneAt *time.Time `json:"undone_at,omitempty"`
}
