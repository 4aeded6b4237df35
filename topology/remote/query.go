package remote

// Query asks for committed rows of one partition of a table. It is sent as a gob, so fields may be added but must keep
// their names and types.
type Query struct {
	Table     string
	Origin    string // identifies the cluster and the table's topic
	Partition int32

	// Offset is the changelog offset of the newest row that the caller has seen, or -1 if it has seen none. An instance
	// that hasn't reached it refuses the query.
	Offset int64
	// Since is the last changelog offset that the caller skipped when it started. A standby copy must have reached it.
	// The partition's owner has those rows, although it doesn't count the commit marker that follows them.
	Since int64

	// With a Limit, the query asks for the first rows with Key ≤ key < End. Otherwise it asks for the row of Key.
	Key      string
	End      string // "": no bound
	Limit    int
	KeysOnly bool
}

// Answer is an instance's response to a Query.
type Answer struct {
	Refusal string // why the instance can't answer; if set, all other fields are empty
	Rows    []Row  // sorted by key
	More    bool   // the rows were cut short, because they were too large or too many for one answer
	Offset  int64  // the rows include all changes up to this changelog offset
	Proof   string // of a page: a client.Proof of the instance's rows, as text; earlier versions send none
}

// Row is a row of a table.
type Row struct {
	Key   string
	Value []byte
}

const (
	path = "/v1/rows"

	maxRequestBytes  = 16 << 20
	maxResponseBytes = 256 << 20
)
