package broker

import (
	"context"
	"encoding/binary"
	"maps"
	"math"
	"reflect"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// lastEpoch is the epoch after which a producer gets a new id. Every commit uses up an epoch (KIP-890), so a busy
	// producer gets there daily.
	lastEpoch = math.MaxInt16 - 1

	maxTimeoutMillis = 900_000 // kfake's transaction.max.timeout.ms
)

// The epochs type corrects how kfake starts, fences and times out transactional producers. Its fields belong to kfake's
// goroutine.
type epochs struct {
	byID, byName, open reflect.Value // kfake's producers: by id, by transactional id, and those in a transaction

	replaced map[string]producerEpoch       // by transactional id: the producer that the latest start fenced
	rolled   map[string]*kmsg.EndTxnRequest // by transactional id: the request that used up the last epoch

	// isEnding says whether kfake will end a transaction for the current EndTxn request. Later handlers may read it.
	isEnding bool
}

// watchEpochs must come before the handler that records commits, so that a refused commit leaves no record.
func watchEpochs(h *handlers, log *logger) *epochs {
	pids := h.state("pids")
	e := &epochs{
		byID: private(pids, "ids"), byName: private(pids, "byTxid"), open: private(pids, "txs"),
		replaced: map[string]producerEpoch{}, rolled: map[string]*kmsg.EndTxnRequest{},
	}
	log.beforeTimeout = e.beforeTimeout
	for key, check := range map[kmsg.Key]func(kmsg.Request) kmsg.Response{
		kmsg.InitProducerID: e.checkInit, kmsg.EndTxn: e.checkEnd,
	} {
		h.add(key, func(req kmsg.Request) (resp kmsg.Response, err error) {
			err = h.onLoop(context.Background(), func() { resp = check(req) })
			return resp, err
		})
	}
	h.prepare(kmsg.InitProducerID, e.beforeInit)
	h.prepare(kmsg.EndTxn, e.beforeEnd)
	h.cluster.Fault(kfake.Fault{
		Keys: []kmsg.Key{kmsg.Produce}, Count: -1, When: e.hasWrongEpoch, Err: kerr.InvalidProducerEpoch,
	}, kfake.Fault{
		Keys: []kmsg.Key{kmsg.Produce}, Count: -1, When: e.hasWrongID, Err: kerr.InvalidProducerIDMapping,
	})
	return e
}

func epochOf(producer reflect.Value) producerEpoch {
	return producerEpoch{producer.FieldByName("id").Int(), int16(producer.FieldByName("epoch").Int())}
}

// isReplaced reports whether another producer has taken over the transactional id. kfake treats such a producer like
// one whose transaction timed out: it hands it a valid epoch when it aborts or asks for one.
func (e *epochs) isReplaced(name string, id int64, epoch int16) bool {
	old, ok := e.replaced[name]
	return ok && id == old.producer && epoch <= old.epoch && lookup(e.byName, name).IsValid()
}

func (e *epochs) checkInit(req kmsg.Request) kmsg.Response {
	r := req.(*kmsg.InitProducerIDRequest)
	if r.TransactionalID == nil || !e.isReplaced(*r.TransactionalID, r.ProducerID, r.ProducerEpoch) {
		return nil
	}
	resp := r.ResponseKind().(*kmsg.InitProducerIDResponse)
	resp.ErrorCode = kerr.ProducerFenced.Code
	return resp
}

// beforeInit notes which producer a start fences, and applies the new timeout. kfake would keep the first one.
func (e *epochs) beforeInit(req kmsg.Request) {
	r := req.(*kmsg.InitProducerIDRequest)
	if r.TransactionalID == nil || r.TransactionTimeoutMillis <= 0 || r.TransactionTimeoutMillis > maxTimeoutMillis {
		return
	}
	name := *r.TransactionalID
	p := lookup(e.byName, name)
	if !p.IsValid() {
		r.ProducerID, r.ProducerEpoch = -1, -1 // a producer whose id has expired starts over; kfake would refuse it
		expired := func(name string) bool { return !lookup(e.byName, name).IsValid() }
		maps.DeleteFunc(e.replaced, func(name string, _ producerEpoch) bool { return expired(name) })
		maps.DeleteFunc(e.rolled, func(name string, _ *kmsg.EndTxnRequest) bool { return expired(name) })
		return
	}
	if current := epochOf(p); r.ProducerID < 0 {
		e.replaced[name] = current
	} else if r.ProducerID != current.producer || r.ProducerEpoch > current.epoch {
		return // kfake refuses it
	}
	private(p, "txTimeout").SetInt(int64(r.TransactionTimeoutMillis))
}

