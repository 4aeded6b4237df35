{{- define "weir.labels" -}}
app.kubernetes.io/name: weir
app.kubernetes.io/instance: {{ .root.Release.Name }}
app.kubernetes.io/component: {{ .component }}
{{- end }}

{{- define "weir.meta" -}}
name: {{ .root.Release.Name }}-{{ .component }}{{ .suffix | default "" }}
namespace: {{ .root.Release.Namespace }}
labels:
  {{- include "weir.labels" . | nindent 2 }}
  app.kubernetes.io/version: {{ .root.Chart.AppVersion | quote }}
  app.kubernetes.io/managed-by: {{ .root.Release.Service }}
  helm.sh/chart: {{ .root.Chart.Name }}-{{ .root.Chart.Version }}
{{- end }}

{{- define "weir.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{- /* Whether workloads log in to Kafka with a Secret */}}
{{- define "weir.hasSecret" -}}
{{- if not (has .Values.kafka.login (list "" "AWS_MSK_IAM")) }}yes{{ end }}
{{- end }}

{{- /* The Secret of a workload's Kafka user. Hosted services often have user names that aren't valid Secret names. */}}
{{- define "weir.secret" -}}
{{- $name := .login.secret | default .login.user }}
{{- if not (regexMatch "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$" $name) }}
{{- $value := ternary "kafka.topicsSecret" (print (.values | default .component) ".secret") (eq .component "topics") }}
{{- fail (printf "%q is not a valid name for a Secret; set %s to the Secret that has this user's password" $name $value) }}
{{- end }}
{{- quote $name }}
{{- end }}

{{- /* Pod settings shared by all workloads. Arguments: "root", "component", "login" (user, secret, serviceAccount) */}}
{{- define "weir.pod" -}}
{{- with .login.serviceAccount -}}
serviceAccountName: {{ quote . }}
{{ end -}}
automountServiceAccountToken: false
enableServiceLinks: false # would add WEIR_SERVE_PORT and other variables that aren't settings
securityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- with .root.Values.imagePullSecrets }}
imagePullSecrets: {{ toYaml . | nindent 2 }}
{{- end }}
{{- with .root.Values.nodeSelector }}
nodeSelector: {{ toYaml . | nindent 2 }}
{{- end }}
{{- with .root.Values.tolerations }}
tolerations: {{ toYaml . | nindent 2 }}
{{- end }}
affinity:
  podAntiAffinity:
    preferredDuringSchedulingIgnoredDuringExecution:
      {{- range $weight, $key := dict "100" "kubernetes.io/hostname" "50" "topology.kubernetes.io/zone" }}
      - weight: {{ $weight }}
        podAffinityTerm:
          topologyKey: {{ $key }}
          labelSelector:
            matchLabels: {{ include "weir.labels" $ | nindent 14 }}
      {{- end }}
{{- end }}

