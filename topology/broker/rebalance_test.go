package broker

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// rawMember is a static group member that only sends what the test asks for.
type rawMember struct {
	c                  *contract
	instance, id       string
	generation         int32
	session, rebalance time.Duration
}

func (c *contract) member(instance string) *rawMember {
	return &rawMember{c: c, instance: instance, session: tooLong, rebalance: tooLong}
}

// send sends a request on a new connection. The returned function waits for the response.
func (c *contract) send(req kmsg.Request) func() kmsg.Response {
	cl, done := c.client(kgo.RequestTimeoutOverhead(tooLong)), make(chan error, 1)
	var resp kmsg.Response
	go func() {
		var err error
		resp, err = cl.Request(c.ctx, req)
		done <- err
	}()
	return func() kmsg.Response {
		if err := <-done; err != nil {
			c.Fatalf("%s: %v", kmsg.NameForKey(req.Key()), err)
		}
		return resp
	}
}

func (m *rawMember) join() (wait func() int16) {
	topics := kmsg.ConsumerMemberMetadata{Topics: []string{m.c.name}}
	answer := m.c.send(&kmsg.JoinGroupRequest{Group: m.c.name, InstanceID: &m.instance, MemberID: m.id,
		SessionTimeoutMillis: int32(m.session.Milliseconds()), RebalanceTimeoutMillis: int32(m.rebalance.Milliseconds()),
		ProtocolType: "consumer",
		Protocols:    []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: topics.AppendTo(nil)}}})
	return func() int16 {
		resp := answer().(*kmsg.JoinGroupResponse)
		m.id, m.generation = resp.MemberID, resp.Generation
		return resp.ErrorCode
	}
}

func (m *rawMember) sync() (wait func() int16) {
	answer := m.c.send(&kmsg.SyncGroupRequest{Group: m.c.name, InstanceID: &m.instance, MemberID: m.id,
		Generation: m.generation, ProtocolType: new("consumer"), Protocol: new("range")})
	return func() int16 { return answer().(*kmsg.SyncGroupResponse).ErrorCode }
}

// awaitAssignment is like sync, but returns once the embedded broker has the request. Kafka doesn't show that, and
// gives the same answers if the request arrives later.
func (m *rawMember) awaitAssignment() (wait func() int16) {
	if m.c.embedded == nil {
		return m.sync()
	}
	arrived := make(chan struct{}, 1)
	defer m.c.embedded.tidier.handlers.add(kmsg.SyncGroup, func(kmsg.Request) (kmsg.Response, error) {
		arrived <- struct{}{}
		return nil, nil
	})()
	wait = m.sync()
	m.c.await("the sync request", func() bool { return len(arrived) > 0 })
	return wait
}

func (m *rawMember) heartbeat() int16 {
	req := &kmsg.HeartbeatRequest{Group: m.c.name, InstanceID: &m.instance, MemberID: m.id, Generation: m.generation}
	return must(req.RequestWith(m.c.ctx, m.c.cl))(m.c.T).ErrorCode
}

func (m *rawMember) evict() {
	left := must(m.c.adm.LeaveGroup(m.c.ctx, kadm.LeaveGroup(m.c.name).InstanceIDs(m.instance)))(m.c.T)
	if err := left.Error(); err != nil {
		m.c.Fatal(err)
	}
}

func (c *contract) group() kadm.DescribedGroup {
	return must(c.adm.DescribeGroups(c.ctx, c.name))(c.T)[c.name]
}

func (c *contract) awaitRebalance() {
	c.Helper()
	c.await("a rebalance", func() bool { return c.group().State == "PreparingRebalance" })
}

// joinPair forms a group whose leader has yet to send the assignment.
func (c *contract) joinPair(leader, follower *rawMember) {
	c.expect("first join", leader.join()(), nil)
	joined := follower.join()
	c.awaitRebalance()
	c.expect("leader's join", leader.join()(), nil)
	c.expect("follower's join", joined(), nil)
}

func TestContractRebalanceEndsAfterAWaitingMemberRestarts(t *testing.T) {
	onBothBrokers(t, func(c *contract) {
		leader, follower := c.member("a"), c.member("b")
		c.joinPair(leader, follower)
		synced := follower.awaitAssignment()
		restarted := c.member("b").join()
		c.expect("replaced member's sync", synced(), kerr.FencedInstanceID)
		c.expect("leader's join", leader.join()(), nil)
		c.expect("restarted member's join", restarted(), nil)
		c.expect("replaced member's heartbeat", follower.heartbeat(), kerr.FencedInstanceID)
	})
}

func TestContractEvictedMembersAreAnswered(t *testing.T) {
	onBothBrokers(t, func(c *contract) {
		leader, follower, late := c.member("a"), c.member("b"), c.member("c")
		c.joinPair(leader, follower)
		synced := follower.awaitAssignment()
		follower.evict()
		if c.embedded != nil { // Kafka only promises to answer joins
			c.expect("evicted member's sync", synced(), kerr.UnknownMemberID)
		}
		c.expect("leader's join", leader.join()(), nil)
		joined := late.join()
		c.awaitRebalance()
		late.evict()
		c.expect("evicted member's join", joined(), kerr.UnknownMemberID)
		c.expect("leader's join", leader.join()(), nil)
		c.expect("evicted member's heartbeat", follower.heartbeat(), kerr.UnknownMemberID)
	})
}

func TestContractRetriedJoinsDoNotExtendARebalance(t *testing.T) {
	onBothBrokers(t, func(c *contract) {
		silent, eager := c.member("a"), c.member("b")
		silent.rebalance, eager.rebalance = 3*time.Second, 3*time.Second
		c.expect("join", silent.join()(), nil)
		c.expect("sync", silent.sync()(), nil)
		retries := time.NewTicker(time.Second / 2)
		defer retries.Stop()
		c.await("the next generation", func() bool {
			eager.join()
			<-retries.C
			code := silent.heartbeat()
			return code == kerr.UnknownMemberID.Code || code == kerr.IllegalGeneration.Code
		})
	})
}

func TestContractWaitingMemberOutlivesItsSession(t *testing.T) {
	onBothBrokers(t, func(c *contract) {
		leader, dead := c.member("a"), c.member("b")
		leader.session, dead.session = 6*time.Second, 7*time.Second // Kafka's default minimum is 6 s
		c.joinPair(leader, dead)
		c.expect("sync", leader.sync()(), nil)
		c.expect("join that waits for the dead member's session", leader.join()(), nil)
		if members := c.group().Members; len(members) != 1 || members[0].MemberID != leader.id {
			c.Errorf("members: %+v, want only %s", members, leader.id)
		}
	})
}

func TestContractNewGroupHasNoOffsets(t *testing.T) {
	onBothBrokers(t, func(c *contract) {
		if offsets := must(c.adm.FetchOffsets(c.ctx, c.name))(c.T); len(offsets) > 0 {
			c.Errorf("offsets: %v", offsets)
		}
	})
}
