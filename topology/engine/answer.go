package engine

import (
	"cmp"
	"fmt"
	"strings"

	"weir/topology/remote"
)

// Limits of one answer. A group can't commit while its rows are being copied into one.
const (
	maxAnswerRows  = 10_000
	maxAnswerBytes = 2 << 20
)

// Answer reads committed rows for a view server in another process, from a partition that this instance owns or keeps
// a standby copy of. It refuses if the caller has already seen newer rows, so a standby that lags, or a frozen instance
// that has lost the partition, never gives an outdated answer.
func (l *Lent) Answer(q remote.Query) remote.Answer {
	s := l.readable(topicPartition{q.Table, q.Partition})
	if s == nil {
		return remote.Answer{Refusal: "it doesn't have the partition, or is still restoring it"}
	}
	a, err := s.answer(q)
	if err != nil {
		return remote.Answer{Refusal: err.Error()}
	}
	return a
}

func (s *Store) answer(q remote.Query) (a remote.Answer, err error) {
	if q.Origin != s.origin {
		return a, fmt.Errorf("its table is from %q instead of %q", s.origin, q.Origin)
	}
	needed := q.Offset
	if s.isStandby {
		needed = max(needed, q.Since)
	}
	if a.Offset = s.committedOffset(); a.Offset < needed {
		return a, fmt.Errorf("its table is at offset %d, and has to reach %d", a.Offset, needed)
	}
	if q.Limit <= 0 {
		row, err := s.committedRow(q.Key)
		if row != nil {
			a.Rows = []remote.Row{{Key: q.Key, Value: row}}
		}
		return a, cmp.Or(err, s.db.failed())
	}
	rows, err := s.snapshot()
	if err != nil {
		return a, err
	}
	defer rows.release()
	isCut := q.Limit > maxAnswerRows
	q.Limit = min(q.Limit, maxAnswerRows)
	a.Rows, a.More, err = rows.page(q, maxAnswerBytes)
	a.More = a.More || isCut && len(a.Rows) == q.Limit
	a.Proof = s.committedProof()
	return a, err
}

// committedProof returns the proof of the committed rows as text, or "" if there is none.
func (s *Store) committedProof() string {
	s.reading.row.RLock()
	proof := s.proof
	s.reading.row.RUnlock()
	if proof.Offset() < 0 { // the instance has only read the changelog
		proof, _ = storedProof(s.db.DB) // a database that fails has no proof
	}
	text, _ := proof.MarshalText() // it never fails
	return string(text)
}

// originName returns the cluster and topic ids in a table's identity, without the layout of its local database.
func originName(identity []byte) string {
	_, name, _ := strings.Cut(string(identity), " ")
	return name
}

// committedOffset returns the changelog offset that the committed rows reach.
func (s *Store) committedOffset() int64 {
	s.reading.row.RLock()
	defer s.reading.row.RUnlock()
	return s.offset
}
