// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.SlowReplicas;
import io.varve.simulation.engine.Fault;
import io.varve.simulation.engine.FaultClass;
import io.varve.simulation.engine.FaultPlan;
import io.varve.storage.Durability;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * L13, for runs whose only fault is one slow node or that have none: that node is marked once and stops delaying commits in time, and no other
 * node is marked. {@link Liveness} checks in every run that the marks end.
 */
public final class SlowNodeCheck {
    private static final long DEADLINE_NANOS = 20_000_000_000L;

    private final boolean applies;
    private final int slowNode;
    private final long deadlineNanos;
    private boolean awaitsRelief;
    private boolean marked;
    private int marks;
    private @Nullable String problem;

    public SlowNodeCheck(FaultPlan plan) {
        Optional<Fault> fault = plan.faults().stream()
                .filter(one -> one.what() == FaultClass.SLOW_NODE)
                .findFirst();
        applies = plan.faults().size() == (fault.isPresent() ? 1 : 0);
        slowNode = fault.map(Fault::node).orElse(0);
        deadlineNanos = fault.map(Fault::atNanos).orElse(0L) + DEADLINE_NANOS;
        // A slow node keeps its leaderships, and even gets more, while the other replicas' disks are full (P52, H17).
        awaitsRelief = applies
                && !plan.shape().smallDisks()
                && Math.min(fault.map(Fault::endNanos).orElse(0L), plan.shape().faultsEndNanos()) >= deadlineNanos;
    }

    public void committed(MetadataImage image, long nowNanos) {
        if (!applies) {
            return;
        }
        for (BrokerImage broker : image.brokers().values()) {
            if (broker.isSlow() && broker.id() != slowNode) {
                problem = "node " + broker.id() + " was marked as slow without a fault";
            }
        }
        boolean wasMarked = marked;
        marked = SlowReplicas.isSlow(image, slowNode);
        if (marked && !wasMarked && ++marks > 1) {
            problem = "node " + slowNode + " was marked as slow twice for one fault";
        }
        if (marked
                && nowNanos <= deadlineNanos
                && image.topics().all().stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .noneMatch(this::waitsNeedlessly)) {
            awaitsRelief = false;
        }
    }

    private boolean waitsNeedlessly(PartitionImage p) {
        if (p.leader() == slowNode) {
            return p.isr().size() > 1 && !p.leadership().chosen();
        }
        return p.isr().contains(slowNode)
                && p.durability() == Durability.FLUSHED
                && p.isr().size() > Math.max(2, p.effectiveMinIsr());
    }

    /** Returns what went wrong, at the end of a run. */
    public Optional<Violation> violation() {
        return Optional.ofNullable(
                        awaitsRelief ? "slow node " + slowNode + " still delayed commits after 20 s" : problem)
                .map(text -> new Violation("L13", null, text));
    }
}