{{- define "weir.container" -}}
image: {{ include "weir.image" .root | quote }}
imagePullPolicy: {{ .root.Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
env:
  - {name: WEIR_CONFIG, value: /etc/weir/weir.yaml}
  - {name: WEIR_LOG_FORMAT, value: json}
  - name: WEIR_INSTANCE # a static member of its groups: a restarted pod keeps its partitions
    valueFrom: {fieldRef: {fieldPath: metadata.name}}
  - {name: WEIR_KAFKA_BROKERS, value: {{ join "," .root.Values.kafka.brokers | quote }}}
  {{- if .root.Values.access.signIn }}
  - {name: WEIR_ACCESS_SIGN_IN, value: "true"}
  {{- else if not (hasKey (dig "access" (dict) .root.Values.config) "sign_in") }}
  - {name: WEIR_ACCESS_SIGN_IN, value: "false"} # otherwise a new pod requires it if any admin has a token
  {{- end }}
  {{- with .root.Values.ingress }}
  {{- if and .enabled (not (dig "serve" "public_url" "" $.root.Values.config)) }}
  - {name: WEIR_SERVE_PUBLIC_URL, value: "{{ ternary "https" "http" (ne .tlsSecret "") }}://{{ .host }}"}
  {{- end }}
  {{- end }}
  {{- if .root.Values.kafka.tls }}
  - {name: WEIR_KAFKA_TLS_ENABLED, value: "true"}
  {{- if .root.Values.kafka.caSecret.name }}
  - {name: WEIR_KAFKA_TLS_CA_FILE, value: /run/secrets/kafka-ca/ca.crt}
  {{- end }}
  {{- end }}
  {{- if eq .root.Values.kafka.login "TLS" }}
  - {name: WEIR_KAFKA_TLS_CERT_FILE, value: /run/secrets/kafka/user.crt}
  - {name: WEIR_KAFKA_TLS_KEY_FILE, value: /run/secrets/kafka/user.key}
  {{- else if eq .root.Values.kafka.login "AWS_MSK_IAM" }}
  - {name: WEIR_KAFKA_SASL_MECHANISM, value: AWS_MSK_IAM}
  {{- else if .root.Values.kafka.login }}
  - {name: WEIR_KAFKA_SASL_MECHANISM, value: {{ .root.Values.kafka.login }}}
  - {name: WEIR_KAFKA_SASL_USERNAME, value: {{ .login.user | quote }}}
  - {name: WEIR_KAFKA_SASL_PASSWORD_FILE, value: /run/secrets/kafka/password}
  {{- end }}
  {{- if eq .root.Values.kafka.login "OAUTHBEARER" }}
  {{- /* These repeat the configuration file, because KEDA reads them from the environment. */}}
  {{- $sasl := dig "kafka" "sasl" dict .root.Values.config }}
  {{- $url := required "kafka.login OAUTHBEARER needs kafka.sasl.token_url in config" $sasl.token_url }}
  - {name: WEIR_KAFKA_SASL_TOKEN_URL, value: {{ quote $url }}}
  - {name: WEIR_KAFKA_SASL_SCOPES, value: {{ join "," $sasl.scopes | quote }}}
  - {name: WEIR_KAFKA_SASL_EXTENSIONS, value: {{ join "," $sasl.extensions | quote }}}
  {{- end }}
{{- end }}

{{- /* Whether the chart gives the view servers their secret. Without sign-in, they still need one for stored keys. */}}
{{- define "weir.sharesSecret" -}}
{{- if or .Values.access.signIn (not (dig "access" "secret_file" "" .Values.config)) }}yes{{ end }}
{{- end }}

{{- define "weir.access" -}}
- name: access
  secret: {secretName: {{ .Values.access.secret }}, items: [{key: tokens, path: tokens}]}
{{- end }}

{{- define "weir.tables" -}}
- name: tables
  secret: {secretName: {{ required "remoteTables.enabled needs remoteTables.secret" .Values.remoteTables.secret }}}
{{- end }}

{{- /* What the sink and the view servers need to reach ClickHouse. Each takes .Values.clickhouse. */}}
{{- define "weir.clickhouseEnv" -}}
- {name: WEIR_CLICKHOUSE_URL, value: {{ required "clickhouse.enabled needs clickhouse.url" .url | quote }}}
{{- with .cluster }}
- {name: WEIR_CLICKHOUSE_CLUSTER, value: {{ quote . }}}
{{- end }}
{{- if .passwordSecret }}
- {name: WEIR_CLICKHOUSE_PASSWORD_FILE, value: /run/secrets/clickhouse/password}
{{- end }}
{{- if .caSecret }}
- {name: WEIR_CLICKHOUSE_CA_FILE, value: /run/secrets/clickhouse-ca/ca.crt}
{{- end }}
{{- end }}

{{- define "weir.clickhouseMounts" -}}
{{- if .passwordSecret }}
- {name: clickhouse, mountPath: /run/secrets/clickhouse, readOnly: true}
{{- end }}
{{- if .caSecret }}
- {name: clickhouse-ca, mountPath: /run/secrets/clickhouse-ca, readOnly: true}
{{- end }}
{{- end }}

{{- define "weir.clickhouseVolumes" -}}
{{- with .passwordSecret }}
- name: clickhouse
  secret: {secretName: {{ . }}, items: [{key: password, path: password}]}
{{- end }}
{{- with .caSecret }}
- name: clickhouse-ca
  secret: {secretName: {{ . }}, items: [{key: ca.crt, path: ca.crt}]}
{{- end }}
{{- end }}

{{- define "weir.mounts" -}}
- {name: config, mountPath: /etc/weir, readOnly: true}
{{- if and .Values.kafka.tls .Values.kafka.caSecret.name }}
- {name: kafka-ca, mountPath: /run/secrets/kafka-ca, readOnly: true}
{{- end }}
{{- if include "weir.hasSecret" . }}
- {name: kafka, mountPath: /run/secrets/kafka, readOnly: true}
{{- end }}
{{- with .Values.extraVolumeMounts }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- define "weir.volumes" -}}
- name: config
  configMap: {name: {{ .root.Release.Name }}-{{ .config | default "config" }}}
{{- if and .root.Values.kafka.tls .root.Values.kafka.caSecret.name }}
- name: kafka-ca
  secret:
    secretName: {{ .root.Values.kafka.caSecret.name }}
    items: [{key: {{ .root.Values.kafka.caSecret.key | quote }}, path: ca.crt}]
{{- end }}
{{- if include "weir.hasSecret" .root }}
- name: kafka
  secret: {secretName: {{ include "weir.secret" . }}}
{{- end }}
{{- with .root.Values.extraVolumes }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- /* A Service that lets Prometheus discover all instances */}}
{{- define "weir.headless" -}}
apiVersion: v1
kind: Service
metadata:
  {{- include "weir.meta" . | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # also scrape instances that aren't ready
  selector: {{ include "weir.labels" . | nindent 4 }}
  ports: [{name: http, port: 8080, targetPort: http}]
{{- end }}

{{/* Takes the path of the readiness probe. */}}
{{- define "weir.probes" -}}
# A pod is live once it listens, but ready only once its tables are restored and its groups run, so updates wait.
startupProbe:
  httpGet: {path: /healthz, port: http}
  periodSeconds: 5
  failureThreshold: 60
livenessProbe:
  httpGet: {path: /healthz, port: http}
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
readinessProbe:
  httpGet: {path: {{ quote . }}, port: http}
  periodSeconds: 5
  timeoutSeconds: 3
{{- end }}
