// SPDX-License-Identifier: Apache-2.0
package io.varve.node.peer;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.varve.broker.data.DataPlane;
import io.varve.broker.data.ForwardedRequests;
import io.varve.broker.data.ReadSession;
import io.varve.broker.security.Caller;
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
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** {@code varve.internal.v1.ForwardService}. <i>Thread-safe.</i> */
public final class ForwardGrpcService extends ForwardServiceGrpc.ForwardServiceImplBase {
    private final ForwardedRequests requests;
    private final Executor calls;

    public ForwardGrpcService(DataPlane plane) {
        this.requests = new ForwardedRequests(plane);
        this.calls = plane.resources().calls();
    }

    @Override
    public void forwardAppend(ForwardAppendRequest request, StreamObserver<ForwardAppendResponse> observer) {
        Replies.send(requests.append(request, timeout()), observer, calls, () -> {});
    }

    @Override
    public void forwardRead(ForwardReadRequest request, StreamObserver<ForwardReadResponse> observer) {
        ReadSession reads = requests.reads(timeout());
        ((ServerCallStreamObserver<ForwardReadResponse>) observer).setOnCloseHandler(reads::close);
        Replies.send(requests.read(reads, request), observer, calls, reads::close);
    }

    @Override
    public void forwardListOffsets(
            ForwardListOffsetsRequest request, StreamObserver<ForwardListOffsetsResponse> observer) {
        Replies.send(requests.listOffsets(request), observer, calls, () -> {});
    }

    @Override
    public void forwardDeleteRecords(
            ForwardDeleteRecordsRequest request, StreamObserver<ForwardDeleteRecordsResponse> observer) {
        Replies.send(requests.deleteRecords(request), observer, calls, () -> {});
    }

    private static Duration timeout() {
        Deadline deadline = Context.current().getDeadline();
        return deadline == null
                ? Caller.DEFAULT_TIMEOUT
                : Duration.ofNanos(deadline.timeRemaining(TimeUnit.NANOSECONDS));
    }
}
