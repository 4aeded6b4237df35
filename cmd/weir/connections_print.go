package main

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"weir/topology/alert"
	"weir/views/api"
)

// factLines collects names and values. The values may come from a provider.
type factLines [][2]string

func (l *factLines) add(name, value string) {
	if value != "" {
		*l = append(*l, [2]string{name, oneLine(printable(value))})
	}
}

func (l factLines) write(out io.Writer, heading string) error {
	w := aligned(out)
	fmt.Fprintln(w, oneLine(printable(heading)))
	for _, line := range l {
		fmt.Fprintf(w, "  %s\t%s\n", line[0], line[1])
	}
	return w.Flush()
}

func printAccount(out io.Writer, a *api.ConnectionAccount) error {
	var lines factLines
	lines.add("name", a.Title)
	lines.add("time zone", cmp.Or(a.TimeZone, "unknown"))
	lines.add("currency", cmp.Or(a.Currency, "unknown"))
	for _, limit := range a.Limits {
		lines.add("limit", limit)
	}
	return lines.write(out, "The key works for "+a.ID)
}

func printConnections(out io.Writer, list *api.ConnectionList) error {
	if len(list.Connections) == 0 {
		fmt.Fprintln(out, "no connections; add one with `weir connections add`")
	}
	for i := range list.Connections {
		if err := printConnection(out, &list.Connections[i]); err != nil {
			return err
		}
	}
	if len(list.Received) == 0 {
		return nil
	}
	var lines factLines
	for _, r := range list.Received {
		lines.add(r.Provider, fmt.Sprintf("%s: %d accepted, %d ignored", r.Type, r.Accepted, r.Ignored))
		lines.add("", r.Advice)
	}
	return lines.write(out, "Webhooks since "+list.Since.Local().Format(time.DateTime))
}

func printConnection(out io.Writer, c *api.ProviderConnection) error {
	var lines factLines
	lines.add("problem", c.Problem)
	lines.add("configured by", c.Locked)
	if c.Locked == "" {
		lines.add("history", historyText(c.History))
	}
	if c.Polled != nil {
		lines.add("last poll", c.Polled.Local().Format(time.DateTime))
	}
	if h := c.Webhooks; h.Managed || h.Active+h.Disabled > 0 {
		lines.add("webhooks", fmt.Sprintf("%d active, %d disabled", h.Active, h.Disabled))
	}
	lines.add("webhooks", c.Webhooks.Problem)
	for _, d := range c.Books.Differences {
		lines.add("differs", fmt.Sprintf("%s: the %s on %s is %s there, and %s in weir", d.Name, d.Kind, d.Day,
			amountText(d.Provider), amountText(d.Weir)))
	}
	if c.Books.More > 0 {
		lines.add("differs", fmt.Sprintf("and %d more", c.Books.More))
	}
	for _, d := range c.Books.Unrefunded {
		lines.add("not refunded", fmt.Sprintf("%s: paid %s on %s, and cancelled", d.Name, amountText(d.Weir), d.Day))
	}
	return lines.write(out, c.ID+": "+c.Summary)
}

func amountText(m *alert.Money) string {
	if m == nil {
		return "missing"
	}
	return m.Text()
}

func historyText(h api.ConnectionHistory) string {
	switch {
	case h.Done:
		return fmt.Sprintf("%d loaded", h.Loaded)
	case h.Total > 0 && h.Total >= h.Loaded:
		return fmt.Sprintf("%d of %d", h.Loaded, h.Total)
	}
	return fmt.Sprintf("%d so far", h.Loaded)
}

// progressNotes prints a line when the state changes, and every few seconds while only its detail does.
type progressNotes struct {
	w             io.Writer
	state, detail string
	printed       time.Time
}

func (p *progressNotes) show(state, detail string) {
	if state != p.state || detail != p.detail && time.Since(p.printed) >= progressEvery {
		p.state, p.detail, p.printed = state, detail, time.Now()
		fmt.Fprintln(p.w, oneLine(printable(strings.TrimSuffix(state+": "+detail, ": "))))
	}
}

func (p *progressNotes) showConnection(c *api.ProviderConnection) {
	if c.State == "loading" {
		p.show(c.Summary, historyText(c.History))
	} else {
		p.show(c.Summary, c.Problem)
	}
}
