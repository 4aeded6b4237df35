package live

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"time"
)

// handle acts on one frame of a client; false ends the connection.
func (c *conn) handle(f *clientFrame) bool {
	if f.Type != "hello" && !c.greeted {
		c.close(CloseMalformed, "the first frame must be hello")
		return false
	}

	c.changing.Lock()
	defer c.changing.Unlock()
	switch f.Type {
	case "hello":
		return c.hello(f)
	case "sub":
		c.subscribe(f)
	case "unsub", "pause", "resume":
		switch s := c.subscription(f.ID); {
		case s == nil:
			c.problem(f.ID, &Problem{Title: "No such subscription", Status: 404,
				Detail: fmt.Sprintf("there is no subscription with id %q on this connection", f.ID), Param: "id"})
		case f.Type == "unsub":
			c.release(s)
			s.cohort.leave(s)
		default:
			s.cohort.pause(s, f.Type == "pause")
		}
	case "ping":
		c.send(pongFrame{Type: "pong", N: f.N, ServerTime: time.Now().UTC()})
	default:
		c.problem(f.ID, &Problem{Title: "Unknown frame", Status: 400,
			Detail: fmt.Sprintf("unknown type %q; use hello, sub, unsub, pause, resume or ping", f.Type), Param: "type"})
	}
	return true
}

func (c *conn) hello(f *clientFrame) bool {
	if c.greeted {
		c.close(CloseConflict, "hello was sent twice")
		return false
	}
	if c.identify(f.Token) != nil {
		c.close(CloseUnauthorized, "the token is missing or invalid")
		return false
	}
	if !c.takeShare() {
		c.close(CloseTooMany, noMemory)
		return false
	}
	c.welcome()
	return true
}

// takeShare charges the connection to its client, who is known by now, and reports whether there was room.
func (c *conn) takeShare() bool {
	payer := c.client().payer()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.payer = payer
	return c.holdSubscriptions(0)
}

func (c *conn) welcome() {
	c.greeted = true
	l := c.hub.limits
	c.send(welcomeFrame{Type: "welcome", Session: c.session, ServerTime: time.Now().UTC(), Build: c.hub.build,
		Limits: welcomeLimits{
			FrameBytes: l.FrameBytes, Subscriptions: l.Subscriptions, FramesPerSecond: l.FramesPerSecond,
			IntervalMinMS: l.IntervalMin.Milliseconds(), IntervalDefaultMS: l.IntervalDefault.Milliseconds(),
			IntervalMaxMS: l.IntervalMax.Milliseconds(), SnapshotPage: l.SnapshotPage,
		}})
}

// move replaces a subscription to the streaming metrics with one to the route. The client gets a gap, and then the
// route's snapshot. A subscription that has ended or is paused stays as it is.
func (c *conn) move(s *subscription) {
	c.changing.Lock()
	defer c.changing.Unlock()
	if s.cohort.isPaused(s) || !c.release(s) {
		return
	}

	s.cohort.leave(s)
	c.send(gapFrame{Type: "gap", ID: s.id})
	if hadMasks, err := c.trySubscribe(s.movable, true); err != nil {
		c.refuse(s.id, err, hadMasks)
	}
}

// subscribeStream is like subscribe, for a stream, whose subscriptions don't come through handle.
func (c *conn) subscribeStream(f *clientFrame) {
	c.changing.Lock()
	defer c.changing.Unlock()
	c.subscribe(f)
}

// subscribe makes a subscription, or sends the client the reason for refusing it. The caller holds c.changing.
func (c *conn) subscribe(f *clientFrame) {
	try := func() (hadMasks bool, err error) {
		hadMasks, err = c.trySubscribe(f, false)
		if errors.Is(err, errInexact) {
			return c.trySubscribe(f, true)
		}
		return hadMasks, err
	}
	hadMasks, err := try()
	if isNoMemory(err) { // the snapshots of the subscriptions before may be in the way
		c.hub.awaitRoom(c.hub.ctx, c.client().payer())
		hadMasks, err = try()
	}
	if err != nil {
		c.refuse(f.ID, err, hadMasks)
	}
}

