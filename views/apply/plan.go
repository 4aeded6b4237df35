package apply

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"weir/internal/domain/metric"
	"weir/internal/domain/rule"
	"weir/topology/books"
	"weir/topology/rulebook"
	"weir/views/query"
	"weir/views/sales/monitors"
)

// Step is what applying a folder does to one kind of definition.
type Step struct {
	Of      rulebook.Subject
	Latest  rulebook.Book
	Next    rulebook.Document
	Written *rulebook.Book // nil unless the step has made a new revision

	book *books.Book
}

func (s Step) effects() []rulebook.Effect { return rulebook.Compare(&s.Latest.Document, &s.Next) }

// Plan has a step for each kind that a folder mentions.
type Plan []Step

// Open returns an installation's book of a kind.
type Open func(rulebook.Subject) (*books.Book, error)

// source says what a plan is based on.
type source struct {
	open Open
	read func(*books.Book) (rulebook.Book, error)
}

// begin returns a step that lacks only its next document.
func (from source) begin(of rulebook.Subject) (Step, error) {
	book, err := from.open(of)
	if err != nil {
		return Step{}, err
	}
	latest, err := from.read(book)
	return Step{Of: of, Latest: latest, book: book}, err
}

// Check returns the plan for an installation that still has its configured files. It doesn't connect to Kafka.
func (f *Folder) Check(open Open, prune bool) (Plan, error) {
	configured := func(b *books.Book) (rulebook.Book, error) { return rulebook.Book{Document: b.File}, nil }
	return f.plan(source{open, configured}, prune)
}

// plan checks the definitions against the newest revisions and each other, and returns what applying them would do.
// It reports the mistakes of all kinds together, as rule.Problems.
func (f *Folder) plan(from source, prune bool) (Plan, error) {
	var plan Plan
	var problems rule.Problems
	for _, of := range f.kinds() {
		if of == rulebook.Monitors && slices.Contains(f.kinds(), rulebook.Metrics) {
			if _, areValid := plan.find(rulebook.Metrics); !areValid {
				continue // the metrics' mistakes would show up again here
			}
		}
		step, err := f.step(of, plan, from, prune)
		if err == nil {
			plan = append(plan, step)
		} else if err := collect(&problems, err); err != nil {
			return nil, err
		}
	}
	if len(problems) > 0 {
		return nil, problems
	}
	if err := plan.checkOtherMonitors(from); err != nil {
		return nil, err
	}
	return plan, nil
}

// step returns the step for a kind, given the earlier ones.
func (f *Folder) step(of rulebook.Subject, earlier Plan, from source, prune bool) (Step, error) {
	s, err := from.begin(of)
	if err != nil {
		return Step{}, err
	}
	base := Base{Book: s.Latest, Prune: prune && f.Prunes(of)}
	if of == rulebook.Monitors {
		if base.Metrics, err = earlier.metrics(from); err != nil {
			return Step{}, err
		}
	}

	if s.Next, err = f.edits[of](base); err != nil || len(s.effects()) == 0 {
		return s, err
	}
	if s.book.Check != nil {
		if err := s.book.Check(s.Next); err != nil {
			return Step{}, err
		}
	}
	return s, s.Latest.Fits(s.Next)
}

// find returns the step for a kind.
func (p Plan) find(of rulebook.Subject) (Step, bool) {
	i := slices.IndexFunc(p, func(s Step) bool { return s.Of == of })
	if i < 0 {
		return Step{}, false
	}
	return p[i], true
}

// after returns the definitions of a kind as the plan leaves them.
func (p Plan) after(of rulebook.Subject, from source) (rulebook.Book, error) {
	if s, ok := p.find(of); ok {
		return rulebook.Book{Document: s.Next}, nil
	}
	s, err := from.begin(of)
	return s.Latest, err
}

// metrics compiles the metrics as the plan leaves them.
func (p Plan) metrics(from source) (*metric.Set, error) {
	book, err := p.after(rulebook.Metrics, from)
	if err != nil {
		return nil, err
	}
	return book.CompileMetrics()
}

// checkOtherMonitors reports the monitors outside the folder that its metrics would stop from working.
func (p Plan) checkOtherMonitors(from source) error {
	step, ok := p.find(rulebook.Metrics)
	if !ok || len(step.effects()) == 0 {
		return nil
	}
	before, err := step.Latest.CompileMetrics()
	if err != nil { // the folder repairs them, and there is nothing to compare with
		return nil
	}
	after, err := p.metrics(from)
	if err != nil {
		return err
	}
	book, err := p.after(rulebook.Monitors, from)
	if err != nil {
		return err
	}

	var problems rule.Problems
	was := monitors.DescribeMonitors(book, query.NewCatalogue(before)).Monitors
	for i, m := range monitors.DescribeMonitors(book, query.NewCatalogue(after)).Monitors {
		if m.Problem != "" && was[i].Problem == "" {
			problems = append(problems, rule.Problem{Rule: "monitor " + m.ID, Message: fmt.Sprintf(
				"it isn't in the files, and would stop working; change or remove it too (%s)", m.Problem)})
		}
	}
	if len(problems) > 0 {
		return problems
	}
	return nil
}

