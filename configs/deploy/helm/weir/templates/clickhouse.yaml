{{- if (.Values.clickhouse).url }}
{{- $s := dict "root" . "component" "clickhouse-sink" "login" .Values.clickhouse "values" "clickhouse" }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "weir.meta" $s | nindent 2 }}
spec:
  replicas: {{ .Values.clickhouse.replicas }} # they divide the partitions
  selector:
    matchLabels: {{ include "weir.labels" $s | nindent 6 }}
  template:
    metadata:
      labels: {{ include "weir.labels" $s | nindent 8 }}
      annotations:
        checksum/config: {{ toYaml .Values.config | sha256sum }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- include "weir.pod" $s | nindent 6 }}
      terminationGracePeriodSeconds: 30
      containers:
        - name: weir
          args: [sink, clickhouse, --listen, ":8080"]
          {{- include "weir.container" $s | nindent 10 }}
          {{- if .Values.access.secret }}
            - {name: WEIR_PROCESS_TOKENS_FILE, value: /run/secrets/access/tokens}
          {{- end }}
          {{- include "weir.clickhouseEnv" .Values.clickhouse | nindent 12 }}
          ports: [{name: http, containerPort: 8080}]
          {{- include "weir.probes" "/readyz" | nindent 10 }}
          resources: {{ toYaml .Values.clickhouse.resources | nindent 12 }}
          volumeMounts:
            {{- include "weir.clickhouseMounts" .Values.clickhouse | nindent 12 }}
            {{- if .Values.access.secret }}
            - {name: access, mountPath: /run/secrets/access, readOnly: true}
            {{- end }}
            {{- include "weir.mounts" . | nindent 12 }}
      volumes:
        {{- include "weir.clickhouseVolumes" .Values.clickhouse | nindent 8 }}
        {{- if .Values.access.secret }}
        {{- include "weir.access" . | nindent 8 }}
        {{- end }}
        {{- include "weir.volumes" $s | nindent 8 }}
---
{{ include "weir.headless" $s }}
{{- end }}
