package live

import (
	"cmp"
	"net/http"
	"slices"
	"time"
)

// Refreshes are paid from a budget, which is shared equally between clients, and then between a client's questions.
// What a cheap question doesn't need goes to the others, so only costly ones slow down. Work is measured by the clock,
// without waits for the facts or for a turn at them. So a busy machine gets longer rests.
const (
	timePerWork          = 2  // all questions together get half a core
	timePerWorkInBacklog = 10 // and a tenth while events are waiting
	timePerWorkOfOne     = 10 // one question gets at most a tenth
	backlogRecords       = 10_000

	// Unused credit is kept up to these limits, so that one slow refresh doesn't make a question rest.
	maxCredit, maxCreditOfAll = 500 * time.Millisecond, 5 * time.Second
	firstCredit               = 100 * time.Millisecond

	// A query of the facts is scanned whole at its first refresh and every few minutes, and is cheap in between. So a
	// question may also keep a reserve for its costliest request, and starts with one for its first.
	reservePerWork, maxReserve = 3, 3 * time.Second

	// The clock also runs while a request waits for a busy machine. So a question owes more than usualDebt only if its
	// previous refresh was as slow, which shows that the work is its own.
	usualDebt, maxDebt = time.Second, 3 * time.Second

	// A slow answer from ClickHouse may be no fault of the question, and a page full of debts would stand still long
	// after it. So only the start of that time is paid from the budget. For the remainder the question pauses by itself,
	// which spares ClickHouse and delays no other question.
	maxDelegated, maxPause = 100 * time.Millisecond, 4 * time.Second
)

// charge accounts for the work of a request. The first one is free, since it has waited in its client's queue. So is
// the first after loading, which also cancels the debt. A failure of the server costs only a pause.
func (q *question) charge(e effort, next *answer, now time.Time) {
	unpaid := max(0, e.delegated-maxDelegated)
	if next.status >= http.StatusInternalServerError {
		unpaid = e.took
	}
	worked := e.took - unpaid
	q.reserve = max(q.reserve, min(reservePerWork*worked, maxReserve))
	if q.answer == nil || q.answer.isLoading && !next.isLoading {
		q.cost, q.credit, q.pausedUntil = 0, firstCredit+q.reserve, time.Time{}
		return
	}
	debt := max(usualDebt, q.cost)
	if !next.isLoading {
		debt = min(debt, maxDebt)
	}
	q.cost, q.credit = e.took, max(q.credit-worked, -debt)
	q.pausedUntil = now.Add(min(unpaid*(timePerWorkOfOne-1), maxPause))
}

// isResting reports whether the question must not be asked yet.
func (q *question) isResting(now time.Time) bool { return q.credit < 0 || now.Before(q.pausedUntil) }

// endLoading asks the questions whose loading seems to be over, whatever they owe. Only asking shows whether the facts
// are complete too, so each first rests as long as it has worked, up to maxPoll.
func (r *responses) endLoading(now time.Time) {
	var loading []*question
	r.mu.Lock()
	for _, q := range r.questions {
		if q.answer != nil && q.answer.isLoading && !q.isAsking && now.Sub(q.answeredAt) >= min(q.cost, maxPoll) {
			loading = append(loading, q)
		}
	}
	r.mu.Unlock()
	loading = slices.DeleteFunc(loading, func(q *question) bool { return q.request.IsLoading() }) // may read the disk
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, q := range loading {
		q.credit, q.pausedUntil = max(q.credit, 0), time.Time{}
		q.mark(now)
	}
}

// pay shares out the budget for the time that has passed. The end of a backlog cancels all debts, because the backlog
// has made every refresh slow. The caller holds r.mu.
func (r *responses) pay(passed time.Duration, isBacklog bool) {
	budget := passed / timePerWork
	if isBacklog {
		budget = passed / timePerWorkInBacklog
	}
	if r.wasBacklog && !isBacklog {
		for _, q := range r.questions {
			q.credit = max(q.credit, 0)
		}
	}
	r.wasBacklog = isBacklog
	r.choosePayers()
	usual := min(maxCredit, maxCreditOfAll/time.Duration(max(1, len(r.questions))))
	need := func(q *question) time.Duration { return min(usual+q.reserve-q.credit, passed/timePerWorkOfOne) }
	byOwner := map[client]*account{}
	var accounts []*account
	for _, q := range r.questions {
		if q.credit = min(q.credit, usual+q.reserve); need(q) == 0 {
			continue
		}
		a := byOwner[q.owner]
		if a == nil {
			a = new(account)
			byOwner[q.owner], accounts = a, append(accounts, a)
		}
		a.questions, a.need = append(a.questions, q), a.need+need(q)
	}
	shareOut(budget, accounts, func(a *account) time.Duration { return a.need }, func(a *account, share time.Duration) {
		shareOut(share, a.questions, need, func(q *question, share time.Duration) { q.credit += share })
	})
}

// account has the questions of one client that lack credit.
type account struct {
	questions []*question
	need      time.Duration
}

// shareOut gives each an equal share of the total, or what it needs if that is less. The rest goes to the others.
func shareOut[T any](total time.Duration, all []T, need func(T) time.Duration, give func(T, time.Duration)) {
	slices.SortFunc(all, func(a, b T) int { return cmp.Compare(need(a), need(b)) })
	for i, one := range all {
		share := min(need(one), total/time.Duration(len(all)-i))
		give(one, share)
		total -= share
	}
}
