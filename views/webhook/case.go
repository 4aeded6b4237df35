package webhook

import "slices"

const (
	// eventCases is the entry in a receiver's events that subscribes it to cases.
	eventCases  = "cases"
	casesSuffix = ".cases" // like incidentsSuffix
)

// CasesGroup returns the consumer group that delivers the receiver's cases, without topics.prefix. It returns "" if the
// receiver doesn't get cases.
func (r Receiver) CasesGroup() string {
	if !slices.Contains(r.Events, eventCases) {
		return ""
	}
	return GroupPrefix + r.Name + casesSuffix
}
