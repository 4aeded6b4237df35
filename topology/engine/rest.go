package engine

import "time"

// freeCommits is how many commits in a row a thrifty group makes without resting, after it has been idle.
const freeCommits = 15

// restCredit lets a thrifty group skip its rests while events are rare. It is a token bucket: each commit takes a
// token, and each rest's worth of time adds one. A steady stream empties the bucket, and then commits once per rest.
type restCredit struct {
	fullAt time.Time // when the bucket will be full again
}

// spend takes a token for a commit. An empty bucket stays empty, so that commits which didn't rest, as in a backlog,
// don't delay later ones.
func (c *restCredit) spend(now time.Time, rest time.Duration) {
	missing := min(max(c.fullAt.Sub(now), 0)+rest, freeCommits*rest)
	c.fullAt = now.Add(missing)
}

// wait returns how long after the last commit the next token is available.
func (c *restCredit) wait(lastCommit time.Time, rest time.Duration) time.Duration {
	return min(max(c.fullAt.Sub(lastCommit), 0)-(freeCommits-1)*rest, rest)
}
