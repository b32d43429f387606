// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.replication.AckLevel;
import io.varve.storage.LogId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the truth and the mirrors up to date with what the world and the clients tell, and has every invariant look.
 * Never changes what it looks at. <i>Confined to the simulator's thread.</i>
 */
public final class Checker implements WorldEvents, ClientEvents {
    /** Events between two looks at everything. */
    public static final int FULL_EVERY = 1_000;

    private static final long EVERYTHING = -1;

    private final Evidence evidence;
    private final List<Invariant> invariants;
    private final List<Invariant> afterEveryEvent; // Calling the empty methods of the others took a tenth of a run.
    private final Liveness liveness;
    private final GroupChecks groups;
    private final SettledGroups settledGroups;
    private final TransactionChecks transactions;
    private final QueueChecks queues;
    private final MqttChecks mqtt;
    private final Map<Integer, Stop> stops = new TreeMap<>();
    private long steps;

    public Checker(ClusterView cluster) {
        evidence = new Evidence(cluster);
        PositionsStay positions = new PositionsStay(evidence);
        transactions = new TransactionChecks(evidence);
        invariants = transactions.after(Invariants.all(evidence, positions));
        afterEveryEvent =
                invariants.stream().filter(Invariant::overridesTouched).toList();
        settledGroups = new SettledGroups(evidence, positions);
        liveness = new Liveness(evidence);
        groups = new GroupChecks(evidence, invariants);
        queues = new QueueChecks(evidence);
        mqtt = new MqttChecks(evidence);
        evidence.userLogs.onLoss = this::forgive;
    }

    // ---- what came out

    /** In the order in which they were found. */
    public List<Violation> violations() {
        return evidence.violations();
    }

    public boolean isClean() {
        return evidence.violations().isEmpty();
    }

    /** Whether acknowledged records of a {@code written} partition were given up, as they may be. */
    public boolean forgave() {
        return evidence.partitions().stream().anyMatch(one -> !one.losses().isEmpty());
    }

    /** Batches of which a producer was told that they are stored. */
    public long acknowledgedBatches() {
        return evidence.ledger.acknowledged();
    }

    /** Returns how much the log checks have checked and exempted. */
    public Map<String, Long> logCounts() {
        return evidence.logCounts();
    }

    /** Whether the partition is exempt from liveness, because its only complete copy is damaged (P34). */
    public boolean hasOnlyDamagedCopy(LogId id) {
        return liveness.hasOnlyDamagedCopy(evidence.partition(id));
    }

    /** Returns how often each kind of event of transactions occurred. */
    public Map<String, Long> transactionCounts() {
        return evidence.transactions.counts();
    }

    /** Returns how often each kind of event of queues occurred. */
    public Map<String, Long> queueCounts() {
        return queues.counts();
    }

    /** What a cluster that nothing disturbs any more still lacks (L1-L11); empty when all is well. */
    public List<Violation> unhealed() {
        List<Violation> missing = liveness.missing();
        missing = missing.isEmpty() ? settledGroups.missing() : missing;
        missing = missing.isEmpty() ? transactions.missing() : missing;
        return missing.isEmpty() ? queues.missing() : missing;
    }

    /** Whether replicas and transactions have recovered from the faults. Requests may be in flight. */
    public boolean hasRecovered() {
        return liveness.isInSync() && transactions.haveResumed();
    }

    /** The last look, at everything and every file. */
    public void finish() {
        invariants.forEach(i -> i.full(EVERYTHING));
        liveness.countExemptions();
        queues.finish();
    }

    // ---- logs

    @Override
    public void appended(int node, LogId id, long baseOffset, long endOffset, int leaderEpoch, long batchId) {
        ReplicaMirror replica = evidence.replica(node, id);
        open(replica);
        BatchSeen staged = new BatchSeen(baseOffset, endOffset, leaderEpoch, batchId);
        for (BatchSeen batch : replica.partition.originals(List.of(staged))) {
            for (Invariant i : invariants) {
                i.appending(replica, batch);
            }
            replica.log.append(batch);
        }
    }

    @Override
    public void cutting(int node, LogId id, long newEndOffset) {
        evidence.replica(node, id).cutBegins(newEndOffset);
    }

