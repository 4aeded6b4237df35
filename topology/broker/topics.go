package broker

import (
	"cmp"
	"context"
	"regexp"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	maxTopicName = 249 // as in Kafka
	// maxPartitions limits all topics together, because each partition takes memory, a folder and open files. It also
	// keeps the name of a folder within maxFileName, which has room for the longest topic name and five digits.
	maxPartitions = 10_000
)

var topicCharacters = regexp.MustCompile(`^[a-zA-Z0-9._-]+$`)

// checkTopicName applies Kafka's rules for the names of topics.
func checkTopicName(name string) *refusal {
	if len(name) <= maxTopicName && name != "." && name != ".." && topicCharacters.MatchString(name) {
		return nil
	}
	return refuse(kerr.InvalidTopicException, `invalid topic name %.60q: use 1 to %d ASCII letters, digits, dots, `+
		`underscores or hyphens, and neither "." nor ".."`, name, maxTopicName)
}

// reviewCreateTopics refuses the topics with an invalid name, number of partitions or setting.
func reviewCreateTopics(r *kmsg.CreateTopicsRequest) amendment {
	var valid []kmsg.CreateTopicsRequestTopic
	var refused []kmsg.CreateTopicsResponseTopic
	for _, t := range r.Topics {
		why := cmp.Or(checkTopicName(t.Topic), checkPartitions(t.NumPartitions))
		for _, c := range t.Configs {
			why = cmp.Or(why, checkConfig(kmsg.ConfigResourceTypeTopic, c.Name, c.Value))
		}
		if why == nil {
			valid = append(valid, t)
		} else {
			refused = append(refused, refusedTopic(t.Topic, why))
		}
	}

	r.Topics = valid
	return rewriting(r, func(resp *kmsg.CreateTopicsResponse) {
		for _, t := range resp.Topics {
			for i := range t.Configs { // kfake gives them no source, on which the Java client fails
				t.Configs[i].Source = int8(kmsg.ConfigSourceDynamicTopicConfig)
			}
		}
		resp.Topics = append(resp.Topics, refused...)
	})
}

func refusedTopic(name string, why *refusal) kmsg.CreateTopicsResponseTopic {
	t := kmsg.NewCreateTopicsResponseTopic()
	t.Topic, t.ErrorCode, t.ErrorMessage = name, why.code, why.message
	return t
}

// checkPartitions refuses a negative count, which kfake would take for the default.
func checkPartitions(count int32) *refusal {
	if count >= -1 {
		return nil
	}
	return refuse(kerr.InvalidPartitions, "invalid partition count %d: use at least 1, or -1 for the default", count)
}

// unknownTopicCode corrects the error for a topic that doesn't exist. Clients wait for an unknown topic to appear, but
// give up on an invalid one. A topic with an invalid name that an earlier version has created stays usable.
func unknownTopicCode(name string, code int16) int16 {
	if code == kerr.UnknownTopicOrPartition.Code && checkTopicName(name) != nil {
		return kerr.InvalidTopicException.Code
	}
	return code
}

// reviewMetadata reports invalid names. The embedded broker never creates a topic because a client asks about it.
func reviewMetadata(r *kmsg.MetadataRequest) amendment {
	isInvalid := func(t kmsg.MetadataRequestTopic) bool { return t.Topic != nil && checkTopicName(*t.Topic) != nil }
	if !slices.ContainsFunc(r.Topics, isInvalid) {
		return amendment{}
	}
	return editing(r, func(resp *kmsg.MetadataResponse) {
		for i := range resp.Topics {
			t := &resp.Topics[i]
			if t.ErrorCode == kerr.UnknownTopicOrPartition.Code {
				t.Topic = cmp.Or(t.Topic, new("")) // kfake omits an empty name
				t.ErrorCode = unknownTopicCode(*t.Topic, t.ErrorCode)
			}
		}
	})
}

// correctDescribedTopics reports invalid names, and replaces null lists with empty ones. The protocol allows null, but
// Kafka never sends it, and its Java client fails on it.
func correctDescribedTopics(resp *kmsg.DescribeTopicPartitionsResponse) {
	for i := range resp.Topics {
		t := &resp.Topics[i]
		t.ErrorCode = unknownTopicCode(*t.Topic, t.ErrorCode)
		for j := range t.Partitions {
			t.Partitions[j].EligibleLeaderReplicas = []int32{}
			t.Partitions[j].LastKnownELR = []int32{}
		}
	}
}

// limitPartitions refuses a request that would take the broker beyond maxPartitions. Unlike a review, a handler sees
// one request at a time, so concurrent requests can't exceed the limit together.
func limitPartitions(h *handlers, defaultPartitions int) {
	topics := private(h.state("data"), "tps")
	check := func(wanted map[string]int) (why *refusal, err error) {
		var total, added int
		err = h.onLoop(context.Background(), func() {
			for _, partitions := range topics.Seq2() {
				total += partitions.Len()
			}
			for name, n := range wanted {
				if existing := lookup(topics, name); existing.IsValid() {
					n -= existing.Len()
				}
				added += max(n, 0)
			}
		})
		if added > 0 && total+added > maxPartitions {
			why = refuse(kerr.PolicyViolation, "the embedded broker has %d partitions, and %d more would exceed its "+
				"limit of %d; use fewer partitions, or delete other topics", total, added, maxPartitions)
		}
		return why, err
	}

	h.add(kmsg.CreateTopics, func(req kmsg.Request) (kmsg.Response, error) {
		r, wanted := req.(*kmsg.CreateTopicsRequest), map[string]int{}
		var invalid *refusal
		for _, t := range r.Topics {
			wanted[t.Topic] = max(int(t.NumPartitions), len(t.ReplicaAssignment))
			if wanted[t.Topic] == 0 {
				wanted[t.Topic] = defaultPartitions
			}
			invalid = cmp.Or(invalid, checkTopicName(t.Topic)) // requests from this process bypass the review
		}
		why, err := check(wanted)
		why = cmp.Or(invalid, why)
		if why == nil {
			return nil, err
		}
		resp := r.ResponseKind().(*kmsg.CreateTopicsResponse)
		for _, t := range r.Topics {
			resp.Topics = append(resp.Topics, refusedTopic(t.Topic, why))
		}
		return resp, nil
	})
	h.add(kmsg.CreatePartitions, func(req kmsg.Request) (kmsg.Response, error) {
		r, wanted := req.(*kmsg.CreatePartitionsRequest), map[string]int{}
		for _, t := range r.Topics {
			wanted[t.Topic] = int(t.Count)
		}
		why, err := check(wanted)
		if why == nil {
			return nil, err
		}
		resp := r.ResponseKind().(*kmsg.CreatePartitionsResponse)
		for _, t := range r.Topics {
			resp.Topics = append(resp.Topics,
				kmsg.CreatePartitionsResponseTopic{Topic: t.Topic, ErrorCode: why.code, ErrorMessage: why.message})
		}
		return resp, nil
	})
}
