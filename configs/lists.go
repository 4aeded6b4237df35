package configs

import (
	"weir/topology"
	"weir/topology/client"
)

// ListsTopic returns the topic that stores the entries of lists.
func (c *Config) ListsTopic() client.TopicSpec {
	return client.TopicSpec{Name: c.Names().In(topology.Lists), Partitions: 1,
		Replication: int16(c.Topics.Replication), Cleanup: client.Compact}
}
