package upgrade

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"weir/topology"
	"weir/topology/client"
	"weir/topology/compacted"
	"weir/topology/rulebook"
	"weir/views/books"
	"weir/views/incidents"
	"weir/views/lists"
	"weir/views/panels"
	"weir/views/verdict/push"
)

// team copies monitors, panels, incidents, marks, lists, holds, settings, the connections' positions and the list of
// imports to the new installation. ACLs may predate their topics, so a refusal is only a warning.
func (p *Pair) team(ctx context.Context, out *Handover) error {
	var errs [8]error
	out.Monitors, errs[0] = p.entries(ctx, rulebook.Monitors)
	out.Panels, errs[1] = p.entries(ctx, rulebook.Panels)
	out.Incidents, out.Marks, errs[2] = incidents.Copy(ctx, p.New.Kafka, p.Old.Incidents, p.New.Incidents)
	out.ListEntries, errs[3] = lists.Copy(ctx, p.New.Kafka, p.Old.Lists, p.New.Lists, p.Logger)
	if p.New.Holds != nil {
		errs[4] = push.Copy(ctx, p.New.Kafka, p.Old.Names.In(topology.Holds), *p.New.Holds)
	}
	errs[5] = p.settings(ctx)
	positions := p.New.Incidents // of the same shape
	positions.Name = p.New.Names.In(topology.Connections)
	errs[6] = push.Copy(ctx, p.New.Kafka, p.Old.Names.In(topology.Connections), positions)
	if p.CopyImports != nil {
		errs[7] = p.CopyImports(ctx)
	}
	for i, what := range []string{"monitors", "panels", "incidents and marks", "lists", "holds", "settings",
		"connections", "imports"} {
		if client.IsDenied(errs[i]) {
			p.Logger.Warn(what+" not copied; grant access to their topics, and run this again", "error", errs[i])
			errs[i] = nil
		} else if errs[i] != nil {
			errs[i] = fmt.Errorf("copy %s: %w", what, errs[i])
		}
	}
	return errors.Join(errs[:]...)
}

// settings copies the dashboard's settings, and those of their attachments that the new installation lacks.
func (p *Pair) settings(ctx context.Context) error {
	missing := map[string][]byte{}
	attachments := func(of *Installation, take func(key string, value []byte)) *compacted.Optional {
		spec := of.EntryTopics[rulebook.Settings]
		return &compacted.Optional{Spec: spec, Follower: compacted.Follower{Kafka: of.Kafka, Topic: spec.Name,
			Of: "settings", Take: func(r *kgo.Record) {
				if key := string(r.Key); strings.HasPrefix(key, rulebook.AttachmentPrefix) {
					take(key, r.Value)
				}
			}}}
	}
	if _, ok := p.Old.EntryTopics[rulebook.Settings]; !ok {
		return nil
	}
	old := attachments(p.Old, func(key string, value []byte) { missing[key] = value })
	own := attachments(p.New, func(key string, _ []byte) { delete(missing, key) })
	if err := errors.Join(old.Load(ctx), own.Load(ctx)); err != nil {
		return err
	}
	for key, value := range missing {
		if err := own.Write(ctx, key, value); err != nil {
			return err
		}
	}
	_, err := p.entries(ctx, rulebook.Settings)
	return err
}

// entries copies the monitors, panels or settings that were changed at runtime, and counts them.
func (p *Pair) entries(ctx context.Context, of rulebook.Subject) (copied int, err error) {
	old, err := books.OfEntries(of, p.Old.Kafka, p.Old.EntryTopics[of]).Newest(ctx)
	if err != nil || old.Revision == 0 {
		return 0, err
	}
	book := books.OfEntries(of, p.New.Kafka, p.New.EntryTopics[of])
	if of == rulebook.Monitors {
		if book, err = p.New.OpenMonitors(); err != nil {
			return 0, err
		}
	}
	newest, err := book.Newest(ctx)
	if err != nil {
		return 0, err
	}
	next, copied := mergeEntries(old.Document, newest.Document)
	if len(rulebook.Compare(&newest.Document, &next)) == 0 {
		return 0, nil
	}
	if of == rulebook.Panels {
		if err := panels.CheckNumber(&next); err != nil {
			return 0, err
		}
	}
	if newest.Revision == 0 {
		newest.Document = next // an entry that is the same as in the previous revision keeps its author and time
	}
	_, err = book.Write(ctx, newest, next, "weir upgrade switch", fmt.Sprintf("copied from prefix %q", p.Old.Names.Prefix))
	return copied, err
}

// mergeEntries adds the old installation's monitors or panels to the new one's, and counts those it takes. If both
// have one, the later change wins; an entry from a file has no time, so it loses. What was removed stays removed.
func mergeEntries(old, own rulebook.Document) (merged rulebook.Document, taken int) {
	removed := func(d *rulebook.Document, id string) bool {
		return slices.ContainsFunc(d.Removed, func(r rulebook.Removed) bool { return r.ID == id })
	}
	merged = rulebook.Document{Of: own.Of, Entries: slices.DeleteFunc(slices.Clone(own.Entries),
		func(e rulebook.Rule) bool { return e.At.IsZero() && removed(&old, e.ID) })}
	for _, e := range old.Entries {
		switch i := slices.Index(merged.IDs(), e.ID); {
		case i < 0 && !removed(&own, e.ID):
			merged.Entries = append(merged.Entries, e)
		case i >= 0 && e.At.After(merged.Entries[i].At) && e.YAML != merged.Entries[i].YAML:
			merged.Entries[i] = e
		default:
			continue
		}
		taken++
	}
	return merged, taken
}
