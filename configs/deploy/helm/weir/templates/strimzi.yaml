{{- /* Strimzi deletes topics and brokers with their resources, so Helm must keep these. */}}
{{- $keep := dict "helm.sh/resource-policy" "keep" }}
{{- $login := ternary "tls" "scram-sha-512" (eq .Values.kafka.login "TLS") }}
{{- if .Values.strimzi.createCluster }}
---
apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata:
  name: {{ .Values.strimzi.cluster }}
  namespace: {{ .Release.Namespace }}
  annotations: {{ toYaml $keep | nindent 4 }}
spec:
  kafka:
    {{- with .Values.strimzi.version }}
    version: {{ . }}
    {{- end }}
    listeners:
      - name: tls
        port: 9093
        type: internal
        tls: true
        authentication: {type: {{ $login }}}
    authorization: {type: simple}
    config:
      auto.create.topics.enable: false
      default.replication.factor: 3
      min.insync.replicas: 2
      offsets.topic.replication.factor: 3
      transaction.state.log.replication.factor: 3
      transaction.state.log.min.isr: 2
  entityOperator: {topicOperator: {}, userOperator: {}}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata:
  name: {{ .Values.strimzi.cluster }}-brokers
  namespace: {{ .Release.Namespace }}
  labels: {strimzi.io/cluster: {{ .Values.strimzi.cluster }}}
  annotations: {{ toYaml $keep | nindent 4 }}
spec:
  replicas: 3
  roles: [controller, broker]
  storage:
    type: jbod
    volumes: [{id: 0, type: persistent-claim, size: {{ .Values.strimzi.storage }}, deleteClaim: false, kraftMetadata: shared}]
{{- end }}
{{- if .Values.strimzi.topicsAndUsers }}
{{- $sources := or .Values.strimzi.sourceTopics .Values.strimzi.createCluster }}
{{- $resources := .Files.Get "files/strimzi.yaml" }}
{{- if or .Values.sink.enabled (.Values.clickhouse).url }}
{{- $resources = print $resources (.Files.Get "files/strimzi-sink.yaml") }}
{{- end }}
{{- range splitList "---\n" (.Values.strimzi.resources | default $resources) }}
{{- with fromYaml . }}
{{- if or $sources (ne (dig "labels" "app.kubernetes.io/component" "" .metadata) "source") }}
{{- $_ := set .metadata "labels" (dict "strimzi.io/cluster" $.Values.strimzi.cluster) }}
{{- $_ := set .metadata "namespace" $.Release.Namespace }}
{{- if eq .kind "KafkaUser" }}
{{- $_ := set .spec "authentication" (merge (dict "type" $login) (.spec.authentication | default dict)) }}
{{- else }}
{{- $_ := set .metadata "annotations" (merge (dict) $keep (.metadata.annotations | default dict)) }}
{{- end }}
---
{{ toYaml . }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
