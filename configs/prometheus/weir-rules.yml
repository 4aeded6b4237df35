# Alerts about weir itself. Severity page is urgent; ticket can wait until morning. docs/runbook.md has a section for
# each alert. To test them: promtool test rules weir-rules.test.yml
groups:
  - name: weir-recorded
    rules:
      - record: weir:group_lag_records:sum
        expr: sum by (group) (max by (group, topic, partition) (weir_group_lag_records))
      - record: weir:group_lag_seconds:max
        expr: max by (group) (weir_group_lag_seconds)
      - record: weir:records_committed:rate5m
        expr: sum by (group) (rate(weir_engine_records_committed_total{group!~"view:.*"}[5m]))
      - record: weir:commit_seconds:p99
        expr: histogram_quantile(0.99, sum by (le, group) (rate(weir_engine_commit_seconds_bucket{group!~"view:.*"}[10m])))

  - name: weir
    rules:
      - alert: WeirDown
        expr: up{job="weir"} == 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: 'weir on {{ $labels.instance }} is not responding'
          description: 'Restart it; it continues from its last commit. Other instances take over its partitions within 10 seconds.'
          runbook: 'docs/runbook.md#weirdown'

      - alert: WeirNotRunning
        expr: absent(up{job="weir"})
        for: 5m
        labels: {severity: page}
        annotations:
          summary: 'Prometheus has no weir targets'
          description: 'No target has the job label weir. Check the scrape configuration.'
          runbook: 'docs/runbook.md#weirnotrunning'

      # Every view server exports the faults of the whole installation, with the words of /v1/status and weir doctor.
      - alert: WeirNotWorking
        expr: max by (cause, server, subject, message, fix) (weir_fault{cause!~"dead|task"}) > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.message }}'
          description: '{{ $labels.fix }}'
          runbook: 'docs/runbook.md#weirnotworking'

      - alert: WeirProcessDied
        expr: max by (subject, message, fix) (weir_fault{cause="dead"}) > 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: '{{ $labels.message }}'
          description: '{{ $labels.fix }}'
          runbook: 'docs/runbook.md#weirprocessdied'

      - alert: WeirFallsBehind
        expr: weir:group_lag_records:sum > 50000 and deriv(weir:group_lag_records:sum[10m]) > 0
        for: 10m
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.group }} is {{ $value | humanize }} records behind, and the lag is growing'
          description: 'Events arrive faster than they are processed. Check commit time and CPU, and add weir process instances, up to one per partition.'
          runbook: 'docs/runbook.md#weirfallsbehind'

      - alert: WeirStandsStill
        expr: >-
          max by (group) (weir_group_partitions{verdict="stuck"}) > 0
          unless on (group) sum by (group) (weir_engine_restore_left_records) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: '{{ $value }} partitions of {{ $labels.group }} are stuck with unread records'
          description: 'No weir process runs this group, Kafka is not responding, or the group keeps failing. Run weir doctor to find out which.'
          runbook: 'docs/runbook.md#weirstandsstill'

      - alert: WeirRestoresLong
        expr: max by (instance, group) (weir_engine_restore_left_records) > 0
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: '{{ $labels.instance }} has been restoring tables of {{ $labels.group }} for 30 minutes'
          description: 'weir_engine_restore_left_seconds has the remaining time. If it does not shrink, check the brokers.'
          runbook: 'docs/runbook.md#weirrestoreslong'

      - alert: WeirCommitsSlowly
        expr: weir:commit_seconds:p99 > 2
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: 'Commits of {{ $labels.group }} take {{ $value | humanizeDuration }} (p99)'
          description: 'The brokers or disks are slow. The dashboard and alerts are delayed by the same amount.'
          runbook: 'docs/runbook.md#weircommitsslowly'

      - alert: WeirRestarts
        expr: sum by (group) (increase(weir_engine_restarts_total{group!~"view:.*"}[15m])) > 3
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.group }} was restarted {{ $value | humanize }} times in 15 minutes'
          description: 'Its processor keeps failing. The log has the error.'
          runbook: 'docs/runbook.md#weirrestarts'

      - alert: WeirVersionsDiffer
        expr: count(count by (version) (weir_build_info)) > 1
        for: 2h
        labels: {severity: ticket}
        annotations:
          summary: '{{ $value }} versions of weir have been running for two hours'
          description: 'An upgrade is incomplete. Replace the older instances.'
          runbook: 'docs/runbook.md#weirversionsdiffer'

      - alert: WeirWatermarkStands
        expr: >-
          max by (table) (weir_view_watermark_seconds) - max by (table) (weir_view_watermark_seconds offset 10m) < 1
          and on () sum(increase(weir_engine_records_processed_total{group="weir-orders"}[10m])) > 0
        for: 10m
        labels: {severity: page}
        annotations:
          summary: 'Event time of {{ $labels.table }} is not advancing although records are arriving'
          description: 'A source partition is holding back the watermark, so windows do not close. See the Watermark skew panel in Grafana.'
          runbook: 'docs/runbook.md#weirwatermarkstands'

      - alert: WeirAnswersPartially
        expr: >-
          sum by (table, instance) (weir_view_partitions{state="expected"})
          > sum by (table, instance) (weir_view_partitions{state="present"})
        for: 10m
        labels: {severity: page}
        annotations:
          summary: 'The view server on {{ $labels.instance }} is missing partitions of {{ $labels.table }}'
          description: 'It is still restoring its copy, a partition has no leader, or no instance answers. Responses say partial.'
          runbook: 'docs/runbook.md#weiranswerspartially'

      - alert: WeirMisplacedKeys
        expr: sum by (group) (increase(weir_engine_misplaced_keys_total[15m])) > 0
        labels: {severity: page}
        annotations:
          summary: 'Records of {{ $labels.group }} are not in the same partition as their order'
          description: 'A producer does not partition by murmur2 (librdkafka: set partitioner=murmur2_random), so its orders are not joined.'
          runbook: 'docs/runbook.md#weirmisplacedkeys'

      - alert: WeirDeadLetters
        expr: sum by (group) (max by (group, counter) (increase(weir_view_exact_count{counter="dead_letters"}[15m]))) > 0
        labels: {severity: ticket}
        annotations:
          summary: '{{ $labels.group }} could not process {{ $value | humanize }} records'
          description: 'They are in weir-dead-letters with the reason. Fix the producer or the mapping, then replay them.'
          runbook: 'docs/runbook.md#weirdeadletters'

      - alert: WeirRecordsMissed
        expr: sum by (group) (max by (group, counter) (increase(weir_view_exact_count{counter="missed_records"}[15m]))) > 0
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.group }} has permanently missed {{ $value | humanize }} records'
          description: 'Kafka deleted them before they were read, or an offset was moved. Totals for that period are too low.'
          runbook: 'docs/runbook.md#weirrecordsmissed'

      - alert: WeirRowsDamaged
        expr: sum by (instance, table) (increase(weir_view_damaged_rows[15m])) > 0
        labels: {severity: ticket}
        annotations:
          summary: 'The view server on {{ $labels.instance }} is skipping corrupt rows of {{ $labels.table }}'
          description: 'They are missing from its responses. Its log lists them.'
          runbook: 'docs/runbook.md#weirrowsdamaged'

      - alert: WeirFactsIncomplete
        expr: weir_facts_complete == 0
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: 'The store of facts on {{ $labels.instance }} is incomplete'
          description: 'Lists of orders, reports and questions are partial until it has caught up.'
          runbook: 'docs/runbook.md#weirfactsincomplete'

      - alert: WeirSinkFails
        expr: >-
          sum by (instance) (increase(weir_sink_failures_total[15m])) > 0
          or time() - max by (instance) (weir_sink_last_purge_timestamp_seconds > 0) > 26 * 3600
        for: 20m # a single failure keeps the expression true for 15m
        labels: {severity: ticket}
        annotations:
          summary: 'The sink on {{ $labels.instance }} keeps failing'
          description: 'Its database or files are out of date. The log has the reason. The sink retries automatically.'
          runbook: 'docs/runbook.md#weirsinkfails'

      - alert: WeirSinkSkipsRows
        expr: sum by (instance) (increase(weir_sink_skipped_rows_total[15m])) > 0
        labels: {severity: ticket}
        annotations:
          summary: 'The sink on {{ $labels.instance }} has skipped {{ $value | humanize }} rows'
          description: 'They could not be read, and are missing from the database. The log lists them.'
          runbook: 'docs/runbook.md#weirsinkskipsrows'

      - alert: WeirAuditRecordsUnstored
        expr: sum by (instance) (increase(weir_audit_unstored_records_total[15m])) > 0
        labels: {severity: ticket}
        annotations:
          summary: '{{ $value | humanize }} audit records of {{ $labels.instance }} were not written to Kafka'
          description: 'They are only in the log of that instance. Save it before it is rotated.'
          runbook: 'docs/runbook.md#weirauditrecordsunstored'

      - alert: WeirAnswersFallBack
        expr: |
          sum(increase(weir_decide_fallbacks_total[5m])) / sum(increase(weir_decide_answers_total[5m])) > 0.05
          and sum(increase(weir_decide_fallbacks_total[5m])) >= 3
        for: 5m
        labels: {severity: page}
        annotations:
          summary: '{{ $value | humanizePercentage }} of the answers to checkouts are fallbacks'
          description: 'These payments are not fully checked.'
          runbook: 'docs/runbook.md#weiranswersfallback'

      - alert: WeirAnswersDiffer
        expr: |
          sum(increase(weir_assessments_differing_total[1h])) / sum(increase(weir_assessments_compared_total[1h])) > 0.01
          and sum(increase(weir_assessments_differing_total[1h])) >= 5
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: '{{ $value | humanizePercentage }} of the answers to checkouts differ from what the stream found later'
          description: 'The checkout may not send a field that the rules need.'
          runbook: 'docs/runbook.md#weiranswersdiffer'

      - alert: WeirAnswersUnrecorded
        expr: sum by (instance) (increase(weir_assessments_unrecorded_total[15m])) > 0
        labels: {severity: ticket}
        annotations:
          summary: '{{ $value | humanize }} answers of {{ $labels.instance }} were not written to Kafka'
          description: 'They are missing from the checkout log and the sinks, and other servers did not count them.'
          runbook: 'docs/runbook.md#weiranswersunrecorded'

      - alert: WeirRulesBlind
        expr: >- # one late event shows for 15 minutes, so it does not page
          max by (cause) (weir_events_unjudged{cause=~"time_ahead|behind"}) > 0
          or max by (cause) (weir_events_unjudged{cause="late"}) > 0
          and max by (cause) (weir_events_unjudged offset 20m) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: 'Fraud rules are not judging fresh events ({{ $labels.cause }})'
          description: 'Fraud may go unnoticed. weir doctor and /v1/status have the cause and the fix.'
          runbook: 'docs/runbook.md#weirrulesblind'

      - alert: WeirEventsUnjudged
        expr: max by (cause) (weir_events_unjudged{cause!~"time_ahead|behind"}) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: 'Some events were not checked for fraud ({{ $labels.cause }})'
          description: 'weir doctor and /v1/status have the cause and the fix.'
          runbook: 'docs/runbook.md#weireventsunjudged'

      - alert: WeirTaskFails
        expr: max by (server, subject, message, fix) (weir_fault{cause="task"}) > 0
        labels: {severity: ticket, task: '{{ $labels.subject }}', instance: '{{ $labels.server }}'}
        annotations:
          summary: '{{ $labels.message }}'
          description: '{{ $labels.fix }}'
          runbook: 'docs/runbook.md#weirtaskfails'

      - alert: WeirRuleBroken
        expr: sum by (rule) (increase(weir_rule_broken_total[15m])) > 0
        labels: {severity: ticket}
        annotations:
          summary: 'The rule {{ $labels.rule }} fails internally, so it does not match'
          description: 'Disable it with weir rules disable {{ $labels.rule }}, and report the bug.'
          runbook: 'docs/runbook.md#weirrulebroken'

      - alert: WeirRulesDiffer
        expr: max(weir_rules_revision) != min(weir_rules_revision)
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: 'Instances use different revisions of the fraud rules'
          description: 'One of them cannot read weir-rules. Its log has the reason.'
          runbook: 'docs/runbook.md#weirrulesdiffer'

      - alert: WeirProviderSilent
        expr: max by (provider) (weir_provider_silent) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.provider }} has sent no events for much longer than usual'
          description: 'Its webhook may be disabled, so orders or payments are missing. weir rules coverage says what to check.'
          runbook: 'docs/runbook.md#weirprovidersilent'

      - alert: WeirRuleShareJumped
        expr: max by (rule) (weir_rule_share_jumped) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: 'Rule {{ $labels.rule }} matches a far greater share of orders than usual'
          description: 'Either an attack is under way, or the rule now hits good customers. Check its recent alerts.'
          runbook: 'docs/runbook.md#weirrulesharejumped'

      - alert: WeirSeriesOverLimit
        expr: max(increase(weir_view_exact_count{counter="series_over_limit"}[1h])) > 0
        labels: {severity: ticket}
        annotations:
          summary: 'A metric has more series than max_series'
          description: 'Additional series are counted under the label value (other). Remove a label from the metric, or raise max_series.'
          runbook: 'docs/runbook.md#weirseriesoverlimit'

      - alert: WeirRiskStatusesSlow
        expr: histogram_quantile(0.99, sum by (le) (rate(weir_risk_status_delay_seconds_bucket[5m]))) > 5
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: 'Risk statuses take over 5 seconds to follow their alerts'
          description: 'Lists of orders, cases and sinks show them late. Check the lag, and the CPU of the leading
            view server.'
          runbook: 'docs/runbook.md#weirriskstatusesslow'

      - alert: WeirOrdersNotHeld
        expr: >-
          max(weir_verdict_push_delay_seconds) > 300
          or sum(increase(weir_verdict_pushes_total{outcome="refused"}[15m])) > 0
          or sum(weir_verdict_push_leader) == 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: 'Holds or releases are not reaching the shop'
          description: 'A target is down or refused a change, or no view server is elected. Suspicious orders may ship.'
          runbook: 'docs/runbook.md#weirordersnotheld'

      - alert: WeirWebhooksFail
        expr: sum by (receiver) (increase(weir_webhook_deliveries_total{outcome="dead_letter"}[15m])) > 0
        labels: {severity: page}
        annotations:
          summary: 'Alerts for {{ $labels.receiver }} could not be delivered'
          description: 'The receiver refused them or was down for too long. They are in the dead letters.'
          runbook: 'docs/runbook.md#weirwebhooksfail'

      - alert: WeirWebhooksBehind
        expr: sum by (receiver) (weir_webhook_lag_events) > 100
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: '{{ $labels.receiver }} is {{ $value | humanize }} alerts behind'
          description: 'The receiver is slow or is rejecting alerts. Other receivers are not affected.'
          runbook: 'docs/runbook.md#weirwebhooksbehind'
