package broker

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Kafka refuses the invalid parts of a request and carries out the rest, but a handler can only answer a whole request.
// So the gate removes those parts before kfake sees the request, and adds their errors to kfake's response.

// amendment is the result of a review. Its zero value leaves the request and the response alone.
type amendment struct {
	isRewritten bool          // the request was changed, and must be encoded again
	response    kmsg.Response // empty, and of the request's version
	edit        func()        // corrects the response once it is decoded
}

// editing returns an amendment that corrects the response to a request.
func editing[R kmsg.Response](req kmsg.Request, edit func(R)) amendment {
	resp := req.ResponseKind().(R)
	return amendment{response: resp, edit: func() { edit(resp) }}
}

// rewriting is like editing, for a request that was changed.
func rewriting[R kmsg.Response](req kmsg.Request, edit func(R)) amendment {
	a := editing(req, edit)
	a.isRewritten = true
	return a
}

// apply returns the corrected frame of a response.
func (a amendment) apply(frame []byte) ([]byte, error) {
	if a.edit == nil {
		return frame, nil
	}
	r := kbin.Reader{Src: frame[8:]} // after the size and the correlation id
	if a.response.Key() == kmsg.ApiVersions.Int16() {
		// Its header never has tags.
		if code := r; code.Int16() != 0 {
			return frame, nil // a refusal may have another version than the request
		}
	} else if a.response.IsFlexible() {
		kmsg.SkipTags(&r)
	}
	if err := a.response.ReadFrom(r.Src); err != nil {
		return nil, fmt.Errorf("decode the response to %s: %w", kmsg.NameForKey(a.response.Key()), err)
	}
	a.edit()
	header := frame[:len(frame)-len(r.Src)]
	return withSize(a.response.AppendTo(slices.Clone(header))), nil
}

// refusal is the error for one part of a request.
type refusal struct {
	code    int16
	message *string
}

// refuse returns a refusal. The message may quote the request, so it is cut to a length that every response can carry.
func refuse(why *kerr.Error, format string, args ...any) *refusal {
	return &refusal{why.Code, new(fmt.Sprintf("%.500s", fmt.Sprintf(format, args...)))}
}

// review removes the parts of a request that Kafka would refuse, and returns what its response needs.
func (g *gate) review(req kmsg.Request) amendment {
	switch r := req.(type) {
	case *kmsg.ProduceRequest:
		return g.reviewProduce(r)
	case *kmsg.ApiVersionsRequest:
		if g.logins != nil {
			return editing(r, offerEveryHandshake)
		}
	case *kmsg.CreateTopicsRequest:
		return reviewCreateTopics(r)
	case *kmsg.MetadataRequest:
		return reviewMetadata(r)
	case *kmsg.DescribeTopicPartitionsRequest:
		return editing(r, correctDescribedTopics)
	case *kmsg.DescribeConfigsRequest:
		return editing(r, correctDescribedConfigs)
	case *kmsg.AlterConfigsRequest:
		return reviewAlterConfigs(r)
	case *kmsg.IncrementalAlterConfigsRequest:
		return g.reviewIncrementalConfigs(r)
	}
	return amendment{}
}
