{{- $m := dict "root" . "component" "monitoring" }}
{{- if .Values.monitoring.serviceMonitor }}
{{- if and .Values.access.signIn (not .Values.access.secret) }}
{{- fail "monitoring.serviceMonitor needs access.secret, because /metrics needs a token" }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "weir.meta" $m | nindent 2 }}
  {{- with .Values.monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  jobLabel: app.kubernetes.io/name # the alert rules look for the job weir
  selector:
    matchLabels: {app.kubernetes.io/name: weir, app.kubernetes.io/instance: {{ .Release.Name }}}
  endpoints:
    - port: http
      path: /metrics
      interval: 15s
      {{- with .Values.access.secret }}
      authorization: {credentials: {name: {{ . }}, key: prometheus}}
      {{- end }}
{{- end }}
{{- if .Values.monitoring.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "weir.meta" $m | nindent 2 }}
  {{- with .Values.monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  {{- .Files.Get "files/weir-rules.yml" | fromYaml | toYaml | nindent 2 }}
{{- end }}
{{- if .Values.monitoring.dashboards }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "weir.meta" $m | nindent 2 }}
    grafana_dashboard: "1"
data:
  {{- (.Files.Glob "files/dashboards/*.json").AsConfig | nindent 2 }}
{{- end }}
