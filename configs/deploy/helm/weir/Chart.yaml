apiVersion: v2
name: weir
description: Live metrics and fraud alerts from a shop's Kafka streams
type: application
version: 0.1.0
# The default image tag. This is the tag of `docker build -t weir`; the chart of a release has its version instead.
appVersion: latest
kubeVersion: ">=1.30.0-0"
