package broker

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// numberRange holds the values that a setting allows.
type numberRange struct{ min, max int64 }

var (
	// topicNumbers are the numeric settings that kfake or the tidier act on, with Kafka's ranges. Clients may store any
	// other setting, which has no effect.
	topicNumbers = map[string]numberRange{
		"delete.retention.ms": {0, math.MaxInt64},
		"max.message.bytes":   {0, math.MaxInt32},
		"min.insync.replicas": {1, math.MaxInt32},
		"retention.bytes":     {math.MinInt64, math.MaxInt64},
		"retention.ms":        {-1, math.MaxInt64},
		"segment.bytes":       {1 << 20, math.MaxInt32},
		"segment.ms":          {1, math.MaxInt64},
	}
	// brokerNumbers are the only broker settings that clients may change. kfake would accept any value for any setting,
	// and keep it after a restart, although some make it panic or refuse weir's own requests.
	brokerNumbers = map[string]numberRange{
		"message.max.bytes": {1048588, math.MaxInt32}, // weir's own batches need the default
		compactStateConfig:  {1, math.MaxInt64},
	}
)

const cleanupPolicy = "cleanup.policy"

// checkConfig refuses a setting that a resource can't have. A nil value resets the setting.
func checkConfig(resource kmsg.ConfigResourceType, name string, value *string) *refusal {
	var allowed numberRange
	var isNumber bool
	switch resource {
	case kmsg.ConfigResourceTypeBroker:
		allowed, isNumber = brokerNumbers[name]
		if !isNumber {
			return refuse(kerr.InvalidRequest, "%.60q can't be changed on the embedded broker; "+
				"use a topic's settings, or weir's up.retention and up.retention_bytes", name)
		}
	case kmsg.ConfigResourceTypeTopic:
		if strings.HasPrefix(name, "kfake.") {
			return refuse(kerr.InvalidConfig, "unknown topic setting %.60q", name)
		}
		if name == cleanupPolicy && value != nil {
			return checkPolicy(*value)
		}
		allowed, isNumber = topicNumbers[name]
	}
	if !isNumber || value == nil {
		return nil
	}
	if n, err := strconv.ParseInt(*value, 10, 64); err != nil || n < allowed.min || n > allowed.max {
		return refuse(kerr.InvalidConfig, "invalid value %.60q for %s: use a whole number from %d to %d",
			*value, name, allowed.min, allowed.max)
	}
	return nil
}

func checkPolicy(list string) *refusal {
	for _, policy := range policiesIn(list) {
		if policy != "compact" && policy != "delete" {
			return refuse(kerr.InvalidConfig, "invalid cleanup policy %.60q: use compact, delete or both", list)
		}
	}
	return nil
}

func policiesIn(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ' ' })
}

// reviewAlterConfigs refuses invalid settings. This request replaces all settings of a resource, so it may not name the
// broker.
func reviewAlterConfigs(r *kmsg.AlterConfigsRequest) amendment {
	var valid []kmsg.AlterConfigsRequestResource
	var refused []kmsg.AlterConfigsResponseResource
	for _, resource := range r.Resources {
		var why *refusal
		if resource.ResourceType == kmsg.ConfigResourceTypeBroker {
			why = refuse(kerr.InvalidRequest, "the broker's settings can't be replaced; use IncrementalAlterConfigs")
		}
		for _, c := range resource.Configs {
			why = cmp.Or(why, checkConfig(resource.ResourceType, c.Name, c.Value))
		}
		if why == nil {
			valid = append(valid, resource)
			continue
		}
		refused = append(refused, kmsg.AlterConfigsResponseResource{ResourceType: resource.ResourceType,
			ResourceName: resource.ResourceName, ErrorCode: why.code, ErrorMessage: why.message})
	}
	r.Resources = valid
	return rewriting(r, func(resp *kmsg.AlterConfigsResponse) { resp.Resources = append(resp.Resources, refused...) })
}

// reviewIncrementalConfigs refuses invalid settings.
func (g *gate) reviewIncrementalConfigs(r *kmsg.IncrementalAlterConfigsRequest) amendment {
	var valid []kmsg.IncrementalAlterConfigsRequestResource
	var refused []kmsg.IncrementalAlterConfigsResponseResource
	for _, resource := range r.Resources {
		var why *refusal
		for i := range resource.Configs {
			why = cmp.Or(why, g.reviewChange(resource, &resource.Configs[i]))
		}
		if why == nil {
			valid = append(valid, resource)
			continue
		}
		refused = append(refused, kmsg.IncrementalAlterConfigsResponseResource{ResourceType: resource.ResourceType,
			ResourceName: resource.ResourceName, ErrorCode: why.code, ErrorMessage: why.message})
	}
	r.Resources = valid
	return rewriting(r, func(resp *kmsg.IncrementalAlterConfigsResponse) {
		resp.Resources = append(resp.Resources, refused...)
	})
}

// reviewChange checks one change of a setting. It replaces an append with its result, because kfake would let a list
// grow until it no longer fits into a response.
func (g *gate) reviewChange(resource kmsg.IncrementalAlterConfigsRequestResource, change *setting) *refusal {
	switch change.Op {
	case kmsg.IncrementalAlterConfigOpDelete:
		return checkConfig(resource.ResourceType, change.Name, nil)
	case kmsg.IncrementalAlterConfigOpAppend:
		if resource.ResourceType != kmsg.ConfigResourceTypeTopic || change.Name != cleanupPolicy || change.Value == nil {
			return refuse(kerr.InvalidConfig, "can't append to %.60q; set its whole value instead", change.Name)
		}
		current := new("delete")
		if topic := g.cluster.TopicInfo(resource.ResourceName); topic != nil {
			current = cmp.Or(topic.Configs[cleanupPolicy], current)
		}
		policies := policiesIn(*current + "," + *change.Value)
		slices.Sort(policies)
		change.Op = kmsg.IncrementalAlterConfigOpSet
		change.Value = new(strings.Join(slices.Compact(policies), ","))
	}
	return checkConfig(resource.ResourceType, change.Name, change.Value)
}

// correctDescribedConfigs reports invalid names of topics.
func correctDescribedConfigs(resp *kmsg.DescribeConfigsResponse) {
	for i := range resp.Resources {
		resource := &resp.Resources[i]
		resource.ErrorCode = unknownTopicCode(resource.ResourceName, resource.ErrorCode)
	}
}
