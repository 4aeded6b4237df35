package client

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kadm"
)

// Standby is in the join metadata of a group member that keeps standby copies of other members' tables.
const Standby = "standby"

const (
	addressKey = "address"
	formatKey  = "format"
)

// format numbers what this version sends to other instances. Raise it if an older one can't read something new.
const format = 8

// JoinMetadata returns what an instance publishes about itself when it joins a group, in the form of a URL query. The
// address is where it answers view servers, and may be empty.
func JoinMetadata(isStandby bool, address string) (metadata []byte) {
	if isStandby {
		metadata = []byte(Standby) // earlier versions recognize it only without a value
	}
	if address != "" {
		metadata = append(metadata, "&"+addressKey+"="+url.QueryEscape(address)...)
	}
	return fmt.Appendf(metadata, "&%s=%d", formatKey, format)
}

// HasOlderMember reports whether a group has a member of an earlier format, as it does during a rolling upgrade.
func HasOlderMember(ctx context.Context, adm *kadm.Client, group string) (bool, error) {
	described, err := adm.DescribeGroups(ctx, group)
	if err != nil {
		return false, err
	}
	isOlder := func(m kadm.DescribedGroupMember) bool {
		own, _ := strconv.Atoi(joinMetadataOf(&m).Get(formatKey)) // the first versions name none
		return own < format
	}
	return slices.ContainsFunc(described[group].Members, isOlder), described[group].Err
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
