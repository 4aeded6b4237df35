package configs

import (
	"slices"

	"weir/topology"
	"weir/topology/client"
	"weir/views/webhook"
)

// NotifiesCases reports whether any webhook receiver takes cases.
func (c *Config) NotifiesCases() bool {
	return slices.ContainsFunc(c.Webhooks, func(r webhook.Receiver) bool { return r.CasesGroup() != "" })
}

// CasesTopic returns the topic that stores what has been announced about each case.
func (c *Config) CasesTopic() client.TopicSpec { return c.BookTopic(topology.Cases) }

// CaseEventsTopic returns the topic that announces opened, reopened, merged and decided cases.
func (c *Config) CaseEventsTopic() client.TopicSpec {
	spec := c.IncidentEventsTopic()
	spec.Name = c.Names().In(topology.CaseEvents)
	return spec
}
