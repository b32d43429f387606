// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.data;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.netty.buffer.ByteBufAllocator;
import io.varve.broker.data.DataPlane;
import io.varve.broker.data.ReadSession;
import io.varve.broker.security.Caller;
import io.varve.grpc.call.CallContext;
import io.varve.grpc.call.Replies;
import io.varve.proto.v1.ConsumeServiceGrpc;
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
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;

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
        return List.of(
                service(
                        ProduceServiceGrpc.getServiceDescriptor(),
                        stream(BulkMethods.produce(allocator, maxBatchBytes), call -> new ProduceStream(call, plane)),
                        unary(
                                ProduceServiceGrpc.getInitProducerMethod(),
                                (caller, request) -> plane.producerIds()
                                        .of(caller)
                                        .get()
                                        .thenApply(id -> InitProducerResponse.newBuilder()
                                                .setProducerId(id)
                                                .build()))),
                service(
                        ConsumeServiceGrpc.getServiceDescriptor(),
                        stream(
                                BulkMethods.subscribe(allocator, maxBatchBytes),
                                call -> new SubscribeStream(call, plane)),
                        unary(ConsumeServiceGrpc.getListOffsetsMethod(), plane.queries()::listOffsets)),
                service(
                        RecordServiceGrpc.getServiceDescriptor(),
                        unary(RecordServiceGrpc.getAppendMethod(), plane.appends()::append),
                        unary(RecordServiceGrpc.getAppendIfMethod(), plane.appends()::appendIf),
                        ServerMethodDefinition.create(RecordServiceGrpc.getReadMethod(), this::read)));
    }

    /** The bulk methods have marshallers of their own, so the generated descriptor cannot be used as it is. */
    private static ServerServiceDefinition service(
            ServiceDescriptor generated, ServerMethodDefinition<?, ?>... methods) {
        ServiceDescriptor.Builder descriptor =
                ServiceDescriptor.newBuilder(generated.getName()).setSchemaDescriptor(generated.getSchemaDescriptor());
        Stream.of(methods).forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
        ServerServiceDefinition.Builder service = ServerServiceDefinition.builder(descriptor.build());
        Stream.of(methods).forEach(service::addMethod);
        return service.build();
    }

    private <Q, R> ServerMethodDefinition<Q, R> stream(
            MethodDescriptor<Q, R> method, Function<ServerCall<Q, R>, DataStream<Q, R, ?>> open) {
        return ServerMethodDefinition.create(method, (call, headers) -> {
            DataStream<Q, R, ?> stream = open.apply(call);
            streams.add(stream);
            stream.start(() -> streams.remove(stream));
            return stream;
        });
    }

    private <Q, R> ServerMethodDefinition<Q, R> unary(
            MethodDescriptor<Q, R> method, BiFunction<Caller, Q, CompletableFuture<R>> operation) {
        return ServerMethodDefinition.create(
                method,
                ServerCalls.asyncUnaryCall((request, observer) ->
                        Replies.send(operation.apply(CallContext.caller(), request), observer, calls, () -> {})));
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
