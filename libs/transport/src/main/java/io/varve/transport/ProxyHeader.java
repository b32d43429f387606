// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.haproxy.HAProxyMessage;
import io.netty.handler.codec.haproxy.HAProxyMessageDecoder;
import io.netty.util.NetUtil;
import io.netty.util.ReferenceCountUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Takes the client's address from the PROXY protocol header (version 1 or 2) of a trusted proxy. The handlers behind it see the connection
 * become active only after the header. <i>Confined to the connection's event loop.</i>
 */
final class ProxyHeader extends ChannelInboundHandlerAdapter {
    static final Duration TIMEOUT = Duration.ofSeconds(5);
    static final int MAX_BYTES = 2048;

    /** Netty's limit excludes the fixed part of a header and the room for the longest addresses. */
    private static final int MAX_EXTENSION_BYTES = MAX_BYTES - 232;

    private final ConnectionLimit limit;
    private @Nullable Future<?> timeout;
    private boolean isRefused;

    private ProxyHeader(ConnectionLimit limit) {
        this.limit = limit;
    }

    static void addTo(ChannelPipeline pipeline, ConnectionLimit limit) {
        pipeline.addLast(new HAProxyMessageDecoder(MAX_EXTENSION_BYTES, true), new ProxyHeader(limit));
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        timeout = ctx.executor()
                .schedule(
                        () -> refuse(
                                ctx, "its PROXY protocol header was not complete after " + TIMEOUT.toSeconds() + " s"),
                        TIMEOUT.toNanos(),
                        TimeUnit.NANOSECONDS);
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        if (timeout != null) {
            timeout.cancel(false);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        try {
            if (!isRefused && message instanceof HAProxyMessage header) {
                accept(ctx, client(header, (InetSocketAddress) ctx.channel().remoteAddress()));
            }
        } finally {
            ReferenceCountUtil.release(message);
        }
    }

    private void accept(ChannelHandlerContext ctx, InetSocketAddress client) {
        if (!limit.admit(ctx.channel(), client)) {
            isRefused = true;
            var unused = ctx.close();
            return;
        }
        ctx.channel().attr(SocketServer.PROXIED_CLIENT).set(client);
        ctx.pipeline().remove(this);
        ctx.fireChannelActive();
    }

    /**
     * A header without an IP address, as in a health check, stands for the proxy itself. A loopback address becomes 0.0.0.0, so that no check
     * of passwords or ACLs takes a proxied client for a process on this machine.
     */
    private static InetSocketAddress client(HAProxyMessage header, InetSocketAddress proxy) {
        InetAddress claimed = switch (header.proxiedProtocol().addressFamily()) {
            case AF_IPv4, AF_IPv6 -> NetUtil.createInetAddressFromIpAddressString(header.sourceAddress());
            case AF_UNIX, AF_UNSPEC -> null;
        };
        InetSocketAddress client = claimed == null ? proxy : new InetSocketAddress(claimed, header.sourcePort());
        return client.getAddress().isLoopbackAddress() ? new InetSocketAddress("0.0.0.0", client.getPort()) : client;
    }

    /** The exception's message is not logged, because it has the client's bytes. */
    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (cause instanceof DecoderException) {
            refuse(ctx, "its PROXY protocol header is malformed or larger than " + MAX_BYTES + " bytes");
        } else {
            DirectMemory.countIfFailure(cause);
            isRefused = true; // A health check may reset its connection.
            var unused = ctx.close();
        }
    }

    private void refuse(ChannelHandlerContext ctx, String why) {
        if (!isRefused) {
            isRefused = true;
            OpeningGuard.tell(ctx.channel().remoteAddress(), why);
            var unused = ctx.close();
        }
    }
}
