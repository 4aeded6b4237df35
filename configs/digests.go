package configs

import (
	"weir/topology"
	"weir/topology/client"
	"weir/views/webhook"
)

func (c *Config) sendsDigests() bool { return len(webhook.Digests(c.Webhooks)) > 0 }

// DigestsTopic returns the topic with the newest daily and weekly digest.
func (c *Config) DigestsTopic() client.TopicSpec { return c.BookTopic(topology.Digests) }
