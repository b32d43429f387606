// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupOffset;
import java.util.List;
import java.util.function.Supplier;

/** What {@code group lag} prints, for the groups that this node looks after. <i>Thread-safe.</i> */
public final class GroupMetrics implements MultiCollector {

    private static final double MILLIS = 1000;

    private final Supplier<List<GroupDescription>> groups;

    /** @param groups as last looked at */
    public GroupMetrics(Supplier<List<GroupDescription>> groups) {
        this.groups = groups;
    }

    @Override
    public MetricSnapshots collect() {
        GaugeSnapshot.Builder members = gauge("members", "Members of the consumer group.");
        GaugeSnapshot.Builder committed =
                gauge("committed", "Committed offset of the consumer group: the next record that it will read.");
        GaugeSnapshot.Builder lag =
                gauge("lag", "Consumer lag: the records between the group's committed offset and the high watermark.");
        GaugeSnapshot.Builder seconds =
                gauge("lag_seconds", "Consumer lag in time: how long the next record has been waiting for the group.");
        for (GroupDescription group : groups.get()) {
            members.dataPoint(point(Labels.of("group", group.getGroup()), group.getMembersCount()));
            for (GroupOffset at : group.getOffsetsList()) {
                Labels labels = Labels.of(
                        "group",
                        group.getGroup(),
                        "topic",
                        at.getTopic(),
                        "partition",
                        Integer.toString(at.getPartition()));
                if (at.getCommitted() >= 0) {
                    committed.dataPoint(point(labels, at.getCommitted()));
                }
                if (at.getLag() >= 0) {
                    lag.dataPoint(point(labels, at.getLag()));
                }
                if (at.getLagMs() >= 0) {
                    seconds.dataPoint(point(labels, at.getLagMs() / MILLIS));
                }
            }
        }
        return new MetricSnapshots(members.build(), committed.build(), lag.build(), seconds.build());
    }

    private static GaugeSnapshot.Builder gauge(String name, String meaning) {
        return GaugeSnapshot.builder().name("varve_group_" + name).help(meaning);
    }

    private static GaugeDataPointSnapshot point(Labels labels, double value) {
        return GaugeDataPointSnapshot.builder().labels(labels).value(value).build();
    }
}
