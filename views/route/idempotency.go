package route

import (
	"sync"

	"github.com/cespare/xxhash/v2"
	"github.com/danielgtaylor/huma/v2"
)

// IdempotencyKey is the header of writes that a client may repeat without knowing whether they were done.
type IdempotencyKey struct {
	Key string `header:"Idempotency-Key" maxLength:"128" doc:"a unique string; a retry with the same key returns the first response without repeating the change. The server remembers the last 1,000 keys until it restarts"`
}

// maxReplies bounds the answers that are kept for repetitions.
const maxReplies = 1_000

// replies are the answers to writes, by operation and key.
type replies struct {
	mu    sync.Mutex
	known map[string]*reply
	order []string // oldest first
}

type reply struct {
	request uint64 // hash of what was asked for
	answer  any    // nil: it is being done
}

// Once does a write for the first request with its key, and gives later ones its answer. One that failed is forgotten:
// it may be repeated. Without a key it is done each time.
func Once[T any](s *Server, operation, key, request string, do func() (*T, error)) (answer *T, err error) {
	if key == "" {
		return do()
	}
	r, id, sum := &s.replies, operation+"\x00"+key, xxhash.Sum64String(request)
	r.mu.Lock()
	if known := r.known[id]; known != nil {
		defer r.mu.Unlock()
		switch answer, _ := known.answer.(*T); {
		case known.request != sum:
			return nil, WrongField("header.Idempotency-Key",
				"already used for a different request; use a new key for each request", key)
		case answer == nil:
			return nil, huma.Error409Conflict("a request with this Idempotency-Key is still in progress; retry in a moment")
		default:
			return answer, nil
		}
	}
	if r.known == nil {
		r.known = map[string]*reply{}
	}
	mine := &reply{request: sum}
	r.known[id] = mine
	r.order = append(r.order, id)
	if len(r.order) > maxReplies {
		delete(r.known, r.order[0])
		r.order = r.order[1:]
	}
	r.mu.Unlock()

	defer func() { // also after a panic
		r.mu.Lock()
		defer r.mu.Unlock()
		if answer == nil {
			delete(r.known, id)
		} else {
			mine.answer = answer
		}
	}()
	if answer, err = do(); err != nil {
		return nil, err
	}
	return answer, nil
}
