package configs

import (
	"time"

	"weir/processors/aliases"
	"weir/processors/orders"
)

// Outcomes holds the settings for deciding whether an order is fraud or good.
type Outcomes struct {
	Maturity    time.Duration `yaml:"maturity"` // 0: estimated
	LearnWeekly bool          `yaml:"learn_weekly"`
}

// OrderSettings returns the orders group's settings, for both live processing and backtests.
func (c *Config) OrderSettings() orders.Settings {
	s := orders.DefaultSettings()
	s.Retention, s.MaySendLess = c.Orders.Retention, true
	if zone := c.Shop.Settings().Zone; zone != time.UTC {
		s.Zone = zone
	}
	return s
}

// AliasSettings returns the aliases group's settings. Aliases expire together with the order's row, so the waiting time
// is capped at the order retention period.
func (c *Config) AliasSettings() aliases.Settings {
	return aliases.Settings{Events: int64(c.Aliases.WaitingEvents), Bytes: int64(c.Aliases.WaitingBytes),
		Wait: min(c.Aliases.WaitingTime, c.Orders.Retention), Retention: c.Orders.Retention}
}