// Request says how to apply a folder.
type Request struct {
	Prune   bool   `json:"prune,omitempty" doc:"remove the other definitions of each kind whose list is in a file"`
	DryRun  bool   `json:"dry_run,omitempty" doc:"only return the changes"`
	Author  string `json:"author,omitempty" maxLength:"200" doc:"ignored when signed in" example:"ann"`
	Comment string `json:"comment,omitempty" maxLength:"2000" doc:"reason for the change"`
}

// Target is an installation that a folder is applied to.
type Target struct {
	Open      Open
	MayChange func(rulebook.Subject) error // nil allows everything
}

// applyAttempts limits how often a folder is planned anew because somebody else has changed a book meanwhile.
const applyAttempts = 5

// Apply writes a revision of each kind that the folder changes, in one transaction. If the write fails, it returns
// the plan beside the error.
func (f *Folder) Apply(ctx context.Context, to Target, r Request) (Plan, error) {
	newest := func(b *books.Book) (rulebook.Book, error) { return b.Newest(ctx) }
	for attempt := 1; ; attempt++ {
		plan, err := f.plan(source{to.Open, newest}, r.Prune)
		if err != nil || r.DryRun {
			return plan, err
		}
		err = plan.write(ctx, to, r)
		conflict, isConflict := errors.AsType[*rulebook.ConflictError](err)
		if !isConflict {
			return plan, err
		}
		if attempt == applyAttempts {
			return nil, &BusyError{conflict.Of}
		}
	}
}

// BusyError reports that others kept changing a kind of definition.
type BusyError struct{ Of rulebook.Subject }

func (e *BusyError) Error() string {
	return fmt.Sprintf("nothing was changed, because somebody else keeps changing the %s; try again", e.Of)
}

// write writes the steps that change something, and sets their new revisions.
func (p Plan) write(ctx context.Context, to Target, r Request) error {
	var drafts []books.Draft
	var changing []*Step
	for i, s := range p {
		if len(s.effects()) == 0 {
			continue
		}
		if to.MayChange != nil {
			if err := to.MayChange(s.Of); err != nil {
				return fmt.Errorf("nothing was changed, because the files would change the %s: %w", s.Of, err)
			}
		}
		drafts = append(drafts, books.Draft{Book: s.book, On: s.Latest, Next: s.Next})
		changing = append(changing, &p[i])
	}

	written, err := books.WriteTogether(ctx, drafts, r.Author, r.Comment)
	for i := range written {
		changing[i].Written = &written[i]
	}
	return err
}

// OwnRules returns the rules of a plan that the folder defines, with all features, lists and models.
func (f *Folder) OwnRules(p Plan) (*rule.Document, error) {
	step, _ := p.find(rulebook.Rules)
	all, err := (&rulebook.Book{Document: step.Next}).Parse()
	if err != nil {
		return nil, err
	}
	own := f.documents[rulebook.Rules].definitions()
	all.Rules = slices.DeleteFunc(all.Rules, func(r rule.Definition) bool {
		return !slices.ContainsFunc(own, isNamed(rulebook.Rules, r.ID))
	})
	return all, nil
}

// OwnMetrics returns the metrics as a plan leaves them, and those that the folder defines. They are nil if it has none.
func (f *Folder) OwnMetrics(p Plan) (all rulebook.Document, own *metric.Document, err error) {
	step, ok := p.find(rulebook.Metrics)
	if !ok {
		return all, nil, nil
	}
	own, err = f.documents[rulebook.Metrics].Metrics()
	return step.Next, own, err
}

func isNamed(of rulebook.Subject, id string) func(defined) bool {
	return func(d defined) bool { return d.list == of.String() && d.name == id }
}

// Problem returns a problem at the place where the folder defines a rule or metric.
func (f *Folder) Problem(of rulebook.Subject, id, message string) rule.Problem {
	p := f.documents[of].placeOf(isNamed(of, id))
	p.Rule, p.Message = id, message
	return p
}

// Counts returns how many definitions the folder has in each list, such as rules or features, by the list's key.
func (f *Folder) Counts() map[string]int {
	counts := map[string]int{}
	for _, documents := range f.documents {
		for _, d := range documents.definitions() {
			counts[d.list]++
		}
	}
	delete(counts, defaultsKey)
	return counts
}
