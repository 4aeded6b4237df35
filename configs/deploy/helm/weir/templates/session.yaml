{{- if and (include "weir.sharesSecret" .) (not .Values.access.sessionSecret) }}
{{- $name := print .Release.Name "-session" }}
{{- $known := lookup "v1" "Secret" .Release.Namespace $name }}
apiVersion: v1
kind: Secret
metadata:
  {{- include "weir.meta" (dict "root" . "component" "session") | nindent 2 }}
data:
  secret: {{ dig "data" "secret" (randAlphaNum 48 | b64enc) ($known | default dict) }}
{{- end }}
