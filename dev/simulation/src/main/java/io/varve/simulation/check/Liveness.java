// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.BrokerImage.Duty;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.SlowReplicas;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * What a cluster comes back to by itself once nothing disturbs it (L1-L6, L8, L9, L13): every partition has a leader, everybody
 * who lives is in sync, all logs end at one high watermark, nobody waits for an answer, nothing deleted is left,
 * nothing is under way between nodes, every move has ended, and nobody leads who is only to follow.
 */
final class Liveness {
    private final Evidence evidence;

    Liveness(Evidence evidence) {
        this.evidence = evidence;
    }

    /** What is not so yet; empty when all is well. */
    List<Violation> missing() {
        List<Violation> missing = new ArrayList<>();
        MetadataImage image = evidence.cluster.committed();
        for (PartitionTruth partition : evidence.partitions()) {
            PartitionImage p = partition.image;
            if (p == null || partition.deleted) {
                leftovers(partition, List.of(), "the topic is deleted", missing);
                continue;
            }
            leftovers(partition, p.replicas(), "its replicas are " + p.replicas(), missing);
            if (!p.hasLeader()) {
                missing.add(new Violation("L1", partition.id, "nobody leads: " + p));
            } else if (!hasOnlyDamagedCopy(partition)) {
                inSync(partition, p, image, missing);
                equalLogs(partition, p, missing);
                settled(partition, p, image, missing);
            }
        }
        for (int node : evidence.cluster.nodes()) {
            if (SlowReplicas.isSlow(image, node) && !evidence.cluster.isLost(node)) {
                missing.add(new Violation("L13", null, "node " + node + " is still marked as slow"));
            }
            long bytes = evidence.cluster.bytesInFlight(node);
            if (bytes > 0) {
                missing.add(new Violation("L6", null, "node " + node + " counts " + bytes + " bytes as under way"));
            }
        }
        long unfinished = evidence.ledger.unfinished();
        if (unfinished > 0) {
            missing.add(new Violation("L4", null, unfinished + " batches were sent and neither stored nor failed"));
        }
        return missing;
    }

    /** P34: an unclean election has left only one replica in sync, and no follower can copy past damage in its log. */
    boolean hasOnlyDamagedCopy(PartitionTruth partition) {
        PartitionImage p = partition.image;
        return p != null
                && partition.awaitsSecondCopy
                && p.isr().equals(List.of(p.leader()))
                && evidence.cluster.isDamaged(p.leader(), partition.id);
    }

    void countExemptions() {
        for (PartitionTruth partition : evidence.partitions()) {
            if (!partition.deleted) {
                evidence.count("partition recoveries " + (hasOnlyDamagedCopy(partition) ? "exempted" : "checked"), 1);
            }
        }
    }

    /** Whether every partition has a leader, and all its replicas in the ISR. */
    boolean isInSync() {
        return missing().stream().map(Violation::invariant).noneMatch(Set.of("L1", "L2")::contains);
    }

    /** A pinned partition keeps its replica on a lost node (P59). */
    private List<Integer> expected(PartitionImage p) {
        return p.replicas().stream()
                .filter(node -> !p.pinned() || !evidence.cluster.isLost(node))
                .toList();
    }

    private void inSync(PartitionTruth partition, PartitionImage p, MetadataImage image, List<Violation> missing) {
        for (int node : expected(p)) {
            boolean lives = evidence.cluster.isRunning(node)
                    && !image.broker(node).map(BrokerImage::fenced).orElse(true);
            if (!lives) {
                missing.add(new Violation("L2", partition.id, "node " + node + " is fenced or does not run"));
            } else if (!p.isr().contains(node)) {
                missing.add(new Violation("L2", partition.id, "node " + node + " lives and is not in the isr: " + p));
            }
        }
    }

    private void equalLogs(PartitionTruth partition, PartitionImage p, List<Violation> missing) {
        long end = partition.committed.endOffset();
        for (int node : expected(p)) {
            ReplicaView view = evidence.cluster.replica(node, partition.id);
            ReplicaMirror mirror = partition.replica(node);
            if (view == null || !view.isSound()) {
                missing.add(new Violation("L2", partition.id, "node " + node + " has no sound replica"));
            } else if (view.highWatermark() != end
                    || view.stagedEndOffset() != end
                    || view.writtenEndOffset() != end
                    || !partition.isHeldBy(mirror.log)) {
                missing.add(new Violation(
                        "L3",
                        partition.id,
                        "committed is everything below " + end + ", node " + node + " has high watermark "
                                + view.highWatermark() + ", end " + view.stagedEndOffset() + ", written "
                                + view.writtenEndOffset()));
            }
        }
    }

    private static void settled(
            PartitionTruth partition, PartitionImage p, MetadataImage image, List<Violation> missing) {
        if (p.move().isPresent()) {
            missing.add(new Violation("L8", partition.id, "its replicas still move: " + p));
        }
        if (!leads(image, p.leader()) && p.isr().stream().anyMatch(node -> leads(image, node))) {
            missing.add(
                    new Violation("L9", partition.id, "node " + p.leader() + " is only to follow, and leads: " + p));
        }
    }

    private static boolean leads(MetadataImage image, int node) {
        return image.broker(node).map(b -> b.eligible() && b.duty() == Duty.ALL).orElse(false);
    }

    private void leftovers(PartitionTruth partition, List<Integer> holders, String why, List<Violation> missing) {
        for (int node : evidence.cluster.nodes()) {
            if (!holders.contains(node) && evidence.cluster.replica(node, partition.id) != null) {
                missing.add(new Violation("L5", partition.id, why + ", node " + node + " still has it"));
            }
        }
    }
}
