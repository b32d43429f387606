# Alerting rules for Prometheus. List this file under rule_files; the annotation runbook is a page of the manual,
# which the Debian package has in /usr/share/varve, the image in /opt/varve, and the archive in its top directory.
# Each cluster is evaluated on its own. The targets of one cluster must agree in the labels job, cluster and namespace
# (the last two may be absent), and those of two clusters must differ in one of them.
# The thresholds are starting points. The "for" durations keep the restart of one node from firing an alert.
groups:
  - name: varve
    rules:
      # Severity page: clients are affected now.
      - alert: VarvePartitionsOffline
        expr: sum by (job, cluster, namespace) (varve_partitions_offline) > 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} partitions have no leader"
          runbook: docs/runbooks/alerts.md#varvepartitionsoffline
      - alert: VarvePartitionsUnderMinIsr
        expr: sum by (job, cluster, namespace) (varve_partitions_under_min_isr) > 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} partitions are below min.insync.replicas and reject writes with acks=all"
          runbook: docs/runbooks/alerts.md#varvepartitionsunderminisr
      - alert: VarveNoController
        # The second line covers a cluster whose nodes are all down, and the third a Prometheus that knows no node at all.
        expr: >-
          (sum by (job, cluster, namespace) (varve_controller_active)
          or 0 * count by (job, cluster, namespace) (max_over_time(varve_node_info[1d]))
          or 0 * absent_over_time(varve_node_info[1d])) != 1
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "the cluster has {{ $value }} active controllers instead of one"
          runbook: docs/runbooks/alerts.md#varvenocontroller
      - alert: VarveRecordsLost
        # The second line covers a counter whose first sample is already above 0, as after a restart.
        expr: >-
          increase(varve_unclean_elections_total[1h]) > 0
          or (varve_unclean_elections_total > 0 unless varve_unclean_elections_total offset 1h)
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} won an unclean leader election, so acknowledged records may be lost"
          runbook: docs/runbooks/alerts.md#varverecordslost
      - alert: VarveNoIntactCopy
        expr: varve_holes_without_copy > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "no reachable replica can repair {{ $value }} holes on {{ $labels.instance }}; run varve cluster health"
          runbook: docs/runbooks/alerts.md#varvenointactcopy
      - alert: VarveDiskOffline
        expr: varve_disk_offline == 1
        labels: {severity: page}
        annotations:
          summary: "the storage directory of {{ $labels.instance }} is offline"
          runbook: docs/runbooks/alerts.md#varvediskoffline
      - alert: VarveVoterCannotWrite
        expr: varve_voter_unwritable == 1
        labels: {severity: page}
        annotations:
          summary: "the voter of {{ $labels.instance }} has stopped, because it cannot write to its disk"
          runbook: docs/runbooks/alerts.md#varvevotercannotwrite
      - alert: VarveDiskFull
        expr: varve_disk_full == 1
        labels: {severity: page}
        annotations:
          summary: "the disk of {{ $labels.instance }} is full, and the node rejects writes"
          runbook: docs/runbooks/alerts.md#varvediskfull
      - alert: VarveStateMemoryExhausted
        expr: varve_state_memory_exhausted == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has no memory left for {{ $labels.share }}; raise VARVE_MEMORY, which state.memory.bytes follows"
          runbook: docs/runbooks/alerts.md#varvestatememoryexhausted
          holders: >-
            {{ range printf `varve_state_memory_holder_bytes{job=%q, cluster=%q, namespace=%q, instance=%q, share=%q}`
            $labels.job $labels.cluster $labels.namespace $labels.instance $labels.share | query | sortByLabel "holder" -}}
            {{ .Labels.holder }}: {{ humanize1024 .Value }}B; {{ end }}
      - alert: VarveDirectMemoryExhausted
        expr: increase(varve_direct_memory_failed_allocations_total[5m]) > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has run out of direct memory; varve cluster health names what holds it; raise VARVE_MEMORY"
          runbook: docs/runbooks/alerts.md#varvedirectmemoryexhausted
      - alert: VarveMqttUnavailable
        expr: sum by (job, cluster, namespace) (rate(varve_mqtt_disconnects_total{reason="unavailable"}[3m])) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "MQTT clients keep being refused or disconnected, because their sessions or topics are unavailable"
          runbook: docs/runbooks/alerts.md#varvemqttunavailable
      # Severity ticket: the cluster is degraded, but still serves clients.
      - alert: VarvePartitionsUnderReplicated
        expr: sum by (job, cluster, namespace) (varve_partitions_under_replicated) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} partitions are under-replicated"
          runbook: docs/runbooks/alerts.md#varvepartitionsunderreplicated
      - alert: VarveNodeSlow
        expr: varve_node_slow == 1
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "the {{ $labels.cause }} of {{ $labels.instance }} is much slower than those of its peers"
          runbook: docs/runbooks/alerts.md#varvenodeslow
      - alert: VarveNodeStalled
        # The other nodes report it, so the alert does not need a scrape of the stalled node.
        expr: max by (job, cluster, namespace, stalled_node, cause) (varve_node_stalled) == 1
        for: 30s
        labels: {severity: ticket}
        annotations:
          summary: "the {{ $labels.cause }} of node {{ $labels.stalled_node }} makes no progress; run varve why {{ $labels.stalled_node }}"
          runbook: docs/runbooks/alerts.md#varvenodestalled
      - alert: VarveNodeSilent
        # The expression finds Varve's targets by their metric, so the job can have any name.
        expr: up == 0 and on (job, cluster, namespace) max_over_time(varve_node_info[1d])
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}"
          runbook: docs/runbooks/alerts.md#varvenodesilent
      - alert: VarveGroupBehind
        expr: max by (job, cluster, namespace, group) (varve_group_lag_seconds) > 600
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "consumer group {{ $labels.group }} has a lag of {{ $value }} s"
          runbook: docs/runbooks/alerts.md#varvegroupbehind
      - alert: VarveQueueBehind
        # The second line keeps a queue quiet whose old records only wait for their due time.
        expr: >-
          max by (job, cluster, namespace, queue) (varve_queue_oldest_seconds) > 600
          and sum by (job, cluster, namespace, queue) (varve_queue_records{state=~"unread|available|dead"}) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "queue {{ $labels.queue }} has a backlog, whose oldest record is {{ $value }} s old"
          runbook: docs/runbooks/alerts.md#varvequeuebehind
      - alert: VarveQueueDeadLetters
        expr: max by (job, cluster, namespace, queue) (varve_queue_dead_letters) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "queue {{ $labels.queue }} has {{ $value }} dead letters"
          runbook: docs/runbooks/alerts.md#varvequeuedeadletters
      - alert: VarveQueueHoldsRetention
        expr: sum by (job, cluster, namespace, queue, topic) (varve_queue_held_records) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "topic {{ $labels.topic }} keeps {{ $value }} expired records for queue {{ $labels.queue }}"
          runbook: docs/runbooks/alerts.md#varvequeueholdsretention
      - alert: VarveQueueLostRecords
        # The series moves with the queue's coordinator. The last line stands for a queue that is younger than an hour.
        expr: >-
          max by (job, cluster, namespace, queue, topic) (varve_queue_lost_records)
          > (max by (job, cluster, namespace, queue, topic) (max_over_time(varve_queue_lost_records[1h] offset 1h))
          or 0 * max by (job, cluster, namespace, queue, topic) (varve_queue_lost_records))
        labels: {severity: ticket}
        annotations:
          summary: "unfinished jobs of queue {{ $labels.queue }} were deleted from topic {{ $labels.topic }}"
          runbook: docs/runbooks/alerts.md#varvequeuelostrecords
      - alert: VarveTransactionOpenTooLong
        expr: max by (job, cluster, namespace, topic) (varve_partition_oldest_transaction_seconds and varve_partition_leading == 1) > 600
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "a transaction has blocked the committed readers of topic {{ $labels.topic }} for {{ $value }} s"
          runbook: docs/runbooks/alerts.md#varvetransactionopentoolong
      - alert: VarveFollowerBehind
        expr: max by (job, cluster, namespace, follower) (varve_partition_follower_lag_seconds) > 60
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "a follower on node {{ $labels.follower }} has a replication lag of {{ $value }} s"
          runbook: docs/runbooks/alerts.md#varvefollowerbehind
      - alert: VarveReplicaFailed
        expr: varve_partitions_failed > 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} replicas on {{ $labels.instance }} have failed"
          runbook: docs/runbooks/alerts.md#varvereplicafailed
      - alert: VarveTaskFails
        expr: varve_tasks_failing > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "a periodic task, such as retention or compaction, is failing on {{ $labels.instance }}"
          runbook: docs/runbooks/alerts.md#varvetaskfails
      - alert: VarveReplicaDamaged
        expr: varve_holes_open + varve_replicas_damaged > 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has damaged data that is not repaired yet; run varve cluster health"
          runbook: docs/runbooks/alerts.md#varvereplicadamaged
      - alert: VarveDamageRepaired
        # Most repairs end between two scrapes, but the disk still needs attention.
        expr: increase(varve_repair_bytes_total[1h]) + increase(varve_repair_rebuilds_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has repaired damaged data; check its disk"
          runbook: docs/runbooks/alerts.md#varvedamagerepaired
      - alert: VarveCertificateExpiring
        expr: varve_certificate_time_left_seconds and varve_certificate_expiring == 1
        labels: {severity: ticket}
        annotations:
          summary: "the certificate of {{ $labels.instance }} or its CA has {{ $value | humanizeDuration }} left"
          runbook: docs/runbooks/alerts.md#varvecertificateexpiring
      - alert: VarveClockSkew
        expr: abs(varve_clock_offset_seconds) > 5
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "the clock of {{ $labels.instance }} differs from the cluster time by {{ $value | humanizeDuration }}"
          runbook: docs/runbooks/alerts.md#varveclockskew
      - alert: VarveScrubOverdue
        expr: varve_scrub_overdue_seconds > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "the scrub pass of {{ $labels.instance }} has taken more than a week"
          runbook: docs/runbooks/alerts.md#varvescruboverdue
      # The lowest value of each half hour hides the rise and fall of single passes.
      - alert: VarveCompactionFallsBehind
        expr: min_over_time(varve_compaction_backlog_bytes[30m]) > (min_over_time(varve_compaction_backlog_bytes[30m] offset 30m) > 0) + 256 * 2^20
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "the compaction backlog of {{ $labels.instance }} has grown to {{ $value | humanize1024 }}B"
          runbook: docs/runbooks/alerts.md#varvecompactionfallsbehind
      - alert: VarveDiskFills
        expr: varve_disk_throttle_seconds > 0 or varve_disk_free_bytes / varve_disk_total_bytes < 0.1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "the disk of {{ $labels.instance }} is nearly full"
          runbook: docs/runbooks/alerts.md#varvediskfills
      - alert: VarveDiskFullSoon
        # The node forecasts only from a sustained trend. A disk that is already full fires VarveDiskFull.
        expr: varve_disk_time_left_seconds < 86400 unless varve_disk_full == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "the disk of {{ $labels.instance }} will be full in about {{ $value | humanizeDuration }}"
          runbook: docs/runbooks/alerts.md#varvediskfullsoon
      - alert: VarveProduceSlow
        expr: histogram_quantile(0.99, sum by (job, cluster, namespace, instance, le) (rate(varve_produce_duration_seconds_bucket[5m]))) > 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "the p99 produce latency on {{ $labels.instance }} is {{ $value }} s"
          runbook: docs/runbooks/alerts.md#varveproduceslow
      - alert: VarveFetchSlow
        expr: histogram_quantile(0.99, sum by (job, cluster, namespace, instance, le) (rate(varve_fetch_duration_seconds_bucket[5m]))) > 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "the p99 fetch latency on {{ $labels.instance }} is {{ $value }} s"
          runbook: docs/runbooks/alerts.md#varvefetchslow
      - alert: VarveBudgetExhausted
        expr: avg_over_time(varve_budget_exhausted[5m]) > 0.5
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "clients are waiting for the {{ $labels.budget }} memory budget on {{ $labels.instance }}; varve cluster health names the largest holders"
          runbook: docs/runbooks/alerts.md#varvebudgetexhausted
      - alert: VarveStateMemoryFills
        # Producers do not count, because they may fill whatever is free, and are evicted to make room.
        expr: sum without (share) (varve_state_memory_used_bytes{share!="producers"}) / varve_state_memory_pool_bytes >= 0.8
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "stored state takes {{ humanizePercentage $value }} of state.memory.bytes on {{ $labels.instance }}; raise VARVE_MEMORY"
          runbook: docs/runbooks/alerts.md#varvestatememoryfills
      - alert: VarveProducersEvictedEarly
        expr: increase(varve_producer_evictions_total{kind="early"}[5m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} forgot producers before producer.min.idle.ms, so retries can be stored twice; raise VARVE_MEMORY"
          runbook: docs/runbooks/alerts.md#varveproducersevictedearly
      - alert: VarveDiskSlow
        expr: histogram_quantile(0.99, sum by (job, cluster, namespace, instance, le) (rate(varve_flush_duration_seconds_bucket[5m]))) > 0.5
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "the p99 disk flush latency on {{ $labels.instance }} is {{ $value }} s"
          runbook: docs/runbooks/alerts.md#varvediskslow
      - alert: VarveMqttMessagesDropped
        # The other reasons follow from a client's own choices, such as QoS 0, an expiry interval or a denied topic.
        expr: >-
          sum by (job, cluster, namespace, reason)
          (increase(varve_mqtt_dropped_total{reason=~"retention|invalid_record|retained_limit|will_refused"}[15m])) > 0
        labels: {severity: ticket}
        annotations:
          summary: "MQTT messages were dropped with the reason {{ $labels.reason }}"
          runbook: docs/runbooks/alerts.md#varvemqttmessagesdropped
      - alert: VarveMqttDeliveryBehind
        expr: varve_mqtt_dispatch_lag_seconds > 60
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "the MQTT sessions that {{ $labels.instance }} coordinates are {{ $value }} s behind the log"
          runbook: docs/runbooks/alerts.md#varvemqttdeliverybehind
      - alert: VarveMqttPublishSlow
        expr: histogram_quantile(0.99, sum by (job, cluster, namespace, instance, le) (rate(varve_mqtt_publish_duration_seconds_bucket[5m]))) > 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "the p99 MQTT publish latency on {{ $labels.instance }} is {{ $value }} s"
          runbook: docs/runbooks/alerts.md#varvemqttpublishslow
      - alert: VarveMqttConnectionsNearLimit
        expr: varve_mqtt_connections / varve_mqtt_connections_limit > 0.9
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is at {{ $value | humanizePercentage }} of its limit of MQTT connections"
          runbook: docs/runbooks/alerts.md#varvemqttconnectionsnearlimit
      - alert: VarveMqttSessionsNearLimit
        expr: varve_mqtt_sessions / varve_mqtt_sessions_limit > 0.9
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is at {{ $value | humanizePercentage }} of its limit of MQTT sessions"
          runbook: docs/runbooks/alerts.md#varvemqttsessionsnearlimit
      - alert: VarveMirrorTopicsPaused
        expr: max by (job, cluster, namespace, link) (varve_mirror_paused_topics) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "link {{ $labels.link }} has {{ $value }} paused topics"
          runbook: docs/runbooks/alerts.md#varvemirrortopicspaused
      - alert: VarveMirrorSourceUnavailable
        # The window is shorter than "for", so that the errors of one leader change do not fire it.
        expr: sum by (job, cluster, namespace, link) (rate(varve_mirror_source_errors_total[2m])) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "link {{ $labels.link }} keeps failing to read its source"
          runbook: docs/runbooks/alerts.md#varvemirrorsourceunavailable
      - alert: VarveMirrorBehind
        expr: max by (job, cluster, namespace, link) (varve_mirror_lag_seconds) > 60
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "a partition of link {{ $labels.link }} has been behind its source for {{ $value }} s"
          runbook: docs/runbooks/alerts.md#varvemirrorbehind
      - alert: VarveMirrorCheckpointOld
        expr: max by (job, cluster, namespace, link) (varve_mirror_checkpoint_age_seconds) >= 300
        labels: {severity: ticket}
        annotations:
          summary: "link {{ $labels.link }} last copied committed offsets {{ $value }} s ago; varve mirror status names the cause"
          runbook: docs/runbooks/alerts.md#varvemirrorcheckpointold
      - alert: VarveMirrorOffsetsSkipped
        expr: sum by (job, cluster, namespace, link) (increase(varve_mirror_skipped_offsets_total[1h])) > 0
        labels: {severity: ticket}
        annotations:
          summary: "the source of link {{ $labels.link }} deleted records before they were copied"
          runbook: docs/runbooks/alerts.md#varvemirroroffsetsskipped
      - alert: VarveMirrorSourceWritten
        expr: max by (job, cluster, namespace, link) (varve_mirror_source_writes_after_promotion) > 0
        labels: {severity: ticket}
        annotations:
          summary: "the source of link {{ $labels.link }} has gained {{ $value }} offsets in promoted topics"
          runbook: docs/runbooks/alerts.md#varvemirrorsourcewritten
      - alert: VarveRemoteStoreErrors
        # The window is shorter than "for", so that a few failed requests do not fire it.
        expr: sum without (operation) (rate(varve_remote_store_errors_total[2m])) > 0 or varve_remote_store_available == 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} keeps failing to use the remote store; varve cluster health names the cause"
          runbook: docs/runbooks/alerts.md#varveremotestoreerrors
      - alert: VarveRemoteConflict
        expr: sum by (job, cluster, namespace) (varve_remote_conflicts) > 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} partitions disagree with the remote store, and upload and delete nothing"
          runbook: docs/runbooks/alerts.md#varveremoteconflict
      - alert: VarveRemoteUploadBehind
        # This threshold and the next are three times the default of remote.upload.interval.ms.
        expr: max by (job, cluster, namespace) (varve_remote_upload_lag_seconds) > 900
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "records have waited {{ $value }} s for their upload; varve cluster health names the partition"
          runbook: docs/runbooks/alerts.md#varveremoteuploadbehind
      - alert: VarveRemoteCheckpointOld
        expr: max by (job, cluster, namespace) (varve_remote_checkpoint_age_seconds) > 900
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "the configs and committed offsets of tiered topics were last backed up {{ $value }} s ago"
          runbook: docs/runbooks/alerts.md#varveremotecheckpointold
      - alert: VarveProtectionIncomplete
        # An overdue restore point is a gap too. The window bridges a failover of the controller.
        expr: max by (job, cluster, namespace, copy) (max_over_time(varve_protection_gaps[1m])) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "the {{ $labels.copy }} is incomplete or not current; varve cluster protection names the cause"
          runbook: docs/runbooks/alerts.md#varveprotectionincomplete
      - alert: VarveRestorePointOld
        # This is three times the default of remote.upload.interval.ms. Set it to the loss that you can accept.
        expr: max by (job, cluster, namespace) (varve_protection_restore_point_age_seconds{copy="backup"}) > 900
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "a restore would lose the last {{ $value }} s; varve cluster protection names the cause"
          runbook: docs/runbooks/alerts.md#varverestorepointold
      - alert: VarveRemoteRetentionHeld
        expr: sum by (job, cluster, namespace) (varve_remote_held_partitions) > 0
        for: 1d
        labels: {severity: ticket}
        annotations:
          summary: "no record of {{ $value }} partitions expires, because remote.retention.hold is set"
          runbook: docs/runbooks/alerts.md#varveremoteretentionheld
