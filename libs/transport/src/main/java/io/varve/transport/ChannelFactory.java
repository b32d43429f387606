// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.ReflectiveChannelFactory;
import io.netty.channel.WriteBufferWaterMark;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Makes channels to nodes. *Thread-safe.*
 *
 * <p>Callbacks run on the event loop and must not block: a stub that runs a stranger's code gets an executor of its own,
 * {@code stub.withExecutor(..)}. Calls are not retried by gRPC, because a message is framed once and its buffer may be
 * gone afterwards.
 *
 * <p>gRPC waits ever longer between attempts to connect, up to two minutes; who knows better calls
 * {@code resetConnectBackoff()} on the channel.
 */
public final class ChannelFactory {
    private final EventLoops loops;
    private final ChannelSettings settings;
    private final @Nullable ClientTrust trust;
    private final HostNames.Lookup names;

    public ChannelFactory(EventLoops loops, ChannelSettings settings) {
        this(loops, settings, null);
    }

    /** @param trust whose certificates are believed; null for no TLS */
    public ChannelFactory(EventLoops loops, ChannelSettings settings, @Nullable ClientTrust trust) {
        this(loops, settings, trust, InetAddress::getAllByName);
    }

    ChannelFactory(EventLoops loops, ChannelSettings settings, @Nullable ClientTrust trust, HostNames.Lookup names) {
        this.loops = loops;
        this.settings = settings;
        this.trust = trust;
        this.names = names;
    }

    /**
     * A channel of its own: one connection, made when first needed. The caller shuts it down. Any host is taken here; calls to
     * one that cannot be found fail with UNAVAILABLE.
     */
    public ManagedChannel create(String host, int port) {
        return create(host, port, loops.workers());
    }

    /** The same with its connection on a loop of the caller's choice: then what runs there may use its calls without a hop. */
    @SuppressWarnings("deprecation") // its substitute is a registry that the whole process shares
    public ManagedChannel create(String host, int port, EventLoopGroup loop) {
        NettyChannelBuilder builder =
                NettyChannelBuilder.forTarget(HostNames.TARGET).nameResolverFactory(new HostNames(host, port, names));
        return (trust == null ? builder.usePlaintext() : builder.sslContext(trust.context()))
                .eventLoopGroup(loop)
                .channelFactory(this::newSocket, InetSocketAddress.class)
                .directExecutor()
                .disableRetry()
                // Nodes are reached directly: a proxy that the environment has for the web does not speak for them.
                .proxyDetector(address -> null)
                .userAgent(settings.userAgent())
                .maxInboundMessageSize(settings.maxInboundMessageBytes())
                .flowControlWindow(settings.flowControlWindowBytes())
                .keepAliveTime(settings.keepAlive().toNanos(), TimeUnit.NANOSECONDS)
                .keepAliveTimeout(settings.keepAliveTimeout().toNanos(), TimeUnit.NANOSECONDS)
                .withOption(
                        ChannelOption.CONNECT_TIMEOUT_MILLIS,
                        Math.toIntExact(settings.connectTimeout().toMillis()))
                .withOption(ChannelOption.ALLOCATOR, FrameAllocator.INSTANCE)
                .withOption(ChannelOption.RECVBUF_ALLOCATOR, LargeFrames.reads())
                .withOption(ChannelOption.WRITE_BUFFER_WATER_MARK, WATER_MARK)
                .build();
    }

    private Channel newSocket() {
        Channel socket = new ReflectiveChannelFactory<>(loops.socketType()).newChannel();
        if (trust == null) {
            socket.pipeline()
                    .addFirst(
                            new DataFrameSplitter(false, LargeFrames.FRAME_BYTES),
                            new LargeFrames(LargeFrames.FRAME_BYTES));
        }
        Revocations revocations = trust == null ? null : trust.revocations();
        if (revocations != null) {
            // gRPC adds its TLS handler later. It is there when the first bytes arrive.
            socket.pipeline().addFirst(new ChannelInboundHandlerAdapter() {
                @Override
                public void channelRead(ChannelHandlerContext ctx, Object bytes) {
                    revocations.watch(socket);
                    ctx.pipeline().remove(this);
                    ctx.fireChannelRead(bytes);
                }
            });
        }
        return socket;
    }

    /**
     * Netty hands HTTP/2 frames to the socket only up to the high mark; its own 64 KiB costs a round of the event loop
     * per batch.
     */
    static final WriteBufferWaterMark WATER_MARK = new WriteBufferWaterMark(512 << 10, 1 << 20);
}
