package labels

import (
	"fmt"
	"strings"
)

// String formats the report for a terminal.
func (r *LabelReport) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "orders in the file: %d (%d fraud, %d good)\n", r.Orders, r.Fraud, r.Good)
	sent := "labelled"
	if r.DryRun {
		sent = "would be labelled; nothing was changed (--dry-run)"
	}
	fmt.Fprintf(&b, "%9d  %s\n", r.Sent, sent)
	for _, line := range []struct {
		count int
		text  string
	}{
		{r.WithoutTime, "of these have no time after their payment, and count as known 7 days after it"},
		{r.Unchanged, "already had this label"},
		{r.Overruled, "skipped: a dispute or another label takes precedence"},
		{r.UnknownOrders, fmt.Sprintf("skipped: unknown or expired orders, such as %q", r.UnknownExamples)},
		{r.OtherDisputes, "disputes skipped: their reason isn't fraud"},
		{r.Duplicates, "duplicate records"},
		{r.Contradictions, "labelled both ways: the later label counts, or else fraud"},
	} {
		if line.count > 0 {
			fmt.Fprintf(&b, "%9d  %s\n", line.count, line.text)
		}
	}
	if r.Queued {
		b.WriteString("some labels are still queued; they count once the orders group has read them\n")
	}
	return b.String()
}
