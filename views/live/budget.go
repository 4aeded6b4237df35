package live

import (
	"cmp"
	"slices"
	"sync"
	"time"
)

// Refreshes are paid from a budget, which is shared equally between clients, and then between a client's questions.
// What a cheap question doesn't need goes to the others, so only costly ones slow down. Work is measured by the clock,
// without waits for the facts. So it includes ClickHouse's time, and a busy machine gets longer rests.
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

	// The clock also runs while a request waits for a busy machine. So a question owes more than this only if its
	// previous refresh was as slow, which shows that the work is its own.
	maxDebt = time.Second
)

// charge accounts for the work of a request. The first one is free, since it has waited in its client's queue. So is
// the first after loading, which also cancels the debt.
func (q *question) charge(worked time.Duration, next *answer) {
	q.reserve = max(q.reserve, min(reservePerWork*worked, maxReserve))
	if q.answer == nil || q.answer.isLoading && !next.isLoading {
		q.cost, q.credit = 0, firstCredit+q.reserve
		return
	}
	q.cost, q.credit = worked, max(q.credit-worked, -max(maxDebt, q.cost))
}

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
		q.credit = max(q.credit, 0)
		q.mark(now)
	}
}

// pay shares out the budget for the time that has passed. The caller holds r.mu.
func (r *responses) pay(passed time.Duration, isBacklog bool) {
	budget := passed / timePerWork
	if isBacklog {
		budget = passed / timePerWorkInBacklog
	}
	usual := min(maxCredit, maxCreditOfAll/time.Duration(max(1, len(r.questions))))
	need := func(q *question) time.Duration { return min(usual+q.reserve-q.credit, passed/timePerWorkOfOne) }
	byOwner := map[string]*account{}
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

// lane limits how many refreshes run at once, which would otherwise be charged for each other's time. Cheap and costly
// questions have a lane each.
type lane struct {
	slots   chan struct{}
	heldFor time.Duration // a refresh that takes longer goes on without its slot
}

func newLane(heldFor time.Duration) *lane { return &lane{make(chan struct{}, 2), heldFor} }

// meter times one request, and holds a slot of its lane while it works. A handler's goroutines may outlive the request.
type meter struct {
	lane  *lane // may be nil
	ended <-chan struct{}

	mu         sync.Mutex
	stop       func() // nil unless it is working
	worked     time.Duration
	hasWaited  bool
	isFinished bool
}

// resume waits for a slot, and starts the clock.
func (m *meter) resume() {
	release := func() {}
	if m.lane != nil {
		select {
		case m.lane.slots <- struct{}{}:
			free := sync.OnceFunc(func() { <-m.lane.slots })
			timer := time.AfterFunc(m.lane.heldFor, free)
			release = func() { timer.Stop(); free() }
		case <-m.ended:
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.isFinished || m.stop != nil {
		release()
		return
	}
	began := time.Now()
	m.stop = func() { release(); m.worked, m.stop = m.worked+time.Since(began), nil }
}

// wait stops the clock until end is called.
func (m *meter) wait() (end func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.stop == nil {
		return func() {}
	}
	m.stop()
	m.hasWaited = true
	return m.resume
}

// finish returns the time of the work, and whether the request has read the facts.
func (m *meter) finish() (worked time.Duration, hasWaited bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.isFinished = true; m.stop != nil {
		m.stop()
	}
	return m.worked, m.hasWaited
}