// checkEnd refuses fenced producers, and answers the retry of a request that used up the last epoch. kfake has
// forgotten the old id by then, and would report a committed transaction as failed.
func (e *epochs) checkEnd(req kmsg.Request) kmsg.Response {
	r := req.(*kmsg.EndTxnRequest)
	resp := r.ResponseKind().(*kmsg.EndTxnResponse)
	first, p := e.rolled[r.TransactionalID], lookup(e.byName, r.TransactionalID)
	e.isEnding = false
	switch {
	case e.isReplaced(r.TransactionalID, r.ProducerID, r.ProducerEpoch):
		resp.ErrorCode = kerr.ProducerFenced.Code
	case p.IsValid() && epochOf(p).producer == r.ProducerID:
		e.isEnding = epochOf(p).epoch == r.ProducerEpoch && p.FieldByName("inTx").Bool()
		return nil
	case first != nil && first.ProducerID == r.ProducerID && first.ProducerEpoch == r.ProducerEpoch &&
		first.Commit == r.Commit && p.IsValid() && epochOf(p).epoch == 0:
		resp.ProducerID, resp.ProducerEpoch = epochOf(p).producer, 0
	default:
		resp.ErrorCode = kerr.InvalidProducerIDMapping.Code
	}
	return resp
}

func (e *epochs) beforeEnd(req kmsg.Request) {
	r := req.(*kmsg.EndTxnRequest)
	if r.Version < 5 || r.ProducerEpoch < lastEpoch {
		return
	}
	p := lookup(e.byID, r.ProducerID)
	if p.IsValid() && epochOf(p).epoch == r.ProducerEpoch && (p.FieldByName("inTx").Bool() || !r.Commit) {
		e.rolled[r.TransactionalID] = r
	}
}

// hasWrongEpoch reports whether a produce request comes from a fenced producer. kfake opens a transaction before it
// checks that. The transaction would time out and fence the rightful producer.
func (e *epochs) hasWrongEpoch(req kmsg.Request) bool {
	p, epoch := e.writerOf(req.(*kmsg.ProduceRequest))
	return p.IsValid() && epochOf(p).epoch != epoch
}

// hasWrongID reports whether a produce request names a transactional id that isn't its producer's. If the producer has
// none, kfake would open a transaction that never ends, and readers would wait behind it.
func (e *epochs) hasWrongID(req kmsg.Request) bool {
	r := req.(*kmsg.ProduceRequest)
	p, _ := e.writerOf(r)
	return p.IsValid() && (*r.TransactionID == "" || p.FieldByName("txid").String() != *r.TransactionID)
}

// writerOf returns kfake's record of the producer of a transactional request, and the epoch that the request uses.
func (e *epochs) writerOf(r *kmsg.ProduceRequest) (producer reflect.Value, epoch int16) {
	if r.TransactionID == nil || len(r.Topics) == 0 || len(r.Topics[0].Partitions) == 0 {
		return reflect.Value{}, 0
	}
	batch := r.Topics[0].Partitions[0].Records // all batches of a request have the same producer
	if len(batch) < batchHeader {
		return reflect.Value{}, 0
	}
	id := int64(binary.BigEndian.Uint64(batch[producerIDFrom:]))
	return lookup(e.byID, id), int16(binary.BigEndian.Uint16(batch[producerIDFrom+8:]))
}

// beforeTimeout runs when kfake is about to abort a transaction that timed out, and reports whether it has tried
// before. At the last epoch, kfake replaces the producer, aborts the new one's transaction, and tries again forever.
// Giving the old producer an epoch back makes the second try succeed. It stays fenced, because its id is gone.
func (e *epochs) beforeTimeout() (repeated bool) {
	for _, key := range e.open.MapKeys() {
		if p := key.Elem(); !lookup(e.byID, epochOf(p).producer).IsValid() {
			private(p, "epoch").SetInt(int64(min(epochOf(p).epoch, lastEpoch-1)))
			repeated = true
		}
	}
	return repeated
}
