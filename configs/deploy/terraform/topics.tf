locals {
  weir_topics = {
    "orders" = { partitions = 8, replicas = 3, config = { "cleanup.policy" = "delete", "min.insync.replicas" = "2", "retention.ms" = "604800000" } }
    "payments" = { partitions = 8, replicas = 3, config = { "cleanup.policy" = "delete", "min.insync.replicas" = "2", "retention.ms" = "604800000" } }
    "shipments" = { partitions = 8, replicas = 3, config = { "cleanup.policy" = "delete", "min.insync.replicas" = "2", "retention.ms" = "604800000" } }
    "weir-forwarded" = { partitions = 8, replicas = 3, config = { "cleanup.policy" = "delete", "min.insync.replicas" = "2", "retention.ms" = "604800000" } }
    "weir-tokens" = { partitions = 1, replicas = 3, config = { "cleanup.policy" = "compact", "min.insync.replicas" = "2" } }
    "weir-audit" = { partitions = 1, replicas = 3, config = { "cleanup.policy" = "delete", "min.insync.replicas" = "2", "retention.ms" = "31536000000" } }
    "weir-deltas" = { partitions = 8, replicas = 3, config = { "cleanup.policy" = "delete", "min.insync.replicas" = "2", "retention.ms" = "604800000" } }
    "weir-observations" = { partitions = 8, replicas = 3, config = { "cleanup.policy" = "delete", "min.insync.replicas" = "2", "retention.ms" = "604800000" } }
    "weir-findings" = { partitions = 8, replicas = 3, config = { "cleanup.policy" = "delete", "min.insync.replicas" = "2", "retention.ms" = "604800000" } }
    "weir-alert-commands" = { partitions = 8, replicas = 3, config = { "cleanup.policy" = "delete", "min.insync.replicas" = "2", "retention.ms" = "604800000" } }
    "alerts" = { partitions = 8, replicas = 3, config = { "cleanup.policy" = "delete", "min.insync.replicas" = "2", "retention.ms" = "604800000" } }
    "weir-dead-letters" = { partitions = 8, replicas = 3, config = { "cleanup.policy" = "delete", "min.insync.replicas" = "2", "retention.bytes" = "-1", "retention.ms" = "-1" } }
    "weir-rules" = { partitions = 8, replicas = 3, config = { "cleanup.policy" = "compact", "min.insync.replicas" = "2" } }
    "weir-metric-book" = { partitions = 8, replicas = 3, config = { "cleanup.policy" = "compact", "min.insync.replicas" = "2" } }
    "weir-orders-table" = { partitions = 8, replicas = 3, config = { "cleanup.policy" = "compact", "min.insync.replicas" = "2" } }
    "weir-metrics-table" = { partitions = 8, replicas = 3, config = { "cleanup.policy" = "compact", "min.insync.replicas" = "2" } }
    "weir-entities-table" = { partitions = 8, replicas = 3, config = { "cleanup.policy" = "compact", "min.insync.replicas" = "2" } }
    "weir-alerts-table" = { partitions = 8, replicas = 3, config = { "cleanup.policy" = "compact", "min.insync.replicas" = "2" } }
    "weir-incidents" = { partitions = 1, replicas = 3, config = { "cleanup.policy" = "compact", "min.insync.replicas" = "2" } }
    "weir-incident-events" = { partitions = 1, replicas = 3, config = { "cleanup.policy" = "delete", "min.insync.replicas" = "2", "retention.ms" = "604800000" } }
    "weir-monitors" = { partitions = 1, replicas = 3, config = { "cleanup.policy" = "compact", "min.insync.replicas" = "2" } }
    "weir-panels" = { partitions = 1, replicas = 3, config = { "cleanup.policy" = "compact", "min.insync.replicas" = "2" } }
    "weir-assessments" = { partitions = 8, replicas = 3, config = { "cleanup.policy" = "compact,delete", "min.insync.replicas" = "2", "retention.ms" = "2592000000" } }
    "weir-lists" = { partitions = 1, replicas = 3, config = { "cleanup.policy" = "compact", "min.insync.replicas" = "2" } }
    "weir-settings" = { partitions = 1, replicas = 3, config = { "cleanup.policy" = "compact", "min.insync.replicas" = "2" } }
    "weir-imports" = { partitions = 1, replicas = 3, config = { "cleanup.policy" = "compact", "min.insync.replicas" = "2" } }
    "weir-archive" = { partitions = 8, replicas = 3, config = { "cleanup.policy" = "compact", "max.compaction.lag.ms" = "604800000", "min.insync.replicas" = "2" } }
    "weir-holds" = { partitions = 1, replicas = 3, config = { "cleanup.policy" = "compact", "min.insync.replicas" = "2" } }
    "weir-cases" = { partitions = 1, replicas = 3, config = { "cleanup.policy" = "compact", "min.insync.replicas" = "2" } }
    "weir-case-events" = { partitions = 1, replicas = 3, config = { "cleanup.policy" = "delete", "min.insync.replicas" = "2", "retention.ms" = "604800000" } }
    "weir-digests" = { partitions = 1, replicas = 3, config = { "cleanup.policy" = "compact", "min.insync.replicas" = "2" } }
    "weir-learning" = { partitions = 1, replicas = 3, config = { "cleanup.policy" = "compact", "min.insync.replicas" = "2" } }
    "weir-connections" = { partitions = 1, replicas = 3, config = { "cleanup.policy" = "compact", "min.insync.replicas" = "2" } }
    "weir-health" = { partitions = 1, replicas = 3, config = { "cleanup.policy" = "compact", "max.compaction.lag.ms" = "86400000", "min.insync.replicas" = "2" } }
  }
}

resource "kafka_topic" "weir" {
  for_each           = local.weir_topics
  name               = each.key
  partitions         = each.value.partitions
  replication_factor = each.value.replicas
  config             = each.value.config

  lifecycle { prevent_destroy = true }
}
