// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.groups;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.varve.node.metrics.Series;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupOffset;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The figures of {@code group lag}, for the groups that this node coordinates. <i>Thread-safe.</i>
 *
 * @param groups supplies the latest sample
 */
public record GroupMetrics(Supplier<List<GroupDescription>> groups, LongSupplier evicted) implements MultiCollector {

    private static final double MILLIS = 1000;

    @Override
    public MetricSnapshots collect() {
        Series members = new Series("varve_group_members", "Members of the consumer group.");
        Series committed = new Series(
                "varve_group_committed", "Committed offset of the consumer group: the next record that it will read.");
        Series lag = new Series(
                "varve_group_lag",
                "Consumer lag: the records between the group's committed offset and the high watermark.");
        Series seconds = new Series(
                "varve_group_lag_seconds",
                "Consumer lag in time: how long the next record has been waiting for the group.");
        for (GroupDescription group : groups.get()) {
            members.add(Labels.of("group", group.getGroup()), group.getMembersCount());
            for (GroupOffset at : group.getOffsetsList()) {
                Labels labels = Labels.of(
                        "group",
                        group.getGroup(),
                        "topic",
                        at.getTopic(),
                        "partition",
                        Integer.toString(at.getPartition()));
                if (at.getCommitted() >= 0) {
                    committed.add(labels, at.getCommitted());
                }
                if (at.getLag() >= 0) {
                    lag.add(labels, at.getLag());
                }
                if (at.getLagMs() >= 0) {
                    seconds.add(labels, at.getLagMs() / MILLIS);
                }
            }
        }
        var evictions = Series.counter(
                "varve_groups_evicted",
                "Idle consumer groups that were deleted with their offsets because memory was short.",
                evicted.getAsLong());
        return new MetricSnapshots(evictions, members.gauge(), committed.gauge(), lag.gauge(), seconds.gauge());
    }
}
