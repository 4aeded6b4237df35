// Package bench measures weir from outside. It produces a workload, starts the weir binary in child processes, and
// reads their CPU time, memory, files and results. No group or view server runs in the measuring process.
//
// `make compare WHAT=…` runs one comparison. On W, backlog measures a backlog with and without a view server, and on
// Kafka Streams; floor compares one with a minimal program, Kafka Streams and Flink; rates sends 1,000 to 20,000 events
// per second, and draws bin/bench/rates.svg; live measures the delay from the producer to a websocket; outputs measures
// what it costs to write the windows to a topic, and their delay; and instances compares four instances with one. With
// the built-in rules, stream measures a shop's live stream, also with ClickHouse if WEIR_TEST_PYTHON or CLICKHOUSE_URL
// is set; fill starts a new view server on stored orders; year loads a history into `weir up`; checkouts sends
// checkouts beside orders, and card does so with one card; and ring compares a card tester's orders with unrelated
// ones.
//
//	command.go, options.go               `weir bench`: chooses a measurement, and derives its options
//	workload.go, shop.go, checkouts.go   the events: reference workload W, a realistic shop, and its checkouts
//	child.go, instances.go, profile.go   starting, watching and stopping child processes
//	status.go                            waiting until a child has counted all events
//	throughput.go, facts.go              a backlog, and checks of its results
//	floor.go, floor_run.go, duties.go,
//	velocity.go                          the floor: the least that a program must do for W
//	buffer_unix.go, buffer_other.go      a small socket buffer, for clients that stop reading
//	peer.go                              W on Kafka Streams and Flink
//	latency.go, minutes.go, alert.go     a live stream, from the producer to a websocket
//	outputs.go                           W's windows in a topic: their cost, their delay, and a check of their values
//	takeover.go                          pauses while partitions move
//	history.go                           a year of past orders into `weir up`
//	import.go                            a table of plain orders, imported through `weir up`
//	cases.go                             confirming thousands of cases in `weir up`, and undoing that
//	attack.go                            a card tester's ring against unrelated orders, and one more order in it
//	fleet.go, lookups.go                 order lookups on several view servers, during a rolling restart
//	clients.go, client.go, queries.go    many websockets and queries
//	board.go, board_home.go,
//	board_shop.go, board_viewer.go       a board of twelve panels, and Home: their delay, and what their viewers cost
//	decide.go                            answers to checkouts
//	answers.go                           the same in a shop with history, and beside other work
//	installation.go, usage.go            a running weir for a live stream, and what it uses
//	speed.go, speed_report.go,
//	peer_live.go                         scaling and delay in rounds, beside another version and Kafka Streams
//	scale.go, serving.go, stored.go      what history, a live stream and stored orders cost, beside another version
//	joining.go                           new view servers beside a running one
//	compare.go, compare_sizes.go         short comparisons of two binaries, one for each main cost
//	counts.go                            work that doesn't depend on the machine
//	goals.go                             the suite that measures every goal in one run
//	goals_backlog.go, goals_live.go,
//	goals_storage.go                     its measurements
//	goals_report.go, chart.go            its table and plot
package bench
