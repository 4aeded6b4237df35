# Grafana and Prometheus for a weir on this machine. Put a viewer's token in WEIR_TOKEN, run docker compose up, and
# open http://localhost:3000.
# Both are reachable from this machine only, and Grafana allows anonymous viewing.
services:
  prometheus:
    image: prom/prometheus:v3.16.0
    command: [--config.file=/etc/prometheus/prometheus.yml, --storage.tsdb.retention.time=15d]
    volumes:
      - ../prometheus:/etc/prometheus:ro
      - prometheus:/prometheus
    secrets: [weir-token]
    extra_hosts: ["host.docker.internal:host-gateway"]
    ports: ["127.0.0.1:9090:9090"]

  grafana:
    image: grafana/grafana:12.3.0
    environment:
      WEIR_URL: http://host.docker.internal:8080
      WEIR_TOKEN: ${WEIR_TOKEN:?create it with weir tokens create grafana --role viewer}
      PROMETHEUS_URL: http://prometheus:9090
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/weir-business.json
    volumes:
      - ./provisioning:/etc/grafana/provisioning:ro
      - ./dashboards:/etc/grafana/dashboards:ro
    extra_hosts: ["host.docker.internal:host-gateway"]
    ports: ["127.0.0.1:3000:3000"]
    depends_on: [prometheus]

volumes:
  prometheus: {}

secrets:
  weir-token: {environment: WEIR_TOKEN}
