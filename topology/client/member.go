package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"weir/internal/lib/retry"
)

// Standby is in the join metadata of a group member that keeps standby copies of other members' tables.
const Standby = "standby"

const (
	addressKey = "address"
	formatKey  = "format"
)

// Format numbers what this version sends to other instances. Raise it if an older one can't read something new.
const Format = 8

// JoinMetadata returns what an instance publishes about itself when it joins a group, in the form of a URL query. The
// address is where it answers view servers, and may be empty.
func JoinMetadata(isStandby bool, address string) (metadata []byte) {
	if isStandby {
		metadata = []byte(Standby) // earlier versions recognize it only without a value
	}
	if address != "" {
		metadata = append(metadata, "&"+addressKey+"="+url.QueryEscape(address)...)
	}
	return fmt.Appendf(metadata, "&%s=%d", formatKey, Format)
}

// OlderMembers returns the instances in a group that have an earlier format, as during a rolling upgrade. Kafka omits
// the members' metadata while a group rebalances, so it then waits.
func OlderMembers(ctx context.Context, adm *kadm.Client, group string) (instances []string, _ error) {
	for pauses := retry.Doubling(50*time.Millisecond, time.Second); ; {
		described, err := adm.DescribeGroups(ctx, group)
		g := described[group]
		if err = cmp.Or(err, g.Err); err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
			return nil, err
		}

		if g.State == "Stable" || len(g.Members) == 0 {
			for _, m := range g.Members {
				if own, _ := strconv.Atoi(joinMetadataOf(&m).Get(formatKey)); own < Format { // 66e49f6 names none
					instances = append(instances, InstanceOf(&m))
				}
			}
			return instances, nil
		}
		if !retry.Pause(ctx, pauses.NextBackOff()) {
			return nil, fmt.Errorf("the group %s is still rebalancing: %w", group, ctx.Err())
		}
	}
}

// IsStandby reports whether a group member keeps standby copies of other members' tables.
func IsStandby(m *kadm.DescribedGroupMember) bool { return joinMetadataOf(m).Has(Standby) }

// AddressOf returns the host:port at which a group member answers view servers, or "" if it doesn't.
func AddressOf(m *kadm.DescribedGroupMember) string { return joinMetadataOf(m).Get(addressKey) }

func joinMetadataOf(m *kadm.DescribedGroupMember) url.Values {
	joined, ok := m.Join.AsConsumer()
	if !ok {
		return nil
	}
	values, _ := url.ParseQuery(string(joined.UserData)) // other members have the Kafka client's binary data here
	return values
}
