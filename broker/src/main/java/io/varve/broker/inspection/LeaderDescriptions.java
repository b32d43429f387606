// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.inspection;

import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TieringConfigs;
import io.varve.proto.internal.v1.InspectPartitionResponse;
import io.varve.proto.v1.EpochStart;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.LeaderView;
import io.varve.proto.v1.PartitionTiers;
import io.varve.proto.v1.ReplicaSession;
import io.varve.proto.v1.ReplicaState;
import io.varve.replication.PartitionStatus.Positions;
import io.varve.replication.PartitionView;
import io.varve.replication.RemoteLog;
import io.varve.replication.TierStatus;
import io.varve.replication.leader.FollowerView;
import io.varve.replication.leader.FollowerView.CatchUp;
import io.varve.replication.leader.RejoinWait;
import io.varve.replication.protocol.PeerStream;
import io.varve.storage.EpochEntry;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Describes a partition as its leader sees it. */
public final class LeaderDescriptions {

    private static final long UNKNOWN = -1;

    /** A rate that is measured over a shorter time is mostly noise. */
    private static final long MIN_SAMPLE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** An upload is overdue this long after its second interval, so that a leader change or a short outage is no problem. */
    private static final Duration UPLOAD_GRACE = Duration.ofMinutes(5);

    private LeaderDescriptions() {}

    /**
     * @param epochs of the leader's log, oldest first
     * @param status "ok", or the reason why not
     */
    public static InspectPartitionResponse of(
            int nodeId, PartitionView partition, List<EpochEntry> epochs, String status) {
        Positions at = partition.status().positions();
        var view = LeaderView.newBuilder()
                .setNodeId(nodeId)
                .setLeaderEpoch(partition.status().leaderEpoch())
                .setLogStartOffset(at.logStartOffset())
                .setHighWatermark(at.highWatermark())
                .setLogEndOffset(at.logEndOffset())
                .setFlushedEndOffset(at.flushedEndOffset())
                .setSizeBytes(at.sizeBytes())
                .setStatus(status);
        epochs.forEach(epoch -> view.addEpochs(
                EpochStart.newBuilder().setLeaderEpoch(epoch.leaderEpoch()).setStartOffset(epoch.startOffset())));
        var response = InspectPartitionResponse.newBuilder().setView(view);
        response.addReplicas(ReplicaState.newBuilder()
                .setNodeId(nodeId)
                .setSession(ReplicaSession.REPLICA_SESSION_LEADER)
                .setLogEndOffset(at.logEndOffset())
                .setFlushedEndOffset(at.flushedEndOffset())
                .setBytesPerSecond(UNKNOWN)
                .build());
        partition.followers().forEach(follower -> response.addReplicas(follower(follower, at, partition.takenNanos())));
        for (RejoinWait wait : partition.rejoinWaits()) {
            response.getReplicasBuilderList().stream()
                    .filter(replica -> replica.getNodeId() == wait.node())
                    .forEach(replica -> replica.setRejoinWaitMs(TimeUnit.NANOSECONDS.toMillis(wait.leftNanos()))
                            .setRejoinWaitReason(
                                    wait.repeated()
                                            ? "it has left the ISR repeatedly"
                                            : "its disk or its link has held up writes"));
        }
        return response.build();
    }

    public static PartitionTiers tiers(TopicImage topic, TierStatus status, Duration uploadInterval) {
        RemoteLog.Status remote = status.remote();
        long allowedMillis = uploadInterval.multipliedBy(2).plus(UPLOAD_GRACE).toMillis();
        PartitionTiers.Builder tiers = PartitionTiers.newBuilder()
                .setLocalStartOffset(status.localStartOffset())
                .setRemoteEndOffset(remote.endOffset())
                .setRemoteSizeBytes(remote.isKnown() ? remote.sizeBytes() : UNKNOWN)
                .setUploadLagBytes(status.lagBytes())
                .setUploadLagMs(status.lagMillis())
                .setUploadOverdue(status.lagMillis() > allowedMillis && !TieringConfigs.isCopyDisabled(topic))
                .setConflict(remote.conflict())
                .setStoreError(remote.storeError());
        if (remote.isKnown()) {
            tiers.setTotalSizeBytes(status.totalSizeBytes());
        }
        return tiers.build();
    }

    /** The response for a partition whose leader cannot describe it. */
    public static InspectPartitionResponse missing(Error error) {
        return InspectPartitionResponse.newBuilder().setError(error).build();
    }

    private static ReplicaState follower(FollowerView follower, Positions leader, long nowNanos) {
        // The follower's log end offset is unknown until its session has found where the logs match.
        boolean known = follower.state() == FollowerView.State.STREAM;
        long end = follower.match().writtenEndOffset();
        long lag = Math.max(0, leader.logEndOffset() - end);
        long caughtUpMs = Math.max(0, TimeUnit.NANOSECONDS.toMillis(nowNanos - follower.lastCaughtUpNanos()));
        return ReplicaState.newBuilder()
                .setNodeId(follower.node())
                .setSession(session(follower))
                .setLogEndOffset(known ? end : -1)
                .setFlushedEndOffset(known ? follower.match().flushedEndOffset() : -1)
                .setLagRecords(known ? lag : -1)
                .setLagBytes(known ? bytes(lag, leader) : -1)
                .setLagMs(known && lag == 0 ? 0 : caughtUpMs)
                .setCaughtUpMs(known && lag == 0 ? 0 : caughtUpMs)
                .setInFlightBytes(follower.inFlightBytes())
                .setBytesPerSecond(known ? speed(follower.catchUp(), nowNanos) : UNKNOWN)
                .setFallsBehind(known && fallsBehind(follower.catchUp(), lag, nowNanos))
                .build();
    }

    private static long speed(@Nullable CatchUp got, long nowNanos) {
        return got == null || nowNanos - got.sinceNanos() < MIN_SAMPLE_NANOS
                ? UNKNOWN
                : (long) (got.bytes() * 1e9 / (nowNanos - got.sinceNanos()));
    }

    private static boolean fallsBehind(@Nullable CatchUp got, long lag, long nowNanos) {
        return got != null && nowNanos - got.sinceNanos() >= MIN_SAMPLE_NANOS && lag >= got.lagThen();
    }

    /** Estimates from the average record size, because the exact figure would require reading the log. */
    private static long bytes(long records, Positions leader) {
        long all = leader.logEndOffset() - leader.localStartOffset();
        return all <= 0 ? 0 : (long) ((double) leader.sizeBytes() * records / all);
    }

    private static ReplicaSession session(FollowerView follower) {
        return switch (follower.state()) {
            case PROBE -> ReplicaSession.REPLICA_SESSION_PROBE;
            case TRUNCATING -> ReplicaSession.REPLICA_SESSION_TRUNCATING;
            case STREAM ->
                follower.stream() == PeerStream.CATCH_UP
                        ? ReplicaSession.REPLICA_SESSION_CATCH_UP
                        : ReplicaSession.REPLICA_SESSION_STREAM;
        };
    }
}
