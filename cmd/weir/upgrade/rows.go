package upgrade

import (
	"context"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/cmd/weir/doctor"
	"weir/internal/domain/table"
	"weir/processors/entities"
	"weir/topology"
	"weir/topology/client"
	"weir/topology/logic"
)

// sampled is how many records are read from each end of a partition.
const sampled = 500

// formats has a row decoder for each table. A decoder returns the size of the fields that this version doesn't know.
var formats = map[string]func(row []byte) (unknown int, err error){
	topology.TableOrders: func(row []byte) (int, error) {
		var o table.Order
		err := o.UnmarshalVT(row)
		return len(o.ProtoReflect().GetUnknown()), err
	},
	topology.TableMetrics: func(row []byte) (int, error) {
		var c table.Cell
		err := c.UnmarshalVT(row)
		return len(c.ProtoReflect().GetUnknown()), err
	},
	topology.TableAlerts: func(row []byte) (int, error) {
		var c table.Case
		err := c.UnmarshalVT(row)
		return len(c.ProtoReflect().GetUnknown()), err
	},
	topology.TableEntities: func(row []byte) (int, error) {
		_, err := entities.Newest(row, 1)
		return 0, err
	},
}

// rowSample summarizes the sampled rows of a table.
type rowSample struct {
	rows, newer int
	broken      string // describes the first unreadable row
}

// Rows checks that this version can decode a table's oldest and newest rows on the cluster.
func Rows(ctx context.Context, kafka client.Config, adm *kadm.Client, names topology.Names, name string) doctor.Check {
	topic, f := names.In(name), rowSample{}
	if formats[name] == nil {
		return doctor.Check{Name: topic, Level: doctor.Unknown, Finding: "this version has no check for these rows",
			Remedy: "look for changes to this table in the release notes"}
	}
	starts, ends, err := client.Bounds(ctx, adm, topic)
	if client.TopicGone(err) {
		return doctor.Check{Name: topic, Level: doctor.OK, Finding: "doesn't exist yet, so there are no rows to read"}
	} else if err != nil {
		return doctor.Check{Name: topic, Level: doctor.Unknown, Finding: err.Error(),
			Remedy: "run weir doctor for details"}
	}
	newest, err := client.NewestSpans(topic, starts, ends, sampled)
	oldest := map[int32]client.Span{}
	for p, s := range newest {
		if start, _ := starts.Lookup(topic, p); start.Offset < s.From {
			oldest[p] = client.Span{From: start.Offset, To: min(start.Offset+sampled, s.From)}
		}
	}
	for _, todo := range []map[int32]client.Span{oldest, newest} {
		if err == nil && len(todo) > 0 {
			err = client.ReadSpans(ctx, kafka, topic, todo, func(records []*kgo.Record) error {
				f.add(formats[name], records)
				return nil
			}, func(int32, int64) {})
		}
	}
	if err != nil {
		remedy := "run this as the Kafka user of weir process"
		if ctx.Err() != nil {
			remedy = "run this again once the brokers respond"
		}
		return doctor.Check{Name: topic, Level: doctor.Unknown, Finding: client.Diagnose(kafka, err).Error(),
			Remedy: remedy}
	}
	return f.check(topic)
}

func (f *rowSample) add(decode func([]byte) (int, error), records []*kgo.Record) {
	for _, r := range records {
		if r.Value == nil || logic.IsReserved(string(r.Key)) {
			continue
		}
		f.rows++
		unknown, err := decode(r.Value)
		if unknown > 0 {
			f.newer++
		}
		if err != nil && f.broken == "" {
			f.broken = fmt.Sprintf("offset %d of partition %d: %v", r.Offset, r.Partition, err)
		}
	}
}

func (f *rowSample) check(topic string) doctor.Check {
	switch {
	case f.broken != "":
		return doctor.Check{Name: topic, Level: doctor.Problem, Finding: "this version can't read a row: " + f.broken,
			Remedy: "keep the version that wrote it"}
	case f.newer > 0:
		return doctor.Check{Name: topic, Level: doctor.Warning,
			Finding: fmt.Sprintf("%d of %d sampled rows have fields that this version doesn't know", f.newer, f.rows),
			Remedy:  "a newer version wrote them; this one keeps the fields, but doesn't use them"}
	}
	return doctor.Check{Name: topic, Level: doctor.OK,
		Finding: fmt.Sprintf("this version can read all %d sampled rows", f.rows)}
}

// Book returns the check result for the current rules or metrics, given the definitions that this version can't
// compile.
func Book(name string, revision int64, left []string, err error) doctor.Check {
	switch {
	case err != nil:
		return doctor.Check{Name: name, Level: doctor.Problem, Finding: err.Error(), Remedy: "fix this first"}
	case len(left) > 0:
		return doctor.Check{Name: name, Level: doctor.Problem,
			Finding: fmt.Sprintf("this version can't compile %s", strings.Join(left, ", ")),
			Remedy:  "fix them before upgrading, or they will be skipped"}
	case revision == 0:
		return doctor.Check{Name: name, Level: doctor.OK,
			Finding: "never changed, so this version's definitions will apply"}
	}
	return doctor.Check{Name: name, Level: doctor.OK, Finding: fmt.Sprintf("revision %d compiles", revision)}
}
