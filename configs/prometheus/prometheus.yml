# Scrapes weir's /metrics and evaluates weir-rules.yml. List the --listen address of every weir process as a target.
# `weir process` and `weir sink` serve metrics only if --listen is set.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [weir-rules.yml]

scrape_configs:
  - job_name: weir
    authorization: {credentials_file: /run/secrets/weir-token} # a viewer's token
    static_configs:
      - targets: [host.docker.internal:8080]
