// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.BrokerImage.Duty;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.SlowReplicas;
import java.util.LinkedHashMap;
import java.util.Map;

/** Decides when a node in controlled shutdown may stop (P42). <i>Confined to the controller's loop.</i> */
final class ShutdownWatch {
    /** A stopping node waits 5 s for the whole handover. */
    private static final long SLOW_REPLICAS_NANOS = 3_000_000_000L;

    private final Map<BrokerRef, Long> askedNanos = new LinkedHashMap<>();

    private final Map<BrokerRef, Long> applied = new LinkedHashMap<>();
    // The index since which a node has led no partition that another node could lead.
    private final Map<BrokerRef, Long> handedOver = new LinkedHashMap<>();

    void clear() {
        askedNanos.clear();
        applied.clear();
        handedOver.clear();
    }

    void retain(MetadataImage image) {
        askedNanos.keySet().removeIf(ref -> !isCurrent(image, ref));
        applied.keySet().removeIf(ref -> !isCurrent(image, ref));
        handedOver.keySet().removeIf(ref -> !isCurrent(image, ref));
    }

    private static boolean isCurrent(MetadataImage image, BrokerRef ref) {
        return image.broker(ref.nodeId())
                .map(b -> b.epoch() == ref.brokerEpoch())
                .orElse(false);
    }

    void reported(BrokerRef broker, long appliedIndex) {
        applied.merge(broker, appliedIndex, Math::max);
    }

    /** Returns whether a node that asks to stop should stay in its ISRs, as a drained node, until slow replicas have joined them (P54). */
    boolean awaitsSlowReplicas(MetadataImage image, BrokerImage broker, long nowNanos) {
        long since = askedNanos.computeIfAbsent(ref(broker), ref -> nowNanos);
        return nowNanos - since < SLOW_REPLICAS_NANOS
                && broker.duty() != Duty.LEAVE
                && SlowReplicas.areNeededToReplace(image, broker.id());
    }

    /** Returns whether the node has handed over all that it can, and all live nodes know. Stalled nodes are not awaited (P66). */
    boolean mayStop(MetadataImage image, BrokerRef broker) {
        if (leadsWhatAnotherCould(image, broker.nodeId())) {
            handedOver.remove(broker);
            return false;
        }
        Long since = handedOver.putIfAbsent(broker, image.index());
        long index = since == null ? image.index() : since;
        return image.brokers().values().stream()
                .filter(b -> !b.fenced() && !b.isStalled())
                .allMatch(b -> applied.getOrDefault(ref(b), 0L) >= index);
    }

    private static boolean leadsWhatAnotherCould(MetadataImage image, int node) {
        for (var topic : image.topics().all()) {
            for (var p : topic.partitions()) {
                if (p.leader() == node && anotherCould(image, p, node)) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Returns whether another replica could lead. An out-of-sync replica counts, because it may catch up in time. */
    private static boolean anotherCould(MetadataImage image, PartitionImage p, int node) {
        for (int other : p.replicas()) {
            if (other != node && image.isWorking(other)) {
                return true;
            }
        }
        return false;
    }

    private static BrokerRef ref(BrokerImage b) {
        return new BrokerRef(b.id(), b.epoch());
    }
}
