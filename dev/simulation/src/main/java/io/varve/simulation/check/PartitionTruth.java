// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.storage.Durability;
import io.varve.storage.LogId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What is true of one partition for ever: everything that any leader ever counted as committed, and what may be forgiven.
 *
 * <p>Only records of {@code written} partitions are ever forgiven, and only when enough members of the in-sync or
 * eligible set really lost their bytes: the offsets that so many of them lost. An unclean election has to announce it,
 * and then the truth is cut where the new leader's log departs from it.
 */
final class PartitionTruth {
    static final long NEVER = Long.MAX_VALUE;

    final LogId id;
    final MirrorLog committed = new MirrorLog();

    /** By node; also of nodes that do not run. */
    private final Map<Integer, Integer> minima = new HashMap<>(); // by partition epoch

    final Map<Integer, ReplicaMirror> replicas = new TreeMap<>();

    /** Of each (epoch, base offset) that anybody ever staged: the digest of the log up to and with it (I5). */
    final Map<Long, Long> staged = new HashMap<>();

    /** Who appended under an epoch as its leader (I7). */
    final Map<Integer, Integer> leaders = new TreeMap<>();

    /** As of the newest committed metadata; null before the first. */
    @Nullable
    PartitionImage image;

    /** The one before; null before the second. */
    @Nullable
    PartitionImage before;

    /** Up to where a leader ever dropped records. */
    long decidedStart;

    /** The remote ends to which leaders have reset their logs (O5), and 0. */
    final NavigableSet<Long> resets = new TreeSet<>(Set.of(0L));

    /** The end of the records that a restore has copied, whose producers were those of another topic (O18). */
    long restoredEnd;

    /** The end of the restored backup. The leader has loaded the records from {@link #restoredEnd} up to here again (O29). */
    long backupEnd;

    /** By base offset, whether the backup commits the batches below {@link #restoredEnd} whose markers are loaded later. */
    Map<Long, Boolean> restoredCommits = Map.of();

    /** Whether its replicas really compact it, which only those of an observed log do. */
    boolean isCompacted;

    /** The batches of a compacted partition as their leaders appended them, by {@link #key}. */
    private final Map<Long, BatchSeen> originals = new HashMap<>();

    boolean deleted;

    /** Of the metadata, once it is deleted. */
    long deletedAtIndex;

    /** From which offset on members have lost what they had acknowledged, by node, until they are in sync again. */
    private final Map<Integer, Long> lost = new TreeMap<>();

    /** The nodes of {@link #lost} whose loss an unclean election has already accounted for. */
    private final Set<Integer> accounted = new HashSet<>();

    private final Map<Integer, Integer> arrivals = new TreeMap<>();
    private final Map<Integer, Integer> departedAt = new TreeMap<>();

    /** How many members must have lost a record before it may be given up. */
    private int promised = Integer.MAX_VALUE;

    /** Records from here on are forgiven if an unclean election says so. */
    private long exemptFrom = NEVER;

    private final List<Loss> losses = new ArrayList<>();

    /** The newest unclean election, 0 for none. */
    private int uncleanEpoch;

    /** Whether there was an unclean election, and no second replica has joined the ISR since. */
    boolean awaitsSecondCopy;

    /** Whether the quorum was re-formed, and the partition has had no leader since. */
    private boolean isRecovering;

    /** Whether a recovery forgot its creation. A later partition with the same number owes its records nothing. */
    private boolean isForgotten;

    PartitionTruth(LogId id) {
        this.id = id;
    }

    ReplicaMirror replica(int node) {
        return replicas.computeIfAbsent(node, n -> new ReplicaMirror(n, this));
    }

    static long key(int leaderEpoch, long baseOffset) {
        return ((long) leaderEpoch << 40) + baseOffset;
    }

    static long offsetOf(long key) {
        return key & ((1L << 40) - 1);
    }

