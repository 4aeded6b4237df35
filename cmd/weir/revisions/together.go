package revisions

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"weir/cmd/weir/env"
	"weir/cmd/weir/inspect"
	"weir/configs"
	"weir/internal/domain/rule"
	"weir/internal/lib/statefile"
	"weir/topology/books"
	"weir/topology/rulebook"
	"weir/views/apply"
	"weir/views/figures/definitions"
)

// All stands for metrics, rules and monitors together, where messages name a subject.
var All all

type all struct{}

func (all) String() string { return "definitions" }

// Check applies a folder to the configured files, as the first change of a new installation would. It needs no Kafka.
func Check(e *env.Env, folder *apply.Folder, prune bool) (apply.Plan, error) {
	return folder.Check(opener(e), prune)
}

func opener(e *env.Env) apply.Open {
	return func(of rulebook.Subject) (*books.Book, error) { return configured(e, of) }
}

// ApplyFolder applies all of a folder's definitions or none, and records that in the audit log.
func ApplyFolder(ctx context.Context, e *env.Env, folder *apply.Folder, r apply.Request) (apply.Applied, error) {
	r.Author = e.Author(r.Author)
	if e.AsksServer {
		return applyOnServer(ctx, e, apply.ApplyRequest{Files: folder.Files, Request: r})
	}
	if err := e.Probe(ctx); err != nil {
		return apply.Applied{}, err
	}

	plan, err := folder.Apply(ctx, apply.Target{Open: opener(e)}, r)
	if err != nil {
		isRefused := errors.As(err, new(*rulebook.LimitError)) || errors.As(err, new(rule.Problems))
		if plan != nil && !isRefused { // the write has failed
			err = undecided(err)
		}
		return apply.Applied{}, err
	}
	for _, step := range plan {
		if step.Written != nil {
			audit(ctx, e, step.Of, r.Author, step.Summary())
		}
	}
	return plan.Applied(), nil
}

// undecided adds advice to an error after which the outcome of a write isn't known.
func undecided(err error) error {
	return fmt.Errorf("%w\neither all changes were applied, or none; it is safe to run the command again", err)
}

// applyOnServer has the server do the work, so the definitions are checked with its settings, such as custom fields.
func applyOnServer(ctx context.Context, e *env.Env, r apply.ApplyRequest) (apply.Applied, error) {
	_, data, err := inspect.Exchange(ctx, e, http.MethodPost, apply.Path, nil, r)
	if err == nil {
		return inspect.Decode[apply.Applied](data)
	}

	refusal, _ := inspect.Decode[struct {
		Status   int
		Problems rule.Problems
	}](data)
	switch {
	case len(refusal.Problems) > 0:
		err = refusal.Problems
	case refusal.Status == http.StatusNotFound:
		err = fmt.Errorf("%w\nthe server may be too old for this command; upgrade it, or pass --brokers instead", err)
	case !r.DryRun && (refusal.Status == 0 || refusal.Status >= http.StatusInternalServerError):
		err = undecided(err)
	}
	return apply.Applied{}, err
}

// Export writes the current metrics, rules and monitors to a folder, and returns the files' names. It refuses a folder
// that has definitions, which it would overwrite or duplicate.
func Export(ctx context.Context, e *env.Env, dir string) (names []string, _ error) {
	if err := checkUnused(e, dir); err != nil {
		return nil, err
	}
	texts := map[string][]byte{}
	for _, of := range apply.Kinds {
		latest, err := Latest(ctx, e, of)
		if of == rulebook.Rules && areRulesOff(e, err) {
			continue
		}
		if err != nil {
			return nil, err
		}
		name, text := filepath.Join(dir, of.String()+".yaml"), latest.Document.YAML()
		if of == rulebook.Rules && len(latest.Document.Rules) == 0 {
			text = append(text, "rules: []\n"...)
		}
		names = append(names, name)
		texts[name] = text
	}

	if err := os.MkdirAll(dir, 0o777); err != nil {
		return nil, fmt.Errorf("cannot create the folder: %w", err)
	}
	for _, name := range names {
		if err := statefile.Replace(name, texts[name]); err != nil {
			return nil, fmt.Errorf("cannot write the definitions: %w", err)
		}
	}
	return names, nil
}

// areRulesOff reports whether the error from reading the rules means that the installation has none.
func areRulesOff(e *env.Env, err error) bool {
	if e.AsksServer {
		return err != nil && strings.Contains(err.Error(), definitions.NotHere(rulebook.Rules))
	}
	return e.Rules.File == configs.RulesOff
}

// checkUnused returns an error if a folder has a file that an export would write, or one that may have definitions.
func checkUnused(e *env.Env, dir string) error {
	if _, err := os.Stat(dir); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	inUse := fmt.Errorf("%s already has definitions; export to a new folder, and compare the two", dir)
	for _, of := range apply.Kinds {
		if _, err := os.Lstat(filepath.Join(dir, of.String()+".yaml")); err == nil {
			return inUse
		}
	}
	switch _, err := ReadFolder(e, []string{dir}); {
	case errors.Is(err, apply.ErrNoDefinitions):
		return nil
	case err == nil || errors.As(err, new(rule.Problems)):
		return inUse
	default:
		return err
	}
}
