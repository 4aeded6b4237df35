package logic

// Publisher is implemented by a Processor that writes its changed rows to topics of the user's.
type Publisher interface {
	// Publish is called after BeforeCommit, when nothing else will change a row.
	Publish(tx Ending) error
}

// Ending is this instance's open transaction, as a Publisher sees it.
type Ending interface {
	// Changes returns the partitions that this instance owns.
	Changes() []Changes
	// Publish sends a record to a topic, given its name in Kafka. A nil value is a tombstone. If Kafka doesn't take the
	// record, failed is called from another goroutine, and an atomic transaction is aborted and repeated.
	Publish(topic, key string, value []byte, failed func(error))
	// IsAtomic reports whether published records commit together with the rows. Otherwise, call Await after them.
	IsAtomic() bool
	// Await waits for Kafka's answers to the published records, and reports whether it took them all.
	Await() (areWritten bool, err error)
}

// Changes is a Partition that knows what the open transaction has done to it.
type Changes interface {
	Partition
	// Changed returns the keys of the rows that the transaction has written or deleted, without reserved ones.
	Changed() []string
	// Committed returns a row as it was before the transaction, or nil if it didn't exist.
	Committed(key string) ([]byte, error)
}
