// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.queues;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.varve.node.metrics.Series;
import io.varve.proto.internal.v1.QueueHold;
import io.varve.proto.v1.QueueCounts;
import io.varve.proto.v1.QueueDescription;
import io.varve.proto.v1.QueuePartitionDescription;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * What {@code queue describe} prints, summed for each topic of the queues that this node coordinates. <i>Thread-safe.</i>
 *
 * @param queues returns the latest sample
 * @param holds returns the holds on the partitions that this node leads
 */
public record QueueMetrics(Supplier<List<QueueDescription>> queues, Supplier<List<QueueHold>> holds)
        implements MultiCollector {
    /** The most pairs of a queue and a topic that one node reports. */
    static final int TOPICS_MAX = 2_000;

    private static final double MILLIS = 1000;
    private static final Map<String, ToLongFunction<QueuePartitionDescription>> STATES = Map.of(
            "unread", QueueMetrics::unread,
            "available", partition -> partition.getRecords().getAvailable(),
            "acquired", partition -> partition.getRecords().getAcquired(),
            "delayed", partition -> partition.getRecords().getDelayed(),
            "blocked", partition -> partition.getRecords().getBlocked(),
            "dead", partition -> partition.getRecords().getDead());

    private record QueueTopic(Labels labels, List<QueuePartitionDescription> partitions) {
        long sum(ToLongFunction<QueuePartitionDescription> value) {
            return partitions.stream().mapToLong(value).sum();
        }

        long max(ToLongFunction<QueuePartitionDescription> value) {
            return partitions.stream().mapToLong(value).reduce(0, Math::max);
        }
    }

    @Override
    public MetricSnapshots collect() {
        Series records = new Series(
                "varve_queue_records",
                "Records that the queue has not finished, by state: unread, available, acquired (by a worker),"
                        + " delayed, blocked (by an earlier record of their key) or dead (not yet copied).");
        Series oldest = new Series(
                "varve_queue_oldest_seconds",
                "The age of the oldest record that the queue has not finished, by its timestamp; 0 if there is none.");
        Series workers = new Series("varve_queue_workers", "Workers of the queue, on the partition that has the most.");
        Series lost = new Series(
                "varve_queue_lost_records",
                "Records that a trim or retention deleted before the queue had finished them, since the queue was created or reset.");
        Series held = new Series(
                "varve_queue_held_records",
                "Records past retention.ms that the partitions which this node leads keep for the queue; absent if there are none.");
        Series letters = new Series(
                "varve_queue_dead_letters",
                "Dead letters that have been neither redriven nor removed. If queues share a dead-letter topic, each counts those of the others too.");
        queues.get().stream()
                .filter(QueueDescription::hasWaitingDeadLetters)
                .limit(TOPICS_MAX)
                .forEach(queue -> letters.add(
                        Labels.of("queue", queue.getQueue()),
                        queue.getWaitingDeadLetters().getCount()));
        holds.get().stream()
                .filter(hold -> hold.getHeldRecords() > 0)
                .forEach(hold ->
                        held.add(Labels.of("queue", hold.getQueue(), "topic", hold.getTopic()), hold.getHeldRecords()));
        for (QueueTopic topic : topics()) {
            lost.add(
                    topic.labels(), topic.sum(partition -> partition.getTotals().getExpired()));
            STATES.forEach((state, count) -> records.add(topic.labels().add("state", state), topic.sum(count)));
            oldest.add(topic.labels(), topic.max(QueuePartitionDescription::getOldestAgeMs) / MILLIS);
            workers.add(topic.labels(), topic.max(QueuePartitionDescription::getWorkers));
        }
        return new MetricSnapshots(
                records.gauge(), oldest.gauge(), workers.gauge(), lost.gauge(), held.gauge(), letters.gauge());
    }

    private List<QueueTopic> topics() {
        return queues.get().stream()
                .flatMap(queue -> queue.getPartitionsList().stream()
                        .collect(Collectors.groupingBy(QueuePartitionDescription::getTopic))
                        .entrySet()
                        .stream()
                        .map(topic -> new QueueTopic(
                                Labels.of("queue", queue.getQueue(), "topic", topic.getKey()), topic.getValue())))
                .limit(TOPICS_MAX)
                .toList();
    }

    private static long unread(QueuePartitionDescription partition) {
        QueueCounts read = partition.getRecords();
        long unfinished =
                read.getAvailable() + read.getAcquired() + read.getDelayed() + read.getBlocked() + read.getDead();
        return Math.max(0, partition.getLag() - unfinished);
    }
}
