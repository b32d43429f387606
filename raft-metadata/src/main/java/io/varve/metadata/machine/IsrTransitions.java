// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.PartitionImage.InSync;
import io.varve.metadata.image.PartitionImage.Leadership;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntPredicate;

/**
 * Computes a partition's ISR, ELR and leader when replicas join or leave (P24, P27). A method that returns a partition returns the same object if
 * nothing changes.
 */
final class IsrTransitions {

    private IsrTransitions() {}

    /** Removes these nodes from the ISR, and replaces a leader among them. They enter the ELR if the ISR is then below its minimum. */
    static PartitionImage without(PartitionImage p, Set<Integer> leaving, IntPredicate eligible) {
        return replace(p, leaving, next -> candidate(next, eligible));
    }

    private static PartitionImage replace(
            PartitionImage p, Set<Integer> leaving, Function<PartitionImage, OptionalInt> successor) {
        var isr = remaining(p, leaving);
        boolean lost = leaving.contains(p.leader());
        if (isr.size() == p.isr().size() && !lost) {
            return p;
        }
        var leadership = lost ? new Leadership(PartitionImage.NO_LEADER, p.leaderEpoch() + 1) : p.leadership();
        var next = p.next(inSync(p, isr), leadership);
        var candidate = next.hasLeader() ? OptionalInt.empty() : successor.apply(next);
        // Losing the leader has already raised the epoch, so an election in the same entry does not.
        return candidate.isPresent()
                ? elected(next, p.partitionEpoch() + 1, candidate.getAsInt(), p.leaderEpoch() + 1)
                : next;
    }

    private static List<Integer> remaining(PartitionImage p, Set<Integer> leaving) {
        var isr = new ArrayList<Integer>(p.isr().size());
        for (var n : p.isr()) {
            if (!leaving.contains(n)) {
                isr.add(n);
            }
        }
        return isr;
    }

    /** Removes a node that is shutting down from the ISR and from leadership, if another ISR member can lead (P42). */
    static PartitionImage handOver(PartitionImage p, int node, IntPredicate eligible) {
        if (!p.isr().contains(node)) {
            return p;
        }
        for (int other : p.isr()) {
            if (other != node && eligible.test(other)) {
                return without(p, Set.of(node), eligible);
            }
        }
        return p;
    }

    /**
     * P66: a stalled node stops leading if a working replica has all committed records. It leaves the ISR unless that would take the ISR below
     * its minimum, so that a stall that ends costs nothing more.
     */
    static PartitionImage bypass(PartitionImage p, int node, IntPredicate works) {
        if (!p.isr().contains(node)) {
            return p;
        }
        // A stalled node may never report its log, so there is no comparison to wait for (H9).
        var next = replace(p, Set.of(node), left -> first(left, works));
        if (!next.hasLeader()) {
            return p;
        }
        if (p.isr().size() != p.effectiveMinIsr()) {
            return next;
        }
        return p.leader() == node ? p.next(p.inSync(), next.leadership()) : p;
    }

    /** Moves a node that may have lost records from the ELR to the last known ELR (P28). Call {@link #without} first. */
    static PartitionImage forget(PartitionImage p, int node) {
        if (!p.elr().contains(node)) {
            return p;
        }
        var elr = new ArrayList<>(p.elr());
        elr.remove((Integer) node);
        var lastKnown = new ArrayList<>(p.lastKnownElr());
        lastKnown.add(node);
        return p.next(new InSync(p.isr(), elr, inOrder(p, lastKnown)), p.leadership());
    }

    /**
     * H9: recovery after a crash cuts a damaged last batch like a torn one, so the node may lack a committed record without knowing it. If
     * the ELR has or can get another member, the node stays in it and also enters the last known ELR, until it rejoins the ISR.
     */
    static PartitionImage doubt(PartitionImage p, int node) {
        if (!p.elr().contains(node)
                || p.lastKnownElr().contains(node)
                || p.isr().size() + p.elr().size() == 1) {
            return p;
        }
        var lastKnown = new ArrayList<>(p.lastKnownElr());
        lastKnown.add(node);
        return p.next(new InSync(p.isr(), p.elr(), inOrder(p, lastKnown)), p.leadership());
    }

    /** Moves all ELR members to the last known ELR, whose reports an unclean election needs (P31). */
    static InSync withoutElr(PartitionImage p) {
        var lastKnown = new ArrayList<>(p.lastKnownElr());
        lastKnown.addAll(p.elr());
        return new InSync(p.isr(), List.of(), inOrder(p, lastKnown));
    }

    /** Elects a leader if the partition has none and a candidate is available (P27). */
    static PartitionImage elect(PartitionImage p, IntPredicate eligible) {
        if (p.hasLeader()) {
            return p;
        }
        var candidate = candidate(p, eligible);
        return candidate.isPresent()
                ? elected(p, p.partitionEpoch() + 1, candidate.getAsInt(), p.leaderEpoch() + 1)
                : p;
    }

    /** Elects the ELR member whose log the controller has found to be the most complete (H9). */
    static PartitionImage electCompared(PartitionImage p, int node) {
        return elected(p, p.partitionEpoch() + 1, node, p.leaderEpoch() + 1);
    }

    /** Returns the ISR, the ELR and the last known ELR after a change to this ISR (P24). */
    static InSync inSync(PartitionImage p, Collection<Integer> newIsr) {
        if (newIsr.size() >= p.effectiveMinIsr()) {
            return new InSync(inOrder(p, newIsr), List.of(), List.of());
        }
        var elr = new ArrayList<>(p.elr());
        elr.addAll(p.isr());
        elr.removeAll(newIsr);
        var lastKnown = new ArrayList<>(p.lastKnownElr());
        lastKnown.removeAll(newIsr);
        return new InSync(inOrder(p, newIsr), inOrder(p, elr), inOrder(p, lastKnown));
    }

    /** Returns the first eligible ISR member in replica order or, only if the ISR is empty, the first eligible ELR member (P27). */
    private static OptionalInt first(PartitionImage p, IntPredicate eligible) {
        var from = p.isr().isEmpty() ? p.elr() : p.isr();
        for (int node : p.replicas()) {
            if (from.contains(node) && eligible.test(node)) {
                return OptionalInt.of(node);
            }
        }
        return OptionalInt.empty();
    }

    /** Returns the replica to elect now. An ELR member that has crashed waits for a comparison with the others, if there are any (H9). */
    static OptionalInt candidate(PartitionImage p, IntPredicate eligible) {
        return first(
                p, p.elr().size() > 1 ? eligible.and(node -> !p.lastKnownElr().contains(node)) : eligible);
    }

    private static PartitionImage elected(PartitionImage p, int partitionEpoch, int leader, int leaderEpoch) {
        var inSync = p.isr().contains(leader) ? p.inSync() : inSync(p, List.of(leader));
        return new PartitionImage(
                p.partition(),
                p.assignment(),
                inSync,
                new Leadership(leader, leaderEpoch),
                partitionEpoch,
                p.minIsr(),
                p.durability(),
                p.lastUncleanEpoch());
    }

    private static List<Integer> inOrder(PartitionImage p, Collection<Integer> nodes) {
        var ordered = new ArrayList<Integer>(nodes.size());
        for (var node : p.replicas()) {
            if (nodes.contains(node)) {
                ordered.add(node);
            }
        }
        return ordered;
    }
}
