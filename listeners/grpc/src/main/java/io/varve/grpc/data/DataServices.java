// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.data;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.netty.buffer.ByteBufAllocator;
import io.varve.broker.data.DataPlane;
import io.varve.broker.data.KeySearch;
import io.varve.broker.data.ReadSession;
import io.varve.broker.security.Caller;
import io.varve.grpc.call.CallContext;
import io.varve.grpc.call.Replies;
import io.varve.grpc.call.ServiceBinder;
import io.varve.proto.v1.ConsumeServiceGrpc;
import io.varve.proto.v1.InitProducerRequest;
import io.varve.proto.v1.InitProducerResponse;
import io.varve.proto.v1.Isolation;
import io.varve.proto.v1.ProduceServiceGrpc;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.RecordServiceGrpc;
import io.varve.transport.BulkMethods;
import io.varve.transport.GrpcConnections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/** {@code ProduceService}, {@code ConsumeService} and {@code RecordService} of {@code varve.v1}. <i>Thread-safe.</i> */
public final class DataServices implements AutoCloseable {
    private final DataPlane plane;
    private final Executor calls;
    private final Set<DataStream<?, ?, ?>> streams = ConcurrentHashMap.newKeySet();

    public DataServices(DataPlane plane) {
        this.plane = plane;
        this.calls = plane.resources().calls();
    }

    public List<ServerServiceDefinition> definitions() {
        ByteBufAllocator allocator = plane.resources().allocator();
        int maxBatchBytes = plane.limits().maxBatchBytes();
        var produce = BulkMethods.produce(allocator, maxBatchBytes);
        var subscribe = BulkMethods.subscribe(allocator, maxBatchBytes);
        return List.of(
                new ServiceBinder(ProduceServiceGrpc.getServiceDescriptor(), produce, calls)
                        .stream(produce, (call, headers) -> start(new ProduceStream(call, plane)))
                                .untimed(ProduceServiceGrpc.getInitProducerMethod(), this::initProducer)
                                .bindService(),
                new ServiceBinder(ConsumeServiceGrpc.getServiceDescriptor(), subscribe, calls)
                        .stream(subscribe, (call, headers) -> start(new SubscribeStream(call, plane)))
                                .untimed(ConsumeServiceGrpc.getListOffsetsMethod(), plane.queries()::listOffsets)
                                .bindService(),
                new ServiceBinder(RecordServiceGrpc.getServiceDescriptor(), calls)
                                .untimed(RecordServiceGrpc.getAppendMethod(), plane.appends()::append)
                                .untimed(RecordServiceGrpc.getAppendIfMethod(), plane.appends()::appendIf)
                                .cancellable(
                                        RecordServiceGrpc.getGetMethod(),
                                        (caller, request) -> KeySearch.start(plane, caller, request))
                                .stream(RecordServiceGrpc.getReadMethod(), this::read)
                                .bindService());
    }

    private <Q> ServerCall.Listener<Q> start(DataStream<Q, ?, ?> stream) {
        streams.add(stream);
        stream.start(() -> streams.remove(stream));
        return stream;
    }

    private CompletableFuture<InitProducerResponse> initProducer(Caller caller, InitProducerRequest request) {
        return plane.producerIds()
                .of(caller)
                .get()
                .thenApply(id ->
                        InitProducerResponse.newBuilder().setProducerId(id).build());
    }

    private ServerCall.Listener<ReadRequest> read(ServerCall<ReadRequest, ReadResponse> call, Metadata headers) {
        return ServerCalls.<ReadRequest, ReadResponse>asyncUnaryCall((request, observer) -> {
                    ReadSession reads = plane.reads(CallContext.caller(), (why, othersWait) -> {
                        if (othersWait) {
                            GrpcConnections.close(call, why.getMessage());
                        }
                    });
                    ((ServerCallStreamObserver<ReadResponse>) observer).setOnCloseHandler(reads::close);
                    // A forwarded read names its level, because a leader of 0.6.0 has another default.
                    ReadRequest explicit = request.toBuilder()
                            .setIsolationValue(isolation(request.getIsolationValue()))
                            .build();
                    Replies.send(reads.read(explicit), observer, calls, reads::close);
                })
                .startCall(call, headers);
    }

    /** Returns the isolation level of a client's read, which is committed unless the client has chosen one. */
    static int isolation(int requested) {
        return requested == Isolation.ISOLATION_UNSPECIFIED_VALUE
                ? Isolation.ISOLATION_READ_COMMITTED_VALUE
                : requested;
    }

    /** The number of produce and subscribe streams. */
    public int openStreams() {
        return streams.size();
    }

    /** Ends all streams with UNAVAILABLE. */
    @Override
    public void close() {
        streams.forEach(DataStream::shutDown);
    }
}
