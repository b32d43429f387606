// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelProgressiveFuture;
import io.netty.channel.ChannelProgressiveFutureListener;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One connection of a {@link FrameServer}. *Thread-safe*, but what is written by several threads has no order. */
public final class FrameConnection {
    private static final Logger LOG = LoggerFactory.getLogger(FrameConnection.class);

    private final Channel channel;
    private final InetSocketAddress remote;
    private final Runnable resume;

    FrameConnection(Channel channel, Runnable resume) {
        this.resume = resume;
        this.channel = channel;
        this.remote = SocketServer.client(channel);
    }

    public InetAddress remoteAddress() {
        return remote.getAddress();
    }

    /** What the client has shown, see {@link ClientCertificates#shown}; known from its first frame on. */
    public List<X509Certificate> certificates() {
        return SocketServer.certificates(channel);
    }

    public ByteBufAllocator allocator() {
        return channel.alloc();
    }

    /** On the event loop, at once if this is it. What comes after the loops' end is dropped. */
    public void execute(Runnable event) {
        if (channel.eventLoop().inEventLoop()) {
            event.run();
        } else {
            enqueue(event);
        }
    }

    /** Runs an event on the event loop, never within this call. */
    public void enqueue(Runnable event) {
        try {
            channel.eventLoop().execute(event);
        } catch (RejectedExecutionException e) {
            LOG.debug("dropped an event because the event loops have shut down: {}", event);
        }
    }

    /** The returned future cancels the timer. */
    @CanIgnoreReturnValue
    public Future<?> schedule(Runnable event, long millis) {
        try {
            return channel.eventLoop().schedule(event, millis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("dropped a timer because the event loops have shut down: {}", event);
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Takes over the buffer; it leaves with the next {@link #flush}. */
    public void write(ByteBuf bytes) {
        channel.write(bytes, channel.voidPromise());
    }

    /**
     * The same for a large buffer.
     *
     * @param onProgress runs on the event loop whenever the socket takes a part, and with true when it has all or was closed
     */
    public void write(ByteBuf bytes, Consumer<Boolean> onProgress) {
        var unused = channel.write(
                bytes, channel.newProgressivePromise().addListener(new ChannelProgressiveFutureListener() {
                    @Override
                    public void operationProgressed(ChannelProgressiveFuture written, long progress, long total) {
                        onProgress.accept(false);
                    }

                    @Override
                    public void operationComplete(ChannelProgressiveFuture written) {
                        onProgress.accept(true);
                        if (!written.isSuccess()) {
                            close();
                        }
                    }
                }));
    }

    public void flush() {
        channel.flush();
    }

    /** Whether the client reads as fast as it is written to. */
    public boolean isWritable() {
        return channel.isWritable();
    }

    /** Asks the handler again about a frame that had to wait. Only on the event loop. */
    public void resume() {
        resume.run();
    }

    /** Whether the connection was not closed yet. */
    public boolean isOpen() {
        return channel.isOpen();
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
