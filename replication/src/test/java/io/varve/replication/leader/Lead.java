// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import io.varve.replication.MemoryLog;
import io.varve.replication.RejectReason;
import io.varve.replication.ReplicaSettings;
import io.varve.replication.port.ReplicaPort;
import io.varve.replication.producer.ProducerStates;
import io.varve.replication.protocol.NodeRegistry;
import io.varve.replication.protocol.PartitionState;
import io.varve.storage.LogId;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Node 1 as the leader of one epoch after the other, each with the high watermark that the one before has left. */
final class Lead {
    static final LogId ID = new LogId(new UUID(1, 2), 0);
    static final NodeRegistry NOBODY = new NodeRegistry() {
        @Override
        public long metadataIndex() {
            return 0;
        }

        @Override
        public OptionalLong brokerEpoch(int nodeId) {
            return OptionalLong.empty();
        }

        @Override
        public boolean isEligible(int nodeId) {
            return false;
        }
    };

    final LeaderParts parts;
    private final ReplicaSettings settings;
    private @Nullable Leader leader;
    private long highWatermark;

    Lead(ReplicaSettings settings, long highWatermark, MemoryLog log, ReplicaPort port) {
        this(settings, highWatermark, log, port, LeaderSettings.DEFAULT);
    }

    Lead(ReplicaSettings settings, long highWatermark, MemoryLog log, ReplicaPort port, LeaderSettings bounds) {
        this.settings = settings;
        this.highWatermark = highWatermark;
        this.parts = new LeaderParts(
                "t-0",
                ID,
                log,
                port,
                new LeaderParts.Peers(new Links(), new IsrFlapTracker(bounds.steadiness())),
                bounds,
                Runnable::run);
    }

    static PartitionState state(int leaderEpoch, int partitionEpoch, List<Integer> isr, int minIsr) {
        return new PartitionState(1, leaderEpoch, partitionEpoch, isr, isr, List.of(), minIsr, 0);
    }

    /** The leader of that epoch, which may be the one there is. */
    Leader on(PartitionState now, NodeRegistry members, ProducerStates producers, long nowNanos) {
        parts.peers().flaps().onMetadata(now, members, nowNanos);
        Leader current = leader;
        if (current == null || current.leaderEpoch() != now.leaderEpoch()) {
            stop(RejectReason.NOT_LEADER_OR_FOLLOWER, "epoch " + now.leaderEpoch() + " begins");
            current = new Leader(parts, settings, highWatermark, producers, now, members, nowNanos);
            leader = current;
        }
        current.onMetadata(now, members, nowNanos);
        return current;
    }

    /** Followed in between. */
    void followed(long highWatermarkAsFollower) {
        highWatermark = highWatermarkAsFollower;
    }

    void stop(RejectReason reason, String detail) {
        Leader ended = leader;
        if (ended != null) {
            ended.stop(reason, detail);
            highWatermark = ended.highWatermark();
            leader = null;
        }
    }
}
