// Package capacity tells what an installation needs for a number of orders, from measured constants. It computes only.
//
//	constants.go   what was measured
//	plan.go        what follows for an installation
package capacity

// Measured on the machines of docs/performance.md. `weir bench --config all` measures those of CPU again, and prints
// them beside these.
const (
	// LiveMicros is the CPU per event of a live stream, in µs: processing and a view server, with W's metrics and rules.
	LiveMicros = 37.0
	// BacklogMicros and ShopMicros are the same in a backlog, with W's metrics and rules and with all built-in ones.
	BacklogMicros = 8.4
	ShopMicros    = 18.7

	// SourceBytes and OwnBytes are what an event takes in Kafka, compressed: in the source topics, and in weir's own.
	SourceBytes = 120
	OwnBytes    = 550
	// StoredBytes is what an order takes on disk with its entities and alerts, and in Kafka once that has compacted.
	StoredBytes = 2_600

	// InstanceMB is the memory of an instance that processes a backlog, and ServerMB that of a view server while it
	// copies its tables.
	InstanceMB = 1000
	ServerMB   = 450
)