    @Override
    public void truncated(int node, LogId id, long newEndOffset) {
        ReplicaMirror replica = evidence.replica(node, id);
        invariants.forEach(i -> i.truncating(replica, newEndOffset));
        replica.cutTo(newEndOffset);
    }

    @Override
    public void begunAnew(int node, LogId id, long offset) {
        ReplicaMirror replica = evidence.replica(node, id);
        // A follower behind the tombstone horizon copies a compacted log again; I3 checks that it is no candidate.
        if (!replica.partition.isCompacted) {
            invariants.forEach(i -> i.truncating(replica, offset));
        }
        replica.beginsAnew(offset);
    }

    @Override
    public void startDecided(int node, LogId id, long offset) {
        PartitionTruth partition = evidence.partition(id);
        partition.decidedStart = Math.max(partition.decidedStart, offset);
        evidence.userLogs.startDecided(id, offset);
    }

    @Override
    public void recovered(int node, LogId id, long logStartOffset, List<BatchSeen> found) {
        if (found.isEmpty() && logStartOffset == 0) {
            opened(node, id, 0);
        }
        holds(node, id, logStartOffset, evidence.partition(id).originals(found), true);
    }

    @Override
    public void rotted(int node, LogId id, long endOffset, List<BatchSeen> tail) {
        ReplicaMirror replica = evidence.replica(node, id);
        MirrorLog before = replica.awaitsRecovery ? replica.before : replica.log;
        replica.hasRotted = true;
        // Recovery can find the batches of a write that had failed.
        tail.stream().filter(batch -> batch.baseOffset() == before.endOffset()).forEachOrdered(before::append);
        // Of an older copy of the disk nobody was told what it holds.
        MirrorLog held = before.endOffset() >= endOffset
                ? before
                : replica.stopped.endOffset() >= endOffset ? replica.stopped : replica.partition.committed;
        if (endOffset == 0 && before.size() > 0) {
            replica.stopped = before;
        }
        List<BatchSeen> kept = new ArrayList<>();
        for (int i = 0; i < held.countBelow(endOffset); i++) {
            kept.add(held.at(i));
        }
        holds(node, id, 0, kept, false);
        if (endOffset == 0) {
            replica.forgetProcess(); // what takes its place begins anew, with its high watermark, too
        }
    }

    private void holds(int node, LogId id, long logStartOffset, List<BatchSeen> found, boolean durable) {
        ReplicaMirror replica = evidence.replica(node, id);
        boolean member = replica.awaitsRecovery ? replica.wasMember : replica.partition.isOrWasMember(node);
        MirrorLog before = replica.awaitsRecovery ? replica.before : replica.log;
        long acknowledged = replica.partition.isWritten() ? replica.writtenEndOffset : replica.flushedEndOffset;
        long base = found.isEmpty() ? logStartOffset : found.get(0).baseOffset();
        replica.log = replica.withPast(before, base, found);
        replica.before = new MirrorLog();
        replica.awaitsRecovery = false;
        int same = replica.log.commonWith(before);
        if (same < before.countBelow(acknowledged) && (member || replica.partition.hasLost(node))) {
            replica.partition.memberLost(node, before.baseAt(same));
            replica.leftAfterLoss = !replica.partition.isMember(node);
        }
        if (same < before.countBelow(acknowledged) && !evidence.isCurrent(node)) {
            replica.unreportedLossOffset = before.baseAt(same);
        }
        if (durable && same < before.size()) {
            invariants.forEach(i -> i.shortened(replica, before, same));
        }
        replica.endsAt(replica.log.endOffset());
        invariants.forEach(i -> i.recovered(replica, found));
    }

    @Override
    public void opened(int node, LogId id, long endOffset) {
        evidence.replica(node, id).opened(endOffset);
    }

    @Override
    public void removed(int node, LogId id) {
        ReplicaMirror replica = evidence.replica(node, id);
        replica.removed();
        invariants.forEach(i -> i.removed(replica));
    }

    /** A log that the process makes anew is one that it found nothing of. */
    private void open(ReplicaMirror replica) {
        if (replica.awaitsRecovery) {
            recovered(replica.node, replica.id(), 0, List.of());
        }
    }

    @Override
    public void replicaStopped(int node, LogId id, String why) {
        evidence.report("STOPPED", id, "node " + node + ": " + why);
    }

    // ---- processes

