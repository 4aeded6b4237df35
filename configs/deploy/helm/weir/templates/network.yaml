{{- if .Values.networkPolicy.enabled }}
{{- $components := list "process" "serve" }}
{{- if .Values.sink.enabled }}{{ $components = append $components "sink" }}{{ end }}
{{- if (.Values.clickhouse).url }}{{ $components = append $components "clickhouse-sink" }}{{ end }}
{{- range $component := $components }}
{{- $c := dict "root" $ "component" $component }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "weir.meta" $c | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{ include "weir.labels" $c | nindent 6 }}
  policyTypes: [Ingress]
  {{- $from := $.Values.networkPolicy.metricsFrom | default list }}
  {{- if eq $component "serve" }}
  {{- $from = concat $from ($.Values.networkPolicy.from | default (list (dict "podSelector" dict))) }}
  {{- end }}
  {{- $answers := and (has $component (list "process" "serve")) $.Values.remoteTables.secret }}
  {{- if or $from $answers }}
  ingress:
    {{- with $from }}
    - ports: [{port: http}]
      from: {{ toYaml . | nindent 8 }}
    {{- end }}
    {{- if $answers }}
    - ports: [{port: tables}]
      from:
        - podSelector:
            matchLabels: {{ include "weir.labels" (dict "root" $ "component" "serve") | nindent 14 }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
