// SPDX-License-Identifier: Apache-2.0
package io.varve.node.data;

import io.grpc.Context;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.varve.broker.security.Caller;
import io.varve.grpc.call.CallContext;
import io.varve.grpc.call.Replies;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.AppendRequest;
import io.varve.proto.v1.AppendResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.RecordServiceGrpc;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * {@code varve.v1.RecordService}: single calls for programs without a batch codec. What another node leads is passed on to
 * it, once, unless the caller does not want that. *Thread-safe.*
 */
public final class RecordGrpcService extends RecordServiceGrpc.RecordServiceImplBase {
    private final DataPlane plane;
    private final RecordCalls calls;
    private final @Nullable LeaderCalls leaders;

    /** @param leaders the way to other nodes; null for a node without any */
    public RecordGrpcService(DataPlane plane, @Nullable LeaderCalls leaders) {
        this.plane = plane;
        this.calls = new RecordCalls(plane);
        this.leaders = leaders;
    }

    @Override
    public void append(AppendRequest request, StreamObserver<AppendResponse> observer) {
        RefusedBatches.Sender sender = plane.refusals().caller(RefusedBatches.Path.GRPC_UNARY);
        Replies.send(
                appendWithinQuota(request, sender).whenComplete((done, failure) -> {
                    if (failure != null) {
                        ErrorReasons.fromThrowable(failure)
                                .ifPresent(error -> plane.refusals().failed(sender, error));
                    }
                }),
                observer,
                plane.answers(),
                () -> {});
    }

    private CompletableFuture<AppendResponse> appendWithinQuota(AppendRequest request, RefusedBatches.Sender sender) {
        Caller caller = CallContext.caller();
        try {
            refuseWhileAhead(caller, caller.produced(0));
        } catch (StatusRuntimeException refusal) {
            return CompletableFuture.failedFuture(refusal);
        }
        int waitMillis = caller.produced(request.getSerializedSize());
        return append(request, sender)
                .thenApply(done -> done.toBuilder()
                        .setThrottleMs(Math.max(done.getThrottleMs(), waitMillis))
                        .build());
    }

    private CompletableFuture<AppendResponse> append(AppendRequest request, RefusedBatches.Sender sender) {
        LeaderCalls others = leaders;
        PartitionLookup.Topic topic = plane.lookup().topic(request.getTopic());
        boolean forward = !request.hasAllowForward() || request.getAllowForward();
        if (others == null || topic == null || !forward || request.getRecordsCount() == 0) {
            return calls.append(request, sender);
        }
        AppendRequest placed = request.toBuilder()
                .setPartition(calls.partitionOf(request, topic))
                .build();
        int leader = others.elsewhere(topic.id(), placed.getPartition());
        if (leader == 0) {
            return calls.append(placed, sender);
        }
        try {
            calls.refuseWithoutKey(placed, topic);
        } catch (StatusRuntimeException refusal) {
            return CompletableFuture.failedFuture(refusal);
        }
        return others.append(leader, placed, Context.current().getDeadline());
    }

    @Override
    public void read(ReadRequest request, StreamObserver<ReadResponse> observer) {
        Caller caller = CallContext.caller();
        refuseWhileAhead(caller, caller.consumed(0));
        CompletableFuture<ReadResponse> answer = read(request);
        Replies.send(
                answer.thenApplyAsync(
                        done -> wanted(done, request)
                                .setThrottleMs(caller.consumed(done.getSerializedSize()))
                                .build(),
                        plane.answers()),
                observer,
                plane.answers(),
                () -> answer.cancel(false));
    }

    private CompletableFuture<ReadResponse> read(ReadRequest request) {
        LeaderCalls others = leaders;
        PartitionLookup.Topic topic = plane.lookup().topic(request.getTopic());
        boolean forward = !request.hasAllowForward() || request.getAllowForward();
        int leader =
                others == null || topic == null || !forward ? 0 : others.elsewhere(topic.id(), request.getPartition());
        return others == null || leader == 0
                ? calls.read(request)
                : others.read(leader, request, Context.current().getDeadline());
    }

    private static ReadResponse.Builder wanted(ReadResponse read, ReadRequest request) {
        if (!request.hasKey()) {
            return read.toBuilder();
        }
        return read.toBuilder()
                .clearRecords()
                .addAllRecords(read.getRecordsList().stream()
                        .filter(record -> record.hasKey() && record.getKey().equals(request.getKey()))
                        .toList());
    }

    /** A single call has no stream that could be left unread. */
    private static void refuseWhileAhead(Caller caller, int waitMillis) {
        if (waitMillis > 0) {
            throw ErrorReasons.toStatus(StatusMapper.refused(
                    ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED,
                    caller.who().principal() + " is " + waitMillis
                            + " ms ahead of their quota: wait for as long as throttle_ms says"));
        }
    }
}
