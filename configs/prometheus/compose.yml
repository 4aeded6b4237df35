# Scrapes the processes of configs/deploy/compose.yaml.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [weir-rules.yml]

scrape_configs:
  - job_name: weir
    authorization: {credentials_file: /run/weir/token}
    static_configs:
      - targets: [process:8080, serve:8080]
    dns_sd_configs: # finds nothing without compose.clickhouse.yaml
      - {names: [clickhouse-sink], type: A, port: 8080}
