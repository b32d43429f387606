// SPDX-License-Identifier: Apache-2.0
package io.varve.node.push;

import io.grpc.BindableService;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.netty.channel.EventLoop;
import io.varve.loop.Loop;
import io.varve.node.config.HostPort;
import io.varve.proto.internal.v1.ExchangeResponse;
import io.varve.replication.protocol.LinkId;
import io.varve.replication.protocol.PeerStream;
import io.varve.transport.BufferPool;
import io.varve.transport.BulkMethods;
import io.varve.transport.ChannelFactory;
import io.varve.transport.EventLoops;
import io.varve.transport.ExchangeFrame;
import io.varve.transport.PeerTls;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;

/** Streams between nodes as calls of {@code varve.internal.v1.PeerService}. <i>Thread-safe.</i> */
public final class GrpcPeers implements PeerTransport {

    private final Loop.Factory loops;
    private final Addresses addresses;
    private final PushSettings settings;
    private final ChannelFactory channels;
    private final MethodDescriptor<ExchangeFrame, ExchangeResponse> method;
    private final EventLoops network;
    private final Map<EventLoop, Inbox> inboxes = new ConcurrentHashMap<>();

    /** Looks up the addresses of other nodes. */
    @FunctionalInterface
    public interface Addresses {

        /** Returns the address of the node's peer port, or empty if it is not known yet. */
        Optional<HostPort> find(int nodeId);
    }

    /** @param network whose loops carry the streams, also those of the peer listener */
    public GrpcPeers(EventLoops network, Addresses addresses, PushSettings settings, PeerTls tls) {
        this.loops = NetworkLoop.factory(network);
        this.network = network;
        this.addresses = addresses;
        this.settings = settings;
        this.channels = new ChannelFactory(
                network, settings.channels(), tls.forChannels().orElse(null));
        this.method = BulkMethods.exchange(BufferPool.DEFAULT, settings.maxPayloadBytes());
    }

    /** Returns the service for the peer listener. It must never be exposed to clients. */
    public BindableService service() {
        return new PeerGrpcService(method, this::inboxOfThisThread, settings);
    }

    private Inbox inboxOfThisThread() {
        return inboxes.entrySet().stream()
                .filter(each -> each.getKey().inEventLoop())
                .findAny()
                .orElseThrow()
                .getValue();
    }

    @Override
    public Loop open(String name, Runnable endOfTurn, Consumer<Throwable> onFailure) {
        return loops.open(name, endOfTurn, onFailure);
    }

    @Override
    public Dialled dial(Loop loop, LinkId link, PeerStream kind, long streamId, Events events) {
        Optional<HostPort> address = addresses.find(link.node());
        ManagedChannel channel = address.isEmpty()
                ? null
                : channels.create(address.get().host(), address.get().port(), ((NetworkLoop) loop).eventLoop());
        DialledStream stream = new DialledStream(
                kind, streamId, channel, address.map(HostPort::toString).orElse(""), loop, events);
        stream.open(method, settings.framesAhead());
        return stream;
    }

    @Override
    public void serve(Function<Loop.Factory, Inbox> create) {
        network.workers()
                .forEach(thread ->
                        inboxes.put((EventLoop) thread, create.apply(NetworkLoop.factory((EventLoop) thread))));
    }
}
