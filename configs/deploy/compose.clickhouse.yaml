# Keeps the facts of compose.yaml in ClickHouse:
#   docker compose -f configs/deploy/compose.yaml -f configs/deploy/compose.clickhouse.yaml up --build --detach
# ClickHouse has no password here, so only the other containers can reach it.
services:
  clickhouse:
    image: clickhouse/clickhouse-server:26.8
    environment: {CLICKHOUSE_SKIP_USER_SETUP: 1}
    volumes: ["clickhouse:/var/lib/clickhouse"]
    restart: unless-stopped

  clickhouse-sink:
    image: weir
    pull_policy: never          # built by the process service
    command: [sink, clickhouse]
    environment:
      WEIR_KAFKA_BROKERS: kafka:19092
      WEIR_CLICKHOUSE_URL: &database http://clickhouse:8123/weir
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    restart: unless-stopped
    depends_on: {process: {condition: service_healthy}, clickhouse: {condition: service_started}}

  serve:
    environment: {WEIR_CLICKHOUSE_URL: *database}

volumes: {clickhouse: {}}
