{{- $s := dict "root" . "component" "serve" "login" .Values.serve }}
{{- $tables := or .Values.remoteTables.secret .Values.remoteTables.enabled }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "weir.meta" $s | nindent 2 }}
spec:
  {{- if not .Values.serve.autoscaling.enabled }}
  replicas: {{ .Values.serve.replicas }}
  {{- end }}
  progressDeadlineSeconds: 21600 # a new pod is ready only once it has copied or filled its store of facts
  strategy: {rollingUpdate: {maxUnavailable: 0, maxSurge: 1}}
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
          args: [serve, --listen, ":8080", --data, /data]
          {{- include "weir.container" $s | nindent 10 }}
          {{- if include "weir.sharesSecret" . }}
            - {name: WEIR_ACCESS_SECRET_FILE, value: /run/secrets/session/secret}
          {{- end }}
          {{- if .Values.access.secret }}
            - {name: WEIR_ACCESS_TOKENS_FILE, value: /run/secrets/access/tokens}
          {{- end }}
          {{- if $tables }}
            - {name: WEIR_REMOTE_TABLES_SECRET_FILE, value: /run/secrets/tables/secret}
            - {name: WEIR_REMOTE_TABLES_SERVE_LISTEN, value: ":9300"}
            - name: WEIR_REMOTE_TABLES_ADVERTISE
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
          {{- end }}
          {{- if .Values.remoteTables.enabled }}
            - {name: WEIR_SERVE_TABLES, value: remote}
          {{- end }}
          {{- if (.Values.clickhouse).enabled }}
          {{- include "weir.clickhouseEnv" .Values.clickhouse | nindent 12 }}
          {{- end }}
          ports:
            - {name: http, containerPort: 8080}
            {{- if $tables }}
            - {name: tables, containerPort: 9300}
            {{- end }}
          {{- include "weir.probes" "/readyz?kafka=optional&facts=required" | nindent 10 }}
          lifecycle: {preStop: {sleep: {seconds: 5}}} # wait for the Service to stop routing requests here
          resources: {{ toYaml .Values.serve.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /data}
            {{- if include "weir.sharesSecret" . }}
            - {name: session, mountPath: /run/secrets/session, readOnly: true}
            {{- end }}
            {{- if .Values.access.secret }}
            - {name: access, mountPath: /run/secrets/access, readOnly: true}
            {{- end }}
            {{- if $tables }}
            - {name: tables, mountPath: /run/secrets/tables, readOnly: true}
            {{- end }}
            {{- if (.Values.clickhouse).enabled }}
            {{- include "weir.clickhouseMounts" .Values.clickhouse | nindent 12 }}
            {{- end }}
            {{- include "weir.mounts" . | nindent 12 }}
      volumes:
        {{- if $tables }}
        {{- include "weir.tables" . | nindent 8 }}
        {{- end }}
        - name: data
          emptyDir: {sizeLimit: {{ .Values.serve.storage.size }}}
        {{- if include "weir.sharesSecret" . }}
        - name: session
          secret: {secretName: {{ .Values.access.sessionSecret | default (print .Release.Name "-session") }}}
        {{- end }}
        {{- if .Values.access.secret }}
        {{- include "weir.access" . | nindent 8 }}
        {{- end }}
        {{- if (.Values.clickhouse).enabled }}
        {{- include "weir.clickhouseVolumes" .Values.clickhouse | nindent 8 }}
        {{- end }}
        {{- include "weir.volumes" $s | nindent 8 }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "weir.meta" $s | nindent 2 }}
spec:
  selector: {{ include "weir.labels" $s | nindent 4 }}
  ports: [{name: http, port: 80, targetPort: http}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "weir.meta" $s | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "weir.labels" $s | nindent 6 }}
{{- with .Values.serve.autoscaling }}
{{- if .enabled }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  {{- include "weir.meta" $s | nindent 2 }}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: {{ $.Release.Name }}-serve}
  minReplicas: {{ .minReplicas }}
  maxReplicas: {{ .maxReplicas }}
  metrics:
    - type: Resource
      resource: {name: cpu, target: {type: Utilization, averageUtilization: {{ .cpuPercent }}}}
{{- end }}
{{- end }}
{{- if .Values.ingress.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "weir.meta" $s | nindent 2 }}
  {{- with .Values.ingress.annotations }}
  annotations: {{ toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ . }}
  {{- end }}
  {{- with .Values.ingress.tlsSecret }}
  tls: [{hosts: [{{ $.Values.ingress.host }}], secretName: {{ . }}}]
  {{- end }}
  rules:
    - host: {{ .Values.ingress.host }}
      http:
        paths:
          - {path: /, pathType: Prefix, backend: {service: {name: {{ .Release.Name }}-serve, port: {name: http}}}}
{{- end }}
