{{- if .Values.sink.enabled }}
{{- $s := dict "root" . "component" "sink" "login" .Values.sink }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "weir.meta" $s | nindent 2 }}
spec:
  replicas: {{ .Values.sink.replicas }} # one writes, the others wait to take over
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
          args: [sink, postgres, --listen, ":8080"]
          {{- include "weir.container" $s | nindent 10 }}
          {{- if .Values.access.secret }}
            - {name: WEIR_PROCESS_TOKENS_FILE, value: /run/secrets/access/tokens}
          {{- end }}
            - {name: WEIR_SINK_POSTGRES_URL, value: {{ .Values.sink.url | quote }}}
            {{- if .Values.sink.passwordSecret }}
            - {name: WEIR_SINK_POSTGRES_PASSWORD_FILE, value: /run/secrets/database/password}
            {{- end }}
          ports: [{name: http, containerPort: 8080}]
          {{- include "weir.probes" "/readyz" | nindent 10 }}
          resources: {{ toYaml .Values.sink.resources | nindent 12 }}
          volumeMounts:
            {{- if .Values.sink.passwordSecret }}
            - {name: database, mountPath: /run/secrets/database, readOnly: true}
            {{- end }}
            {{- if .Values.access.secret }}
            - {name: access, mountPath: /run/secrets/access, readOnly: true}
            {{- end }}
            {{- include "weir.mounts" . | nindent 12 }}
      volumes:
        {{- with .Values.sink.passwordSecret }}
        - name: database
          secret: {secretName: {{ . }}, items: [{key: password, path: password}]}
        {{- end }}
        {{- if .Values.access.secret }}
        {{- include "weir.access" . | nindent 8 }}
        {{- end }}
        {{- include "weir.volumes" $s | nindent 8 }}
---
{{ include "weir.headless" $s }}
{{- end }}
