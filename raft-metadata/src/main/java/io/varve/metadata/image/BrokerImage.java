// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;

/**
 * One node as the data plane knows it. *Immutable.*
 *
 * @param id at least 1
 * @param epoch index of the log entry that registered it; grows with every registration
 * @param rack empty for none
 * @param damaged replicas that its recovery found damaged, or itself since; in order, never in sync and never elected
 */
public record BrokerImage(
        int id,
        long epoch,
        Identity identity,
        List<Endpoint> endpoints,
        String rack,
        FeatureRange features,
        Liveness liveness,
        List<ReplicaId> damaged) {

    public BrokerImage {
        endpoints = List.copyOf(endpoints);
        damaged = damaged.stream().sorted().distinct().toList(); // looked into by halves
    }

    /**
     * Which disk and which process.
     *
     * @param directoryId drawn when the data directory was formatted
     * @param incarnation drawn by each process
     */
    public record Identity(UUID directoryId, UUID incarnation) {}

    /**
     * @param fenced whether it must neither lead nor be in sync
     * @param lastUnfencedEpoch the highest epoch under which it was unfenced, 0 for never; never falls
     * @param directoryOffline whether its directory failed under this registration, which therefore stays fenced
     * @param duty what it is to do beside keeping what it has
     * @param rejoined whether it registered with its old directory after it was removed, and no operator has kept or removed it since
     * @param diskReplaced whether it has registered with a new directory since the last recovery of the quorum, or ever if there was none
     * @param slowness present while it is marked as slow (P51)
     */
    public record Liveness(
            boolean fenced,
            boolean shuttingDown,
            long lastUnfencedEpoch,
            boolean directoryOffline,
            Duty duty,
            boolean rejoined,
            boolean diskReplaced,
            Optional<Slowness> slowness) {
        public Liveness(
                boolean fenced, boolean shuttingDown, long lastUnfencedEpoch, boolean directoryOffline, Duty duty) {
            this(fenced, shuttingDown, lastUnfencedEpoch, directoryOffline, duty, false, false, Optional.empty());
        }

        public Liveness(boolean fenced, boolean shuttingDown, long lastUnfencedEpoch) {
            this(fenced, shuttingDown, lastUnfencedEpoch, false, Duty.ALL);
        }

        private Liveness fenced(boolean next, long nextUnfencedEpoch) {
            return new Liveness(
                    next, shuttingDown, nextUnfencedEpoch, directoryOffline, duty, rejoined, diskReplaced, slowness);
        }
    }

    /** What a node is to do beside keeping what it has. */
    public enum Duty {
        /** It leads, and gets new replicas. */
        ALL,
        /** Others lead where they can. Ends when it registers again. */
        FOLLOW,
        /** Others lead where they can, and it gets no new replicas. */
        LEAVE
    }

    public boolean fenced() {
        return liveness.fenced();
    }

    /** Whether it may lead and be in sync. */
    public boolean eligible() {
        return !liveness.fenced() && !liveness.shuttingDown();
    }

    public Duty duty() {
        return liveness.duty();
    }

    public boolean isDamaged(ReplicaId replica) {
        return Collections.binarySearch(damaged, replica) >= 0;
    }

    public Optional<Endpoint> endpoint(String name) {
        return endpoints.stream().filter(e -> e.name().equals(name)).findFirst();
    }

    public BrokerImage fence() {
        return with(liveness.fenced(true, liveness.lastUnfencedEpoch()));
    }

    public BrokerImage unfence() {
        return with(liveness.fenced(false, Math.max(epoch, liveness.lastUnfencedEpoch())));
    }

    public BrokerImage shutDown() {
        return with(new Liveness(
                liveness.fenced(),
                true,
                liveness.lastUnfencedEpoch(),
                liveness.directoryOffline(),
                liveness.duty(),
                liveness.rejoined(),
                liveness.diskReplaced(),
                liveness.slowness()));
    }

    public BrokerImage takeDirectoryOffline() {
        return with(new Liveness(
                true,
                liveness.shuttingDown(),
                liveness.lastUnfencedEpoch(),
                true,
                liveness.duty(),
                liveness.rejoined(),
                liveness.diskReplaced(),
                liveness.slowness()));
    }

    /** Any duty but a drain is the operator's decision about a node that has rejoined. */
    public BrokerImage withDuty(Duty duty) {
        return with(new Liveness(
                liveness.fenced(),
                liveness.shuttingDown(),
                liveness.lastUnfencedEpoch(),
                liveness.directoryOffline(),
                duty,
                liveness.rejoined() && duty == Duty.FOLLOW,
                liveness.diskReplaced(),
                liveness.slowness()));
    }

    public boolean isSlow() {
        return liveness.slowness().isPresent();
    }

    /** Returns whether its mark is that of a stall (P66). A stalled node also counts as slow. */
    public boolean isStalled() {
        return liveness.slowness().filter(Slowness::isStall).isPresent();
    }

    public BrokerImage withSlowness(Optional<Slowness> slowness) {
        return with(new Liveness(
                liveness.fenced(),
                liveness.shuttingDown(),
                liveness.lastUnfencedEpoch(),
                liveness.directoryOffline(),
                liveness.duty(),
                liveness.rejoined(),
                liveness.diskReplaced(),
                slowness));
    }

    /** These are damaged, too. */
    public BrokerImage damaged(Collection<ReplicaId> found) {
        var all = new TreeSet<>(damaged);
        all.addAll(found);
        return new BrokerImage(id, epoch, identity, endpoints, rack, features, liveness, List.copyOf(all));
    }

    /** These begin anew and are damaged no more. */
    public BrokerImage startedAfresh(Collection<ReplicaId> fresh) {
        var rest = damaged.stream().filter(id -> !fresh.contains(id)).toList();
        return new BrokerImage(id, epoch, identity, endpoints, rack, features, liveness, rest);
    }

    private BrokerImage with(Liveness next) {
        return new BrokerImage(id, epoch, identity, endpoints, rack, features, next, damaged);
    }
}
