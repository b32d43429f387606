// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One connection of a {@link FrameServer}. *Thread-safe*, but what is written by several threads has no order. */
public final class FrameConnection {
    private static final Logger LOG = LoggerFactory.getLogger(FrameConnection.class);

    private final Channel channel;
    private final InetSocketAddress remote;

    FrameConnection(Channel channel) {
        this.channel = channel;
        this.remote = (InetSocketAddress) channel.remoteAddress();
    }

    public InetAddress remoteAddress() {
        return remote.getAddress();
    }

    /** What the client has shown, see {@link ClientCertificates#shown}; known from its first frame on. */
    public List<X509Certificate> certificates() {
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        return ClientCertificates.shown(tls == null ? null : tls.engine().getSession());
    }

    public ByteBufAllocator allocator() {
        return channel.alloc();
    }

    /** On the event loop, at once if this is it. What comes after the loops' end is dropped. */
    public void execute(Runnable event) {
        if (channel.eventLoop().inEventLoop()) {
            event.run();
            return;
        }
        try {
            channel.eventLoop().execute(event);
        } catch (RejectedExecutionException e) {
            LOG.debug("an event came after the loops' end: {}", event);
        }
    }

    public void schedule(Runnable event, long millis) {
        try {
            var unused = channel.eventLoop().schedule(event, millis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("a timer was set after the loops' end: {}", event);
        }
    }

    /** Takes over the buffer; it leaves with the next {@link #flush}. */
    public void write(ByteBuf bytes) {
        channel.write(bytes, channel.voidPromise());
    }

    public void flush() {
        channel.flush();
    }

    /** Whether the client reads as fast as it is written to. */
    public boolean isWritable() {
        return channel.isWritable();
    }

    /** Whether more frames are wanted. What is on its way already still comes. */
    public void read(boolean more) {
        if (channel.config().isAutoRead() != more) {
            channel.config().setAutoRead(more);
        }
    }

    /** For a client that does what it must not: one line says what. */
    public void refuse(String why) {
        if (channel.isOpen()) {
            LOG.info("closed a connection from {}: {}", this, why);
            close();
        }
    }

    public void close() {
        var unused = channel.close();
    }

    @Override
    public String toString() {
        return remote.getAddress().getHostAddress() + ":" + remote.getPort();
    }
}
