// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import com.google.protobuf.Int64Value;
import com.google.protobuf.Message;
import io.varve.broker.checkpoint.GroupOffsets;
import io.varve.broker.checkpoint.OffsetCopy;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.group.CheckpointCalls;
import io.varve.broker.peer.LeaderRouter;
import io.varve.broker.state.BackupKey;
import io.varve.broker.state.ClusterState;
import io.varve.loop.Loop;
import io.varve.metadata.Controller;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.internal.v1.AdmitWriteRequest;
import io.varve.proto.internal.v1.ForwardGroupCallRequest;
import io.varve.proto.internal.v1.MarkerHold;
import io.varve.proto.internal.v1.UploadNowRequest;
import io.varve.proto.internal.v1.UploadResult;
import io.varve.proto.internal.v1.UploadTarget;
import io.varve.proto.internal.v1.WriteMarkersRequest;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Isolation;
import io.varve.proto.v1.OffsetQuery;
import io.varve.replication.AppendResult;
import io.varve.replication.CopyAppend;
import io.varve.replication.LeaderState;
import io.varve.replication.OffsetAnswer;
import io.varve.replication.Partition;
import io.varve.replication.ReadIsolation;
import io.varve.replication.RejectReason;
import io.varve.simulation.tiering.CutChecks;
import io.varve.storage.Arrivals;
import io.varve.storage.Chunk;
import io.varve.storage.LogId;
import io.varve.tiering.backup.BackupPort;
import io.varve.tiering.check.ClusterUploads;
import io.varve.tiering.core.Tiering;
import io.varve.transaction.machine.TransactionSettings;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Serves the backups of a simulated process. Its calls to other nodes cross the simulated network. The cluster has two groups and no queues. */
final class SimBackupPort implements BackupPort {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final Int64Value NO_OFFSET = Int64Value.of(UNKNOWN);

    private final RunningNode node;
    private final ControlPlane control;
    private final LeaderRouter router;
    private final Loop loop;
    private final CheckpointCalls groups;
    private final ClusterUploads uploads;
    private final ClusterState state;
    private int cuts;

    SimBackupPort(RunningNode node, ControlPlane control, LeaderRouter router, Loop loop, Tiering tiering) {
        this.uploads = new ClusterUploads(router, tiering::uploadNow);
        this.state = new ClusterState(() -> "simulated", loop::nowMillis, BackupKey.NONE);
        this.node = node;
        this.control = control;
        this.router = router;
        this.loop = loop;
        this.groups = new CheckpointCalls(node.groups().coordinator(), router);
    }

    @Override
    public int nodeId() {
        return node.nodeId();
    }

    @Override
    public MetadataImage image() {
        return router.image();
    }

    @Override
    public Controller controller() {
        return control.controller();
    }

    @Override
    public boolean isActiveController() {
        return control.isActive();
    }

    @Override
    public CompletableFuture<List<Long>> offsets(List<OffsetQuery> queries) {
        return Futures.all(queries.stream()
                .map(query -> router.toPartition(query.getTopic(), query.getPartition(), true)
                        .call(
                                query,
                                Int64Value.class,
                                TIMEOUT,
                                LeaderRouter.Effect.QUERY,
                                same -> bounded(offset(same)))
                        .exceptionally(failure -> NO_OFFSET)
                        .thenApply(Int64Value::getValue))
                .toList());
    }

    @Override
    public ClusterState state() {
        return state;
    }

    @Override
    public CompletableFuture<List<GroupOffsets>> readConsumerGroups(Set<String> topics) {
        // A slow response lets transactions end in the middle of a cut, and sometimes outlasts the hold.
        long nanos = Duration.ofMillis(++cuts % 7 == 3 ? 2_100 : 200).toNanos();
        CompletableFuture<Void> delay = new CompletableFuture<>();
        loop.schedule(nanos, () -> delay.complete(null));
        return readAllGroups(topics).thenCombine(delay, (read, elapsed) -> read);
    }

    @Override
    public CompletableFuture<List<UploadResult>> upload(List<UploadTarget> targets, Duration wait) {
        return uploads.upload(targets, wait);
    }

    @Override
    public CompletableFuture<Long> holdMarkers(MarkerHold hold) {
        return router.toShard(TransactionSettings.TOPIC, hold.getShard())
                .call(hold, Int64Value.class, TIMEOUT, LeaderRouter.Effect.QUERY, same -> bounded(holdHere(same)))
                .thenApply(Int64Value::getValue);
    }

