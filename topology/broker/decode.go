package broker

import (
	"errors"
	"fmt"
	"math"
	"reflect"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Limits on the content of a request. The broker closes a connection that exceeds one, as Kafka does if it can't parse
// a request.
const (
	// maxPlainRequest is the size limit of requests without records. The decoder trusts the length of a list if each
	// entry could have one byte, so a damaged request can take a hundred times its size in memory.
	maxPlainRequest = 1 << 20
	maxEntries      = 50_000        // in all lists of a request together
	maxString       = math.MaxInt16 // kfake panics if a response has a longer one
	maxClientID     = 32_000        // also for instance ids: kfake builds member ids by appending to them
	maxRepeats      = 10            // how often a request may ask for the same description, which may be large
)

var errTooManyEntries = fmt.Errorf("it has more than %d entries; split it into several requests", maxEntries)

// sizeLimit returns the maximum size of a request. Those that may be large are checked by countEntries.
func sizeLimit(kind kmsg.Key) uint32 {
	if kind == kmsg.Produce || kind == kmsg.IncrementalAlterConfigs { // the latter carries the records of Replace
		return maxRequest
	}
	return maxPlainRequest
}

// decode parses a frame that has passed checkHead. It also returns the frame's header, with its size.
func (g *gate) decode(frame []byte) (req kmsg.Request, header []byte, err error) {
	r := kbin.Reader{Src: frame[4:]}
	kind := kmsg.Key(r.Int16())
	req = kind.Request()
	req.SetVersion(r.Int16())
	r.Int32() // the correlation id
	clientID := r.NullableString()
	if req.IsFlexible() {
		kmsg.SkipTags(&r)
	}
	if !r.Ok() {
		return nil, nil, errNotKafka
	}

	if len(frame) > smallRequest {
		g.decoding.Lock()
		defer g.decoding.Unlock()
	}
	err = countEntries(req, r)
	if err == nil {
		err = req.ReadFrom(r.Src)
	}
	if err == nil {
		entries := 0
		err = errors.Join(checkContent(reflect.ValueOf(req), &entries), checkClientIDs(clientID, req), checkRepeats(req))
	}
	if err != nil {
		return nil, nil, fmt.Errorf("invalid %s request: %w", kind.Name(), err)
	}
	return req, frame[:len(frame)-len(r.Src)], nil
}

// countEntries checks the lists of a request that may be large, without allocating them.
func countEntries(req kmsg.Request, body kbin.Reader) error {
	s := &skimmer{Reader: body, isFlexible: req.IsFlexible()}
	switch req.(type) {
	case *kmsg.ProduceRequest:
		if req.GetVersion() >= 3 {
			s.text() // transactional id
		}
		s.Span(6) // acks and timeout
		s.list(func() {
			if req.GetVersion() >= 13 {
				s.Uuid()
			} else {
				s.text()
			}
			s.list(func() {
				s.Int32() // partition
				s.bytes()
			})
		})
	case *kmsg.IncrementalAlterConfigsRequest:
		s.list(func() {
			s.Int8() // resource type
			s.text()
			s.list(func() {
				s.text()
				s.Int8() // operation
				s.text()
			})
		})
		s.Bool() // validate only
	default:
		return nil
	}
	s.tags()
	if s.entries > maxEntries {
		return errTooManyEntries
	}
	return s.Complete()
}

// skimmer skips the fields of a request, and counts its entries and tags.
type skimmer struct {
	kbin.Reader
	isFlexible bool
	entries    int
}

func (s *skimmer) text() {
	if s.isFlexible {
		s.CompactNullableBytes()
	} else if n := s.Int16(); n > 0 {
		s.Span(int(n))
	}
}

func (s *skimmer) bytes() {
	if s.isFlexible {
		s.CompactNullableBytes()
	} else {
		s.NullableBytes()
	}
}

func (s *skimmer) list(skipEntry func()) {
	length := s.ArrayLen
	if s.isFlexible {
		length = s.CompactArrayLen
	}
	s.repeat(int(length()), func() {
		skipEntry()
		s.tags()
	})
}

func (s *skimmer) tags() {
	if s.isFlexible {
		s.repeat(int(s.Uvarint()), func() {
			s.Uvarint()
			s.Span(int(s.Uvarint()))
		})
	}
}

func (s *skimmer) repeat(n int, skip func()) {
	s.entries += max(n, 0)
	for ; n > 0 && s.entries <= maxEntries && s.Ok(); n-- {
		skip()
	}
}

// checkContent limits the strings, numbers and lists in a part of a request. It adds the lists' lengths to entries.
func checkContent(v reflect.Value, entries *int) error {
	switch v.Kind() {
	case reflect.String:
		if storedLength(v.String()) > maxString {
			return fmt.Errorf("it has a string of more than %d bytes", maxString)
		}
	case reflect.Float64:
		if math.IsNaN(v.Float()) || math.IsInf(v.Float(), 0) { // kfake couldn't store it as JSON
			return errors.New("it has a number that isn't finite")
		}
	case reflect.Pointer:
		return checkContent(v.Elem(), entries)
	case reflect.Struct:
		if err := countAcknowledged(v, entries); err != nil {
			return err
		}
		for i := range v.NumField() {
			if err := checkContent(v.Field(i), entries); err != nil {
				return err
			}
		}
	case reflect.Slice:
		if v.Type().Elem().Kind() == reflect.Uint8 {
			return nil
		}
		*entries += v.Len()
		if *entries > maxEntries {
			return errTooManyEntries
		}
		for i := range v.Len() {
			if err := checkContent(v.Index(i), entries); err != nil {
				return err
			}
		}
	}
	return nil
}

// countAcknowledged adds the offsets that a member of a share group acknowledges to entries. kfake visits each of them,
// while all other clients wait.
func countAcknowledged(v reflect.Value, entries *int) error {
	var first, last int64
	switch v.Type() {
	case reflect.TypeFor[kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch](),
		reflect.TypeFor[kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch]():
		first, last = v.FieldByName("FirstOffset").Int(), v.FieldByName("LastOffset").Int()
	default:
		return nil
	}
	if first < 0 || last < first || last == math.MaxInt64 {
		return fmt.Errorf("it acknowledges the invalid range of offsets %d to %d", first, last)
	}
	if last-first > int64(maxEntries-*entries) {
		return errTooManyEntries
	}
	*entries += int(last - first)
	return nil
}

// storedLength returns the length of a string after a restart. kfake stores strings as JSON, where each byte that isn't
// valid UTF-8 grows to three.
func storedLength(s string) int {
	if utf8.ValidString(s) {
		return len(s)
	}
	return len(string([]rune(s)))
}

// checkClientIDs limits the ids that kfake makes member ids from. It also refuses a transactional id that would be
// stored under another name, because its producer couldn't be fenced after a restart.
func checkClientIDs(clientID *string, req kmsg.Request) error {
	ids := []*string{clientID}
	switch r := req.(type) {
	case *kmsg.JoinGroupRequest:
		ids = append(ids, r.InstanceID)
	case *kmsg.ConsumerGroupHeartbeatRequest:
		ids = append(ids, r.InstanceID)
	}
	for _, id := range ids {
		if id != nil && storedLength(*id) > maxClientID {
			return fmt.Errorf("its client id or instance id has more than %d bytes", maxClientID)
		}
	}
	if !utf8.ValidString(transactionalID(req)) {
		return errors.New("its transactional id isn't valid UTF-8")
	}
	return nil
}

// checkRepeats refuses a request that asks for the same thing again and again. kfake would answer each time, so the
// response could be thousands of times larger than everything that the broker stores.
func checkRepeats(req kmsg.Request) error {
	var subjects []any
	addNames := func(names []string) {
		for _, name := range names {
			subjects = append(subjects, name)
		}
	}
	addPartitions := func(group, topic string, id [16]byte, partitions []int32) {
		for _, p := range partitions {
			subjects = append(subjects, [...]any{group, topic, id, p})
		}
	}
	switch r := req.(type) {
	case *kmsg.DescribeGroupsRequest:
		addNames(r.Groups)
	case *kmsg.ConsumerGroupDescribeRequest:
		addNames(r.Groups)
	case *kmsg.ShareGroupDescribeRequest:
		addNames(r.GroupIDs)
	case *kmsg.DescribeTransactionsRequest:
		addNames(r.TransactionalIDs)
	case *kmsg.DescribeConfigsRequest:
		for _, resource := range r.Resources {
			subjects = append(subjects, [...]any{resource.ResourceType, resource.ResourceName})
		}
	case *kmsg.OffsetFetchRequest:
		for _, t := range r.Topics {
			addPartitions(r.Group, t.Topic, [16]byte{}, t.Partitions)
		}
		for _, g := range r.Groups {
			subjects = append(subjects, g.Group)
			for _, t := range g.Topics {
				addPartitions(g.Group, t.Topic, t.TopicID, t.Partitions)
			}
		}
	}

	counts := map[any]int{}
	for _, subject := range subjects {
		counts[subject]++
		if counts[subject] > maxRepeats {
			return fmt.Errorf("it asks for the same description more than %d times", maxRepeats)
		}
	}
	return nil
}
