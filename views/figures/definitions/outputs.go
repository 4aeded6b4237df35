package definitions

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"weir/configs"
	"weir/internal/domain/metric"
	"weir/topology/rulebook"
	"weir/views/query"
)

// OutputDefinition is the current definition of one output.
type OutputDefinition struct {
	Name      string     `json:"name"`
	Topic     string     `json:"topic"`
	Metrics   []string   `json:"metrics" doc:"empty for an output of orders"`
	Text      string     `json:"text" doc:"the definition as YAML"`
	Author    string     `json:"author" doc:"author of the last change"`
	ChangedAt *time.Time `json:"changed_at"`
}

func describeOutput(r rulebook.Rule, set *metric.Set) OutputDefinition {
	d := OutputDefinition{Name: r.ID, Metrics: []string{}, Text: r.YAML, Author: r.Author, ChangedAt: query.Known(r.At)}
	for _, o := range set.Outputs() {
		if o.Name == r.ID {
			d.Topic, d.Metrics = o.Topic, append(d.Metrics, o.Metrics...)
		}
	}
	return d
}

// CheckOutputs refuses a document of metrics whose outputs have invalid fields, or topics that the installation reads
// or owns. Errors are of type rule.Problems.
func CheckOutputs(cfg *configs.Config, d rulebook.Document) error {
	if !d.HasOutputs() {
		return nil
	}
	set, err := (&rulebook.Book{Document: d}).CompileMetrics()
	if err != nil {
		return err
	}
	return checkOutputs(cfg, set)
}

func checkOutputs(cfg *configs.Config, set *metric.Set) error {
	return rulebook.CheckOutputs(set, func(o *metric.Output) error {
		_, err := cfg.OutputTopic(o)
		return err
	})
}

// storeOutputs makes a file with outputs the first revision. All instances must agree on when an output began, and on
// which stored orders it has counted, and only a revision can tell them.
func (f *MetricFollower) storeOutputs(ctx context.Context, log *slog.Logger) error {
	newest, _ := f.Newest()
	if newest.Revision > 0 || !f.File.HasOutputs() {
		return nil
	}
	book, err := f.Write(ctx, newest, f.File, "weir", "from "+f.FileName+", because it has outputs")
	if errors.As(err, new(*rulebook.ConflictError)) { // another instance was first
		book, err = f.Book.Newest(ctx)
	}
	if err != nil {
		return fmt.Errorf("cannot store the outputs of %s: %w\n"+
			"start without them, and then apply the file with `weir metrics apply`", f.FileName, err)
	}
	log.Info("metrics file has outputs, so it is now revision 1; apply later changes with `weir metrics apply`",
		"file", f.FileName)
	f.Take(book)
	return nil
}

// checked returns an edit that also runs the book's own check, so that a preview refuses what a change would.
func (s *Routes) checked(edit Edit) Edit {
	return func(b rulebook.Book) (rulebook.Document, error) {
		next, err := edit(b)
		if err == nil && s.Check != nil {
			err = s.Check(next)
		}
		return next, err
	}
}
