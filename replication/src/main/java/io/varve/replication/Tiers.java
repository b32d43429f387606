// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.loop.Ages;
import io.varve.storage.EpochEntry;
import io.varve.storage.LogException;
import io.varve.storage.PartitionLog;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Combines a partition's local log with its remote records. Storage and the replication protocol know only the local log, whose log start
 * offset is called the local start here. Clients see {@link #logStartOffset}. <i>Thread-safe</i>, except where noted.
 */
final class Tiers {
    private final Partition partition;
    private final PartitionLog log;
    private volatile @Nullable LeaderTier leader; // volatile: written by the loop, read by any thread

    Tiers(Partition partition, PartitionLog log) {
        this.partition = partition;
        this.log = log;
    }

    PartitionLog log() {
        return log;
    }

    /** Returns null unless this replica is the leader of a tiered partition, or is about to lead it. */
    @Nullable
    LeaderTier leader() {
        return leader;
    }

    /** Replaces the leader's remote log, and closes the previous one. Only the loop may call it. */
    void setLeader(@Nullable LeaderTier next) {
        LeaderTier before = leader;
        leader = next;
        if (before != null) {
            before.close();
        }
    }

    /** Whether records below the local start can be in the store. A compacted log stays entirely local (O16). */
    boolean spansStore() {
        return (leader != null || partition.settings().tiering() != null)
                && !log.settings().compaction().enabled();
    }

    /** Returns the offset below which the log may be compacted (O28). */
    long compactionLimit(long stableOffset) {
        LeaderTier tier = leader;
        return tier == null ? stableOffset : Math.min(stableOffset, tier.pinnedOffset());
    }

    /** Runs a trim, which a pin can delay (O28). Only the loop may call it. */
    void admit(Runnable trim) {
        LeaderTier tier = leader;
        if (tier == null) {
            trim.run();
        } else {
            tier.pin.admit(trim);
        }
    }

    RemoteLog.Status status() {
        LeaderTier tier = leader;
        return tier == null ? RemoteLog.Status.UNKNOWN : tier.remote().status();
    }

    /** Returns the first offset that can be read from either tier. It is never above the true one, and 0 without the manifest (O9). */
    long logStartOffset() {
        long localStart = log.localStartOffset();
        return spansStore() ? Math.max(0, Math.min(localStart, status().logStartOffset())) : localStart;
    }

    /** Returns a retriable error if nothing is known about the records below the local start (O9), and otherwise null. */
    OffsetAnswer.@Nullable Refused whyStartUnknown() {
        return spansStore() && log.localStartOffset() > 0 ? whyManifestUnknown(status()) : null;
    }

    OffsetAnswer.@Nullable Refused whyManifestUnknown(RemoteLog.Status status) {
        if (status.isKnown()) {
            return null;
        }
        String cause = status.storeError().isEmpty() ? status.conflict() : status.storeError();
        String what = "partition " + partition.name() + ": the leader has not read the list of its remote records";
        return cause.isEmpty()
                ? new OffsetAnswer.Refused(RejectReason.LEADER_NOT_AVAILABLE, what + " yet")
                : new OffsetAnswer.Refused(RejectReason.KAFKA_STORAGE_ERROR, what + ": " + cause);
    }

    /** Returns the error for a failed call of the remote log. It is never one that makes a reader skip records (O9). */
    OffsetAnswer.Refused refusal(Throwable failure) {
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        var refused = new OffsetAnswer.Refused(
                RejectReason.KAFKA_STORAGE_ERROR, "partition " + partition.name() + ": " + cause.getMessage());
        LeaderTier tier = leader;
        if (tier != null) {
            tier.logOnce(refused.message());
        }
        return refused;
    }

    /** Returns the leader epochs of both tiers, oldest first (O11). The local chain has precedence, and begins where the log was last reset. */
    List<EpochEntry> epochs() {
        List<EpochEntry> local = log.epochChain();
        if (!spansStore()) {
            return local;
        }
        if (local.isEmpty()) { // A restored partition has only remote records until its first append.
            long localStart = log.localStartOffset();
            return status().epochs().stream()
                    .filter(remote -> remote.startOffset() < localStart)
                    .toList();
        }
        EpochEntry first = local.get(0);
        List<EpochEntry> all = new ArrayList<>();
        for (EpochEntry remote : status().epochs()) {
            if (remote.startOffset() < first.startOffset() && remote.leaderEpoch() <= first.leaderEpoch()) {
                all.add(remote);
            }
        }
        boolean continues = !all.isEmpty() && all.get(all.size() - 1).leaderEpoch() == first.leaderEpoch();
        all.addAll(local.subList(continues ? 1 : 0, local.size()));
        return all;
    }

    /** Returns where the records of this epoch and of older ones end, with the newest of those epochs. Only the loop may call it. */
    OffsetAnswer.Found endOfEpoch(int epoch) {
        int previous = epoch; // It stands for itself if all earlier records are gone.
        for (EpochEntry entry : epochs()) {
            if (entry.leaderEpoch() > epoch) {
                return new OffsetAnswer.Found(entry.startOffset(), OffsetAnswer.NO_TIMESTAMP, previous);
            }
            previous = entry.leaderEpoch();
        }
        return new OffsetAnswer.Found(log.stagedEndOffset(), OffsetAnswer.NO_TIMESTAMP, epoch);
    }

    /**
     * Returns null if the record before {@code position} has this epoch or is deleted, and otherwise the offset up to which a reader of that
     * record may agree with this log (P32). Only the loop may call it.
     */
    @Nullable
    OffsetAnswer divergence(long position, int epoch) {
        OffsetAnswer.Refused unknown = whyStartUnknown(); // It comes first, because the manifest can arrive meanwhile.
        long start = logStartOffset();
        if (position <= start || (position <= log.stagedEndOffset() && epochBefore(position) == epoch)) {
            return null;
        }
        long end = Math.max(start, Math.min(position, endOfEpoch(epoch).offset()));
        return unknown != null ? unknown : new OffsetAnswer.Found(end, OffsetAnswer.NO_TIMESTAMP, epoch);
    }

    /** Returns the leader epoch of the record before an offset, or 0 if it is unknown. */
    int epochBefore(long offset) {
        return EpochEntry.epochAt(epochs(), offset - 1);
    }

    /** Loads the remote block that has {@code offset}. */
    CompletableFuture<RemoteLog.Block> read(long offset, boolean isSequential) {
        LeaderTier tier = leader;
        return tier != null && tier.remote().status().isKnown()
                ? tier.remote().read(offset, isSequential)
                : CompletableFuture.failedFuture(new LogException(
                        LogException.Kind.IO,
                        "offset " + offset + " is not on this node, which has not read the list of remote records"));
    }

    /** Returns the local start that retention calls for. It blocks on file I/O. */
    long retentionStart(Ages ages, long highWatermark) throws LogException {
        LeaderTier tier = leader;
        if (tier != null && spansStore()) {
            return tier.retentionStart(ages, highWatermark);
        }
        // Without a remote log, the replica cannot know what has been uploaded, so it deletes nothing (O6).
        return spansStore() ? log.localStartOffset() : partition.hold().retentionStart(log, ages, highWatermark);
    }
}
