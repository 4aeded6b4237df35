# Everything that the chart can create, for its tests.
config:
  orders: {retention: 90d}
  access: {issuer: https://login.example.com, client_id: weir, client_secret_file: /run/secrets/company/client-secret}
extraVolumes: [{name: company, secret: {secretName: weir-company}}]
extraVolumeMounts: [{name: company, mountPath: /run/secrets/company, readOnly: true}]
access: {secret: weir-access}
kafka: {ensureTopics: true}
process: {autoscaling: {enabled: true}, storage: {className: fast}}
serve: {autoscaling: {enabled: true}}
remoteTables: {secret: weir-tables, enabled: true}
sink: {enabled: true, passwordSecret: weir-database}
clickhouse:
  {url: "https://weir@clickhouse:8443/weir", enabled: true, cluster: main, passwordSecret: weir-ch, caSecret: ch-ca}
ingress: {enabled: true, className: nginx, tlsSecret: weir-tls, annotations: {example.com/a: b}}
monitoring: {serviceMonitor: true, rules: true, dashboards: true, labels: {release: prometheus}}
strimzi: {createCluster: true, topicsAndUsers: true, version: 4.3.0}
podAnnotations: {example.com/team: payments}
nodeSelector: {kubernetes.io/arch: amd64}
tolerations: [{key: dedicated, operator: Exists}]
imagePullSecrets: [{name: registry}]
