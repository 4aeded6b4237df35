// Package created lets a follower of a missing topic know when it is worth asking the embedded broker again.
package created

import "sync/atomic"

// Topics counts the requests to create topics that the brokers in this process have received, from any client.
var Topics atomic.Int64
