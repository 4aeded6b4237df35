package broker

import (
	"context"
	"reflect"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// refuseBadJoins keeps out the members for which kfake couldn't choose a protocol, because it would panic when the
// rebalance ends. It also keeps the two kinds of consumer groups apart, which share their state in kfake.
func refuseBadJoins(h *handlers) {
	groups := private(h.state("groups"), "gs")
	h.add(kmsg.JoinGroup, func(req kmsg.Request) (kmsg.Response, error) {
		r := req.(*kmsg.JoinGroupRequest)
		r.Protocols = distinctProtocols(r.Protocols)
		mayJoin := len(r.Protocols) > 0
		err := h.onLoop(context.Background(), func() { mayJoin = mayJoin && makeClassic(lookup(groups, r.Group)) })
		if mayJoin || err != nil {
			return nil, err
		}
		resp := r.ResponseKind().(*kmsg.JoinGroupResponse)
		resp.ErrorCode, resp.Generation = kerr.InconsistentGroupProtocol.Code, -1
		return resp, nil
	})
}

// distinctProtocols drops repeated protocols. kfake would count each of them as the vote of another member.
func distinctProtocols(all []kmsg.JoinGroupRequestProtocol) (distinct []kmsg.JoinGroupRequestProtocol) {
	seen := map[string]bool{}
	for _, p := range all {
		if !seen[p.Name] {
			seen[p.Name] = true
			distinct = append(distinct, p)
		}
	}
	return distinct
}

// makeClassic prepares a group for a member that uses JoinGroup, and reports whether that is possible. An empty group
// takes the kind of its next member, as on Kafka. In kfake, a consumer of the newer kind (KIP-848) changes it for good,
// and earlier members could then no longer commit offsets.
func makeClassic(group reflect.Value) bool {
	if !group.IsValid() {
		return true
	}
	if group.FieldByName("consumerMembers").Len() > 0 {
		return false
	}
	if group.FieldByName("members").Len()+group.FieldByName("pending").Len() == 0 {
		private(group, "protocolType").SetString("")
	}
	private(group, "typ").SetString("classic")
	return true
}

// groupStates are spelled as kfake spells them.
var groupStates = []string{"Empty", "Stable", "PreparingRebalance", "CompletingRebalance", "Reconciling", "Dead"}

// ignoreCaseOfFilters makes the filters of ListGroups match as on Kafka. The Java client asks for the type "Classic",
// which kfake calls "classic", so its tools would find no groups at all.
func ignoreCaseOfFilters(h *handlers) {
	h.prepare(kmsg.ListGroups, func(req kmsg.Request) {
		r := req.(*kmsg.ListGroupsRequest)
		for i, kind := range r.TypesFilter {
			r.TypesFilter[i] = strings.ToLower(kind)
		}
		for i, wanted := range r.StatesFilter {
			for _, state := range groupStates {
				if strings.EqualFold(state, wanted) {
					r.StatesFilter[i] = state
				}
			}
		}
	})
}
