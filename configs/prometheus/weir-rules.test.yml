# Unit tests of weir-rules.yml: promtool test rules weir-rules.test.yml
rule_files: [weir-rules.yml]
group_eval_order: [weir-recorded, weir]
evaluation_interval: 1m

tests:
  - name: a healthy installation
    interval: 1m
    input_series:
      - {series: 'up{job="weir", instance="a"}', values: '1x60'}
      - {series: 'weir_build_info{version="1.1", instance="a"}', values: '1x60'}
      - {series: 'weir_group_lag_records{group="weir-orders", topic="orders", partition="0", instance="s"}', values: '5x60'}
      - {series: 'weir_group_lag_records{group="weir-orders", topic="orders", partition="0", instance="t"}', values: '7x60'}
      - {series: 'weir_group_lag_records{group="weir-orders", topic="orders", partition="1", instance="s"}', values: '3x60'}
      - {series: 'weir_group_lag_seconds{group="weir-orders", topic="orders", partition="0", instance="s"}', values: '0.2x60'}
      - {series: 'weir_group_partitions{group="weir-orders", verdict="stuck", instance="s"}', values: '0x60'}
      - {series: 'weir_engine_records_committed_total{group="weir-orders", instance="a"}', values: '0+600x60'}
      - {series: 'weir_engine_records_processed_total{group="weir-orders", instance="a"}', values: '0+600x60'}
      - {series: 'weir_engine_commit_seconds_bucket{group="weir-orders", le="1"}', values: '0+60x60'}
      - {series: 'weir_engine_commit_seconds_bucket{group="weir-orders", le="+Inf"}', values: '0+60x60'}
      - {series: 'weir_view_watermark_seconds{table="metrics"}', values: '0+60x60'}
      - {series: 'weir_fault{cause="tables", instance="s"}', values: '0x60'}
    promql_expr_test:
      - expr: weir:group_lag_records:sum
        eval_time: 30m
        exp_samples: [{labels: 'weir:group_lag_records:sum{group="weir-orders"}', value: 10}]
      - expr: weir:group_lag_seconds:max
        eval_time: 30m
        exp_samples: [{labels: 'weir:group_lag_seconds:max{group="weir-orders"}', value: 0.2}]
      - expr: weir:records_committed:rate5m
        eval_time: 30m
        exp_samples: [{labels: 'weir:records_committed:rate5m{group="weir-orders"}', value: 10}]
      - expr: weir:commit_seconds:p99 < 1
        eval_time: 30m
        exp_samples: [{labels: 'weir:commit_seconds:p99{group="weir-orders"}', value: 0.99}]
      - {expr: 'ALERTS', eval_time: 60m}

  - name: faults that two view servers report, that pass quickly, and that end
    interval: 1m
    input_series:
      - {series: 'up{job="weir"}', values: '1x60'}
      - {series: 'weir_fault{instance="s", cause="disk", server="t:80", message="M.", fix="F."}', values: '1x10 stale'}
      - {series: 'weir_fault{instance="t", cause="disk", server="t:80", message="M.", fix="F."}', values: '1x10 stale'}
      - {series: 'weir_fault{instance="s", cause="kafka", server="s:8080"}', values: '_x4 1 1 stale'}
      - {series: 'weir_fault{instance="s", cause="dead", subject="b", message="D.", fix="R."}', values: '1x10 stale'}
    alert_rule_test:
      - alertname: WeirNotWorking
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: page, cause: disk, server: 't:80', message: M., fix: F.}
            exp_annotations: {summary: M., description: F., runbook: 'docs/runbook.md#weirnotworking'}
      - alertname: WeirProcessDied
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: ticket, subject: b, message: D., fix: R.}
            exp_annotations: {summary: D., description: R., runbook: 'docs/runbook.md#weirprocessdied'}
    promql_expr_test:
      - {expr: 'ALERTS', eval_time: 12m}

  - name: instances that are down
    interval: 1m
    input_series: [{series: 'up{job="weir", instance="a"}', values: '1x4 0x10 _x20'}]
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 6m}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 8m
        exp_samples:
          - {labels: 'ALERTS{alertname="WeirDown", alertstate="firing", instance="a", job="weir", severity="page"}', value: 1}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - {labels: 'ALERTS{alertname="WeirNotRunning", alertstate="firing", job="weir", severity="page"}', value: 1}

  - name: a group that falls behind, another that catches up
    interval: 1m
    input_series:
      - {series: 'up{job="weir"}', values: '1x60'}
      - {series: 'weir_group_lag_records{group="weir-orders", topic="orders", partition="0"}', values: '0+6000x60'}
      - {series: 'weir_group_lag_records{group="weir-metrics", topic="weir-deltas", partition="0"}', values: '900000-6000x60'}
    alert_rule_test:
      - {alertname: WeirFallsBehind, eval_time: 15m}
      - alertname: WeirFallsBehind
        eval_time: 30m
        exp_alerts:
          - exp_labels: {group: weir-orders, severity: page}
            exp_annotations:
              summary: 'weir-orders is 180k records behind, and the lag is growing'
              description: 'Events arrive faster than they are processed. Check commit time and CPU, and add weir process instances, up to one per partition.'
              runbook: 'docs/runbook.md#weirfallsbehind'

  - name: a group that stands still, another that restores its tables
    interval: 1m
    input_series:
      - {series: 'up{job="weir"}', values: '1x60'}
      - {series: 'weir_group_partitions{group="weir-orders", verdict="stuck"}', values: '0x5 3x60'}
      - {series: 'weir_group_partitions{group="weir-metrics", verdict="stuck"}', values: '8x60'}
      - {series: 'weir_engine_restore_left_records{group="weir-metrics", instance="a"}', values: '900000-10000x60'}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 12m
        exp_samples:
          - {labels: 'ALERTS{alertname="WeirStandsStill", alertstate="firing", group="weir-orders", severity="page"}', value: 1}
      - expr: ALERTS{alertname="WeirRestoresLong", alertstate="firing"}
        eval_time: 31m
        exp_samples:
          - {labels: 'ALERTS{alertname="WeirRestoresLong", alertstate="firing", group="weir-metrics", instance="a", severity="ticket"}', value: 1}

  - name: groups that fail, and event time that stands still
    interval: 1m
    input_series:
      - {series: 'up{job="weir"}', values: '1x60'}
      - {series: 'weir_engine_restarts_total{group="weir-orders"}', values: '0x10 0+1x50'}
      - {series: 'weir_engine_restarts_total{group="view:metrics"}', values: '0+1x60'}
      - {series: 'weir_engine_records_processed_total{group="weir-orders"}', values: '0+600x60'}
      - {series: 'weir_engine_commit_seconds_bucket{group="weir-orders", le="2"}', values: '0+50x60'}
      - {series: 'weir_engine_commit_seconds_bucket{group="weir-orders", le="5"}', values: '0+60x60'}
      - {series: 'weir_engine_commit_seconds_bucket{group="weir-orders", le="+Inf"}', values: '0+60x60'}
      - {series: 'weir_view_watermark_seconds{table="metrics"}', values: '0+60x10 600x50'}
      - {series: 'weir_view_partitions{table="orders", instance="s", state="expected"}', values: '12x60'}
      - {series: 'weir_view_partitions{table="orders", instance="s", state="present"}', values: '11x60'}
      - {series: 'weir_build_info{version="1.0", instance="a"}', values: '1x200'}
      - {series: 'weir_build_info{version="1.1", instance="b"}', values: '1x200'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples:
          - {labels: '{alertname="WeirAnswersPartially"}', value: 1}
          - {labels: '{alertname="WeirCommitsSlowly"}', value: 1}
          - {labels: '{alertname="WeirRestarts"}', value: 1}
          - {labels: '{alertname="WeirWatermarkStands"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertname="WeirVersionsDiffer", alertstate="firing"})
        eval_time: 121m
        exp_samples: [{labels: '{alertname="WeirVersionsDiffer"}', value: 1}]

  - name: records, rules and receivers
    interval: 1m
    input_series:
      - {series: 'up{job="weir"}', values: '1x60'}
      - {series: 'weir_engine_misplaced_keys_total{group="weir-orders"}', values: '0x10 4x50'}
      - {series: 'weir_view_exact_count{group="weir-orders", counter="dead_letters", instance="s"}', values: '0x10 4x50'}
      - {series: 'weir_view_exact_count{group="weir-metrics", counter="series_over_limit"}', values: '0x10 4x50'}
      - {series: 'weir_view_exact_count{group="weir-orders", counter="missed_records", instance="s"}', values: '0x10 900x50'}
      - {series: 'weir_view_damaged_rows{table="orders", instance="s"}', values: '0x10 2x50'}
      - {series: 'weir_sink_skipped_rows_total{instance="db"}', values: '0x10 2x50'}
      - {series: 'weir_audit_unstored_records_total{instance="s"}', values: '0x10 7x50'}
      - {series: 'weir_audit_unstored_records_total{instance="t"}', values: '0x60'}
      - {series: 'weir_fault{instance="s", cause="task", server="s:8080", subject="holds"}', values: '_x10 1x50'}
      - {series: 'weir_rule_broken_total{rule="velocity"}', values: '0x10 4x50'}
      - {series: 'weir_rules_revision{instance="a"}', values: '4x60'}
      - {series: 'weir_rules_revision{instance="b"}', values: '4x5 3x55'}
      - {series: 'weir_webhook_deliveries_total{receiver="desk", outcome="dead_letter"}', values: '0x10 4x50'}
      - {series: 'weir_webhook_lag_events{receiver="desk"}', values: '200x60'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="WeirAuditRecordsUnstored"}', value: 1}
          - {labels: '{alertname="WeirDeadLetters"}', value: 1}
          - {labels: '{alertname="WeirMisplacedKeys"}', value: 1}
          - {labels: '{alertname="WeirRecordsMissed"}', value: 1}
          - {labels: '{alertname="WeirRowsDamaged"}', value: 1}
          - {labels: '{alertname="WeirRuleBroken"}', value: 1}
          - {labels: '{alertname="WeirRulesDiffer"}', value: 1}
          - {labels: '{alertname="WeirSeriesOverLimit"}', value: 1}
          - {labels: '{alertname="WeirSinkSkipsRows"}', value: 1}
          - {labels: '{alertname="WeirTaskFails"}', value: 1}
          - {labels: '{alertname="WeirWebhooksBehind"}', value: 1}
          - {labels: '{alertname="WeirWebhooksFail"}', value: 1}

  - name: a store of facts that catches up, and one that doesn't
    interval: 1m
    input_series:
      - {series: 'up{job="weir"}', values: '1x60'}
      - {series: 'weir_facts_complete{instance="s"}', values: '0x10 1x50'}
      - {series: 'weir_facts_complete{instance="t"}', values: '0x60'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - {labels: '{alertname="WeirFactsIncomplete"}', value: 1}

  - name: one risk status in ten is slow for twenty minutes
    interval: 1m
    input_series:
      - {series: 'up{job="weir"}', values: '1x60'}
      - {series: 'weir_risk_status_delay_seconds_bucket{le="5"}', values: '0+10x20 209+9x19 390+10x19'}
      - {series: 'weir_risk_status_delay_seconds_bucket{le="10"}', values: '0+10x60'}
      - {series: 'weir_risk_status_delay_seconds_bucket{le="+Inf"}', values: '0+10x60'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 25m}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 38m
        exp_samples: [{labels: '{alertname="WeirRiskStatusesSlow"}', value: 1}]
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 50m}

  - name: a shop that is down, then refuses a hold, and then no leader
    interval: 1m
    input_series:
      - {series: 'up{job="weir"}', values: '1x90'}
      - {series: 'weir_verdict_push_delay_seconds{target="shopify"}', values: '0+60x15 0x75'}
      - {series: 'weir_verdict_pushes_total{target="shopify", outcome="refused"}', values: '0x30 1x60'}
      - {series: 'weir_verdict_push_leader{instance="a"}', values: '1x70 0x20'}
      - {series: 'weir_verdict_push_leader{instance="b"}', values: '0x90'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 8m}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 14m
        exp_samples: [{labels: '{alertname="WeirOrdersNotHeld"}', value: 1}]
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 25m}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples: [{labels: '{alertname="WeirOrdersNotHeld"}', value: 1}]
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 60m}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 80m
        exp_samples: [{labels: '{alertname="WeirOrdersNotHeld"}', value: 1}]

  - name: a silent provider, while one view server restarts
    interval: 1m
    input_series:
      - {series: 'up{job="weir"}', values: '1x60'}
      - {series: 'weir_provider_silent{provider="woocommerce", instance="a"}', values: '0x10 1x30 0x20'}
      - {series: 'weir_provider_silent{provider="woocommerce", instance="b"}', values: '0x10 1 stale _x8 1x20 0x20'}
      - {series: 'weir_provider_silent{provider="stripe", instance="a"}', values: '0x60'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 14m}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 18m
        exp_samples:
          - labels: 'ALERTS{alertname="WeirProviderSilent", alertstate="firing", provider="woocommerce", severity="page"}'
            value: 1
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 50m}

  - name: a rule whose share of matches jumps
    interval: 1m
    input_series:
      - {series: 'up{job="weir"}', values: '1x60'}
      - {series: 'weir_rule_share_jumped{rule="large_order"}', values: '0x9 1x30 0x20'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 12m}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: 'ALERTS{alertname="WeirRuleShareJumped", alertstate="firing", rule="large_order", severity="ticket"}'
            value: 1
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 50m}

  - name: a purge of ClickHouse that is overdue
    interval: 1m
    input_series:
      - {series: 'weir_sink_last_purge_timestamp_seconds{instance="a"}', values: '60x1700'}
      - {series: 'weir_sink_last_purge_timestamp_seconds{instance="b"}', values: '0x1700'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="WeirSinkFails"}', eval_time: 25h}
      - expr: ALERTS{alertname="WeirSinkFails"}
        eval_time: 27h
        exp_samples:
          - labels: 'ALERTS{alertname="WeirSinkFails", alertstate="firing", instance="a", severity="ticket"}'
            value: 1

  - name: a sink whose database is away, and one that had to retry once
    interval: 1m
    input_series:
      - {series: 'up{job="weir"}', values: '1x60'}
      - {series: 'weir_sink_failures_total{instance="db"}', values: '0x5 0+2x55'}
      - {series: 'weir_sink_failures_total{instance="files"}', values: '0x5 1x55'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 24m}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 40m
        exp_samples:
          - {labels: 'ALERTS{alertname="WeirSinkFails", alertstate="firing", instance="db", severity="ticket"}', value: 1}

  - name: answers that are fine for an hour, and then fall back, differ and get lost
    interval: 1m
    input_series:
      - {series: 'up{job="weir"}', values: '1x120'}
      - {series: 'weir_decide_answers_total{action="approve"}', values: '0+1000x120'}
      - {series: 'weir_decide_fallbacks_total{cause="stale"}', values: '0+1x60 560+500x59'}
      - {series: 'weir_assessments_compared_total', values: '0+1000x120'}
      - {series: 'weir_assessments_differing_total', values: '0+1x60 260+200x59'}
      - {series: 'weir_assessments_unrecorded_total{instance="s"}', values: '0x60 1+1x59'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 60m}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 90m
        exp_samples:
          - {labels: '{alertname="WeirAnswersDiffer"}', value: 1}
          - {labels: '{alertname="WeirAnswersFallBack"}', value: 1}
          - {labels: '{alertname="WeirAnswersUnrecorded"}', value: 1}

  - name: one late event, then event time ahead, then a producer that stays late
    interval: 1m
    input_series:
      - {series: 'up{job="weir"}', values: '1x120'}
      - {series: 'weir_events_unjudged{cause="late"}', values: '1x15 0x44 1x39 0x20'}
      - {series: 'weir_events_unjudged{cause="time_ahead"}', values: '0x30 1x10 0x80'}
    promql_expr_test:
      - expr: count by (alertname, cause) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{alertname="WeirEventsUnjudged", cause="late"}', value: 1}]
      - {expr: 'ALERTS', eval_time: 28m}
      - expr: count by (alertname, cause) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples: [{labels: '{alertname="WeirRulesBlind", cause="time_ahead"}', value: 1}]
      - expr: count by (alertname, cause) (ALERTS{alertstate="firing", severity="page"})
        eval_time: 90m
        exp_samples: [{labels: '{alertname="WeirRulesBlind", cause="late"}', value: 1}]
      - {expr: 'ALERTS', eval_time: 110m}
