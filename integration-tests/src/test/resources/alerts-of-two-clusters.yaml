# SPDX-License-Identifier: Apache-2.0
# Input for promtool test rules. AlertRulesIT replaces LABEL with each label that may tell clusters apart.
rule_files: [alarms.yaml]
tests:
  - name: two healthy clusters fire no alert
    interval: 1m
    input_series:
      - {series: 'varve_node_info{LABEL="a", instance="1"}', values: 1x10}
      - {series: 'varve_node_info{LABEL="b", instance="2"}', values: 1x10}
      - {series: 'varve_controller_active{LABEL="a", instance="1"}', values: 1x10}
      - {series: 'varve_controller_active{LABEL="b", instance="2"}', values: 1x10}
      - {series: 'up{LABEL="not-varve", instance="3"}', values: 0x10}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 10m, exp_samples: []}
  - name: a healthy cluster does not hide one that has no controller or no node
    interval: 1m
    input_series:
      - {series: 'varve_node_info{LABEL="a", instance="1"}', values: 1x10}
      - {series: 'varve_node_info{LABEL="b", instance="2"}', values: 1x10}
      - {series: 'varve_node_info{LABEL="c", instance="3"}', values: 1 stale}
      - {series: 'varve_controller_active{LABEL="a", instance="1"}', values: 1x10}
      - {series: 'varve_controller_active{LABEL="b", instance="2"}', values: 0x10}
      - {series: 'varve_controller_active{LABEL="c", instance="3"}', values: 1 stale}
    promql_expr_test:
      - expr: count by (alertname, LABEL) (ALERTS)
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="VarveNoController", LABEL="b"}', value: 1}
          - {labels: '{alertname="VarveNoController", LABEL="c"}', value: 1}
  - name: a Prometheus that knows no node reports no controller
    promql_expr_test:
      - expr: count by (alertname) (ALERTS)
        eval_time: 10m
        exp_samples: [{labels: '{alertname="VarveNoController"}', value: 1}]
  - name: a stalled node that cannot be scraped fires one alert, in its own cluster
    interval: 1m
    input_series:
      - {series: 'varve_node_stalled{LABEL="a", instance="1", stalled_node="3", cause="disk"}', values: 1x10}
      - {series: 'varve_node_stalled{LABEL="a", instance="2", stalled_node="3", cause="disk"}', values: 1x10}
      - {series: 'varve_node_stalled{LABEL="b", instance="6", stalled_node="3", cause="disk"}', values: 0x10}
    promql_expr_test:
      - expr: count by (LABEL, stalled_node, cause) (ALERTS{alertname="VarveNodeStalled", alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{LABEL="a", stalled_node="3", cause="disk"}', value: 1}]
  - name: a disk that has less than a day left fires one alert until it is full
    interval: 1m
    input_series:
      - {series: 'varve_disk_time_left_seconds{LABEL="a", instance="1"}', values: 72000x10}
      - {series: 'varve_disk_time_left_seconds{LABEL="a", instance="2"}', values: 90000x10}
      - {series: 'varve_disk_time_left_seconds{LABEL="a", instance="3"}', values: 2592000x10}
      - {series: 'varve_disk_time_left_seconds{LABEL="b", instance="1"}', values: 0x10}
      - {series: 'varve_disk_full{LABEL="a", instance="1"}', values: 0x10}
      - {series: 'varve_disk_full{LABEL="b", instance="1"}', values: 1x10}
    alert_rule_test:
      - alertname: VarveDiskFullSoon
        eval_time: 10m
        exp_alerts:
          - exp_labels: {LABEL: a, instance: "1", severity: ticket}
            exp_annotations:
              summary: the disk of 1 will be full in about 20h 0m 0s
              runbook: docs/runbooks/alerts.md#varvediskfullsoon
  - name: open, unrepairable and repaired damage each fire an alert
    interval: 1m
    input_series:
      - {series: 'varve_holes_open{LABEL="a", instance="1"}', values: 2x10}
      - {series: 'varve_holes_open{LABEL="a", instance="2"}', values: 0x10}
      - {series: 'varve_holes_open{LABEL="b", instance="1"}', values: 0x4 1 0x4}
      - {series: 'varve_replicas_damaged{LABEL="a", instance="1"}', values: 0x10}
      - {series: 'varve_replicas_damaged{LABEL="a", instance="2"}', values: 1x10}
      - {series: 'varve_replicas_damaged{LABEL="b", instance="1"}', values: 0x10}
      - {series: 'varve_holes_without_copy{LABEL="a", instance="1"}', values: 1x10}
      - {series: 'varve_holes_without_copy{LABEL="b", instance="1"}', values: 0x10}
      - {series: 'varve_repair_bytes_total{LABEL="a", instance="1"}', values: 0x10}
      - {series: 'varve_repair_bytes_total{LABEL="b", instance="1"}', values: 0x5 900x4}
      - {series: 'varve_repair_rebuilds_total{LABEL="a", instance="1"}', values: 0x10}
      - {series: 'varve_repair_rebuilds_total{LABEL="b", instance="1"}', values: 0x10}
    promql_expr_test:
      - expr: count by (alertname, LABEL, instance) (ALERTS{alertname=~".*(Damage|Intact).*", alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="VarveReplicaDamaged", LABEL="a", instance="1"}', value: 1}
          - {labels: '{alertname="VarveReplicaDamaged", LABEL="a", instance="2"}', value: 1}
          - {labels: '{alertname="VarveNoIntactCopy", LABEL="a", instance="1"}', value: 1}
          - {labels: '{alertname="VarveDamageRepaired", LABEL="b", instance="1"}', value: 1}
  - name: only a certificate that its node reports as expiring fires an alert
    interval: 1m
    input_series:
      - {series: 'varve_certificate_time_left_seconds{LABEL="a", instance="1"}', values: 90000x2}
      - {series: 'varve_certificate_expiring{LABEL="a", instance="1"}', values: 1x2}
      - {series: 'varve_certificate_time_left_seconds{LABEL="b", instance="1"}', values: 3000x2}
      - {series: 'varve_certificate_expiring{LABEL="b", instance="1"}', values: 0x2}
    promql_expr_test:
      - expr: count by (LABEL) (ALERTS{alertname="VarveCertificateExpiring", alertstate="firing"})
        eval_time: 2m
        exp_samples: [{labels: '{LABEL="a"}', value: 1}]
  - name: a clock that is behind fires an alert, and one that is nearly right does not
    interval: 1m
    input_series:
      - {series: 'varve_clock_offset_seconds{LABEL="a", instance="1"}', values: -60x3}
      - {series: 'varve_clock_offset_seconds{LABEL="b", instance="1"}', values: 2x3}
    promql_expr_test:
      - expr: count by (LABEL) (ALERTS{alertname="VarveClockSkew", alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{LABEL="a"}', value: 1}]
  - name: an overdue scrub pass fires an alert after an hour
    interval: 1m
    input_series:
      - {series: 'varve_scrub_overdue_seconds{LABEL="a", instance="1"}', values: 60+60x70}
      - {series: 'varve_scrub_overdue_seconds{LABEL="b", instance="1"}', values: 0x70}
    promql_expr_test:
      - expr: count by (LABEL) (ALERTS{alertname="VarveScrubOverdue", alertstate="firing"})
        eval_time: 70m
        exp_samples: [{labels: '{LABEL="a"}', value: 1}]
  - name: a queue is behind if it has old records and some that wait for workers or for their dead letters
    interval: 1m
    input_series:
      - {series: 'varve_queue_oldest_seconds{LABEL="a", queue="unread", topic="t"}', values: 900x10}
      - {series: 'varve_queue_records{LABEL="a", queue="unread", topic="t", state="unread"}', values: 5x10}
      - {series: 'varve_queue_oldest_seconds{LABEL="a", queue="dead", topic="t"}', values: 900x10}
      - {series: 'varve_queue_records{LABEL="a", queue="dead", topic="t", state="dead"}', values: 5x10}
      - {series: 'varve_queue_oldest_seconds{LABEL="a", queue="young", topic="t"}', values: 5x10}
      - {series: 'varve_queue_records{LABEL="a", queue="young", topic="t", state="unread"}', values: 5x10}
      - {series: 'varve_queue_oldest_seconds{LABEL="b", queue="unread", topic="t"}', values: 900x10}
      - {series: 'varve_queue_records{LABEL="b", queue="unread", topic="t", state="unread"}', values: 0x10}
      - {series: 'varve_queue_records{LABEL="b", queue="unread", topic="t", state="delayed"}', values: 5x10}
    promql_expr_test:
      - expr: count by (LABEL, queue) (ALERTS{alertname="VarveQueueBehind", alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{LABEL="a", queue="unread"}', value: 1}
          - {labels: '{LABEL="a", queue="dead"}', value: 1}
  - name: the alerts of retention name the queue that holds records or has just lost some
    interval: 1m
    input_series:
      - {series: 'varve_queue_held_records{LABEL="a", queue="forgotten", topic="t"}', values: 5x90}
      - {series: 'varve_queue_lost_records{LABEL="a", queue="earlier", topic="t"}', values: 5x90}
      - {series: 'varve_queue_lost_records{LABEL="b", queue="trimmed", topic="t"}', values: 0x85 7x5}
      - {series: 'varve_queue_lost_records{LABEL="b", queue="new", topic="t"}', values: _x85 3x5}
    promql_expr_test:
      - expr: count by (LABEL, queue) (ALERTS{alertname=~"VarveQueue(HoldsRetention|LostRecords)", alertstate="firing"})
        eval_time: 90m
        exp_samples:
          - {labels: '{LABEL="a", queue="forgotten"}', value: 1}
          - {labels: '{LABEL="b", queue="trimmed"}', value: 1}
          - {labels: '{LABEL="b", queue="new"}', value: 1}
  - name: the MQTT alerts fire for lasting faults, but not for one failover or for what clients cause
    interval: 1m
    input_series:
      - {series: 'varve_mqtt_disconnects_total{LABEL="a", instance="1", reason="unavailable"}', values: 0+5x10}
      - {series: 'varve_mqtt_dropped_total{LABEL="a", instance="1", reason="retention"}', values: 0x4 3x5}
      - {series: 'varve_mqtt_dispatch_lag_seconds{LABEL="a", instance="1"}', values: 90x10}
      - {series: 'varve_mqtt_publish_duration_seconds_bucket{LABEL="a", instance="1", le="5"}', values: 0+1x10}
      - {series: 'varve_mqtt_publish_duration_seconds_bucket{LABEL="a", instance="1", le="+Inf"}', values: 0+1x10}
      - {series: 'varve_mqtt_connections{LABEL="a", instance="1"}', values: 95x10}
      - {series: 'varve_mqtt_connections_limit{LABEL="a", instance="1"}', values: 100x10}
      - {series: 'varve_mqtt_sessions{LABEL="a", instance="1"}', values: 95x10}
      - {series: 'varve_mqtt_sessions_limit{LABEL="a", instance="1"}', values: 100x10}
      - {series: 'varve_mqtt_disconnects_total{LABEL="b", instance="2", reason="unavailable"}', values: 0x3 500x6}
      - {series: 'varve_mqtt_disconnects_total{LABEL="b", instance="2", reason="connection_lost"}', values: 0+5x10}
      - {series: 'varve_mqtt_dropped_total{LABEL="b", instance="2", reason="retention"}', values: 3x10}
      - {series: 'varve_mqtt_dropped_total{LABEL="b", instance="2", reason="expired"}', values: 0+5x10}
      - {series: 'varve_mqtt_dispatch_lag_seconds{LABEL="b", instance="2"}', values: 0x7 90x2}
      - {series: 'varve_mqtt_publish_duration_seconds_bucket{LABEL="b", instance="2", le="5"}', values: 0x10}
      - {series: 'varve_mqtt_publish_duration_seconds_bucket{LABEL="b", instance="2", le="+Inf"}', values: 0x10}
      - {series: 'varve_mqtt_connections{LABEL="b", instance="2"}', values: 95x10}
      - {series: 'varve_mqtt_connections_limit{LABEL="b", instance="2"}', values: 200x10}
      - {series: 'varve_mqtt_sessions{LABEL="b", instance="2"}', values: 0x10}
      - {series: 'varve_mqtt_sessions_limit{LABEL="b", instance="2"}', values: 100x10}
    promql_expr_test:
      - expr: count by (alertname, LABEL) (max_over_time(ALERTS{alertname=~"VarveMqtt.*", alertstate="firing"}[10m]))
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="VarveMqttUnavailable", LABEL="a"}', value: 1}
          - {labels: '{alertname="VarveMqttMessagesDropped", LABEL="a"}', value: 1}
          - {labels: '{alertname="VarveMqttDeliveryBehind", LABEL="a"}', value: 1}
          - {labels: '{alertname="VarveMqttPublishSlow", LABEL="a"}', value: 1}
          - {labels: '{alertname="VarveMqttConnectionsNearLimit", LABEL="a"}', value: 1}
          - {labels: '{alertname="VarveMqttSessionsNearLimit", LABEL="a"}', value: 1}
  - name: every alert that aggregates names its cluster
    interval: 1m
    input_series:
      - {series: 'varve_node_info{LABEL="a", instance="1"}', values: 1x10}
      - {series: 'varve_controller_active{LABEL="a", instance="1"}', values: 1x10}
      - {series: 'varve_partitions_offline{LABEL="a", instance="1"}', values: 1x10}
      - {series: 'varve_partitions_under_min_isr{LABEL="a", instance="1"}', values: 1x10}
      - {series: 'varve_partitions_under_replicated{LABEL="a", instance="1"}', values: 1x10}
      - {series: 'varve_group_lag_seconds{LABEL="a", instance="1", group="g"}', values: 900x10}
      - {series: 'varve_partition_follower_lag_seconds{LABEL="a", instance="1", follower="2"}', values: 900x10}
      - {series: 'varve_produce_duration_seconds_bucket{LABEL="a", instance="1", le="5"}', values: 0+1x10}
      - {series: 'varve_produce_duration_seconds_bucket{LABEL="a", instance="1", le="+Inf"}', values: 0+1x10}
      - {series: 'varve_fetch_duration_seconds_bucket{LABEL="a", instance="1", le="5"}', values: 0+1x10}
      - {series: 'varve_fetch_duration_seconds_bucket{LABEL="a", instance="1", le="+Inf"}', values: 0+1x10}
      - {series: 'varve_flush_duration_seconds_bucket{LABEL="a", instance="1", le="5"}', values: 0+1x10}
      - {series: 'varve_flush_duration_seconds_bucket{LABEL="a", instance="1", le="+Inf"}', values: 0+1x10}
    promql_expr_test:
      - expr: count by (LABEL) (ALERTS)
        eval_time: 10m
        exp_samples: [{labels: '{LABEL="a"}', value: 8}]
  - name: the memory alerts fire for an exhausted share and a failed allocation, but not for producers that are evicted
    interval: 1m
    input_series:
      - {series: 'varve_state_memory_pool_bytes{LABEL="a", instance="1"}', values: 100x10}
      - {series: 'varve_state_memory_used_bytes{LABEL="a", instance="1", share="groups"}', values: 50x10}
      - {series: 'varve_state_memory_used_bytes{LABEL="a", instance="1", share="partitions"}', values: 30x10}
      - {series: 'varve_state_memory_exhausted{LABEL="a", instance="1", share="groups"}', values: 1x10}
      - {series: 'varve_state_memory_holder_bytes{LABEL="a", instance="1", share="groups", holder="x"}', values: 2048x10}
      - {series: 'varve_state_memory_holder_bytes{LABEL="a", instance="1", share="groups", holder="y"}', values: 1024x10}
      - {series: 'varve_direct_memory_failed_allocations_total{LABEL="a", instance="1"}', values: 0x8 1 1}
      - {series: 'varve_state_memory_pool_bytes{LABEL="b", instance="1"}', values: 100x10}
      - {series: 'varve_state_memory_used_bytes{LABEL="b", instance="1", share="groups"}', values: 10x10}
      - {series: 'varve_state_memory_used_bytes{LABEL="b", instance="1", share="producers"}', values: 85x10}
      - {series: 'varve_state_memory_exhausted{LABEL="b", instance="1", share="producers"}', values: 0x10}
      - {series: 'varve_state_memory_holder_bytes{LABEL="b", instance="1", share="groups", holder="z"}', values: 1x10}
      - {series: 'varve_direct_memory_failed_allocations_total{LABEL="b", instance="1"}', values: 0 3x9}
    promql_expr_test:
      - expr: count by (alertname, LABEL) (ALERTS{alertname=~".*Memory.*", alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="VarveStateMemoryExhausted", LABEL="a"}', value: 1}
          - {labels: '{alertname="VarveStateMemoryFills", LABEL="a"}', value: 1}
          - {labels: '{alertname="VarveDirectMemoryExhausted", LABEL="a"}', value: 1}
    alert_rule_test:
      - alertname: VarveStateMemoryExhausted
        eval_time: 10m
        exp_alerts:
          - exp_labels: {LABEL: a, instance: "1", share: groups, severity: page}
            exp_annotations:
              summary: "1 has no memory left for groups; raise VARVE_MEMORY, which state.memory.bytes follows"
              runbook: docs/runbooks/alerts.md#varvestatememoryexhausted
              holders: "x: 2kiB; y: 1kiB; "
  - name: compaction is behind only if its backlog grows for an hour
    interval: 1m
    input_series:
      - {series: 'varve_compaction_backlog_bytes{LABEL="a", instance="growing"}', values: 1000+20000000x90}
      - {series: 'varve_compaction_backlog_bytes{LABEL="a", instance="flat"}', values: 5000000000+1000x90}
      - {series: 'varve_compaction_backlog_bytes{LABEL="b", instance="new"}', values: 0x40 5000000000x50}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="VarveCompactionFallsBehind"})
        eval_time: 90m
        exp_samples: [{labels: '{instance="growing"}', value: 1}]
  - name: a link in trouble fires its alerts, and one of the same name with passing faults fires none
    interval: 1m
    input_series:
      - {series: 'varve_mirror_paused_topics{LABEL="a", link="old"}', values: 2x20}
      - {series: 'varve_mirror_paused_topics{LABEL="b", link="old"}', values: 0x20}
      - {series: 'varve_mirror_source_errors_total{LABEL="a", link="old"}', values: 0+3x20}
      - {series: 'varve_mirror_source_errors_total{LABEL="b", link="old"}', values: 0x14 9x5}
      - {series: 'varve_mirror_lag_seconds{LABEL="a", link="old"}', values: 100+60x20}
      - {series: 'varve_mirror_lag_seconds{LABEL="b", link="old"}', values: 0x15 90x4}
      - {series: 'varve_mirror_checkpoint_age_seconds{LABEL="a", link="old"}', values: 0+60x20}
      - {series: 'varve_mirror_checkpoint_age_seconds{LABEL="b", link="old"}', values: 299x20}
      - {series: 'varve_mirror_skipped_offsets_total{LABEL="a", link="old"}', values: 0x10 7x9}
      - {series: 'varve_mirror_skipped_offsets_total{LABEL="b", link="old"}', values: 7x20}
      - {series: 'varve_mirror_source_writes_after_promotion{LABEL="a", link="old"}', values: 0x19 1}
      - {series: 'varve_mirror_source_writes_after_promotion{LABEL="b", link="old"}', values: 0x20}
    promql_expr_test:
      - expr: count by (alertname, LABEL, link) (ALERTS{alertname=~"VarveMirror.*", alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="VarveMirrorTopicsPaused", LABEL="a", link="old"}', value: 1}
          - {labels: '{alertname="VarveMirrorSourceUnavailable", LABEL="a", link="old"}', value: 1}
          - {labels: '{alertname="VarveMirrorBehind", LABEL="a", link="old"}', value: 1}
          - {labels: '{alertname="VarveMirrorCheckpointOld", LABEL="a", link="old"}', value: 1}
          - {labels: '{alertname="VarveMirrorOffsetsSkipped", LABEL="a", link="old"}', value: 1}
          - {labels: '{alertname="VarveMirrorSourceWritten", LABEL="a", link="old"}', value: 1}
  - name: a remote store in trouble fires its alerts, and one with passing faults fires none
    interval: 1m
    input_series:
      - {series: 'varve_remote_store_errors_total{LABEL="a", instance="1", operation="put"}', values: 0+3x20}
      - {series: 'varve_remote_store_available{LABEL="a", instance="2"}', values: 0x20}
      - {series: 'varve_remote_store_errors_total{LABEL="b", instance="3", operation="put"}', values: 0x14 9x5}
      - {series: 'varve_remote_store_available{LABEL="b", instance="3"}', values: 1x17 0x2}
      - {series: 'varve_remote_conflicts{LABEL="a"}', values: 2x20}
      - {series: 'varve_remote_conflicts{LABEL="b"}', values: 0x19 1}
      - {series: 'varve_remote_upload_lag_seconds{LABEL="a"}', values: 300+60x20}
      - {series: 'varve_remote_upload_lag_seconds{LABEL="b"}', values: 300x20}
      - {series: 'varve_remote_checkpoint_age_seconds{LABEL="a"}', values: 300+60x20}
      - {series: 'varve_remote_checkpoint_age_seconds{LABEL="b"}', values: 600x20}
    promql_expr_test:
      - expr: count by (alertname, LABEL) (ALERTS{alertname=~"VarveRemote.*", alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="VarveRemoteStoreErrors", LABEL="a"}', value: 2}
          - {labels: '{alertname="VarveRemoteConflict", LABEL="a"}', value: 1}
          - {labels: '{alertname="VarveRemoteUploadBehind", LABEL="a"}', value: 1}
          - {labels: '{alertname="VarveRemoteCheckpointOld", LABEL="a"}', value: 1}
  - name: a lasting gap fires across a failover, but a brief gap and a cluster without a backup do not
    interval: 1m
    input_series:
      - {series: 'varve_protection_gaps{LABEL="a", instance="1", copy="backup"}', values: 1x9 0x10}
      - {series: 'varve_protection_gaps{LABEL="a", instance="2", copy="backup"}', values: 0x9 1x10}
      - {series: 'varve_protection_gaps{LABEL="b", copy="backup"}', values: 0x20}
      - {series: 'varve_protection_gaps{LABEL="b", copy="link east"}', values: 0x14 1x5}
      - {series: 'varve_protection_restore_point_age_seconds{LABEL="a", copy="backup"}', values: 300+60x20}
      - {series: 'varve_protection_restore_point_age_seconds{LABEL="b", copy="backup"}', values: -1x20}
    promql_expr_test:
      - expr: count by (alertname, LABEL) (ALERTS{alertname=~"Varve(Protection|RestorePoint).*", alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="VarveProtectionIncomplete", LABEL="a"}', value: 1}
          - {labels: '{alertname="VarveRestorePointOld", LABEL="a"}', value: 1}
  - name: a retention hold fires only after a day
    interval: 5m
    input_series:
      - {series: 'varve_remote_held_partitions{LABEL="a"}', values: 3x300}
      - {series: 'varve_remote_held_partitions{LABEL="b"}', values: 0x100 3x199}
    promql_expr_test:
      - expr: count by (LABEL) (ALERTS{alertname="VarveRemoteRetentionHeld", alertstate="firing"})
        eval_time: 25h
        exp_samples: [{labels: '{LABEL="a"}', value: 1}]