    @Override
    public void stopping(int node, Stop how) {
        stops.put(node, how);
        for (PartitionTruth partition : evidence.partitions()) {
            if (partition.replicas.containsKey(node)) {
                touched(node, partition.id);
                ReplicaMirror replica = partition.replica(node);
                replica.wasMember = partition.isOrWasMember(node);
                if (how == Stop.OTHER_DISK) {
                    replica.durableEndOffset = 0;
                }
            }
        }
    }

    @Override
    public void started(int node, UUID incarnation) {
        Stop before = stops.getOrDefault(node, Stop.CLEAN);
        for (PartitionTruth partition : evidence.partitions()) {
            ReplicaMirror replica = partition.replicas.get(node);
            if (replica != null) {
                replica.newProcess();
                if (before == Stop.OTHER_DISK) {
                    open(replica);
                }
            }
        }
        invariants.forEach(i -> i.started(node, incarnation, before));
    }

    // ---- metadata

    @Override
    public void committed(MetadataImage now) {
        for (TopicImage topic : now.topics().all()) {
            for (PartitionImage p : topic.partitions()) {
                PartitionTruth partition = evidence.partition(new LogId(topic.id(), p.partition()));
                PartitionImage before = partition.image;
                if (before != p && !p.equals(before)) {
                    changed(partition, p, now);
                }
            }
        }
        for (PartitionTruth partition : evidence.partitions()) {
            if (!partition.deleted
                    && partition.image != null
                    && now.topic(partition.id.topicId()).isEmpty()) {
                partition.deleted = true;
                partition.deletedAtIndex = now.index();
            }
        }
        invariants.forEach(i -> i.committed(now));
        evidence.queues.imageCommitted(now);
    }

    /** The quorum is about to be re-formed from this image, which may be older than the last committed one (P50). */
    public void recovering(MetadataImage survivor) {
        evidence.partitions().forEach(partition -> partition.rollBackTo(survivor));
        invariants.forEach(invariant -> invariant.rolledBack(survivor));
        evidence.partitions().stream().filter(partition -> partition.deleted).forEach(groups::cut);
    }

    private void changed(PartitionTruth partition, PartitionImage p, MetadataImage now) {
        partition.replicas.values().forEach(this::noteRegistration);
        partition.imageChanged(p);
        if (p.lastUncleanEpoch() > partition.uncleanEpoch()) {
            ReplicaMirror chosen = partition.replica(p.leader());
            String wrong =
                    partition.uncleanElection(p.lastUncleanEpoch(), chosen.awaitsRecovery ? chosen.before : chosen.log);
            if (wrong != null) {
                evidence.report("I1", partition.id, "an unclean election gave up what it must not: " + wrong);
            }
            forgive(partition);
        }
        for (ReplicaMirror replica : partition.replicas.values()) {
            replica.leftAfterLoss |= !partition.isMember(replica.node);
        }
        invariants.forEach(i -> i.changed(partition, now));
    }

    private void forgive(PartitionTruth partition) {
        evidence.ledger.forgive(partition.id, partition.committed.endOffset());
        invariants.forEach(i -> i.forgiven(partition));
        groups.cut(partition);
    }

    @Override
    public void applied(int node, MetadataImage image) {
        invariants.forEach(i -> i.applied(node, image));
    }

    // ---- front door

    @Override
    public void answered(int node, LogId id, int appendEpoch, AckLevel acks, long batchId, long baseOffset) {
        Invariant.Answer answer = new Invariant.Answer(appendEpoch, acks, batchId, baseOffset);
        for (Invariant i : invariants) {
            i.answered(evidence.replica(node, id), answer);
        }
    }

    @Override
    public void trimmed(LogId id, int leaderEpoch, long logStartOffset) {
        invariants.forEach(i -> i.trimmed(evidence.partition(id), leaderEpoch, logStartOffset));
    }

    @Override
    public void latestServed(int node, LogId id, int leaderEpoch, long offset) {
        invariants.forEach(i -> i.latestServed(evidence.partition(id), node, leaderEpoch, offset));
    }

    @Override
    public GroupEvents groups() {
        return groups;
    }

    @Override
    public TransactionEvents transactions() {
        return transactions;
    }

    @Override
    public QueueEvents queues() {
        return queues;
    }

    @Override
    public MqttChecks mqtt() {
        return mqtt;
    }

