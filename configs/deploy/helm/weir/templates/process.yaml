{{- $p := dict "root" . "component" "process" "login" .Values.process }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "weir.meta" $p | nindent 2 }}
spec:
  serviceName: {{ .Release.Name }}-process
  {{- if not .Values.process.autoscaling.enabled }}
  replicas: {{ .Values.process.replicas }}
  {{- end }}
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{ include "weir.labels" $p | nindent 6 }}
  template:
    metadata:
      labels: {{ include "weir.labels" $p | nindent 8 }}
      annotations:
        checksum/config: {{ toYaml .Values.config | sha256sum }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- include "weir.pod" $p | nindent 6 }}
      terminationGracePeriodSeconds: 60 # weir commits what it has read, which takes seconds
      containers:
        - name: weir
          args: [process, --listen, ":8080", --data, /data]
          {{- include "weir.container" $p | nindent 10 }}
          {{- if .Values.access.secret }}
            - {name: WEIR_PROCESS_TOKENS_FILE, value: /run/secrets/access/tokens}
          {{- end }}
          {{- if .Values.remoteTables.secret }}
            - {name: WEIR_REMOTE_TABLES_SECRET_FILE, value: /run/secrets/tables/secret}
            - {name: WEIR_REMOTE_TABLES_LISTEN, value: ":9200"}
            - name: WEIR_REMOTE_TABLES_ADVERTISE
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
          {{- end }}
          ports:
            - {name: http, containerPort: 8080}
            {{- if .Values.remoteTables.secret }}
            - {name: tables, containerPort: 9200}
            {{- end }}
          {{- include "weir.probes" "/readyz" | nindent 10 }}
          resources: {{ toYaml .Values.process.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /data}
            {{- if .Values.access.secret }}
            - {name: access, mountPath: /run/secrets/access, readOnly: true}
            {{- end }}
            {{- if .Values.remoteTables.secret }}
            - {name: tables, mountPath: /run/secrets/tables, readOnly: true}
            {{- end }}
            {{- include "weir.mounts" . | nindent 12 }}
      volumes:
        {{- if .Values.remoteTables.secret }}
        {{- include "weir.tables" . | nindent 8 }}
        {{- end }}
        {{- if .Values.access.secret }}
        {{- include "weir.access" . | nindent 8 }}
        {{- end }}
        {{- include "weir.volumes" $p | nindent 8 }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.process.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources: {requests: {storage: {{ .Values.process.storage.size }}}}
---
{{ include "weir.headless" $p }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "weir.meta" $p | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "weir.labels" $p | nindent 6 }}
