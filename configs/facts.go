package configs

import (
	"fmt"
	"strings"
	"time"
)

// Facts holds the settings for the history of orders beyond orders.retention.
type Facts struct {
	Retention     time.Duration `yaml:"retention"` // 0: no archive
	KeepCustomers bool          `yaml:"keep_customers"`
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
