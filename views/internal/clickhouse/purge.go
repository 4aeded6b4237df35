package clickhouse

import (
	"context"
	"fmt"
	"math"
	"net/url"
	"time"
)

const (
	purgeSource  = math.MinInt32 // the version of this row of progress is when the last complete purge began
	purgeTimeout = 12 * time.Hour
)

// Purge removes replaced and deleted rows from the disks, unless the last purge began less than every ago. It keeps
// the deletion marks of the last grace, which must be well above writeTimeout, or a late insert could undo a deletion.
// It also drops the tables of other layouts that no sink has written to for that long.
func (db *DB) Purge(ctx context.Context, every, grace time.Duration) (didRun bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, purgeTimeout)
	defer cancel()
	var now, last int64
	err = db.Query(ctx, fmt.Sprintf("SELECT toInt64(now()), max(version) FROM %s WHERE source = %d",
		db.nameOf(&db.progress), purgeSource), nil, func(row []Value) error {
		now, last = row[0].Number, row[1].Number
		return nil
	})
	if err != nil || now-last < int64(every.Seconds()) {
		return false, err
	}
	before := now - int64(grace.Seconds())
	if err := db.dropUnused(ctx, before); err != nil {
		return false, err
	}
	for _, t := range []*table{&db.orders, &db.links, &db.ids} {
		name := db.qualify(db.localName(t)) + db.onCluster()
		// A mark may go only after it was merged with the rows that it deletes, so a merge that can't run must fail.
		for _, sql := range []string{"OPTIMIZE TABLE " + name + " FINAL",
			fmt.Sprintf("ALTER TABLE %s DELETE WHERE state = %d AND written < toDateTime(%d)", name, deleted, before)} {
			settings := url.Values{"optimize_throw_if_noop": {"1"}, "optimize_skip_merged_partitions": {"1"},
				"alter_sync": {"2"}, "mutations_sync": {"2"}, "distributed_ddl_task_timeout": {"-1"}}
			if err := db.run(ctx, sql, nil, settings, nil); err != nil {
				return false, err
			}
		}
	}
	return true, db.insert(ctx, &db.progress, buffer{}.int32(purgeSource).int64(now).text(""))
}

// dropUnused drops the tables of other layouts that were last used before a time, in Unix seconds.
func (db *DB) dropUnused(ctx context.Context, before int64) error {
	tables, usedAt, progress := map[string][]string{}, map[string]int64{}, map[string]string{}
	// The table of progress goes first, so that readers and writers don't trust the others meanwhile.
	err := db.Query(ctx, "SELECT name, toInt64(metadata_modification_time) FROM system.tables "+
		"WHERE database = {database:String} ORDER BY name DESC", Params{"database": db.database}, func(row []Value) error {
		if m := ownTable.FindStringSubmatch(row[0].String()); m != nil && m[2] != db.suffix {
			tables[m[2]], usedAt[m[2]] = append(tables[m[2]], m[0]), max(usedAt[m[2]], row[1].Number)
			if m[1] == db.progress.name {
				progress[m[2]] = m[0]
			}
		}
		return nil
	})
	for suffix, names := range tables {
		if err == nil && progress[suffix] != "" {
			err = db.Query(ctx, "SELECT toInt64(max(written)) FROM "+db.qualify(progress[suffix]), nil, func(row []Value) error {
				usedAt[suffix] = max(usedAt[suffix], row[0].Number)
				return nil
			})
		}
		for _, name := range names {
			if err == nil && usedAt[suffix] < before {
				err = db.run(ctx, "DROP TABLE IF EXISTS "+db.qualify(name)+db.onCluster()+" SYNC", nil,
					url.Values{"max_table_size_to_drop": {"0"}}, nil)
			}
		}
	}
	return err
}
