# weir on Apache Kafka, with Prometheus and Grafana. The second command prints a token for signing in:
#   docker compose -f configs/deploy/compose.yaml up --build --detach
#   docker compose -f configs/deploy/compose.yaml exec serve weir tokens create ann --role admin
# The dashboard is http://localhost:8080, Grafana http://localhost:3000, Prometheus http://localhost:9090. All are
# reachable from this machine only. Kafka is localhost:9092. For a demo shop, add --profile demo.
name: weir

x-weir: &weir
  image: weir
  pull_policy: never            # built by the process service
  environment: &settings
    WEIR_KAFKA_BROKERS: kafka:19092
    WEIR_TOPICS_REPLICATION: "1" # accepts the risk of a single broker
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: unless-stopped
  stop_grace_period: 30s
  depends_on: {kafka: {condition: service_healthy}, process: {condition: service_started}}

services:
  kafka:
    image: apache/kafka:4.4.0
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENERS: HOST://:9092,WEIR://:19092,CONTROLLER://localhost:9093
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9092,WEIR://kafka:19092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: HOST:PLAINTEXT,WEIR:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: WEIR
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: 1
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0
      KAFKA_LOG_DIRS: /var/lib/kafka/data
    volumes: ["kafka:/var/lib/kafka/data"]
    ports: ["127.0.0.1:9092:9092"]
    healthcheck:
      test: [CMD, /opt/kafka/bin/kafka-broker-api-versions.sh, --bootstrap-server, "localhost:9092"]
      interval: 5s
      timeout: 10s
      retries: 20

  process:
    <<: *weir
    # Build only here: Compose builds services in parallel, and a second build of the same image can fail.
    build: {context: ../.., dockerfile: configs/deploy/Dockerfile}
    command: [process, --instance, a]
    depends_on: {kafka: {condition: service_healthy}}
    volumes: ["process:/data"]

  serve:
    <<: *weir
    command: [serve]
    environment:
      <<: *settings
      WEIR_SERVE_PUBLIC_URL: http://localhost:8080
      WEIR_ACCESS_SIGN_IN: "true"
    volumes: ["serve:/data"]
    ports: ["127.0.0.1:8080:8080"]
    healthcheck: {test: [CMD, /usr/bin/weir, health, --ready], interval: 5s, timeout: 6s, start_period: 6h}

  # Creates a read-only token for Prometheus and Grafana, on the first start.
  monitoring:
    <<: *weir
    command: [tokens, create, monitoring, --role, viewer, --expires, never, --file, /data/token]
    volumes: ["monitoring:/data"]
    restart: on-failure
    healthcheck: {disable: true}

  shop:
    <<: *weir
    profiles: [demo]
    command: [generate]
    depends_on: {process: {condition: service_healthy}}
    healthcheck: {disable: true}

  prometheus:
    image: prom/prometheus:v3.16.0
    command: [--config.file=/etc/prometheus/compose.yml, --storage.tsdb.retention.time=15d]
    volumes: ["../prometheus:/etc/prometheus:ro", "prometheus:/prometheus", "monitoring:/run/weir:ro"]
    group_add: ["65532"]        # weir's group, which can read the token
    depends_on: {monitoring: {condition: service_completed_successfully}}
    ports: ["127.0.0.1:9090:9090"]

  grafana:
    image: grafana/grafana:12.3.0
    entrypoint: [sh, -c, "export WEIR_TOKEN=$$(cat /run/weir/token); exec /run.sh"]
    group_add: ["65532"]
    environment:
      WEIR_URL: http://serve:8080
      PROMETHEUS_URL: http://prometheus:9090
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/weir-business.json
    volumes:
      - ../grafana/provisioning:/etc/grafana/provisioning:ro
      - ../grafana/dashboards:/etc/grafana/dashboards:ro
      - monitoring:/run/weir:ro
    ports: ["127.0.0.1:3000:3000"]
    depends_on: {monitoring: {condition: service_completed_successfully}, prometheus: {condition: service_started}}

volumes: {kafka: {}, process: {}, serve: {}, monitoring: {}, prometheus: {}}