    /** Replaces batches that compaction has thinned or merged by those that were appended at their offsets, which the checks compare. */
    List<BatchSeen> originals(List<BatchSeen> batches) {
        if (!isCompacted) {
            return batches;
        }
        List<BatchSeen> all = new ArrayList<>();
        for (BatchSeen batch : batches) {
            for (long at = batch.baseOffset(); at < batch.endOffset(); ) {
                BatchSeen original = originals.computeIfAbsent(key(batch.leaderEpoch(), at), absent -> batch);
                all.add(original);
                at = original.endOffset();
            }
        }
        return all;
    }

    boolean isWritten() {
        return image != null && image.durability() == Durability.WRITTEN;
    }

    boolean isMember(int node) {
        return image != null && (image.isr().contains(node) || image.elr().contains(node));
    }

    /** Whether what it loses is the loss of a member: also of one that was put out because it may have lost something. */
    boolean isOrWasMember(int node) {
        return isMember(node) || (image != null && image.lastKnownElr().contains(node));
    }

    /** The highest of {@link #resets}. */
    long resetOffset() {
        return resets.last();
    }

    int uncleanEpoch() {
        return uncleanEpoch;
    }

    /** Whether this log holds everything committed. */
    boolean isHeldBy(MirrorLog log) {
        return log.beginsWith(committed, committed.size());
    }

    /** Where a log departs from what is committed, for messages. */
    String difference(MirrorLog log) {
        int same = log.commonWith(committed);
        return "committed up to " + committed.endOffset() + ", the log ends at " + log.endOffset()
                + "; the first difference is batch " + same + ": committed is " + committed.describe(same)
                + ", the log has " + log.describe(same);
    }

    // ---- what may be forgiven

    /** A member lost what it had acknowledged from this offset on. */
    void memberLost(int node, long fromOffset) {
        if (image == null || image.replicas().contains(node)) {
            lost.merge(node, fromOffset, Math::min);
            accounted.remove(node);
            recount();
        }
    }

    boolean hasLost(int node) {
        return lost.containsKey(node);
    }

    /** A member is in sync again. */
    void memberCaughtUp(int node) {
        if (lost.remove(node) != null) {
            recount();
        }
    }

    /** A record is gone for good if enough of its holders lost it: from the last of the lowest of these offsets on. */
    private void recount() {
        List<Long> offsets = lost.values().stream().sorted().toList();
        exemptFrom = isWritten() && offsets.size() >= promised ? offsets.get(promised - 1) : NEVER;
    }

    /** How often the metadata have placed a replica on this node. */
    int arrivals(int node) {
        return arrivals.getOrDefault(node, 0);
    }

    /** How often they have taken it away. */
    int departures(int node) {
        return arrivals(node) - (image != null && image.replicas().contains(node) ? 1 : 0);
    }

    /** The partition epoch in which they did so last; -1 for never. */
    int departedAt(int node) {
        return departedAt.getOrDefault(node, -1);
    }

    void imageChanged(PartitionImage now) {
        if (deleted && isRecovering && image != null) { // All replicas left, and new ones arrive.
            int lastEpoch = image.partitionEpoch();
            image.replicas().forEach(node -> departedAt.put(node, lastEpoch + 1));
            image = null;
            deleted = false;
        }
        if (image != null) {
            image.replicas().stream()
                    .filter(node -> !now.replicas().contains(node))
                    .forEach(node -> departedAt.put(node, now.partitionEpoch()));
        }
        for (int node : now.replicas()) {
            if (image == null || !image.replicas().contains(node)) {
                arrivals.merge(node, 1, Integer::sum);
            }
        }
        for (int node : now.isr()) { // A delayed proposal can add a replica before its node has reported the loss.
            ReplicaMirror replica = replicas.get(node);
            if (replica != null && replica.unreportedLossOffset >= 0) {
                memberLost(node, replica.unreportedLossOffset);
                replica.leftAfterLoss = false;
                replica.unreportedLossOffset = -1;
            }
        }
        lost.keySet().retainAll(now.replicas()); // nobody leaves who is needed
        minima.put(now.partitionEpoch(), now.effectiveMinIsr());
        before = image;
        image = now;
        awaitsSecondCopy &= now.isr().size() < 2;
        if (now.lastUncleanEpoch() <= uncleanEpoch) { // else the election is judged first, by what was promised before
            promise(now);
        }
    }

