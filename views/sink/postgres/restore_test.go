package postgres

import (
	"context"
	"testing"
	"time"

	"weir/internal/dev/testkit/kafkatest"
	"weir/internal/dev/testkit/sinktest"
	"weir/topology"
)

func TestRowsOfALostHistoryAreReplaced(t *testing.T) {
	d, x := Database{URL: kafkatest.Postgres(t), Schema: "public"}, sinktest.New(t)
	db, placed := open(t, d.URL), time.Date(2025, 1, 20, 0, 0, 0, 0, time.UTC)
	const all = "SELECT order_id FROM orders"
	x.Write(topology.TableOrders, 0, "kept", sinktest.Order("ann", placed, 100))
	first, stop := context.WithCancel(t.Context())
	s, ended := newSink(t, x, d), make(chan error, 1)
	go func() { ended <- s.Run(first) }()
	awaitRows(t, db, all, "kept")
	awaitRows(t, db, "SELECT left(proof, 3) FROM weir_positions WHERE next_offset > 0", "r 0")
	stop()
	if err := <-ended; err != nil {
		t.Fatal(err)
	}

	// As if the sink had read another order at that offset, a moment earlier.
	if _, err := db.Exec(t.Context(), `UPDATE orders SET order_id = 'lost';
		UPDATE weir_positions SET proof = 'r 0 1 0 1' WHERE next_offset > 0`); err != nil {
		t.Fatal(err)
	}
	runSink(t, x, d)
	awaitRows(t, db, all, "kept")
}
