package doctor

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/processors/entities"
	"weir/topology"
	"weir/topology/client"
	"weir/topology/engine"
	"weir/topology/table"
	"weir/views/internal/unjudged"
)

const (
	// newestChanges is how much of each partition of the entities table is read. A partition that keeps skipping events
	// says so in each of those transactions.
	newestChanges = 10_000
	readWithin    = 20 * time.Second
)

// judging checks that fraud rules judge fresh events, given the checks of the groups.
func (c *Config) judging(ctx context.Context, adm *kadm.Client, lags kadm.DescribedGroupLags, groups []Check,
) (checks []Check) {
	const name = "fraud detection"
	if c.Rules == nil || len(versionsOf(lags)) == 0 { // the check of instances says that nothing is processed
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, readWithin)
	defer cancel()
	facts, err := c.readFacts(ctx, adm)
	if err != nil {
		return []Check{{name, Unknown, "cannot read the rules or the entities table: " + err.Error(),
			"fix the other problems first, or see unjudged in /v1/status"}}
	}
	for _, g := range topology.GroupNamed(topology.GroupAlerts).Path() {
		if group := c.Names.In(g.Name); len(lags[group].Members) == 0 {
			facts.Behind = "no instance runs the group " + group
		}
	}
	for _, check := range groups {
		group, isLag := strings.CutPrefix(check.Name, lagOf)
		if isLag && check.Level == Problem && group != c.Names.In(topology.GroupMetrics) {
			facts.Behind = "the group " + group + " is stopped or stuck"
		}
	}
	for _, w := range facts.Warnings() {
		level := Problem
		if w.Cause == unjudged.NoRules || w.Cause == unjudged.HotEntity {
			level = Warning
		}
		checks = append(checks, Check{name, level, w.Message, w.Fix})
	}
	if len(checks) == 0 {
		return []Check{{name, OK, "rules are live, and aren't skipping events", ""}}
	}
	return checks
}

func (c *Config) readFacts(ctx context.Context, adm *kadm.Client) (facts unjudged.Facts, err error) {
	topic := c.Names.In(topology.TableEntities)
	starts, ends, err := client.Bounds(ctx, adm, topic)
	if err != nil {
		return facts, err
	}
	spans, err := client.NewestSpans(topic, starts, ends, newestChanges)
	if err != nil {
		return facts, err
	}
	if facts.Rules, err = c.Rules(ctx); err != nil {
		return facts, err
	}
	watermarks, skips := map[int32]int64{}, map[int32]entities.Skips{}
	err = client.ReadSpans(ctx, c.Kafka, topic, spans, func(records []*kgo.Record) error {
		for _, r := range records {
			switch string(r.Key) {
			case entities.SkipsKey:
				skips[r.Partition] = entities.ParseSkips(r.Value)
			case engine.MarksKey:
				var marks table.Marks
				if err := marks.UnmarshalVT(r.Value); err != nil {
					return err
				}
				watermarks[r.Partition] = marks.WatermarkMs
			}
		}
		return nil
	}, func(int32, int64) {})
	if len(watermarks) > 0 {
		facts.Watermark = time.UnixMilli(slices.Max(slices.Collect(maps.Values(watermarks))))
	}
	facts.Now, facts.Skips = time.Now(), slices.Collect(maps.Values(skips))
	return facts, err
}

// deadLetters warns if records were refused recently. No rule has seen them.
func (c *Config) deadLetters(ctx context.Context, adm *kadm.Client) (checks []Check) {
	since := time.Now().Add(-unjudged.Recent).UnixMilli()
	found, _ := adm.ListOffsetsAfterMilli(ctx, since, c.Names.In(topology.DeadLetters)) // other checks report errors
	found.Each(func(o kadm.ListedOffset) {
		if o.Err == nil && o.Timestamp >= since {
			checks = []Check{{"dead letters", Warning, "there are new dead letters; rules don't see refused events",
				"run weir dead-letters list, fix the cause, and replay them"}}
		}
	})
	return checks
}
