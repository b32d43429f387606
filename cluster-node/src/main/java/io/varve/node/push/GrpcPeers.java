// SPDX-License-Identifier: Apache-2.0
package io.varve.node.push;

import io.grpc.BindableService;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.varve.loop.Loop;
import io.varve.node.config.HostPort;
import io.varve.proto.internal.v1.ExchangeResponse;
import io.varve.replication.protocol.PeerStream;
import io.varve.transport.BufferPool;
import io.varve.transport.BulkMethods;
import io.varve.transport.ChannelFactory;
import io.varve.transport.EventLoops;
import io.varve.transport.ExchangeFrame;
import io.varve.transport.PeerTls;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Streams between nodes as calls of {@code varve.internal.v1.PeerService}. <i>Thread-safe.</i> */
public final class GrpcPeers implements PeerTransport {

    private final Loop.Factory loops;
    private final Addresses addresses;
    private final PushSettings settings;
    private final ChannelFactory channels;
    private final MethodDescriptor<ExchangeFrame, ExchangeResponse> method;
    private volatile @Nullable Inbox inbox; // volatile: set once, read by every thread that carries calls

    /** Looks up the addresses of other nodes. */
    @FunctionalInterface
    public interface Addresses {

        /** Returns the address of the node's peer port, or empty if it is not known yet. */
        Optional<HostPort> find(int nodeId);
    }

    /** @param network whose loops carry the streams */
    public GrpcPeers(EventLoops network, Addresses addresses, PushSettings settings, PeerTls tls) {
        this.loops = NetworkLoop.factory(network);
        this.addresses = addresses;
        this.settings = settings;
        this.channels = new ChannelFactory(
                network, settings.channels(), tls.forChannels().orElse(null));
        this.method = BulkMethods.exchange(BufferPool.DEFAULT, settings.maxPayloadBytes());
    }

    /** Returns the service for the peer listener. It must never be exposed to clients. */
    public BindableService service() {
        return new PeerGrpcService(method, Objects.requireNonNull(inbox), settings);
    }

    @Override
    public Loop open(String name, Runnable endOfTurn, Consumer<Throwable> onFailure) {
        return loops.open(name, endOfTurn, onFailure);
    }

    @Override
    public Dialled dial(Loop loop, int node, PeerStream kind, long streamId, Events events) {
        Optional<HostPort> address = addresses.find(node);
        ManagedChannel channel = address.isEmpty()
                ? null
                : channels.create(address.get().host(), address.get().port(), ((NetworkLoop) loop).eventLoop());
        DialledStream stream = new DialledStream(
                kind, streamId, channel, address.map(HostPort::toString).orElse(""), loop, events);
        stream.open(method, settings.framesAhead());
        return stream;
    }

    @Override
    public void serve(Inbox own) {
        inbox = own;
    }
}
