package api

import (
	"context"
	"time"

	"weir/topology/rule"
	"weir/topology/rulebook"
	"weir/views/ledger"
)

// Book is the book of rules, or of metrics, as this process follows it.
type Book interface {
	// Newest is the newest book that this process knows, and why it is not in force here; "": it is.
	Newest() (book rulebook.Book, problem string)
	// History reads the revisions that are kept, newest first.
	History(ctx context.Context) ([]rulebook.Book, error)
	// Change writes what next makes of the newest book, unless that is the same. Newest has it from then on.
	Change(ctx context.Context, c RuleChange, next func(rulebook.Book) (rulebook.Document, error)) error
}

// RuleBook is the book of rules.
type RuleBook interface {
	Book
	// InForce is the book whose rules this process evaluates, and those rules.
	InForce() (rulebook.Book, *rule.Set)
}

// RuleChange is who changes something and why. On is the revision that it is based on, −1 for the newest, whichever that is.
type RuleChange struct {
	Author, Comment string
	On              int64
}

// RuleProblem is one reason, with its place in the text.
type RuleProblem struct {
	Line    int    `json:"line" doc:"line in the submitted text, starting at 1; 0 if unknown"`
	Column  int    `json:"column" doc:"column, starting at 1"`
	Rule    string `json:"rule" doc:"the affected rule, feature, list or metric, if any"`
	Message string `json:"message"`
}

// Rules are all rules of a revision.
type Rules struct {
	Revision int64      `json:"revision" doc:"0 if the built-in or configured rules have never been changed"`
	At       *time.Time `json:"at" doc:"when the revision was created; null for revision 0"`
	Author   string     `json:"author"`
	Comment  string     `json:"comment"`
	Problem  string     `json:"problem" doc:"why this server still uses an earlier revision; empty if it uses this one"`
	Rules    []Rule     `json:"rules"`
	Models   []Model    `json:"models,omitempty" doc:"all models, on every page"`
	Next     string     `json:"next" doc:"cursor for the next page; empty on the last page"`

	CheckingNoise bool `json:"checking_noise,omitempty" doc:"the rules' noise is being worked out; ask again for it"`
}

// Rule is one rule as it is in force.
type Rule struct {
	ID        string     `json:"id"`
	Title     string     `json:"title"`
	State     string     `json:"state" enum:"draft,shadow,live,paused,retired"`
	Version   int64      `json:"version" doc:"starts at 1, and increases whenever the matching logic changes"`
	Severity  string     `json:"severity" enum:"low,medium,high,critical"`
	Score     int64      `json:"score" doc:"0 to 100"`
	Kind      string     `json:"kind" enum:"when,reconcile,sequence,expect,anomaly"`
	Entity    string     `json:"entity" doc:"the kind of entity that its alerts are about" example:"card"`
	Typology  string     `json:"typology"`
	Reason    string     `json:"reason" doc:"why this is suspicious"`
	Text      string     `json:"text" doc:"the definition as YAML, without its state"`
	Author    string     `json:"author" doc:"author of the last change"`
	ChangedAt *time.Time `json:"changed_at" doc:"null if the built-in or configured rule has never been changed"`

	Action        string   `json:"action" doc:"block, challenge, review, approve or none; empty if only its score counts"`
	BandActions   []string `json:"band_actions,omitempty" doc:"other actions, which its bands have at higher scores"`
	BeforePayment bool     `json:"before_payment" doc:"it can match an order or a payment attempt at the checkout"`

	Jump  *ledger.Jump `json:"jump,omitempty" doc:"set while its share of matches is far above the usual one"`
	Noise *RuleNoise   `json:"noise,omitempty" doc:"set if a built-in rule matches more orders than fraud explains"`
}

// RuleNoise says that a built-in rule matches an implausible share of the shop's orders.
type RuleNoise struct {
	Orders   int           `json:"orders" doc:"the newest orders that the rule was tried on, including imported ones"`
	Matches  int           `json:"matches" doc:"matched orders, except known fraud and those that were only declined"`
	Share    float64       `json:"share" doc:"matches divided by orders"`
	Fraud    int           `json:"fraud" doc:"matched orders that are known as fraud"`
	Text     string        `json:"text"`
	Proposal *RuleProposal `json:"proposal,omitempty" doc:"missing if no higher threshold helps"`
}

// RuleProposal is a higher threshold, with its figures on the same orders.
type RuleProposal struct {
	Condition string  `json:"condition" doc:"the comparison without its number" example:"orders_of_card >="`
	From      string  `json:"from" example:"4"`
	To        string  `json:"to" example:"6"`
	Matches   int     `json:"matches"`
	Share     float64 `json:"share"`
	Fraud     int     `json:"fraud"`
	YAML      string  `json:"yaml" doc:"the changed rule, for PUT /v1/rules/{id}"`
}

// RuleRevision is what one revision did to a rule.
type RuleRevision struct {
	Revision int64      `json:"revision"`
	At       *time.Time `json:"at"`
	Author   string     `json:"author"`
	Comment  string     `json:"comment"`
	Change   string     `json:"change" enum:"added,changed,state,removed,same" doc:"the value same is never returned"`
	State    string     `json:"state"`
	Version  int64      `json:"version"`
	Text     string     `json:"text"`
}

// RuleEffect is what a change does to one definition.
type RuleEffect struct {
	Kind   string `json:"kind" enum:"rule,feature,list,defaults,metric,monitor,panel,model"`
	ID     string `json:"id"`
	Change string `json:"change" enum:"added,changed,state,removed,same" doc:"the value same is never returned"`
	From   string `json:"from" doc:"the rule's previous state; empty for new rules and other kinds of definition"`
	To     string `json:"to" doc:"the rule's new state; empty for removed rules and other kinds of definition"`

	Recounts bool `json:"recounts,omitempty" doc:"the metric now counts something different, so a new series starts"`
}

// Revision is one change of the rule book.
type Revision struct {
	Revision int64        `json:"revision"`
	At       *time.Time   `json:"at"`
	Author   string       `json:"author"`
	Comment  string       `json:"comment"`
	Effects  []RuleEffect `json:"effects" doc:"changes from the previous revision; empty for the oldest retained one"`
}

// RulesStatus tells which rules this process evaluates.
type RulesStatus struct {
	Revision int64      `json:"revision" doc:"the revision that is active on this server"`
	At       *time.Time `json:"at" doc:"when the revision was created; null for revision 0"`
	Problem  string     `json:"problem" doc:"why the newest revision isn't active on this server; empty if it is"`
}
