package main

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"weir/topology/event"
	"weir/topology/spelling"
	"weir/views/imports"
)

const importTime = "2006-01-02 15:04"

func printImports(out io.Writer, records []imports.Record) error {
	if len(records) == 0 {
		_, err := fmt.Fprintln(out, "no imports; those of earlier versions of weir aren't listed")
		return err
	}
	w := aligned(out)
	fmt.Fprintln(w, "ID\tSTATE\tBY\tAT (UTC)\tFILES\tORDERS\tSUMS")
	for _, r := range records {
		var files string
		if len(r.Files) > 0 {
			files = r.Files[0].Name
		}
		if more := len(r.Files) - 1; more > 0 {
			files += fmt.Sprintf(" and %d more", more)
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%d\t%s\n", r.ID, r.State, plainLine(cmp.Or(r.By, "-")),
			r.At.UTC().Format(importTime), plainLine(files), r.Orders, sumsText(r.Money))
	}
	return w.Flush()
}

// plainLine makes another user's text safe for one line of a terminal.
func plainLine(text string) string { return oneLine(printable(text)) }

func sumsText(money []imports.Sum) string {
	var sums []string
	for _, s := range money {
		sums = append(sums, s.Kind+" "+event.FormatMoney(s.InFiles, s.Currency))
	}
	return plainLine(strings.Join(sums, ", "))
}

// importText describes what an import has sent, and what an undo leaves of it.
func importText(r *imports.Record) string {
	var b strings.Builder
	w := aligned(&b)
	line := func(name, text string) {
		if text != "" {
			fmt.Fprintf(w, "%s\t%s\n", name, plainLine(text))
		}
	}
	line("import", r.ID)
	line("at", r.At.UTC().Format(importTime)+" UTC")
	line("by", r.By)
	for _, f := range r.Files {
		line("file", fmt.Sprintf("%s (%s)", f.Name, spelling.Count(f.Bytes, "byte")))
	}
	line("orders", fmt.Sprint(r.Orders))
	if !r.First.IsZero() {
		line("events", fmt.Sprintf("%d, from %s to %s", r.Events, r.First.UTC().Format(time.DateOnly),
			r.Last.UTC().Format(time.DateOnly)))
	}
	line("sums", sumsText(r.Money))
	for _, limit := range r.Limits {
		line("limit", limit)
	}
	w.Flush() // a strings.Builder doesn't fail
	return b.String()
}

// readingText describes an import's state, and how it read its files.
func readingText(r *imports.Record) string {
	text := "\n" + undoText(r)
	if flags := answerFlags(&r.Answers); len(flags) > 0 {
		text += "\nanswers: " + plainLine(strings.Join(flags, " ")) + "\n"
	}
	if r.Mapping != "" {
		text += "\n"
	}
	for line := range strings.Lines(r.Mapping) { // printable trims and shortens
		text += line[:len(line)-len(strings.TrimLeft(line, " "))] + printable(line) + "\n"
	}
	return text
}

// answerFlags returns the flags of weir import that give these answers.
func answerFlags(a *imports.Answers) (flags []string) {
	add := func(flag, value string) {
		if value != "" {
			flags = append(flags, flag, shellWord(value))
		}
	}
	add("--currency", a.Currency)
	add("--date-order", a.DateOrder)
	add("--decimal-mark", a.DecimalMark)
	add("--time-zone", a.TimeZone)
	add("--money", a.Money)
	add("--store", a.Store)
	for _, field := range slices.Sorted(maps.Keys(a.Columns)) {
		add("--column", field+"="+a.Columns[field])
	}
	for _, value := range slices.Sorted(maps.Keys(a.Statuses)) {
		add("--status", value+"="+a.Statuses[value])
	}
	for _, kind := range a.Accept {
		add("--accept", kind)
	}
	return flags
}

// undoText says whether an import can be undone, or with what result it was.
func undoText(r *imports.Record) string {
	u := r.Undo
	switch until := r.UndoUntil.UTC().Format(importTime); {
	case u == nil && time.Now().After(r.UndoUntil):
		return fmt.Sprintf("%s; it could be undone until %s UTC\n", r.State, until)
	case u == nil:
		return fmt.Sprintf("%s; it can be undone until %s UTC\n", r.State, until)
	case r.State != imports.StateUndone:
		return strings.TrimSuffix("undoing: "+plainLine(u.Problem), ": ") + "\n"
	}
	text := "undone at " + u.At.UTC().Format(importTime) + " UTC"
	if u.By != "" {
		text += " by " + plainLine(u.By)
	}
	if u.ReplacedBy != "" {
		text += ", and replaced by import " + u.ReplacedBy
	}
	text += ": " + spelling.Count(u.Removed, "order") + " removed\n"
	note := func(n int64, noun, what string) {
		if n > 0 {
			text += fmt.Sprintf("%s %s\n", spelling.Count(n, noun), what)
		}
	}
	note(u.Remaining-u.Inexact, "order", "kept, with only what other imports or live events reported")
	note(u.Inexact, "order", "kept with what this import said, which could no longer be told from the rest")
	note(r.Orders-u.Removed-u.Remaining, "order", "not found: never sent, or no longer in the orders table, "+
		"in which case metrics and facts still count them")
	note(u.Labels, "label", "removed with the orders")
	return text
}
