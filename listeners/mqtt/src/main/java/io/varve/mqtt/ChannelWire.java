// SPDX-License-Identifier: Apache-2.0
package io.varve.mqtt;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.DefaultMaxMessagesRecvByteBufAllocator;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.http.websocketx.BinaryWebSocketFrame;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import io.varve.broker.listener.ListenerPolicy;
import io.varve.broker.mqtt.device.DeviceRefusal;
import io.varve.broker.mqtt.device.Devices;
import io.varve.broker.security.ClientText;
import io.varve.mqtt.connection.ConnectionCore;
import io.varve.mqtt.connection.Wire;
import io.varve.transport.DirectMemory;
import io.varve.transport.SocketServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a {@link ConnectionCore} at the end of a Netty pipeline. <i>Confined to the connection's event loop.</i> */
final class ChannelWire extends ChannelInboundHandlerAdapter implements Wire {
    private static final Logger LOG = LoggerFactory.getLogger(ChannelWire.class);
    private static final long ORIGIN_NANOS = System.nanoTime();

    private final Channel channel;
    private final @Nullable WebSocketStream webSocket;
    private final Devices devices;
    private final ConnectionCore core;
    private InetSocketAddress remote;
    private List<X509Certificate> certificates = List.of();
    private boolean hasRead;

    ChannelWire(Channel channel, @Nullable WebSocketStream webSocket, ListenerPolicy policy, Devices devices) {
        this.channel = channel;
        this.remote = (InetSocketAddress) channel.remoteAddress();
        this.webSocket = webSocket;
        this.devices = devices;
        this.core = new ConnectionCore(this, policy, devices);
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        channel.config().setRecvByteBufAllocator(new Reads());
        core.start();
    }

    /** A trusted proxy has named its client by now. */
    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        remote = SocketServer.client(channel);
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object bytes) {
        if (!hasRead) {
            hasRead = true;
            certificates = SocketServer.certificates(channel);
        }
        core.received((ByteBuf) bytes);
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        core.endOfRead();
    }

    // A write can cause the next three events, so they are enqueued: turns must not nest.

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        execute(core::endOfInput);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof ChannelInputShutdownEvent || event instanceof SslCloseCompletionEvent) {
            execute(core::endOfInput);
        } else if (event instanceof DeviceRefusal refusal) {
            execute(() -> core.abort(refusal));
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        DirectMemory.countIfFailure(cause);
        if (cause instanceof IOException) {
            execute(core::endOfInput);
            return;
        }
        // The message of this exception has the client's bytes, which may contain a password.
        String why = cause.getCause() instanceof NotSslRecordException
                ? "the client connected without TLS"
                : ClientText.escaped(String.valueOf(cause.getMessage()), 200);
        execute(() -> core.abort(DeviceRefusal.protocolError(why)));
    }

    @Override
    public InetSocketAddress remoteAddress() {
        return remote;
    }

    @Override
    public List<X509Certificate> certificates() {
        return certificates;
    }

    @Override
    public ByteBufAllocator allocator() {
        return channel.alloc();
    }

    @Override
    public boolean write(ByteBuf bytes) {
        if (webSocket != null && !webSocket.isOpen()) {
            bytes.release();
            return true;
        }
        // A failed write needs no handling: the input ends too, after the packets that have already arrived.
        ChannelFuture write = channel.writeAndFlush(webSocket == null ? bytes : new BinaryWebSocketFrame(bytes));
        if (write.isDone()) {
            return true;
        }
        var unused = write.addListener(done -> execute(core::written));
        return false;
    }

    @Override
    public void setReading(boolean reading) {
        channel.config().setAutoRead(reading);
    }

    @Override
    public int bufferedBytes() {
        return webSocket == null ? 0 : webSocket.bufferedBytes();
    }

    @Override
    public void endOutput() {
        if (webSocket != null) {
            webSocket.end(channel);
        }
        if (channel.isActive()) {
            SocketServer.endOutput(channel);
        }
    }

    @Override
    public void close() {
        if (webSocket != null) {
            webSocket.end(channel);
        }
        var unused = channel.close();
    }

    @Override
    public void execute(Runnable task) {
        try {
            channel.eventLoop().execute(task);
        } catch (RejectedExecutionException e) {
            LOG.debug("dropped an event of {} because the event loops have shut down", remote);
        }
    }

    @Override
    public Future<?> schedule(Runnable task, long delayNanos) {
        return channel.eventLoop().schedule(task, delayNanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public long nanos() {
        return System.nanoTime() - ORIGIN_NANOS;
    }

    @Override
    public long wallMillis() {
        return devices.nowMillis();
    }

    /** One read per turn, of the size that the core allows. */
    private final class Reads extends DefaultMaxMessagesRecvByteBufAllocator {
        Reads() {
            super(1);
        }

        @Override
        public ExtendedHandle newHandle() {
            return new MaxMessageHandle() {
                @Override
                public int guess() {
                    return core.readBytes();
                }
            };
        }
    }
}
