package configs

import (
	"fmt"
	"strings"
	"time"

	"weir/topology"
	"weir/topology/client"
)

// Facts holds the settings for the history of orders beyond orders.retention.
type Facts struct {
	Retention     time.Duration `yaml:"retention"` // 0: no archive
	KeepCustomers bool          `yaml:"keep_customers"`
}

// ArchiveTopic returns the topic that stores expired orders. Few of its records are ever replaced, so without a time
// limit, Kafka would take years to remove those that were deleted or erased.
func (c *Config) ArchiveTopic() client.TopicSpec {
	return client.TopicSpec{Name: c.Names().In(topology.Archive), Partitions: int32(c.Topics.Partitions),
		Replication: int16(c.Topics.Replication), Cleanup: client.Compact, CompactWithin: 7 * 24 * time.Hour}
}

// LimitsByBrand returns shop.dispute_limits as shares from 0 to 1, by card brand in lower case.
func (s Shop) LimitsByBrand() map[string]float64 {
	limits, _ := parseDisputeLimits(s.DisputeLimits) // Load has checked them
	return limits
}

func parseDisputeLimits(list []string) (map[string]float64, error) {
	limits := map[string]float64{}
	for _, text := range list {
		brand, percent, _ := strings.Cut(text, "=")
		brand = strings.ToLower(strings.TrimSpace(brand))
		share, err := ParseShare(percent)
		if err != nil || brand == "" || share == 0 {
			return nil, fmt.Errorf("invalid limit %q (example: visa=0.9%%)", text)
		}
		if limits[brand] != 0 {
			return nil, fmt.Errorf("%s has two limits; remove one", brand)
		}
		limits[brand] = float64(share)
	}
	return limits, nil
}
