// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import java.net.SocketAddress;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sees how a connection begins, and nothing more of one that it has refused. *Confined to the connection's event loop.* */
abstract class OpeningGuard extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(OpeningGuard.class);

    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);
    /** Whoever is refused may come again ten times a second. */
    private static final AtomicLong SAID_NANOS = new AtomicLong(System.nanoTime() - PAUSE_NANOS);

    private boolean refused;

    @Override
    public final void channelRead(ChannelHandlerContext ctx, Object message) {
        if (refused) {
            ReferenceCountUtil.release(message);
        } else {
            look(ctx, (ByteBuf) message);
        }
    }

    /** Passes the bytes on, or {@linkplain #refuse refuses} them. */
    abstract void look(ChannelHandlerContext ctx, ByteBuf bytes);

    /** At most one line in the log every few seconds; closing the connection is left to the caller, who may have a last word. */
    final void refuse(ChannelHandlerContext ctx, ByteBuf bytes, String why) {
        refused = true;
        bytes.release();
        tell(ctx.channel().remoteAddress(), why);
    }

    static void tell(SocketAddress from, String why) {
        long now = System.nanoTime();
        long said = SAID_NANOS.get();
        if (now - said >= PAUSE_NANOS && SAID_NANOS.compareAndSet(said, now)) {
            LOG.info("closed a connection from {}: {}", from, why);
        } else {
            LOG.debug("closed a connection from {}: {}", from, why);
        }
    }
}
