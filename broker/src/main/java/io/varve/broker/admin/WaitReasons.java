// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.PartitionImage.Move;
import io.varve.metadata.machine.RepairWaits;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;

/** Says what a partition waits for, in the same words for every command. */
public final class WaitReasons {

    private WaitReasons() {}

    /** Explains why the partition has no leader. */
    public static String forLeader(MetadataImage image, PartitionImage p) {
        List<Integer> able = p.isr().isEmpty() ? p.elr() : p.isr();
        if (able.isEmpty()) {
            return "no replica is known to have every committed record, so the logs of " + named(p.replicas())
                    + " must be compared";
        }
        if (RepairWaits.toCompare(p).stream().anyMatch(image::isEligible)) {
            return "after a crash, the controller waits up to 10 s to compare the logs of " + named(able);
        }
        List<Integer> gone =
                able.stream().filter(node -> !image.isEligible(node)).toList();
        return gone.isEmpty()
                ? "the controller has not yet elected one of nodes " + nodes(able)
                : oneOf(gone) + " has every committed record but is unavailable";
    }

    /** Says what a reassignment needs in order to finish. */
    public static String ofMove(MetadataImage image, PartitionImage p) {
        Move move = p.move().orElseThrow();
        if (!p.hasLeader()) {
            return "a leader: " + forLeader(image, p);
        }
        List<Integer> behind =
                move.added().stream().filter(node -> !p.isr().contains(node)).toList();
        List<Integer> gone =
                behind.stream().filter(node -> !image.isEligible(node)).toList();
        if (!gone.isEmpty()) {
            return named(gone) + " to become available";
        }
        if (!behind.isEmpty()) {
            return named(behind) + " to catch up";
        }
        List<Integer> missing =
                move.to().stream().filter(node -> !p.isr().contains(node)).toList();
        if (RepairWaits.needsScrub(image, p)) {
            return "a scrub that leaves no damage on " + (move.to().size() == 1 ? "" : "one of ") + named(move.to())
                    + (missing.isEmpty() ? "" : ", and enough replicas in sync; out of sync: " + named(missing));
        }
        return missing.isEmpty()
                ? "the controller to complete the reassignment"
                : "more of nodes " + nodes(move.to()) + " to be in sync: " + nodes(missing)
                        + (missing.size() == 1 ? " is not" : " are not");
    }

    public static String named(Collection<Integer> ids) {
        return (ids.size() == 1 ? "node " : "nodes ") + nodes(ids);
    }

    private static String oneOf(List<Integer> ids) {
        return ids.size() == 1 ? "node " + ids.get(0) : "each of nodes " + nodes(ids);
    }

    public static String nodes(Collection<Integer> ids) {
        return ids.stream().map(String::valueOf).collect(Collectors.joining(", "));
    }
}
