package main

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"weir/cmd/weir/internal/connect"
	"weir/cmd/weir/internal/ingest"
	"weir/configs"
	"weir/topology/event"
	"weir/topology/event/jsonfile"
	"weir/topology/sheet/join"
	"weir/views/imports"
)

// eventSources assigns the records of a file to their source topics, and keeps track of the refused ones.
type eventSources struct {
	ingest.Sources
	event event.Event // the most recently parsed event
	value []byte      // its record, without card numbers

	mappings   []join.Mapping  // the setting tables
	isSampling bool            // for weir connect, which has no mapping yet
	importedAt time.Time       // marks the events of tables as history, unless it is zero
	own        ingest.Sources  // for the events of tables
	tables     *imports.Report // nil if no file is read as a table

	taken   int64 // events
	lines   int64 // records and rows, each of which can have several events
	ignored int64 // records whose types the mapping ignores
	refused int64
	outcome *int64   // the counter that has the current record; nil if it only has valid events
	shown   []string // messages for the first maxShown refused records
	empty   []string // names of files without any record
	grouped int64    // amounts such as 150.000, whose dot may be a thousands separator
	gaps    eventGaps
	foreign foreignRecord

	observe func(file string, r *connect.Placed) // if set, called for every record
}

const maxShown = 10

// parse parses a record into s.event and returns its topic. ok is false if the record was ignored or refused.
func (s *eventSources) parse(f *eventFile, record jsonfile.Record) (topic string, ok bool) {
	var by *configs.Input
	file, sources, cause := f.name, &s.Sources, record.Err
	if f.isTables() {
		sources, s.outcome = &s.own, nil
	} else if !record.More {
		s.lines, s.ignored, s.outcome = s.lines+1, s.ignored+1, &s.ignored // until one of its events says otherwise
	}
	if cause == nil {
		topic, by, cause = sources.Place(&s.event, record.Data, event.UnixMilli(time.Now().UnixMilli()))
	}
	if s.outcome == &s.ignored && !errors.Is(cause, event.ErrIgnored) {
		s.ignored, s.outcome = s.ignored-1, nil
	}
	if s.observe != nil {
		s.observe(file, &connect.Placed{Record: record, Event: &s.event, Topic: topic, By: by, Cause: cause})
	}
	switch {
	case cause == nil:
		s.taken++
		s.value = by.Parser.Redact(record.Data)
		if s.event.LooksGrouped {
			s.grouped++
		}
		if by.Shape == configs.Canonical && !f.isTables() {
			s.gaps.add(&s.event, record.Data)
		}
		return topic, true
	case errors.Is(cause, event.ErrIgnored):
	default:
		if s.outcome == nil {
			s.refused, s.outcome = s.refused+1, &s.refused
		}
		s.foreign.add(cause, by, record.Data)
		if len(s.shown) < maxShown {
			s.shown = append(s.shown, fmt.Sprintf("%s: %v", position(file, record.Line), cause))
		}
	}
	return "", false
}

// position returns a file's name with a line number. The events of tables have none.
func position(file string, line int64) string {
	if line == 0 {
		return file
	}
	return fmt.Sprintf("%s:%d", file, line)
}

// addTables counts the rows of the tables, and finds the sources for their events.
func (s *eventSources) addTables(r *imports.Report) (err error) {
	s.tables, s.lines = r, s.lines+r.Read
	s.own, err = s.OwnFormat()
	return err
}

// allRefused returns the number of refused records and rows.
func (s *eventSources) allRefused() int64 {
	if s.tables == nil {
		return s.refused
	}
	return s.refused + s.tables.RefusedRows()
}

// warnings lists the refused records, followed by fileWarnings.
func (s *eventSources) warnings() (all []string) {
	if s.refused > 0 {
		all = append(all, fmt.Sprintf("%d lines were refused", s.refused))
		all = append(all, s.shown...)
	}
	if s.tables != nil && !s.tables.IsExact() {
		all = append(all, "some rows of the tables were refused or are in doubt; weir mapping try shows them")
	}
	return append(all, s.fileWarnings()...)
}

// fileWarnings returns the warnings that are about the input as a whole, not about a single record.
func (s *eventSources) fileWarnings() []string {
	all := slices.Concat(s.formatWarnings(), s.foreign.warnings(), s.gaps.warnings())
	for i, text := range all {
		all[i] = printable(text) // field names come from untrusted input
	}
	return all
}

// formatWarnings returns warnings about empty files and ambiguous amounts.
func (s *eventSources) formatWarnings() (all []string) {
	for _, name := range s.empty {
		all = append(all, name+" is empty")
	}
	if s.grouped > 0 {
		all = append(all, mayBeThousands(int(s.grouped)))
	}
	return all
}

func mayBeThousands(amounts int) string {
	return fmt.Sprintf("%d amounts may use a thousands separator: 150.000 was read as 150; if you mean 150000, "+
		"remove the separator or set decimal_mark in the mapping", amounts)
}

// mostlyRefused returns an error if more than half of the records were refused, which suggests the wrong input.
func (s *eventSources) mostlyRefused() error {
	if refused := s.allRefused(); refused*2 > s.lines {
		return fmt.Errorf("%d of %d lines were refused; see the reasons above", min(refused, s.lines), s.lines)
	}
	return nil
}
