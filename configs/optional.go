package configs

import (
	"weir/topology"
	"weir/topology/client"
)

// OptionalTopics returns the topics that only some features need. Unlike those of TopicSpecs, no process stops if they
// are missing, or if its Kafka ACLs don't cover them.
func (c *Config) OptionalTopics() []client.TopicSpec {
	topics := []client.TopicSpec{
		c.IncidentsTopic(), c.IncidentEventsTopic(), c.BookTopic(topology.Monitors), c.BookTopic(topology.Panels),
		c.AssessmentsTopic(),
		c.ListsTopic(), c.BookTopic(topology.Settings), c.BookTopic(topology.Imports),
	}
	if c.Facts.Retention > 0 {
		topics = append(topics, c.ArchiveTopic())
	}
	if c.Verdicts.On() {
		topics = append(topics, c.HoldsTopic())
	}
	if c.NotifiesCases() {
		topics = append(topics, c.CasesTopic(), c.CaseEventsTopic())
	}
	if c.sendsDigests() {
		topics = append(topics, c.DigestsTopic())
	}
	if c.Outcomes.LearnWeekly {
		topics = append(topics, c.BookTopic(topology.Learning))
	}
	return topics
}

// IncidentsTopic returns the topic that stores incidents, decisions on them, and marks.
func (c *Config) IncidentsTopic() client.TopicSpec {
	return client.TopicSpec{Name: c.Names().In(topology.Incidents), Partitions: 1,
		Replication: int16(c.Topics.Replication), Cleanup: client.Compact}
}

// IncidentEventsTopic returns the topic that announces opened and resolved incidents.
func (c *Config) IncidentEventsTopic() client.TopicSpec {
	return client.TopicSpec{Name: c.Names().In(topology.IncidentEvents), Partitions: 1,
		Replication: int16(c.Topics.Replication), Cleanup: client.Delete, Retention: c.Topics.Retention}
}

// AssessmentsTopic returns the topic that records the answers to checkouts.
func (c *Config) AssessmentsTopic() client.TopicSpec {
	return client.TopicSpec{Name: c.Names().In(topology.Assessments), Partitions: int32(c.Topics.Partitions),
		Replication: int16(c.Topics.Replication), Cleanup: client.Compact + "," + client.Delete,
		Retention: c.Decide.Retention}
}