// trySubscribe makes a subscription, or returns why it can't, and whether the filter had masks. After a panic it
// returns no error, because the connection is closed.
func (c *conn) trySubscribe(f *clientFrame, needsFacts bool) (hadMasks bool, _ error) {
	filter := f.filter()
	isRoute := needsFacts || c.hub.responses.follows(f.Topic, filter)
	if p := c.may(f.Topic); p != nil && !isRoute { // a route has its own role
		return false, p
	}
	interval, p := c.check(f)
	if p != nil {
		return false, p
	}
	var epoch string
	var seq uint64
	if f.Resume != nil {
		epoch, seq = f.Resume.Epoch, f.Resume.Seq
	}
	asker := c.asker()
	private := c.hub.private != nil && c.hub.private.From(asker.Who)
	if private && !isRoute && c.hub.private.Guesses != nil && c.hub.private.Guesses(filter) {
		return false, &Problem{Title: "Forbidden", Status: 403, Param: "where",
			Detail: "your role can filter personal data only by its mask"}
	}
	hadMasks = private && !isRoute && c.hub.private.Reveal(filter)
	by := c.client()
	if !c.hub.subsOf.take(by, c.hub.limits.PerClient) {
		return false, &Problem{Title: "Too many subscriptions", Status: 429,
			Detail: fmt.Sprintf("a client can have at most %d subscriptions across all its connections",
				c.hub.limits.PerClient)}
	}
	var co *cohort
	var mayMove bool
	var err error
	if c.contain(func() {
		var feed Feed
		if !isRoute {
			feed, err = c.hub.topicsFor(private).Open(f.Topic, filter)
		}
		if streamed, ok := feed.(*metricFeed); ok && c.hub.responses.hasRoutes() {
			streamed.routes = c.hub.responses.routes.Load()
			isRoute, mayMove = streamed.needsFacts(), true
		}
		if isRoute || c.hub.responses.takesOver(f.Topic, err) {
			hadMasks = false // the route reveals them itself, and keeps them out of its problems
			feed, err = c.hub.responses.open(f.Topic, f.filter(), asker, by)
		}
		if err == nil {
			co, err = c.hub.cohort(feed, interval, by, epoch, private)
		}
	}) {
		c.hub.subsOf.release(by)
		return hadMasks, nil
	}
	if err != nil {
		c.hub.subsOf.release(by)
		return hadMasks, err
	}
	s := &subscription{id: f.ID, conn: c, client: by, cohort: co, masks: hadMasks}
	if mayMove && !isRoute {
		s.movable = &clientFrame{ID: f.ID, Topic: f.Topic, Filter: f.Filter, IntervalMS: f.IntervalMS}
	}
	c.mu.Lock()
	c.subs = append(c.subs, s)
	c.mu.Unlock()
	c.hub.stats.subscriptions.Inc()
	c.hub.responses.count(s, 1)
	if co.contain(func() { err = co.join(s, epoch, seq) }) {
		c.closeFailed()
		return hadMasks, nil
	}
	if err != nil {
		c.release(s)
		co.leave(s)
		co.dropRefused()
		return hadMasks, err
	}
	if c.hub.told != nil && co.response == nil {
		if hadMasks && c.hub.private.Audited != nil {
			filter = f.filter()
			c.hub.private.Audited(filter)
		}
		c.hub.told(asker.Who, c.address, f.Topic, filter)
	}
	return hadMasks, nil
}

// filter returns a copy of the frame's filter.
func (f *clientFrame) filter() url.Values {
	filter := make(url.Values, len(f.Filter))
	for name, v := range f.Filter {
		filter[name] = slices.Clone(v)
	}
	return filter
}

func (h *Hub) topicsFor(private bool) Topics {
	if private {
		return h.private.Topics
	}
	return h.topics
}

// check holds a sub frame against the limits.
func (c *conn) check(f *clientFrame) (interval time.Duration, p *Problem) {
	l := c.hub.limits
	interval = l.IntervalDefault
	if f.IntervalMS != 0 {
		interval = time.Duration(f.IntervalMS) * time.Millisecond
	}
	c.mu.Lock()
	count := len(c.subs)
	hasRoom := c.holdSubscriptions(count + 1)
	c.mu.Unlock()
	switch {
	case f.ID == "" || len(f.ID) > 64:
		return 0, &Problem{Title: "Bad id", Status: 422, Param: "id", Detail: "a subscription needs an id of 1 to 64 bytes"}
	case c.subscription(f.ID) != nil:
		return 0, &Problem{Title: "Id in use", Status: 409, Param: "id",
			Detail: fmt.Sprintf("subscription %q already exists on this connection; unsub it first", f.ID)}
	case count >= l.Subscriptions:
		return 0, &Problem{Title: "Too many subscriptions", Status: 429,
			Detail: fmt.Sprintf("a connection can have at most %d subscriptions", l.Subscriptions)}
	case !hasRoom:
		return 0, errNoMemory()
	case interval < l.IntervalMin || interval > l.IntervalMax:
		return 0, &Problem{Title: "Bad interval", Status: 422, Param: "interval_ms",
			Detail: fmt.Sprintf("interval_ms must be %d to %d", l.IntervalMin.Milliseconds(), l.IntervalMax.Milliseconds())}
	}
	return interval, nil
}

// bucket lets a client send at a mean rate with bursts of twice that.
type bucket struct {
	tokens float64
	at     time.Time
}

func (b *bucket) take(now time.Time, perSecond int) bool {
	full := 2 * float64(perSecond)
	if b.at.IsZero() {
		b.tokens = full
	} else {
		b.tokens = min(full, b.tokens+now.Sub(b.at).Seconds()*float64(perSecond))
	}
	b.at = now
	if b.tokens < 1 {
		return false
	}
	b.tokens--
	return true
}
