package clickhouse

import (
	"context"
	"fmt"
)

// Owner names the installation that has the given changelog of orders in a Kafka cluster.
func Owner(changelog, cluster string) string {
	return fmt.Sprintf("topic %s in Kafka cluster %s", changelog, cluster)
}

// CheckOwner returns an error if the database has the tables of another installation, or is otherwise unsuitable.
func (db *DB) CheckOwner(ctx context.Context, owner string) error {
	_, err := db.check(ctx, owner)
	return err
}
