package broker

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// refused builds an error response for a request that can't be handled right now, so that the client retries. For
// request types without such a response it returns an error, which closes the connection and also causes a retry.
func refused(req kmsg.Request, why error) (kmsg.Response, error) {
	message, busy := why.Error(), kerr.CoordinatorLoadInProgress.Code
	switch req := req.(type) {
	case *kmsg.ProduceRequest:
		if req.Version < 4 { // such clients don't know the storage error, so Kafka sends them this one
			return refusedRecords(req, kerr.NotLeaderForPartition.Code)
		}
		return refusedRecords(req, kerr.KafkaStorageError.Code)
	case *kmsg.EndTxnRequest:
		resp := req.ResponseKind().(*kmsg.EndTxnResponse)
		resp.ErrorCode = kerr.CoordinatorNotAvailable.Code
		return resp, nil
	case *kmsg.InitProducerIDRequest:
		resp := req.ResponseKind().(*kmsg.InitProducerIDResponse)
		resp.ErrorCode = kerr.CoordinatorNotAvailable.Code
		return resp, nil
	case *kmsg.OffsetCommitRequest:
		resp := req.ResponseKind().(*kmsg.OffsetCommitResponse)
		for _, t := range req.Topics {
			topic := kmsg.OffsetCommitResponseTopic{Topic: t.Topic, TopicID: t.TopicID}
			for _, p := range t.Partitions {
				topic.Partitions = append(topic.Partitions,
					kmsg.OffsetCommitResponseTopicPartition{Partition: p.Partition, ErrorCode: busy})
			}
			resp.Topics = append(resp.Topics, topic)
		}
		return resp, nil
	case *kmsg.TxnOffsetCommitRequest:
		resp := req.ResponseKind().(*kmsg.TxnOffsetCommitResponse)
		for _, t := range req.Topics {
			topic := kmsg.TxnOffsetCommitResponseTopic{Topic: t.Topic, TopicID: t.TopicID}
			for _, p := range t.Partitions {
				topic.Partitions = append(topic.Partitions,
					kmsg.TxnOffsetCommitResponseTopicPartition{Partition: p.Partition, ErrorCode: busy})
			}
			resp.Topics = append(resp.Topics, topic)
		}
		return resp, nil
	case *kmsg.CreateTopicsRequest:
		resp := req.ResponseKind().(*kmsg.CreateTopicsResponse)
		for _, t := range req.Topics {
			topic := kmsg.NewCreateTopicsResponseTopic()
			topic.Topic, topic.ErrorCode, topic.ErrorMessage = t.Topic, kerr.KafkaStorageError.Code, &message
			resp.Topics = append(resp.Topics, topic)
		}
		return resp, nil
	case *kmsg.CreatePartitionsRequest:
		resp := req.ResponseKind().(*kmsg.CreatePartitionsResponse)
		for _, t := range req.Topics {
			topic := kmsg.NewCreatePartitionsResponseTopic()
			topic.Topic, topic.ErrorCode, topic.ErrorMessage = t.Topic, kerr.KafkaStorageError.Code, &message
			resp.Topics = append(resp.Topics, topic)
		}
		return resp, nil
	}
	return nil, why
}

// refusedRecords builds a produce response with the error code for every partition.
func refusedRecords(req *kmsg.ProduceRequest, code int16) (kmsg.Response, error) {
	if req.Acks == 0 { // the client doesn't expect a response
		return nil, kerr.ErrorForCode(code)
	}
	resp := req.ResponseKind().(*kmsg.ProduceResponse)
	for _, t := range req.Topics {
		topic := kmsg.NewProduceResponseTopic()
		topic.Topic, topic.TopicID = t.Topic, t.TopicID
		for _, p := range t.Partitions {
			partition := kmsg.NewProduceResponseTopicPartition()
			partition.Partition, partition.ErrorCode, partition.BaseOffset = p.Partition, code, -1
			topic.Partitions = append(topic.Partitions, partition)
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp, nil
}
