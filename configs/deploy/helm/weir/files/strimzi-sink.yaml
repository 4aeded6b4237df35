---
# weir sink
apiVersion: kafka.strimzi.io/v1
kind: KafkaUser
metadata:
  name: "weir-sink"
  labels:
    strimzi.io/cluster: "kafka"
spec:
  authentication:
    type: scram-sha-512
  authorization:
    type: simple
    acls:
      - resource: {type: topic, name: "weir-alerts-table", patternType: literal}
        operations: [Read, DescribeConfigs]
      - resource: {type: topic, name: "weir-archive", patternType: literal}
        operations: [Read, DescribeConfigs]
      - resource: {type: topic, name: "weir-assessments", patternType: literal}
        operations: [Read, DescribeConfigs]
      - resource: {type: topic, name: "weir-audit", patternType: literal}
        operations: [Write]
      - resource: {type: topic, name: "weir-metric-book", patternType: literal}
        operations: [Read]
      - resource: {type: topic, name: "weir-metrics-table", patternType: literal}
        operations: [Read, DescribeConfigs]
      - resource: {type: topic, name: "weir-orders-table", patternType: literal}
        operations: [Read, DescribeConfigs]
      - resource: {type: group, name: "weir-clickhouse", patternType: literal}
        operations: [Read]
