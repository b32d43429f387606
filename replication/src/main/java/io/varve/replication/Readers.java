// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.replication.leader.FollowerView;
import io.varve.replication.leader.Leader;
import io.varve.replication.port.ReplicaStatus;
import io.varve.replication.replica.Replica;
import io.varve.storage.EpochEntry;
import io.varve.storage.LogTail;
import io.varve.storage.PartitionLog;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The readers of a partition, and what they may see. They are served while the replica leads, or follows in the ISR (P55). A reader may
 * remove itself while it is called, so iterations use a copy of the set. <i>Confined to the partition loop</i>, except for
 * {@link #log()}, {@link #tiers()}, {@link #runtime()} and {@link #loop()}.
 */
final class Readers {
    private final Partition partition;
    private final Replica replica;
    private final PartitionLog log;
    private final Tiers tiers;
    private final LogTail tail;
    private final PartitionRuntime runtime;
    private final AbortedIndex aborted;
    private final Consumer<Throwable> onFailure;
    // Allocated on first use, because most partitions have none.
    private Set<PartitionReader> readers = Collections.emptySet();
    private Set<Integer> followersWithConsumers = Set.of(); // It outlives a leader epoch, as a client's choice does.
    private int servedEpoch; // 0 while the replica neither leads nor follows
    private boolean isInSync;
    private boolean isIsolated;

    Readers(
            Partition partition,
            Replica replica,
            Tiers tiers,
            LogTail tail,
            PartitionRuntime runtime,
            AbortedIndex aborted,
            Consumer<Throwable> onFailure) {
        this.partition = partition;
        this.replica = replica;
        this.log = tiers.log();
        this.tiers = tiers;
        this.tail = tail;
        this.runtime = runtime;
        this.aborted = aborted;
        this.onFailure = onFailure;
    }

    void add(PartitionReader reader) {
        if (readers.isEmpty()) {
            readers = new LinkedHashSet<>();
        }
        readers.add(reader);
        try {
            reader.pump(); // If the replica does not serve reads, this ends the reader with the reason.
        } catch (Throwable t) {
            failed(t);
        }
    }

    void remove(PartitionReader reader) {
        readers.remove(reader);
        forgetIfEmpty();
    }

    private void forgetIfEmpty() {
        if (readers.isEmpty()) {
            readers = Collections.emptySet();
        }
    }

    /** Lets every reader deliver the records that have become visible. */
    void pump() {
        if (servedEpoch > 0 && !readers.isEmpty()) {
            List.copyOf(readers).forEach(PartitionReader::pump);
        }
    }

    void inSync(boolean now) {
        isInSync = now;
    }

    /** Sets whether the node has lost contact with the controller. */
    void isolated(boolean now) {
        isIsolated = now;
    }

    /** Ends all readers when the epoch is over or a truncation begins, so that no read in flight outlives either. */
    void roleChanged(ReplicaStatus now) {
        boolean leads = now.role() == Role.LEADING;
        boolean serves = leads || now.role() == Role.FOLLOWING;
        if (servedEpoch > 0 && (!serves || now.leaderEpoch() != servedEpoch)) {
            RejectReason reason = now.role() == Role.STARTING ? RejectReason.NOT_LEADER_OR_FOLLOWER : replica.refusal();
            String message =
                    leads ? "partition " + name() + ": a new leader epoch has started" : replica.refusalMessage();
            List.copyOf(readers).forEach(reader -> reader.end(reason, message));
            readers.clear();
            forgetIfEmpty();
        }
        servedEpoch = serves ? now.leaderEpoch() : 0;
    }

    // ---- offset lookups

    OffsetAnswer firstOffset() {
        OffsetAnswer.Refused refused = whyNotReadable(Append.ANY_EPOCH, false);
        if (refused == null) {
            // The local start is not the answer, because the store may have older records (O9).
            refused = tiers.whyStartUnknown();
        }
        return refused != null ? refused : found(tiers.logStartOffset());
    }

    OffsetAnswer firstLocalOffset() {
        OffsetAnswer.Refused refused = whyNotReadable(Append.ANY_EPOCH, false);
        return refused != null ? refused : found(log.localStartOffset());
    }

    /** Returns the last remote record, or else the first one that waits for its upload, with its own leader epoch. */
    OffsetAnswer uploadBoundary(boolean isLastRemote) {
        OffsetAnswer.Refused refused = whyNotReadable(Append.ANY_EPOCH, false);
        RemoteLog.Status remote = tiers.status();
        if (refused == null && tiers.leader() != null) {
            // An unread manifest must not look like an empty store (O9).
            refused = tiers.whyManifestUnknown(remote);
        }
        if (refused != null) {
            return refused;
        }
        if (!remote.isKnown() || (isLastRemote && remote.endOffset() <= remote.logStartOffset())) {
            return new OffsetAnswer.Found(-1, OffsetAnswer.NO_TIMESTAMP, -1);
        }
        long offset = isLastRemote ? remote.endOffset() - 1 : Math.max(remote.endOffset(), tiers.logStartOffset());
        return new OffsetAnswer.Found(offset, OffsetAnswer.NO_TIMESTAMP, EpochEntry.epochAt(tiers.epochs(), offset));
    }

    /** Returns where the records of this epoch and of older ones end, with the newest of those epochs (P32, O11). */
    OffsetAnswer endOfEpoch(int epoch) {
        OffsetAnswer.Refused refused = whyNotReadable(Append.ANY_EPOCH, false);
        if (refused == null && log.epochChain().stream().allMatch(entry -> entry.leaderEpoch() > epoch)) {
            // The epoch is older than the local log, so only the manifest knows where it ends (O9).
            refused = tiers.whyStartUnknown();
        }
        return refused != null ? refused : tiers.endOfEpoch(epoch);
    }

    OffsetAnswer latestOffset(ReadIsolation isolation) {
        OffsetAnswer.Refused refused = whyEndUnknown();
        if (refused != null) {
            return refused;
        }
        Leader leader = replica.leader();
        // The previous leader may have reported a higher offset than this one's stale high watermark (P17).
        if (leader != null && !leader.knowsLatestOffset()) {
            return new OffsetAnswer.Refused(
                    RejectReason.LEADER_NOT_AVAILABLE,
                    "partition " + name() + ": the new leader has not established its high watermark yet");
        }
        return found(isolation == ReadIsolation.COMMITTED ? lastStableOffset() : highWatermark());
    }

    private OffsetAnswer.Found found(long offset) {
        return new OffsetAnswer.Found(offset, OffsetAnswer.NO_TIMESTAMP, replica.leaderEpoch());
    }

    // ---- the partition as a reader sees it

    boolean isLeader() {
        return replica.leader() != null;
    }

    /** P55. An isolated node would not learn that it has left the ISR, and the aborted ranges are part of the producer state. */
    private boolean isServingFollower() {
        return replica.role() == Role.FOLLOWING
                && isInSync
                && !isIsolated
                && replica.producers().isPresent();
    }

    /** Whether this replica leads, and the node is an in-sync follower that is connected and has reached the offset (P56). */
    boolean canFollowerServe(int node, long offset) {
        Leader leader = replica.leader();
        return leader != null
                && leader.isr().contains(node)
                && leader.followers().stream()
                        .anyMatch(follower -> follower.node() == node
                                && follower.state() == FollowerView.State.STREAM
                                && follower.match().writtenEndOffset() >= offset);
    }

    /** Notes that a consumer was redirected to this follower. */
    void redirectedTo(int node) {
        if (followersWithConsumers.isEmpty()) {
            followersWithConsumers = new HashSet<>();
        }
        followersWithConsumers.add(node);
    }

    boolean wereRedirectedTo(int node) {
        return followersWithConsumers.contains(node);
    }

    /** Returns why this replica cannot serve the reader now, or null. */
    OffsetAnswer.@Nullable Refused whyNotReadable(int leaderEpochOfReader, boolean allowsFollower) {
        if (!isLeader() && !(allowsFollower && isServingFollower())) {
            return new OffsetAnswer.Refused(replica.refusal(), replica.refusalMessage());
        }
        int epoch = replica.leaderEpoch();
        if (leaderEpochOfReader != Append.ANY_EPOCH && leaderEpochOfReader < epoch) {
            return notReadable(
                    RejectReason.FENCED_LEADER_EPOCH,
                    "leader epoch " + leaderEpochOfReader + " is stale; the current one is " + epoch);
        }
        if (leaderEpochOfReader != Append.ANY_EPOCH && leaderEpochOfReader > epoch) {
            return notReadable(
                    RejectReason.UNKNOWN_LEADER_EPOCH,
                    "leader epoch " + leaderEpochOfReader + " is not known on this node yet; the current one is "
                            + epoch);
        }
        return null;
    }

    /** Why the high watermark may not be the end of the committed records; null while the replica leads and cannot have been deposed. */
    OffsetAnswer.@Nullable Refused whyEndUnknown() {
        Leader leader = replica.leader();
        // A successor may have committed more, and the latest offset must never decrease (I12).
        if (leader != null && leader.mayBeDeposed()) {
            return notReadable(
                    RejectReason.NOT_LEADER_OR_FOLLOWER,
                    "this node has lost contact with the controller, so it serves only the records before offset "
                            + highWatermark() + " and cannot tell whether another leader has more");
        }
        return whyNotReadable(Append.ANY_EPOCH, false);
    }

    private OffsetAnswer.Refused notReadable(RejectReason reason, String why) {
        return new OffsetAnswer.Refused(reason, "partition " + name() + ": " + why);
    }

    String name() {
        return partition.name();
    }

    PartitionLoop loop() {
        return partition.loop();
    }

    PartitionRuntime runtime() {
        return runtime;
    }

    PartitionLog log() {
        return log;
    }

    Tiers tiers() {
        return tiers;
    }

    LogTail tail() {
        return tail;
    }

    int leaderEpoch() {
        return replica.leaderEpoch();
    }

    /** Returns the offset below which readers may read (P18). */
    long highWatermark() {
        Leader leader = replica.leader();
        return leader == null ? replica.highWatermark() : leader.visibleEndOffset();
    }

    /** Returns the offset below which committed readers may read (T15). */
    long lastStableOffset() {
        return replica.lastStableOffset();
    }

    AbortedIndex aborted() {
        return aborted;
    }

    /** Stops the replica because a reader's event has thrown. */
    void failed(Throwable cause) {
        onFailure.accept(cause);
    }
}
