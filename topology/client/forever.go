package client

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

// Forever is the TopicSpec.Retention of a topic whose records Kafka must not delete, neither by age nor by size.
const Forever = -time.Millisecond

// KeepForever removes an existing topic's limits of age and size. If that fails, it also returns the age at which Kafka
// deletes the topic's records, or 0 if that isn't known.
func KeepForever(ctx context.Context, adm *kadm.Client, topic string) (limit time.Duration, err error) {
	configs, denied, err := TopicConfigs(ctx, adm, topic)
	if err != nil {
		return 0, err
	}
	if denied {
		return 0, fmt.Errorf("can't read the settings of %s; grant DescribeConfigs", topic)
	}
	info := TopicInfo{Name: topic}
	info.fill(configs, nil, nil)
	if info.Retention < 0 && info.RetentionBytes <= 0 {
		return 0, nil
	}

	altered, err := adm.AlterTopicConfigs(ctx, []kadm.AlterConfig{
		{Name: "retention.ms", Value: new("-1")}, {Name: "retention.bytes", Value: new("-1")}}, topic)
	if err == nil && len(altered) > 0 {
		err = WithReason(altered[0].Err, altered[0].ErrMessage)
	}
	if err != nil {
		return max(info.Retention, 0), fmt.Errorf("remove the retention limits of %s: %w; run: kafka-configs.sh --alter "+
			"--topic %[1]s --add-config retention.ms=-1,retention.bytes=-1", topic, err)
	}
	return 0, nil
}
