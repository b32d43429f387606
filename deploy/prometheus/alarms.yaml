# Alerting rules for Prometheus. List this file under rule_files; docs/operations.md says what to do about each alert.
# Each cluster is evaluated on its own. The targets of one cluster must agree in the labels job, cluster and namespace
# (the last two may be absent), and those of two clusters must differ in one of them.
# The thresholds are starting points. The "for" durations keep the restart of one node from firing an alert.
groups:
  - name: varve
    rules:
      # Somebody waits now.
      - alert: VarvePartitionsOffline
        expr: sum by (job, cluster, namespace) (varve_partitions_offline) > 0
        for: 30s
        labels: {severity: page}
        annotations: {summary: "{{ $value }} partitions have no leader"}
      - alert: VarvePartitionsUnderMinIsr
        expr: sum by (job, cluster, namespace) (varve_partitions_under_min_isr) > 0
        for: 30s
        labels: {severity: page}
        annotations: {summary: "{{ $value }} partitions take no records with acks=all"}
      - alert: VarveNoController
        # The second line covers a cluster whose nodes are all down, and the third a Prometheus that knows no node at all.
        expr: >-
          (sum by (job, cluster, namespace) (varve_controller_active)
          or 0 * count by (job, cluster, namespace) (max_over_time(varve_node_info[1d]))
          or 0 * absent_over_time(varve_node_info[1d])) != 1
        for: 30s
        labels: {severity: page}
        annotations: {summary: "{{ $value }} nodes are the active controller, it should be one"}
      - alert: VarveRecordsLost
        # The second half is for a node whose count began above 0, as after a restart.
        expr: >-
          increase(varve_unclean_elections_total[1h]) > 0
          or (varve_unclean_elections_total > 0 unless varve_unclean_elections_total offset 1h)
        labels: {severity: page}
        annotations: {summary: "{{ $labels.instance }} leads partitions that may lack acknowledged records"}
      - alert: VarveDiskOffline
        expr: varve_disk_offline == 1
        labels: {severity: page}
        annotations: {summary: "{{ $labels.instance }} has given up its data directory"}
      - alert: VarveDiskFull
        expr: varve_disk_full == 1
        labels: {severity: page}
        annotations: {summary: "{{ $labels.instance }} refuses appends"}
      # Nobody waits yet.
      - alert: VarvePartitionsUnderReplicated
        expr: sum by (job, cluster, namespace) (varve_partitions_under_replicated) > 0
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "{{ $value }} partitions have fewer copies in sync than they should"}
      - alert: VarveNodeSilent
        # Whatever the job is called.
        expr: up == 0 and on (job, cluster, namespace) max_over_time(varve_node_info[1d])
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "{{ $labels.instance }} does not answer Prometheus"}
      - alert: VarveGroupBehind
        expr: max by (job, cluster, namespace, group) (varve_group_lag_seconds) > 600
        for: 10m
        labels: {severity: ticket}
        annotations: {summary: "a record has waited {{ $value }} s for group {{ $labels.group }}"}
      - alert: VarveFollowerBehind
        expr: max by (job, cluster, namespace, follower) (varve_partition_follower_lag_seconds) > 60
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "node {{ $labels.follower }} had everything {{ $value }} s ago"}
      - alert: VarveReplicaFailed
        expr: varve_partitions_failed > 0
        for: 1m
        labels: {severity: ticket}
        annotations: {summary: "{{ $value }} replicas on {{ $labels.instance }} have stopped"}
      - alert: VarveTaskFails
        expr: varve_tasks_failing > 0
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "retention, compaction or a check fails on {{ $labels.instance }}"}
      - alert: VarveDiskFills
        expr: varve_disk_throttle_seconds > 0 or varve_disk_free_bytes / varve_disk_total_bytes < 0.1
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "the disk of {{ $labels.instance }} is nearly full"}
      - alert: VarveProduceSlow
        expr: histogram_quantile(0.99, sum by (job, cluster, namespace, instance, le) (rate(varve_produce_duration_seconds_bucket[5m]))) > 1
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "one batch in a hundred takes {{ $value }} s on {{ $labels.instance }}"}
      - alert: VarveFetchSlow
        expr: histogram_quantile(0.99, sum by (job, cluster, namespace, instance, le) (rate(varve_fetch_duration_seconds_bucket[5m]))) > 1
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "one read in a hundred takes {{ $value }} s on {{ $labels.instance }}"}
      - alert: VarveBudgetExhausted
        expr: avg_over_time(varve_budget_exhausted[5m]) > 0.5
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "clients wait for the {{ $labels.budget }} budget on {{ $labels.instance }}; varve cluster health names the largest holders"}
      - alert: VarveDiskSlow
        expr: histogram_quantile(0.99, sum by (job, cluster, namespace, instance, le) (rate(varve_flush_duration_seconds_bucket[5m]))) > 0.5
        for: 5m
        labels: {severity: ticket}
        annotations: {summary: "one flush in a hundred takes {{ $value }} s on {{ $labels.instance }}"}
