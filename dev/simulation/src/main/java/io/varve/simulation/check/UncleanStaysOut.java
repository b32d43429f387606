// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.metadata.command.CommandBody.AlterPartition;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.storage.LogId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;

/**
 * A replica whose node came back without proof that nothing is missing is in neither set until it was taken in
 * again under its new broker epoch.
 */
final class UncleanStaysOut extends Invariant {
    /** By node: processes that began since the one that is registered, oldest first. */
    private final Map<Integer, List<Start>> started = new TreeMap<>();

    /** By partition: nodes that must first be taken in again, and the broker epoch of their registration. */
    private final Map<LogId, Map<Integer, Long>> out = new HashMap<>();

    UncleanStaysOut(Evidence evidence) {
        super("I24", evidence);
    }

    /** A process began on what the one before left. */
    private record Start(UUID incarnation, Stop before) {}

    @Override
    void started(int node, UUID incarnation, Stop before) {
        started.computeIfAbsent(node, n -> new ArrayList<>()).add(new Start(incarnation, before));
    }

    @Override
    void committed(MetadataImage now) {
        started.forEach((node, starts) -> now.broker(node)
                .filter(broker -> broker.epoch() == now.index()) // this entry is its registration
                .ifPresent(broker -> registered(
                        node, broker.epoch(), before(starts, broker.identity().incarnation()))));
    }

    /**
     * The worst that happened to the disk since the registration before. A registration may come so late that its process
     * has a successor: what happened in between is not what it speaks of.
     */
    private static Stop before(List<Start> starts, UUID incarnation) {
        Stop worst = Stop.CLEAN;
        int last = starts.size() - 1;
        while (last >= 0 && !starts.get(last).incarnation().equals(incarnation)) {
            last--;
        }
        for (; last >= 0; last--) {
            Stop before = starts.remove(last).before();
            worst = before.compareTo(worst) > 0 ? before : worst;
        }
        return worst;
    }

    private void registered(int node, long epoch, Stop before) {
        for (PartitionTruth partition : evidence.partitions()) {
            PartitionImage image = partition.image;
            boolean unclean = before == Stop.OTHER_DISK || (before != Stop.CLEAN && partition.isWritten());
            if (image == null
                    || partition.deleted
                    || !unclean
                    || !image.replicas().contains(node)) {
                continue;
            }
            if (partition.isMember(node)) {
                fail(
                        partition.id,
                        "node " + node + " registered as epoch " + epoch + " after " + before
                                + " and is still a member: " + image);
            }
            out.computeIfAbsent(partition.id, id -> new TreeMap<>()).put(node, epoch);
        }
    }

    @Override
    void changed(PartitionTruth partition, MetadataImage now) {
        PartitionImage image = Objects.requireNonNull(partition.image);
        Map<Integer, Long> nodes = out.getOrDefault(partition.id, Map.of());
        for (Iterator<Map.Entry<Integer, Long>> i = nodes.entrySet().iterator(); i.hasNext(); ) {
            Map.Entry<Integer, Long> entry = i.next();
            int node = entry.getKey();
            if (image.elr().contains(node)) {
                fail(
                        partition.id,
                        "node " + node + " came back unclean and is eligible without having been in sync: " + image);
            } else if (image.isr().contains(node)) {
                boolean isElected = image.leader() == node && wasChosenUnclean(partition, image);
                boolean isRecreated = partition.before == null; // after a quorum recovery forgot it (P50)
                if (!isElected && !isRecreated && !isAdmitted(partition, node, entry.getValue())) {
                    fail(
                            partition.id,
                            "node " + node + " came back unclean and is in the ISR without an admission: " + image);
                }
                i.remove();
            }
        }
    }

    /** By this entry, which may have gone on: a move to this replica alone ends at once, and begins another epoch. */
    private static boolean wasChosenUnclean(PartitionTruth partition, PartitionImage image) {
        PartitionImage before = partition.before;
        return image.lastUncleanEpoch() > (before == null ? 0 : before.leaderEpoch());
    }

    /**
     * Whether this entry is the current leader's proposal of an ISR with that node, under a node epoch that is not older than its registration.
     * The same entry may make the node the leader (P42, P43, P66).
     */
    private boolean isAdmitted(PartitionTruth partition, int node, long registeredEpoch) {
        PartitionImage before = partition.before;
        return before != null
                && evidence.cluster.lastCommand() instanceof AlterPartition alter
                && alter.leader().nodeId() == before.leader()
                && alter.partitions().stream()
                        .filter(proposal -> new LogId(proposal.topicId(), proposal.partition()).equals(partition.id))
                        .filter(proposal -> proposal.leaderEpoch() == before.leaderEpoch())
                        .flatMap(proposal -> proposal.newIsr().stream())
                        .anyMatch(member -> member.nodeId() == node && member.brokerEpoch() >= registeredEpoch);
    }
}
