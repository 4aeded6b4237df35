package broker

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The session timeouts that members may ask for.
const (
	minSession = time.Second
	maxSession = 30 * time.Minute // as in Kafka
)

// The joins type removes group members that died while joining. kfake starts a member's session timer when it answers
// the join request. If the connection is gone by then, no timer starts, so the member stays forever and is assigned
// partitions that are never read.
type joins struct {
	cl  *kgo.Client
	adm *kadm.Client
	log *slog.Logger
	ctx context.Context
	end context.CancelFunc

	mu      sync.Mutex
	waiting map[joiner]*join
}

// joiner identifies a joining member by its instance id, or by its member id if it has no instance id.
type joiner struct{ group, instance, member string }

type join struct {
	session time.Duration
	timer   *time.Timer
	settled bool // the group was stable at the last check, yet the member was silent
}

// watchJoins intercepts join requests, and the sync and heartbeat requests that show a member is alive.
func watchJoins(h *handlers, cl *kgo.Client, log *slog.Logger) *joins {
	j := &joins{cl: cl, adm: kadm.NewClient(cl), log: log, waiting: map[joiner]*join{}}
	j.ctx, j.end = context.WithCancel(context.Background())
	intercept := func(key kmsg.Key, f func(kmsg.Request)) {
		h.add(key, func(req kmsg.Request) (kmsg.Response, error) {
			j.mu.Lock()
			defer j.mu.Unlock()
			f(req)
			return nil, nil
		})
	}
	intercept(kmsg.JoinGroup, func(req kmsg.Request) {
		r := req.(*kmsg.JoinGroupRequest)
		m := joinerOf(r.Group, r.InstanceID, r.MemberID)
		j.stopWatching(m)
		if m.instance == "" && m.member == "" {
			return // this request only obtains a member id; the real join follows
		}
		w := &join{session: time.Duration(r.SessionTimeoutMillis) * time.Millisecond}
		if w.session < minSession || w.session > maxSession {
			return // kfake refuses it, and a timer of zero would never rest
		}
		w.timer = time.AfterFunc(w.session, func() { j.check(m, w) })
		j.waiting[m] = w
	})
	intercept(kmsg.SyncGroup, func(req kmsg.Request) {
		r := req.(*kmsg.SyncGroupRequest)
		j.stopWatching(joinerOf(r.Group, r.InstanceID, r.MemberID))
	})
	intercept(kmsg.Heartbeat, func(req kmsg.Request) {
		r := req.(*kmsg.HeartbeatRequest)
		j.stopWatching(joinerOf(r.Group, r.InstanceID, r.MemberID))
	})
	return j
}

func joinerOf(group string, instance *string, member string) joiner {
	if instance != nil {
		return joiner{group: group, instance: *instance}
	}
	return joiner{group: group, member: member}
}

// stopWatching stops watching a member. Any further request from the member shows that its join was answered, so its
// session timer is running. The caller must hold j.mu.
func (j *joins) stopWatching(m joiner) {
	if w := j.waiting[m]; w != nil {
		w.timer.Stop()
		delete(j.waiting, m)
	}
}

// check removes a member that has been silent for a whole session while its group was stable. Silence is normal as long
// as other members are still joining.
func (j *joins) check(m joiner, w *join) {
	ctx, cancel := context.WithTimeout(j.ctx, 10*time.Second)
	defer cancel()
	groups, err := j.adm.DescribeGroups(ctx, m.group)
	g := groups[m.group]
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.waiting[m] != w || j.ctx.Err() != nil {
		return
	}
	isAnswered := err == nil && (g.Err == nil || errors.Is(g.Err, kerr.GroupIDNotFound))
	if isAnswered && !slices.ContainsFunc(g.Members, m.is) {
		delete(j.waiting, m)
		return
	}
	w.timer.Reset(w.session) // also after removal, to confirm that it worked
	stable := err == nil && g.State == "Stable"
	if stable && w.settled {
		go j.remove(m)
	}
	w.settled = stable
}

func (m joiner) is(member kadm.DescribedGroupMember) bool {
	if m.instance != "" {
		return member.InstanceID != nil && *member.InstanceID == m.instance
	}
	return member.MemberID == m.member
}

// remove evicts the member from its group, which triggers a rebalance.
func (j *joins) remove(m joiner) {
	ctx, cancel := context.WithTimeout(j.ctx, 10*time.Second)
	defer cancel()
	req := kmsg.NewPtrLeaveGroupRequest()
	req.Group = m.group
	left := kmsg.NewLeaveGroupRequestMember()
	left.MemberID = m.member
	if m.instance != "" {
		left.InstanceID = &m.instance
	}
	req.Members = append(req.Members, left)
	if _, err := req.RequestWith(ctx, j.cl); err != nil {
		j.log.Warn("embedded broker: cannot remove a dead member from its group; retrying", "group", m.group,
			"member", m.instance+m.member, "error", err)
		return
	}
	j.log.Info("embedded broker: member died while joining; removed it from its group", "group", m.group,
		"member", m.instance+m.member)
}

// stop cancels all pending checks.
func (j *joins) stop() {
	j.end()
	j.mu.Lock()
	defer j.mu.Unlock()
	for m := range j.waiting {
		j.stopWatching(m)
	}
}
