// SPDX-License-Identifier: Apache-2.0
package io.varve.node.data;

import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import io.varve.grpc.call.Replies;
import io.varve.proto.internal.v1.ForwardAppendRequest;
import io.varve.proto.internal.v1.ForwardAppendResponse;
import io.varve.proto.internal.v1.ForwardDeleteRecordsRequest;
import io.varve.proto.internal.v1.ForwardDeleteRecordsResponse;
import io.varve.proto.internal.v1.ForwardListOffsetsRequest;
import io.varve.proto.internal.v1.ForwardListOffsetsResponse;
import io.varve.proto.internal.v1.ForwardReadRequest;
import io.varve.proto.internal.v1.ForwardReadResponse;
import io.varve.proto.internal.v1.ForwardServiceGrpc;
import io.varve.proto.v1.AppendRequest;
import io.varve.proto.v1.DeleteRecordsRequest;
import io.varve.proto.v1.ListOffsetsRequest;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * {@code varve.internal.v1.ForwardService}: does what another node's client asked for, here or not at all. On the port
 * between nodes. *Thread-safe.*
 */
public final class ForwardGrpcService extends ForwardServiceGrpc.ForwardServiceImplBase {
    /** Only the node that the client called knows the client. That node also counts the refusals that it is told of. */
    private static final RefusedBatches.Sender FORWARDED =
            new RefusedBatches.Sender(RefusedBatches.Path.GRPC_UNARY, "", "another node");

    private final DataPlane plane;
    private final RecordCalls calls;
    private final RecordDeletions deletions;
    private final OffsetQueries queries;
    private final PartitionArrivals arrivals;

    public ForwardGrpcService(DataPlane plane) {
        this.plane = plane;
        this.calls = new RecordCalls(plane);
        this.queries = new OffsetQueries(plane.lookup());
        this.deletions = new RecordDeletions(plane.lookup(), null);
        this.arrivals = new PartitionArrivals(plane.lookup(), plane.workers());
    }

    @Override
    public void forwardAppend(ForwardAppendRequest request, StreamObserver<ForwardAppendResponse> observer) {
        AppendRequest append = request.getRequest();
        CompletableFuture<ForwardAppendResponse> answer = onCallThread(
                        arrivals.await(append.getTopic(), append.getPartition()), () -> calls.append(append, FORWARDED))
                .thenCompose(Function.identity())
                .thenApply(appended ->
                        ForwardAppendResponse.newBuilder().setResponse(appended).build());
        Replies.send(answer, observer, plane.answers(), () -> {});
    }

    @Override
    public void forwardRead(ForwardReadRequest request, StreamObserver<ForwardReadResponse> observer) {
        ReadRequest read = request.getRequest();
        CompletableFuture<CompletableFuture<ReadResponse>> started =
                onCallThread(arrivals.await(read.getTopic(), read.getPartition()), () -> calls.read(read));
        CompletableFuture<ForwardReadResponse> answer = started.thenCompose(Function.identity())
                .thenApply(found ->
                        ForwardReadResponse.newBuilder().setResponse(found).build());
        Replies.send(answer, observer, plane.answers(), () -> {
            var unused = started.thenAccept(reading -> reading.cancel(false));
        });
    }

    @Override
    public void forwardListOffsets(
            ForwardListOffsetsRequest request, StreamObserver<ForwardListOffsetsResponse> observer) {
        ListOffsetsRequest questions = request.getRequest();
        CompletableFuture<ForwardListOffsetsResponse> answer = all(questions.getQueriesList().stream()
                        .map(query -> arrivals.await(query.getTopic(), query.getPartition())))
                .thenCompose(here -> queries.answer(questions))
                .thenApply(listed -> ForwardListOffsetsResponse.newBuilder()
                        .setResponse(listed)
                        .build());
        Replies.send(answer, observer, plane.answers(), () -> {});
    }

    @Override
    public void forwardDeleteRecords(
            ForwardDeleteRecordsRequest request, StreamObserver<ForwardDeleteRecordsResponse> observer) {
        DeleteRecordsRequest deletion = request.getRequest();
        CompletableFuture<ForwardDeleteRecordsResponse> answer = all(deletion.getPartitionsList().stream()
                        .map(part -> arrivals.await(part.getTopic(), part.getPartition())))
                .thenCompose(here -> deletions.delete(deletion, null))
                .thenApply(deleted -> ForwardDeleteRecordsResponse.newBuilder()
                        .setResponse(deleted)
                        .build());
        Replies.send(answer, observer, plane.answers(), () -> {});
    }

    private static CompletableFuture<Void> all(Stream<CompletableFuture<Void>> arrivals) {
        return CompletableFuture.allOf(arrivals.toArray(CompletableFuture[]::new));
    }

    /** Calls come on an event loop of the port between nodes, which makes no batches. */
    private <T> CompletableFuture<T> onCallThread(CompletableFuture<Void> arrival, Supplier<T> work) {
        return arrival.thenApplyAsync(here -> work.get(), Context.currentContextExecutor(plane.answers()));
    }
}
