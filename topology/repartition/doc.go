// Package repartition moves the rows of a group's table after its source topics have gained partitions. It implements
// `weir topics repartition`.
//
// A key's partition depends on the partition count, but Kafka neither moves existing records nor removes partitions. So
// each row whose key now belongs elsewhere is written to its new partition and deleted from the old one, in the same
// transaction.
//
//	plan.go   pure functions: the target count, each row's destination, and the table's checksum
//	move.go   reads and writes the table
//	fills.go  carries the state of metric backfills over to new partitions
//	undos.go  does the same for undone imports
//
// # Order of steps
//
//	grow sources ─► wait for members to leave ─► create forwarding topic ─► grow table ─► move rows
//	─► write marks ─► verify ─► grow forwarding topic
//
// The engine refuses to run the group while the sources, the table and the forwarding topic have different partition
// counts, and the forwarding topic grows last. So a half-moved table is never processed. If a run is killed, the next
// one finishes the job, because each row is always in exactly one partition.
package repartition