    @Override
    public UserLogs userLogs() {
        return evidence.userLogs;
    }

    // ---- the loop

    @Override
    public void touched(int node, LogId id) {
        ReplicaMirror replica = evidence.replica(node, id);
        ReplicaView now = evidence.cluster.replica(node, id);
        boolean settled = now != null && now.isSound() && !now.isTruncating();
        if (now == null || !(settled || replica.wasLeading) || replica.awaitsMetadata(now)) {
            return;
        }
        ReplicaView view = new SteadyView(now);
        open(replica);
        replica.seeEnds(view);
        if (view.isLeading() && view.leaderEpoch() > replica.ledEpoch) {
            replica.ledEpoch = view.leaderEpoch();
            invariants.forEach(i -> i.elected(replica, view));
        }
        // Who led may have committed something just now, whatever has become of its log or its role since.
        boolean leads = view.isLeading() || (replica.wasLeading && view.leaderEpoch() == replica.leaderEpoch);
        if (leads && view.highWatermark() > replica.partition.committed.endOffset()) {
            advance(replica, view);
        }
        if (settled) {
            look(replica, view);
        }
    }

    private void look(ReplicaMirror replica, ReplicaView view) {
        for (Invariant i : afterEveryEvent) {
            i.touched(replica, view);
        }
        replica.see(view);
        noteRegistration(replica);
        if (replica.hasCaughtUp() && evidence.isCurrent(replica.node)) {
            replica.partition.memberCaughtUp(replica.node);
        }
    }

    /** A node reports its losses when it registers. */
    private void noteRegistration(ReplicaMirror replica) {
        if (replica.unreportedLossOffset >= 0 && evidence.isCurrent(replica.node)) {
            replica.unreportedLossOffset = -1;
        }
    }

    /** The leader says that more is committed. */
    private void advance(ReplicaMirror leader, ReplicaView view) {
        PartitionTruth partition = leader.partition;
        if (view.leaderEpoch() < partition.uncleanEpoch()) {
            evidence.queues.diverged.add(partition.id);
            return;
        }
        for (Invariant i : invariants) {
            i.advancing(leader, view);
        }
        int from = partition.committed.size();
        if (!partition.isHeldBy(leader.log)) {
            return;
        }
        int to = leader.log.countBelow(view.highWatermark());
        for (int i = from; i < to; i++) {
            partition.committed.append(leader.log.at(i));
        }
        for (Invariant i : invariants) {
            i.advanced(leader, view, from);
        }
        groups.advanced(partition, from);
        queues.advanced(partition, from);
        mqtt.advanced(partition, from);
    }

    @Override
    public void stepped() {
        steps++;
        if (steps % FULL_EVERY == 0) {
            invariants.forEach(i -> i.full(steps / FULL_EVERY));
        }
    }

    // ---- clients

    @Override
    public void sent(LogId id, long batchId, Sending sending) {
        evidence.ledger.sent(id, batchId, sending);
    }

    @Override
    public void acked(LogId id, long batchId, Sending sending, long baseOffset) {
        evidence.ledger.acked(id, sending, baseOffset);
        for (Invariant i : invariants) {
            i.acked(evidence.partition(id), batchId, sending, baseOffset);
        }
    }

    @Override
    public void failed(int producer, String topic, int partition, long firstValue, int count, boolean definite) {
        Ledger.Values values =
                evidence.ledger.told(producer, firstValue, definite ? Ledger.Told.REFUSED : Ledger.Told.UNKNOWN);
        if (values != null && definite) {
            invariants.forEach(i -> i.refused(values, topic, partition));
        }
    }

    @Override
    public void read(int consumer, LogId id, List<BatchSeen> batches) {
        invariants.forEach(i -> i.read(consumer, evidence.partition(id), batches));
    }

    @Override
    public void diverged(int consumer, LogId id, long position, long endOffset) {
        invariants.forEach(i -> i.diverged(consumer, evidence.partition(id), position, endOffset));
    }

    @Override
    public void latestSeen(int consumer, LogId id, int leaderEpoch, long offset) {
        invariants.forEach(i -> i.latestSeen(consumer, evidence.partition(id), leaderEpoch, offset));
    }

    @Override
    public void broken(String invariant, @Nullable LogId id, String text) {
        evidence.report(invariant, id, text);
    }
}
