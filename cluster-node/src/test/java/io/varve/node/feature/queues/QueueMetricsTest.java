// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.queues;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Label;
import io.varve.proto.v1.QueueCounts;
import io.varve.proto.v1.QueueDescription;
import io.varve.queue.core.QueueObserver.Outcome;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class QueueMetricsTest {
    private final AtomicLong nanos = new AtomicLong();
    private final QueueCounters counters = new QueueCounters(new SimpleMeterRegistry(), nanos::get);

    /** Maps each row, as its name and its label values in the order of the labels' names, to its value. */
    private static Map<String, Double> rows(MultiCollector collector) {
        Map<String, Double> rows = new HashMap<>();
        collector
                .collect()
                .forEach(metric -> metric.getDataPoints().forEach(point -> {
                    String labels =
                            point.getLabels().stream().map(Label::getValue).collect(Collectors.joining(" "));
                    rows.put(
                            metric.getMetadata().getName() + " " + labels,
                            point instanceof GaugeDataPointSnapshot gauge
                                    ? gauge.getValue()
                                    : ((CounterDataPointSnapshot) point).getValue());
                }));
        return rows;
    }

    @Test
    void shouldSumThePartitionsOfATopicAndIgnoreWhatIsUnknown() {
        QueueDescription.Builder queue = QueueDescription.newBuilder().setQueue("mailers");
        queue.addPartitionsBuilder()
                .setTopic("mails")
                .setLag(10)
                .setWorkers(2)
                .setOldestAgeMs(1_500)
                .setRecords(QueueCounts.newBuilder().setAcquired(3).setDelayed(1));
        queue.addPartitionsBuilder()
                .setTopic("mails")
                .setLag(-1)
                .setWorkers(2)
                .setOldestAgeMs(-1)
                .setRecords(QueueCounts.newBuilder().setDelayed(4));

        assertThat(rows(new QueueMetrics(() -> List.of(queue.build()), List::of)))
                .containsEntry("varve_queue_records mailers unread mails", 6.0)
                .containsEntry("varve_queue_records mailers delayed mails", 5.0)
                .containsEntry("varve_queue_oldest_seconds mailers mails", 1.5)
                .containsEntry("varve_queue_workers mailers mails", 2.0);
    }

    @Test
    void shouldCountQueuesAboveTheLimitTogether() {
        for (int i = 0; i < QueueCounters.QUEUES_MAX + 2; i++) {
            counters.observer("q" + i).outcome(10, 12, Outcome.ACCEPTED);
        }

        assertThat(rows(counters))
                .hasSize((QueueCounters.QUEUES_MAX + 1) * (Outcome.values().length + 1))
                .containsEntry("varve_queue_outcomes accepted q0", 3.0)
                .containsEntry("varve_queue_outcomes accepted " + QueueCounters.OTHERS, 6.0);
    }

    @Test
    void shouldForgetAQueueThatHasBeenClosedForLong() {
        counters.observer("open");
        counters.observer("closed");

        nanos.addAndGet(QueueCounters.RETENTION.toNanos() + 1);
        counters.retain(Set.of("open"));

        assertThat(rows(counters))
                .containsKey("varve_queue_deliveries open")
                .doesNotContainKey("varve_queue_deliveries closed");
    }
}
