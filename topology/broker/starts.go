package broker

import (
	"log/slog"
	"path/filepath"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// startsFile stores each log's start offset after records are deleted. kfake saves it only on a clean stop, so after a
// kill, deleted records would reappear and an empty log would restart at offset 0.
const startsFile = "starts.json"

// keepStarts saves the new start offsets before kfake handles a DeleteRecords request. First it syncs whatever
// replaces the records: the copies of a compaction, or the commit of the group that has read them.
func keepStarts(h *handlers, j *journal, dir string, log *slog.Logger) {
	starts := &partitionFile[int64]{cluster: h.cluster, path: filepath.Join(dir, startsFile), values: byPartition[int64]{}}
	h.add(kmsg.DeleteRecords, func(req kmsg.Request) (kmsg.Response, error) {
		if err := j.checkpoint(); err != nil {
			return refused(req, err)
		}
		for _, t := range req.(*kmsg.DeleteRecordsRequest).Topics {
			topic := h.cluster.TopicInfo(t.Topic)
			if topic == nil {
				continue
			}
			at := map[int32]int64{}
			for _, p := range t.Partitions {
				info := h.cluster.PartitionInfo(t.Topic, p.Partition)
				if info == nil {
					continue
				}
				if p.Offset == -1 {
					p.Offset = info.HighWatermark
				}
				if p.Offset >= info.LogStartOffset && p.Offset <= info.HighWatermark { // kfake rejects other offsets
					at[p.Partition] = p.Offset
				}
			}
			if err := starts.set(topic.TopicID, at); err != nil { // delete anyway; it may free up a full disk
				log.Warn("embedded broker: cannot save log start offsets; deleted records may reappear if weir is killed",
					"topic", t.Topic, "error", err)
			}
		}
		return nil, nil
	})
}
