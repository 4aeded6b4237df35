package broker

import (
	"context"
	"reflect"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// repairEvery is well below the minimum session timeout of one second.
const repairEvery = 250 * time.Millisecond

// The rebalances type makes a rebalance end as it does on Kafka: as soon as all members have joined, or else after the
// rebalance timeout. Its fields belong to kfake's goroutine.
type rebalances struct {
	handlers *handlers
	groups   reflect.Value   // kfake's groups by name
	watched  map[string]bool // groups for which a repair is scheduled
}

func watchRebalances(h *handlers) {
	b := &rebalances{handlers: h, groups: private(h.state("groups"), "gs"), watched: map[string]bool{}}
	h.prepare(kmsg.JoinGroup, func(req kmsg.Request) {
		r := req.(*kmsg.JoinGroupRequest)
		if m, ok := b.member(r.Group, r.InstanceID, r.MemberID); ok {
			why := kerr.RebalanceInProgress
			if r.MemberID == "" {
				why = kerr.FencedInstanceID
			}
			if m.awaits(kmsg.SyncGroup) { // kfake would take it for a join that it has counted
				m.refuse(why)
			}
			m.keepAlive()
		}
		b.watch(r.Group)
	})
	h.prepare(kmsg.SyncGroup, func(req kmsg.Request) {
		r := req.(*kmsg.SyncGroupRequest)
		if m, ok := b.member(r.Group, r.InstanceID, r.MemberID); ok {
			m.keepAlive()
		}
		b.watch(r.Group)
	})
	h.prepare(kmsg.LeaveGroup, func(req kmsg.Request) {
		r := req.(*kmsg.LeaveGroupRequest)
		leaving := r.Members
		if r.Version < 3 {
			leaving = []kmsg.LeaveGroupRequestMember{{MemberID: r.MemberID}}
		}
		for _, l := range leaving {
			if m, ok := b.member(r.Group, l.InstanceID, l.MemberID); ok {
				m.refuse(kerr.UnknownMemberID) // kfake would never answer it
			}
		}
		b.watch(r.Group)
	})
}

// watch repairs a group now, and then repeatedly while members wait, because kfake's timers change it too.
func (b *rebalances) watch(group string) {
	b.repair(group)
	if !b.watched[group] {
		b.watched[group] = true
		b.repairLater(group)
	}
}

func (b *rebalances) repairLater(group string) {
	time.AfterFunc(repairEvery, func() {
		_ = b.handlers.onLoop(context.Background(), func() { // fails only if the broker is closed
			if b.repair(group) {
				b.repairLater(group)
			} else {
				delete(b.watched, group)
			}
		})
	})
}

// repair corrects kfake's bookkeeping of a rebalance, and reports whether any member waits for an answer.
func (b *rebalances) repair(group string) (waiting bool) {
	g := lookup(b.groups, group)
	if !g.IsValid() {
		return false
	}
	var joined int64
	for each := private(g, "members").MapRange(); each.Next(); {
		m := groupMember{each.Value().Elem()}
		if m.awaits(kmsg.JoinGroup) {
			joined++
		}
		if m.request() != nil { // it can't send heartbeats while it waits, but kfake expects them
			m.keepAlive()
			waiting = true
		}
	}
	// kfake's count is too low after it has removed a member that waited for its assignment.
	private(g, "nJoining").SetInt(joined)
	// kfake restarts the timeout at every join, so retries could postpone it forever. Without the handle, it can't stop
	// the first timer, which does nothing if its rebalance is over.
	private(g, "tRebalance").SetZero()
	return waiting
}

// member finds a member by its id or, if that is empty, by its instance id.
func (b *rebalances) member(group string, instance *string, id string) (groupMember, bool) {
	g := lookup(b.groups, group)
	if !g.IsValid() {
		return groupMember{}, false
	}
	if id == "" && instance != nil {
		id = private(g, "staticMembers").Interface().(map[string]string)[*instance]
	}
	m := lookup(private(g, "members"), id)
	return groupMember{m}, m.IsValid()
}

// groupMember is kfake's record of a member.
type groupMember struct{ fields reflect.Value }

// request returns the member's unanswered join or sync request, or nil.
func (m groupMember) request() kmsg.Request {
	waiting := private(m.fields, "waitingReply")
	if waiting.IsNil() {
		return nil
	}
	return private(waiting.Elem(), "kreq").Interface().(kmsg.Request)
}

func (m groupMember) awaits(key kmsg.Key) bool {
	req := m.request()
	return req != nil && req.Key() == key.Int16()
}

// keepAlive restarts the member's session timer, if it is running.
func (m groupMember) keepAlive() {
	if timer := private(m.fields, "t").Interface().(*time.Timer); timer != nil && timer.Stop() {
		join := private(m.fields, "join").Interface().(*kmsg.JoinGroupRequest)
		timer.Reset(time.Duration(join.SessionTimeoutMillis) * time.Millisecond)
	}
}

// refuse answers the member's unanswered request, if there is one, with an error.
func (m groupMember) refuse(why *kerr.Error) {
	req := m.request()
	if req == nil {
		return
	}
	resp := req.ResponseKind()
	switch resp := resp.(type) {
	case *kmsg.JoinGroupResponse:
		resp.ErrorCode = why.Code
	case *kmsg.SyncGroupResponse:
		resp.ErrorCode = why.Code
	}
	waiting := private(m.fields, "waitingReply")
	replies := private(private(waiting.Elem(), "cc").Elem(), "respCh")
	reply := reflect.New(replies.Type().Elem()).Elem()
	private(reply, "kresp").Set(reflect.ValueOf(resp))
	private(reply, "corr").Set(private(waiting.Elem(), "corr"))
	replies.TrySend(reply) // there is room, because a connection has one open request at most
	waiting.SetZero()
}
