// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.broker;

import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.ReportDamage;
import io.varve.metadata.command.CommandBody.ReportFreshStart;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.ReplicaId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiPredicate;

/**
 * Tracks each of a node's damaged replicas through these states (P34):
 *
 * <pre>
 * found      the damage is reported periodically until the image shows it
 * known      the replica is out of the ISR and ELR
 * starting   the shell resumes the log with its prefix (H9), or sets its files aside and begins an empty one
 * fresh      the fresh start is reported until the image clears the damage, and again after a late damage report
 * </pre>
 *
 * <p>A log that was damaged when it was opened is resumed. Any other is recreated if another node leads, and resumed if none does,
 * because it may hold the only recoverable records.
 * <i>Confined to one loop of its shell.</i>
 */
public final class DamageReports {

    private static final long RETRY_NANOS = 1_000_000_000L;

    private enum Stage {
        FOUND,
        STARTING,
        FRESH
    }

    private static final class Case {
        final String why;
        Stage stage = Stage.FOUND;

        Case(String why) {
            this.why = why;
        }
    }

    // Damage is remembered across registrations, because a repeated registration does not report it.
    private final Map<ReplicaId, Case> cases = new TreeMap<>();
    // For logs that were damaged when they were opened, whether they can be resumed.
    private final Map<ReplicaId, Boolean> resumable = new TreeMap<>();
    private boolean due;
    private long reportedNanos;

    /** Records that a replica is damaged and no longer serves reads or writes. */
    public void found(ReplicaId replica, String why) {
        var known = cases.get(replica);
        if (known == null || known.stage == Stage.FRESH) {
            cases.put(replica, new Case(why));
            due = true;
        }
    }

    /** Records that a replica's log was damaged when it was opened. */
    public void foundAtOpen(ReplicaId replica) {
        resumable.putIfAbsent(replica, true);
    }

    /** Returns whether there is nothing to report, regardless of the image. */
    public boolean isEmpty() {
        return cases.isEmpty();
    }

    /**
     * Returns the report to submit now, if any. Must be called periodically.
     *
     * @param self this node's registration, with epoch 0 before it has registered
     * @param image the newest image applied on this node
     */
    public Optional<CommandBody> report(BrokerRef self, MetadataImage image, long nowNanos) {
        var broker = broker(self, image);
        if (broker.isEmpty()) {
            return Optional.empty();
        }
        cases.entrySet().removeIf(e -> isOver(e.getKey(), e.getValue(), broker.get(), image));
        resumable.keySet().removeIf(id -> !isHosted(id, broker.get(), image));
        var unreported = of(Stage.FOUND).stream()
                .filter(id -> !broker.get().isDamaged(id))
                .toList();
        var fresh = of(Stage.FRESH);
        if ((unreported.isEmpty() && fresh.isEmpty()) || (!due && nowNanos - reportedNanos < RETRY_NANOS)) {
            return Optional.empty();
        }
        due = !unreported.isEmpty() && !fresh.isEmpty();
        reportedNanos = nowNanos;
        return Optional.of(
                fresh.isEmpty()
                        ? new ReportDamage(self, unreported, reason(unreported))
                        : new ReportFreshStart(self, fresh));
    }

    /** Returns the replicas to recreate now. Each is returned once, unless {@link #notStarted} is called for it. */
    public List<ReplicaId> startAfresh(BrokerRef self, MetadataImage image) {
        return start(self, image, (id, p) -> !resumable.getOrDefault(id, false) && canRefetch(self.nodeId(), p, image));
    }

    /** Returns the replicas to resume now, like {@link #startAfresh}. */
    public List<ReplicaId> resume(BrokerRef self, MetadataImage image) {
        return start(self, image, (id, p) -> resumable.getOrDefault(id, !p.hasLeader()));
    }

    private List<ReplicaId> start(BrokerRef self, MetadataImage image, BiPredicate<ReplicaId, PartitionImage> isDue) {
        var broker = broker(self, image);
        if (broker.isEmpty()) {
            return List.of();
        }
        var now = of(Stage.FOUND).stream()
                .filter(id -> broker.get().isDamaged(id))
                .filter(id -> image.topics()
                        .find(id)
                        .filter(p -> !p.isr().contains(self.nodeId())
                                && !p.elr().contains(self.nodeId())
                                && isDue.test(id, p))
                        .isPresent())
                .toList();
        now.forEach(id -> stage(id, Stage.STARTING));
        return now;
    }

    /** Records that the replica has a durable log again, which is empty or a prefix of the old one. */
    public void started(ReplicaId replica) {
        resumable.remove(replica);
        renew(replica);
    }

    /**
     * Records that a replica's log is open and undamaged although the image marks it. Unless the node has found damage, the mark came
     * from a late report about an earlier log (P43), and a fresh start clears it.
     */
    public void markedButSound(ReplicaId replica) {
        if (!cases.containsKey(replica)) {
            renew(replica);
        }
    }

    private void renew(ReplicaId replica) {
        cases.computeIfAbsent(replica, id -> new Case("")).stage = Stage.FRESH;
        due = true;
    }

    /** Records that the replica could not be recreated, so that it is retried. */
    public void notStarted(ReplicaId replica) {
        stage(replica, Stage.FOUND);
    }

    /** Records that nothing of the replica's log can be used, so that it waits for a leader to copy. */
    public void notResumable(ReplicaId replica) {
        resumable.put(replica, false);
        notStarted(replica);
    }

    private void stage(ReplicaId replica, Stage stage) {
        var one = cases.get(replica);
        if (one != null) {
            one.stage = stage;
        }
    }

    private static Optional<BrokerImage> broker(BrokerRef self, MetadataImage image) {
        return self.brokerEpoch() == 0 || image.index() < self.brokerEpoch()
                ? Optional.empty()
                : image.broker(self.nodeId()).filter(b -> b.epoch() == self.brokerEpoch());
    }

    private static boolean isOver(ReplicaId id, Case one, BrokerImage self, MetadataImage image) {
        return !isHosted(id, self, image) || (one.stage == Stage.FRESH && !self.isDamaged(id));
    }

    private static boolean isHosted(ReplicaId id, BrokerImage self, MetadataImage image) {
        return image.topics()
                .find(id)
                .map(PartitionImage::replicas)
                .orElse(List.of())
                .contains(self.id());
    }

    private static boolean canRefetch(int self, PartitionImage p, MetadataImage image) {
        return p.hasLeader() && p.leader() != self && image.isEligible(p.leader());
    }

    private List<ReplicaId> of(Stage stage) {
        return cases.entrySet().stream()
                .filter(e -> e.getValue().stage == stage)
                .map(Map.Entry::getKey)
                .toList();
    }

    private String reason(List<ReplicaId> unreported) {
        var first = cases.get(unreported.get(0));
        return (first == null ? "" : first.why)
                + (unreported.size() == 1 ? "" : "; and " + (unreported.size() - 1) + " more");
    }
}
