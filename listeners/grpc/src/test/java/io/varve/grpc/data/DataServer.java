// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.data;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.ServerServiceDefinition;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.listener.CallObserver;
import io.varve.broker.listener.ListenerPolicy;
import io.varve.grpc.GrpcListener;
import io.varve.grpc.call.CallInterceptor;
import io.varve.proto.v1.ProduceResponse;
import io.varve.proto.v1.SubscribeRequest;
import io.varve.transport.BulkMethods;
import io.varve.transport.ChannelFactory;
import io.varve.transport.ChannelSettings;
import io.varve.transport.EventLoops;
import io.varve.transport.ListenerSocket;
import io.varve.transport.ProduceBatch;
import io.varve.transport.ServerFactory;
import io.varve.transport.ServerSettings;
import io.varve.transport.SubscribeBatches;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/** The data services of a {@link TestDataPlane} on a loopback port, behind the real interceptor. */
final class DataServer implements AutoCloseable {
    final TestDataPlane node;
    final UnpooledByteBufAllocator clientBuffers = new UnpooledByteBufAllocator(false, true);
    final DataServices services;
    final ManagedChannel channel;
    private final List<ManagedChannel> channels = new ArrayList<>();
    private final EventLoops clientLoops = EventLoops.open("client", 1);
    private final GrpcListener listener;
    private final int clientWindow;

    DataServer(Path path) {
        this(path, new TestDataPlane.Setup());
    }

    DataServer(Path path, TestDataPlane.Setup setup) {
        this(path, setup, 4 << 20);
    }

    DataServer(Path path, TestDataPlane.Setup setup, int clientWindow) {
        this(new TestDataPlane(path, setup), List.of(), clientWindow);
    }

    /** Takes over the node, and serves other services too. */
    DataServer(TestDataPlane node, List<ServerServiceDefinition> others, int clientWindow) {
        this.clientWindow = clientWindow;
        this.node = node;
        services = new DataServices(node.plane);
        List<ServerServiceDefinition> definitions = new ArrayList<>(services.definitions());
        definitions.addAll(others);
        var policy = new ListenerPolicy("public", false, false);
        try {
            listener = GrpcListener.start(
                    ListenerSocket.plain(new InetSocketAddress("127.0.0.1", 0)),
                    definitions,
                    new CallInterceptor(
                            policy, node.security.authentication, new LongAdder(), definitions, CallObserver.NONE),
                    new ServerFactory(
                            node.eventLoops,
                            ServerSettings.forBatchesUpTo(TestDataPlane.MAX_BATCH),
                            node.plane.resources().calls()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        channel = newChannel();
    }

    /** Opens one more connection. */
    ManagedChannel newChannel() {
        ChannelSettings settings = new ChannelSettings(
                TestDataPlane.MAX_BATCH + (64 << 10),
                clientWindow,
                Duration.ofSeconds(5),
                Duration.ofSeconds(10),
                Duration.ofSeconds(5),
                "test");
        ManagedChannel created = new ChannelFactory(clientLoops, settings).create("127.0.0.1", listener.port());
        channels.add(created);
        return created;
    }

    ClientCall<ProduceBatch, ProduceResponse> produceCall() {
        return produceCall(channel);
    }

    ClientCall<ProduceBatch, ProduceResponse> produceCall(ManagedChannel on) {
        return on.newCall(BulkMethods.produce(clientBuffers, TestDataPlane.MAX_BATCH), CallOptions.DEFAULT);
    }

    ClientCall<SubscribeRequest, SubscribeBatches> subscribeCall() {
        return subscribeCall(channel);
    }

    ClientCall<SubscribeRequest, SubscribeBatches> subscribeCall(ManagedChannel on) {
        return on.newCall(BulkMethods.subscribe(clientBuffers, 2 * TestDataPlane.MAX_BATCH), BulkMethods.callOptions());
    }

    /** Ends all connections. Idempotent. */
    void closeListener() {
        try {
            for (ManagedChannel open : channels) {
                open.shutdownNow().awaitTermination(10, TimeUnit.SECONDS);
            }
            listener.close();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void close() {
        try {
            closeListener();
        } finally {
            clientLoops.close();
            node.close();
        }
    }
}