    private CompletableFuture<Int64Value> holdHere(MarkerHold hold) {
        return Futures.withBrokerErrors(
                        node.groups().transactions().coordinator().hold(hold))
                .thenApply(Int64Value::of);
    }

    CompletableFuture<?> answer(Message request) {
        if (request instanceof UploadNowRequest upload) {
            return uploads.local().apply(upload);
        } else if (request instanceof MarkerHold hold) {
            return holdHere(hold);
        } else if (request instanceof AdmitWriteRequest || request instanceof WriteMarkersRequest) {
            return node.groups().transactions().answer(request);
        }
        return request instanceof OffsetQuery query ? offset(query) : groups.answer((ForwardGroupCallRequest) request);
    }

    private CompletableFuture<Int64Value> offset(OffsetQuery query) {
        Partition partition = node.image()
                .topic(query.getTopic())
                .map(topic -> node.partition(new LogId(topic.id(), query.getPartition())))
                .orElse(null);
        if (partition == null) {
            return CompletableFuture.completedFuture(NO_OFFSET);
        }
        boolean isCommitted = query.getIsolation() == Isolation.ISOLATION_READ_COMMITTED;
        return (query.getBeginning()
                        ? partition.beginning()
                        : partition.end(isCommitted ? ReadIsolation.COMMITTED : ReadIsolation.UNCOMMITTED))
                .thenApply(answer ->
                        answer instanceof OffsetAnswer.Found found ? Int64Value.of(found.offset()) : NO_OFFSET);
    }

    private <T> CompletableFuture<T> bounded(CompletableFuture<T> call) {
        if (!call.isDone()) {
            loop.schedule(
                    TIMEOUT.toNanos(),
                    () -> call.completeExceptionally(new BrokerException(
                            ErrorReason.ERROR_REASON_REQUEST_TIMED_OUT, "this cluster did not answer")));
        }
        return call;
    }

    @Override
    public CompletableFuture<List<GroupOffsets>> readAllGroups(Set<String> topics) {
        return bounded(groups.read(List.of(TieringTraffic.GROUP, CutChecks.GROUP)))
                .thenApply(all -> all.stream()
                        .map(group -> {
                            if (!group.problem().isEmpty()) {
                                throw new BrokerException(
                                        ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE, group.problem());
                            }
                            return group.only(partition -> topics.contains(partition.topic()));
                        })
                        .toList());
    }

    @Override
    public CompletableFuture<GroupOffsets> readGroup(String name, boolean isQueue) {
        return bounded(groups.read(List.of(name))).thenApply(found -> found.get(0));
    }

    @Override
    public CompletableFuture<String> commit(OffsetCopy copy) {
        return bounded(groups.commit(List.of(copy))).thenApply(results -> results.get(0));
    }

    /** A simulated node has no read budget. */
    @Override
    public Runnable charge(long bytes) {
        return () -> {};
    }

    @Override
    public CompletableFuture<Optional<LeaderState>> leaderState(LogId log) {
        Partition partition = node.partition(log);
        return partition == null ? CompletableFuture.completedFuture(Optional.empty()) : partition.leaderState();
    }

    @Override
    public CompletableFuture<AppendResult> append(LogId log, int leaderEpoch, List<ByteBuffer> batches) {
        Partition partition = node.partition(log);
        if (partition == null) {
            return CompletableFuture.completedFuture(
                    new AppendResult.Rejected(RejectReason.NOT_LEADER_OR_FOLLOWER, "not here"));
        }
        CompletableFuture<AppendResult> result = new CompletableFuture<>();
        List<Chunk> chunks = batches.stream()
                .map(batch -> Chunk.copyOf(batch, ReplicaWatch.HEAP))
                .toList();
        partition.appendCopy(
                new CopyAppend(chunks, leaderEpoch, loop.nowNanos() + TIMEOUT.toNanos(), result::complete));
        return result;
    }

    @Override
    public void adopt(LogId log, int leaderEpoch, Arrivals arrivals) {
        Partition partition = node.partition(log);
        if (partition != null) {
            partition.arrivals().adopt(leaderEpoch, arrivals);
        }
    }

    @Override
    public CompletableFuture<OffsetAnswer> trim(LogId log, int leaderEpoch, long offset) {
        Partition partition = node.partition(log);
        return partition == null
                ? CompletableFuture.completedFuture(
                        new OffsetAnswer.Refused(RejectReason.NOT_LEADER_OR_FOLLOWER, "not here"))
                : partition.trimCopy(offset, leaderEpoch);
    }
}
