// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.handler.ssl.SslContext;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * Listens for connections that bring frames: four bytes of length, the highest first, and as many bytes. On the same event loops as gRPC.
 * *Thread-safe.*
 */
public final class FrameServer implements AutoCloseable {
    /** Low, because every connection can hold this much in responses besides the one that crosses the mark. */
    private static final WriteBufferWaterMark WATER_MARK = new WriteBufferWaterMark(16 << 10, 32 << 10);

    private static final int BACKLOG = 1024;

    private final Channel socket;
    private final ChannelGroup connections;

    private FrameServer(Channel socket, ChannelGroup connections) {
        this.socket = socket;
        this.connections = connections;
    }

    /**
     * Listens from now on.
     *
     * @param handlers makes one for each connection, on its event loop
     * @throws IOException if the address cannot be bound
     */
    public static FrameServer start(
            EventLoops loops, ListenerSocket at, FrameLimits limits, Function<FrameConnection, FrameHandler> handlers)
            throws IOException {
        AtomicLong partialBytes = new AtomicLong();
        ServerCertificate certificate = at.certificate();
        SslContext tls = certificate == null ? null : certificate.forFrames();
        ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);
        var bound = new ServerBootstrap()
                .group(loops.boss(), loops.workers())
                .channelFactory(loops.serverSockets(at.limit(), accepted -> {}))
                .option(ChannelOption.SO_BACKLOG, BACKLOG)
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
                .childOption(ChannelOption.ALLOCATOR, PooledByteBufAllocator.DEFAULT)
                .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, WATER_MARK)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        connections.add(channel);
                        if (tls != null) {
                            channel.pipeline().addLast(tls.newHandler(channel.alloc()));
                        }
                        channel.pipeline().addLast(new FrameReader(limits, partialBytes, handlers));
                    }
                })
                .bind(at.address())
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw bound.cause() instanceof IOException cause
                    ? cause
                    : new IOException(String.valueOf(bound.cause().getMessage()), bound.cause());
        }
        return new FrameServer(bound.channel(), connections);
    }

    public int port() {
        return ((InetSocketAddress) socket.localAddress()).getPort();
    }

    public int connections() {
        return connections.size();
    }

    /** Takes no new connections. */
    public void drain() {
        socket.close().awaitUninterruptibly();
    }

    @Override
    public void close() {
        drain();
        connections.close().awaitUninterruptibly();
    }
}
