// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.command.CommandBody.MoveKind;
import io.varve.metadata.command.CommandBody.PartitionToMove;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import java.util.List;
import java.util.UUID;

/** The changes that the state machine leaves to the controller, because they depend on what the replicas' logs contain. */
public final class RepairWaits {

    private RepairWaits() {}

    /**
     * H10: returns whether the partition's reassignment ends only after a scrub of a remaining replica. One that adds a replica needs none,
     * because that replica copies the whole log, and holes are never copied.
     */
    public static boolean needsScrub(MetadataImage image, PartitionImage p) {
        return image.featureLevel() >= FeatureRange.REPAIR
                && p.move()
                        .filter(move ->
                                move.added().isEmpty() && !move.removed().isEmpty())
                        .isPresent();
    }

    /** Returns the change that reports such a scrub. It repeats the target, and its partition epoch tells it from an operator's request. */
    public static PartitionToMove scrubbed(UUID topicId, PartitionImage p) {
        return new PartitionToMove(
                topicId, p.partition(), p.wantedReplicas(), 0, MoveKind.KEEP_PIN, p.partitionEpoch());
    }

    static boolean reportsScrub(MetadataImage image, PartitionToMove one) {
        return image.featureLevel() >= FeatureRange.REPAIR
                && one.kind() == MoveKind.KEEP_PIN
                && one.partitionEpoch() > 0;
    }

    /**
     * H9: returns the ELR members of a leaderless partition that lead only after a comparison of the logs, because they restarted without
     * proof of a graceful shutdown. The metadata lists such a member in both the ELR and the last known ELR.
     */
    public static List<Integer> toCompare(PartitionImage p) {
        return p.isr().isEmpty()
                ? p.elr().stream().filter(p.lastKnownElr()::contains).toList()
                : List.of();
    }
}
