// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.varve.loop.LoopClock;
import io.varve.node.partition.HostedPartition;
import io.varve.node.partition.PartitionTable;
import io.varve.replication.Partition;
import io.varve.replication.PartitionStatus;
import io.varve.replication.Role;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;

/**
 * The numbers that {@code topic describe} prints, under the same names, one row per replica on this node. A row exists only while it is scraped: meters of
 * thousands of idle partitions would take more memory than the partitions. <i>Thread-safe.</i>
 */
public record PartitionMetrics(PartitionTable table, ScrapedPartitions scraped, LoopClock clock)
        implements MultiCollector {

    private record Column(String name, String meaning, ToDoubleFunction<Row> number) {}

    private record Row(PartitionStatus status, long lastStableOffset, double oldestTransactionSeconds) {}

    private static final List<Column> COLUMNS = List.of(
            new Column(
                    "log_start_offset",
                    "Log start offset: the first offset that the replica still has.",
                    s -> s.status().positions().logStartOffset()),
            new Column(
                    "high_watermark",
                    "High watermark: the end of the committed records (exclusive).",
                    s -> s.status().positions().highWatermark()),
            new Column(
                    "log_end_offset",
                    "Log end offset of the replica (exclusive).",
                    s -> s.status().positions().logEndOffset()),
            new Column(
                    "flushed_end_offset",
                    "Offset up to which the replica's log is flushed to disk (exclusive).",
                    s -> s.status().positions().flushedEndOffset()),
            new Column(
                    "size_bytes",
                    "Size of the replica's log.",
                    s -> s.status().positions().sizeBytes()),
            new Column(
                    "leader_epoch",
                    "Leader epoch of the partition; 0 before its first leader.",
                    s -> s.status().leaderEpoch()),
            new Column(
                    "leading",
                    "1 if this node is the partition's leader, otherwise 0.",
                    s -> s.status().state() == Role.LEADING ? 1 : 0),
            new Column(
                    "last_stable_offset",
                    "Last stable offset: committed readers read up to it. Only the leader's value is current.",
                    Row::lastStableOffset),
            new Column(
                    "oldest_transaction_seconds",
                    "Age of the oldest open transaction in the partition; 0 if there is none. Only the leader's value is current.",
                    Row::oldestTransactionSeconds));

    /** Registers the gauges that count replicas. */
    public void bindCounts(MeterRegistry registry) {
        count(registry, "varve.partitions.hosted", "Replicas hosted on this node.", s -> true);
        count(registry, "varve.partitions.leading", "Partitions led by this node.", s -> s.state() == Role.LEADING);
        count(
                registry,
                "varve.partitions.failed",
                "Replicas on this node that have failed, resigned their leadership or report a problem.",
                s -> !s.isHealthy());
    }

    @Override
    public MetricSnapshots collect() {
        Map<Labels, Row> rows = rows();
        return new MetricSnapshots(
                COLUMNS.stream().map(column -> gauge(column, rows)).toList());
    }

    /** Reads each replica's status once, so that its columns are consistent. */
    private Map<Labels, Row> rows() {
        Map<Labels, Row> rows = new HashMap<>();
        for (HostedPartition hosted : scraped.all()) {
            if (table.isNewest(hosted)) {
                Labels labels = Labels.of("topic", hosted.topic(), "partition", Integer.toString(hosted.number()));
                Partition partition = hosted.partition();
                long oldest = partition.oldestTransactionMillis();
                double ageSeconds = oldest < 0 ? 0 : Math.max(0, clock.currentTimeMillis() - oldest) / 1000.0;
                rows.put(labels, new Row(partition.status(), partition.lastStableOffset(), ageSeconds));
            }
        }
        return rows;
    }

    private static MetricSnapshot gauge(Column column, Map<Labels, Row> rows) {
        Series series = new Series("varve_partition_" + column.name(), column.meaning());
        rows.forEach((labels, row) -> series.add(labels, column.number().applyAsDouble(row)));
        return series.gauge();
    }

    private void count(MeterRegistry registry, String name, String meaning, Predicate<PartitionStatus> condition) {
        Gauge.builder(
                        name,
                        table,
                        t -> t.all().stream()
                                .filter(h -> condition.test(h.partition().status()))
                                .count())
                .description(meaning)
                .register(registry);
    }
}
