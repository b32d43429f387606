// SPDX-License-Identifier: Apache-2.0
package io.varve.node.api;

import io.grpc.stub.StreamObserver;
import io.varve.grpc.call.Replies;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.InspectDiskRequest;
import io.varve.proto.internal.v1.InspectDiskResponse;
import io.varve.proto.internal.v1.InspectPartitionRequest;
import io.varve.proto.internal.v1.InspectPartitionResponse;
import io.varve.proto.internal.v1.InspectQuorumRequest;
import io.varve.proto.internal.v1.InspectQuorumResponse;
import io.varve.proto.internal.v1.InspectionServiceGrpc;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** Tells other nodes what this one knows as a leader, and of its disk. <i>Thread-safe.</i> */
public final class InspectionGrpcService extends InspectionServiceGrpc.InspectionServiceImplBase {

    private final LocalLeaders local;
    private final Supplier<InspectDiskResponse> disk;
    private final Executor calls;

    /** @param calls where questions are answered: the peer port's own threads must not wait */
    public InspectionGrpcService(LocalLeaders local, Supplier<InspectDiskResponse> disk, Executor calls) {
        this.disk = disk;
        this.local = local;
        this.calls = calls;
    }

    @Override
    public void inspectQuorum(InspectQuorumRequest request, StreamObserver<InspectQuorumResponse> observer) {
        reply(
                () -> local.quorum()
                        .thenApply(quorum -> InspectQuorumResponse.newBuilder()
                                .setQuorum(quorum)
                                .build()),
                observer);
    }

    @Override
    public void inspectPartition(InspectPartitionRequest request, StreamObserver<InspectPartitionResponse> observer) {
        reply(
                () -> local.partition(Uuids.fromBytes(request.getTopicId()), request.getPartition())
                        .thenApply(told -> {
                            var answer = InspectPartitionResponse.newBuilder().addAllReplicas(told.replicas());
                            told.view().ifPresent(answer::setView);
                            told.error().ifPresent(answer::setError);
                            return answer.build();
                        }),
                observer);
    }

    @Override
    public void inspectDisk(InspectDiskRequest request, StreamObserver<InspectDiskResponse> observer) {
        observer.onNext(disk.get());
        observer.onCompleted();
    }

    private <T> void reply(Supplier<CompletableFuture<T>> question, StreamObserver<T> observer) {
        var unused = CompletableFuture.supplyAsync(question, calls)
                .thenCompose(answer -> answer)
                .whenComplete((value, failure) -> {
                    if (failure != null) {
                        observer.onError(Replies.status(failure));
                    } else {
                        observer.onNext(value);
                        observer.onCompleted();
                    }
                });
    }
}
