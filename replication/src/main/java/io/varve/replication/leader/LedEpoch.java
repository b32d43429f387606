// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.replication.AppendResult;
import io.varve.replication.RejectReason;
import io.varve.replication.port.ReplicaLog;
import io.varve.replication.port.ReplicaPort;
import io.varve.replication.protocol.NodeRegistry;
import io.varve.storage.Chunk;
import io.varve.storage.EpochEntry;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * What every part of a leader needs for as long as its epoch lasts: what never changes, and what the newest metadata says of the nodes.
 * *Confined to the partition loop.*
 */
final class LedEpoch {
    final String name;
    final LogId partition;
    final int selfId;
    final int leaderEpoch;
    final long startOffset;
    final ReplicaLog log;
    final ReplicaPort port;
    final AckTracker acks;
    final IsrFlapTracker relapses;
    final LeaderSettings bounds;
    private final LeaderParts parts;
    int maxBatchBytes; // of the topic
    boolean isolated; // The node has lost contact with the controller.
    boolean isOnlyReplica;
    private NodeRegistry members;
    private boolean over;

    LedEpoch(LeaderParts parts, int selfId, int leaderEpoch, long startOffset, AckTracker acks, NodeRegistry members) {
        this.parts = parts;
        this.name = parts.partition();
        this.partition = parts.id();
        this.selfId = selfId;
        this.log = parts.log();
        this.port = parts.port();
        this.acks = acks;
        this.relapses = parts.peers().relapses();
        this.bounds = parts.bounds();
        this.leaderEpoch = leaderEpoch;
        this.startOffset = startOffset;
        this.members = members;
    }

    NodeRegistry members() {
        return members;
    }

    /** What was asked of the log comes too late: it may have been cut since. */
    boolean isOver() {
        return over;
    }

    void end() {
        over = true;
    }

    /** An older view than the one that is known is ignored (P3). */
    void members(NodeRegistry newer) {
        if (newer.metadataIndex() >= members.metadataIndex()) {
            members = newer;
        }
    }

    /** See {@link Leader#mayBeDeposed}. */
    boolean mayBeDeposed() {
        return isolated && !isOnlyReplica;
    }

    String says(String what) {
        return "partition " + name + ": " + what;
    }

    AppendResult.Rejected rejection(RejectReason reason, String why) {
        return new AppendResult.Rejected(reason, says(why));
    }

    /** Runs an event of the replica on its loop. Any thread may call it. */
    void post(Runnable event) {
        port.post(() -> parts.events().accept(event));
    }

    /** The epoch of the record before {@code offset}, 0 if there is none (P11). */
    int epochBefore(long offset) {
        if (offset <= log.logStartOffset()) {
            return 0;
        }
        return EpochEntry.epochAt(log.epochChain(), offset - 1);
    }

    /** This node's own copy is damaged (P34). */
    void damaged(String detail) {
        if (!over) {
            parts.damaged().accept(detail);
        }
    }

    /** Reads from the disk: what comes of it is an event of the replica, so that damage stops the replica and nothing else (P34). */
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
            public void failed(String detail, boolean damaged) {
                parts.events().accept(() -> completion.failed(detail, damaged));
            }
        });
    }

    /** The same of where another log can begin. */
    void startingPoint(long offset, ReplicaLog.StartCompletion completion) {
        log.startingPoint(offset, new ReplicaLog.StartCompletion() {
            @Override
            public void found(long from, ByteBuffer producers, boolean complete) {
                parts.events().accept(() -> completion.found(from, producers, complete));
            }

            @Override
            public void failed(String detail, boolean damaged) {
                parts.events().accept(() -> completion.failed(detail, damaged));
            }
        });
    }
}
