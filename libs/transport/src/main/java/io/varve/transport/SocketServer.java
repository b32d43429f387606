// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.Consumer;

/** Accepts TCP connections for any protocol, with the PROXY protocol, TLS and the limit per address. <i>Thread-safe.</i> */
public final class SocketServer implements AutoCloseable {
    /** Low, because every connection can hold this much in responses besides the one that crosses the mark. */
    private static final WriteBufferWaterMark WATER_MARK = new WriteBufferWaterMark(16 << 10, 32 << 10);

    private static final int BACKLOG = 4096;

    static final AttributeKey<InetSocketAddress> PROXIED_CLIENT = AttributeKey.valueOf(SocketServer.class, "client");

    private final Channel socket;
    private final ChannelGroup connections;

    private SocketServer(Channel socket, ChannelGroup connections) {
        this.socket = socket;
        this.connections = connections;
    }

    /**
     * Listens from now on.
     *
     * @param pipeline adds a connection's handlers behind TLS, on its event loop
     * @throws IOException if the address cannot be bound
     */
    public static SocketServer start(EventLoops loops, ListenerSocket at, Consumer<Channel> pipeline)
            throws IOException {
        ServerCertificate certificate = at.certificate();
        SslContext tls = certificate == null ? null : certificate.forFrames();
        ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);
        var bound = new ServerBootstrap()
                .group(loops.acceptor(), loops.workers())
                .channelFactory(loops.serverSockets(at, accepted -> {}))
                .option(ChannelOption.SO_BACKLOG, BACKLOG)
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
                .childOption(ChannelOption.ALLOCATOR, BufferPool.DEFAULT)
                .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, WATER_MARK)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        connections.add(channel);
                        boolean isProxied = at.proxies().contains(channel.remoteAddress());
                        channel.pipeline().addLast(new ProxySignatureGuard(isProxied));
                        if (isProxied) {
                            ProxyHeader.addTo(channel.pipeline(), at.limit());
                        }
                        if (tls != null) {
                            channel.pipeline().addLast(tls.newHandler(channel.alloc()));
                        }
                        pipeline.accept(channel);
                    }
                })
                .bind(at.address())
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw bound.cause() instanceof IOException cause
                    ? cause
                    : new IOException(String.valueOf(bound.cause().getMessage()), bound.cause());
        }
        return new SocketServer(bound.channel(), connections);
    }

    public int port() {
        return ((InetSocketAddress) socket.localAddress()).getPort();
    }

    /** Returns the client's address. Behind a trusted proxy, it is known once the connection is active for the protocol's handlers. */
    public static InetSocketAddress client(Channel connection) {
        return connection.hasAttr(PROXIED_CLIENT)
                ? connection.attr(PROXIED_CLIENT).get()
                : (InetSocketAddress) connection.remoteAddress();
    }

    /** Returns the client's certificates (see {@link ClientCertificates#shown}), which are known once it has sent data. */
    public static List<X509Certificate> certificates(Channel connection) {
        SslHandler tls = connection.pipeline().get(SslHandler.class);
        return ClientCertificates.shown(tls == null ? null : tls.engine().getSession());
    }

    /** Sends the end of the stream after all earlier writes. Unlike closing a socket with unread input, this does not reset the connection. */
    public static void endOutput(Channel connection) {
        SslHandler tls = connection.pipeline().get(SslHandler.class);
        ChannelFuture written = tls == null
                ? connection.pipeline().firstContext().writeAndFlush(Unpooled.EMPTY_BUFFER)
                : tls.closeOutbound();
        var unused = written.addListener(done -> ((DuplexChannel) connection).shutdownOutput());
    }

    /** Logs why a client was refused, at most once in a few seconds for all clients. */
    public static void logRefusal(SocketAddress client, String why) {
        OpeningGuard.tell(client, why);
    }

    public ChannelGroup connections() {
        return connections;
    }

    /** Closes each open connection without blocking. Closing the group would also close all later ones. */
    public void closeConnections() {
        for (Channel connection : connections) {
            var unused = connection.close();
        }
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
