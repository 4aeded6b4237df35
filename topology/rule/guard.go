package rule

// contain ends a panic in the evaluation of a rule: it is deferred around whatever one rule alone is asked, so that a defect costs that
// rule one answer and nobody else anything.
func (r *Rule) contain() {
	if recover() != nil {
		r.stats.Broken.Add(1)
	}
}

// containFor is like contain, and also marks the evidence.
func (r *Rule) containFor(e *Evidence) {
	if recover() != nil {
		r.stats.Broken.Add(1)
		e.Broken = true
	}
}

// FindsFraud reports whether the rule's matches can count against an order. A nil rule's can't.
func (r *Rule) FindsFraud() bool { return r != nil && r.State == Live && r.Typology != Operations }
