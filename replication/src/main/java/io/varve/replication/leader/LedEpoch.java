// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.replication.AppendResult;
import io.varve.replication.RejectReason;
import io.varve.replication.WriteMode;
import io.varve.replication.port.ReplicaLog;
import io.varve.replication.port.ReplicaPort;
import io.varve.replication.protocol.NodeRegistry;
import io.varve.storage.Chunk;
import io.varve.storage.EpochEntry;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The context that all parts of a leader share during one epoch: its constants, its ports and the newest node registry.
 * <i>Confined to the partition loop.</i>
 */
final class LedEpoch {
    static final String CUT_OFF = "this node is cut off from the cluster, so another node may be the leader by now";

    final String name;
    final LogId partition;
    final int selfId;
    final int leaderEpoch;
    final long startOffset;
    final ReplicaLog log;
    final ReplicaPort port;
    final AckTracker acks;
    final IsrFlapTracker flaps;
    final LeaderSettings bounds;
    private final LeaderParts parts;
    WriteMode mode = WriteMode.WRITABLE; // It is set once, before the first event (X4).
    boolean isReloading; // O29; it is set with the mode
    int maxBatchBytes; // the topic's max.message.bytes
    boolean isolated; // The node has lost contact with the controller.
    boolean isOnlyReplica;
    boolean isCompacted;
    List<Integer> elr = List.of();

    /** Why this node's disk is too full for appends (H14). */
    @Nullable
    String diskFull;

    private NodeRegistry members;
    private boolean ended;

    LedEpoch(LeaderParts parts, int selfId, int leaderEpoch, long startOffset, AckTracker acks, NodeRegistry members) {
        this.parts = parts;
        this.name = parts.partition();
        this.partition = parts.id();
        this.selfId = selfId;
        this.log = parts.log();
        this.port = parts.port();
        this.acks = acks;
        this.flaps = parts.peers().flaps();
        this.bounds = parts.bounds();
        this.leaderEpoch = leaderEpoch;
        this.startOffset = startOffset;
        this.members = members;
    }

    NodeRegistry members() {
        return members;
    }

    /** Returns whether the epoch has ended. Results from the log must then be ignored, because it may have been truncated. */
    boolean hasEnded() {
        return ended;
    }

    void end() {
        ended = true;
    }

    /** Updates the node registry, unless the given one is older (P3). */
    void members(NodeRegistry newer) {
        if (newer.metadataIndex() >= members.metadataIndex()) {
            members = newer;
        }
    }

    /** See {@link Leader#mayBeDeposed}. */
    boolean mayBeDeposed() {
        return isolated && !isOnlyReplica;
    }

    /**
     * Returns whether producers should look for another leader (P69). A leader continues if it needs no follower, or if it has kept the partition
     * although it is marked as stalled (P66).
     */
    boolean isCutOff() {
        return parts.peers().links().isCutOff() && acks.isrSize() > 1 && !members.isStalled(selfId);
    }

    /** Returns whether this leader has every committed record, and that follower is not needed to keep them (H16). */
    boolean mayDiscardCopyOf(int node) {
        return acks.highWatermark() >= startOffset && !acks.counts(node) && !elr.contains(node) && !mayBeDeposed();
    }

    String withPartition(String what) {
        return "partition " + name + ": " + what;
    }

    AppendResult.Rejected rejection(RejectReason reason, String why) {
        return new AppendResult.Rejected(reason, withPartition(why));
    }

    /** Runs an event of the replica on its loop. Any thread may call it. */
    void post(Runnable event) {
        port.post(() -> parts.events().accept(event));
    }

    /** Returns the epoch of the record before {@code offset}, or 0 if there is none (P11). */
    int epochBefore(long offset) {
        if (offset <= log.logStartOffset()) {
            return 0;
        }
        return EpochEntry.epochAt(log.epochChain(), offset - 1);
    }

    /** Reads from disk. The completion runs as an event of the replica, so that an exception stops only this replica. */
    void read(long offset, int maxBytes, ReplicaLog.ReadCompletion completion) {
        log.read(offset, maxBytes, new ReplicaLog.ReadCompletion() {
            @Override
            public void read(List<Chunk> chunks) {
                boolean[] handedOver = new boolean[1];
                parts.events().accept(() -> {
                    handedOver[0] = true;
                    completion.read(chunks);
                });
                if (!handedOver[0]) {
                    chunks.forEach(Chunk::release);
                }
            }

            @Override
            public void failed() {
                parts.events().accept(completion::failed);
            }
        });
    }

    /** Finds a follower's starting point. The completion runs as an event of the replica, as for {@link #read}. */
    void startingPoint(long offset, ReplicaLog.StartCompletion completion) {
        log.startingPoint(offset, new ReplicaLog.StartCompletion() {
            @Override
            public void found(long from, ByteBuffer producers, boolean complete) {
                parts.events().accept(() -> completion.found(from, producers, complete));
            }

            @Override
            public void failed(boolean damaged) {
                parts.events().accept(() -> completion.failed(damaged));
            }
        });
    }
}