    /**
     * A forced recovery of the quorum forgets the entries after this image: a partition that they created is gone, and one that they deleted is back. The
     * next election may give up every record that no replica has any more.
     */
    void rollBackTo(MetadataImage survivor) {
        isRecovering = !deleted || survivor.topic(id.topicId()).isPresent();
        if (survivor.partition(id.topicId(), id.partition()).isEmpty()) {
            deleted = true;
            isForgotten = true;
        }
    }

    private void promise(PartitionImage now) {
        int min = now.effectiveMinIsr();
        if (before != null && before.effectiveMinIsr() != min && !now.isr().isEmpty()) {
            // P24: the elr goes. Those in sync count from now on, and nothing is promised of what others have or lost.
            // A
            // higher minimum promises nothing before as many are in sync.
            lost.keySet().removeIf(node -> !isOrWasMember(node));
            promised = Math.min(Math.min(min, promised), now.isr().size());
        }
        if (now.isr().size() >= min) {
            promised = min;
            // Enough replicas have the elected log, so what the others lost before the election permits nothing more.
            lost.keySet().removeIf(node -> accounted.contains(node) && !isMember(node));
        }
        recount();
    }

    /**
     * An unclean election made a log the one that counts. What of the truth it lacks is given up if it may be.
     *
     * @return what it lacks and must not; null if nothing
     */
    @Nullable
    String uncleanElection(int epoch, MirrorLog chosen) {
        uncleanEpoch = epoch;
        awaitsSecondCopy = true;
        MirrorLog kept = isRecovering && isForgotten ? new MirrorLog() : chosen; // Its node may yet delete the old log.
        if (isRecovering) {
            exemptFrom = isForgotten ? 0 : firstLostOffset();
            isRecovering = false;
            isForgotten = false;
            lost.clear();
        }
        String wrong = givenUp(kept);
        accounted.addAll(lost.keySet());
        if (image != null) {
            promise(image);
        }
        return wrong;
    }

    /** The first committed offset that none of the replicas in the recovered image has. */
    private long firstLostOffset() {
        return Objects.requireNonNull(before).lastKnownElr().stream()
                .map(this::replica)
                .map(replica -> replica.awaitsRecovery ? replica.before : replica.log)
                .map(log -> log.commonWith(committed))
                .mapToLong(same -> same < committed.size() ? committed.baseAt(same) : NEVER)
                .max()
                .orElse(0);
    }

    private @Nullable String givenUp(MirrorLog chosen) {
        if (isHeldBy(chosen)) {
            return null;
        }
        int same = chosen.commonWith(committed);
        long from = committed.baseAt(same);
        // Records below a reset are in the bucket, from which the new leader gets them again (O5).
        String wrong = Math.max(from, resetOffset()) >= exemptFrom || committed.endOffset() <= resetOffset()
                ? null
                : difference(chosen) + "; "
                        + (exemptFrom == NEVER ? "nothing" : "nothing below " + exemptFrom)
                        + " may be forgiven, members lost " + lost;
        giveUpFrom(from);
        return wrong;
    }

    void giveUpFrom(long offset) {
        List<BatchSeen> batches = new ArrayList<>();
        for (int i = committed.countBelow(offset); i < committed.size(); i++) {
            batches.add(committed.at(i));
        }
        losses.add(new Loss(offset, committed.endOffset(), uncleanEpoch, batches));
        committed.cutTo(offset);
    }

    /** Returns the permitted losses, oldest first. */
    List<Loss> losses() {
        return losses;
    }

    Stream<BatchSeen> lostBatches() {
        return losses.stream().flatMap(loss -> loss.batches().stream());
    }

    /** Whether one permitted loss covers both this offset and this epoch. */
    boolean wasForgiven(long offset, int leaderEpoch) {
        return losses.stream().anyMatch(loss -> loss.covers(offset, leaderEpoch));
    }

    /** How many must be in sync, in that partition epoch. */
    int minimumIn(int partitionEpoch) {
        return minima.getOrDefault(partitionEpoch, 1);
    }
}
