// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.CompositeByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.varve.transport.FrameHandler.Admission;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Cuts the bytes of a connection into frames without copying: a frame consists of the buffers that it arrived in. Small pieces are copied
 * together, because each would pin a whole buffer.
 *
 * <p><i>Confined to the connection's event loop.</i>
 */
final class FrameReader extends ChannelInboundHandlerAdapter {
    private static final int LENGTH_BYTES = 4;
    private static final int SMALL_PIECE = 8 << 10;

    private final FrameLimits limits;
    private final AtomicLong partialBytes; // of all connections
    private final Function<FrameConnection, FrameHandler> handlers;
    private final Deque<ByteBuf> input = new ArrayDeque<>(2); // received, and not yet part of a frame
    private final List<ByteBuf> pieces = new ArrayList<>(); // of the current frame
    private @Nullable FrameConnection connection;
    private @Nullable FrameHandler handler;
    private Admission admission = Admission.WAIT; // of the current frame
    private int lengthBytes; // that have arrived of the current frame's length
    private int length;
    private int piecesBytes;
    private long countedBytes; // this connection's part of partialBytes
    private long frames;
    private boolean isPaused;
    private boolean isInputEnded;
    private boolean isDraining;
    private boolean isTimed;
    private boolean isRefused;

    FrameReader(FrameLimits limits, AtomicLong partialBytes, Function<FrameConnection, FrameHandler> handlers) {
        this.limits = limits;
        this.partialBytes = partialBytes;
        this.handlers = handlers;
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        connection = new FrameConnection(ctx.channel(), () -> {
            if (isPaused) {
                drain(ctx);
            }
        });
        handler = handlers.apply(connection);
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        input.add((ByteBuf) message);
        drain(ctx);
    }

    /** Frames that wait are still handled after the client has closed its side: a producer without acks relies on that. */
    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof ChannelInputShutdownEvent) {
            isInputEnded = true;
            drain(ctx);
        }
    }

    private void drain(ChannelHandlerContext ctx) {
        if (isDraining) {
            return; // The handler resumed from within a frame, and the loop below asks it again.
        }
        isDraining = true;
        isPaused = false;
        try {
            while (!input.isEmpty() && !isRefused && step(ctx, Objects.requireNonNull(handler))) {
                if (!input.isEmpty() && !input.element().isReadable()) {
                    input.remove().release();
                }
            }
        } finally {
            isDraining = false;
        }
        ByteBuf rest = input.peek();
        if (rest != null && rest.readableBytes() < rest.capacity() / 2) { // A few bytes must not pin a whole buffer.
            input.addFirst(ctx.alloc().directBuffer(rest.readableBytes()).writeBytes(input.remove()));
            rest.release();
        }
        count();
        if (isRefused) {
            discard();
        } else if (isInputEnded && !isPaused) {
            var unused = ctx.close();
        } else if (ctx.channel().config().isAutoRead() == isPaused) {
            ctx.channel().config().setAutoRead(!isPaused);
        }
        if (lengthBytes > 0 && !isPaused && !isRefused) {
            watch(ctx);
        }
    }

    /** Returns false if more input or an admission is needed. */
    private boolean step(ChannelHandlerContext ctx, FrameHandler to) {
        ByteBuf bytes = input.element();
        if (!bytes.isReadable()) {
            return true;
        }
        if (lengthBytes < LENGTH_BYTES) {
            readLength(bytes, to);
        } else if (admission != Admission.WAIT) {
            readPiece(ctx, bytes, to);
        } else {
            int head = length < Short.BYTES ? -1 : peekShort();
            if (length >= Short.BYTES && head < 0) {
                return false;
            }
            admission = to.admit(length, head);
            isPaused = admission == Admission.WAIT;
        }
        return !isPaused;
    }

    /** Returns -1 if fewer than two bytes have arrived. */
    private int peekShort() {
        int value = 0;
        int found = 0;
        for (ByteBuf bytes : input) {
            for (int at = bytes.readerIndex(); at < bytes.writerIndex(); at++) {
                value = value << Byte.SIZE | bytes.getUnsignedByte(at);
                if (++found == Short.BYTES) {
                    return value;
                }
            }
        }
        return -1;
    }

    private void readLength(ByteBuf bytes, FrameHandler to) {
        if (frames == 0 && lengthBytes == 0 && bytes.getUnsignedByte(bytes.readerIndex()) == TlsGuard.HANDSHAKE) {
            refuse("the client started a TLS handshake, but this listener is plaintext");
            return;
        }
        while (lengthBytes < LENGTH_BYTES && bytes.isReadable()) {
            length = length << Byte.SIZE | bytes.readUnsignedByte();
            lengthBytes++;
        }
        if (lengthBytes == LENGTH_BYTES && (length < 1 || length > limits.frameBytesMax())) {
            refuse("a frame declares " + length + " bytes, but the limit is " + limits.frameBytesMax()
                    + (frames == 0 ? ": the client may be using another protocol" + asText(length) : ""));
        } else if (lengthBytes == LENGTH_BYTES) {
            String why = to.refusal(length);
            if (!why.isEmpty()) {
                refuse(why);
            }
        }
    }

    /** The first four bytes, if they are a word, as of a browser. */
    private static String asText(int bytes) {
        StringBuilder text = new StringBuilder();
        for (int shift = Integer.SIZE - Byte.SIZE; shift >= 0; shift -= Byte.SIZE) {
            char c = (char) (bytes >>> shift & 0xff);
            if (c < ' ' || c > '~') {
                return "";
            }
            text.append(c);
        }
        return "; its first bytes were \"" + text + "\"";
    }

    private void readPiece(ChannelHandlerContext ctx, ByteBuf bytes, FrameHandler to) {
        int wanted = length - piecesBytes;
        int size = bytes.readableBytes();
        if (size >= wanted) {
            ByteBuf last = bytes.readRetainedSlice(wanted);
            ByteBuf frame = pieces.isEmpty() ? last : join(ctx, last);
            lengthBytes = 0;
            length = 0;
            piecesBytes = 0;
            admission = Admission.WAIT;
            frames++;
            to.onFrame(frame);
            return;
        }
        piecesBytes += size;
        ByteBuf tail = pieces.isEmpty() ? null : pieces.get(pieces.size() - 1);
        if (size >= SMALL_PIECE) {
            pieces.add(bytes.readRetainedSlice(size));
        } else if (tail != null && !tail.isReadOnly() && tail.unwrap() == null && tail.writableBytes() >= size) {
            tail.writeBytes(bytes);
        } else {
            ByteBuf copy = ctx.alloc().directBuffer(Math.min(wanted, Math.max(size, 2 * SMALL_PIECE)));
            pieces.add(copy.writeBytes(bytes));
        }
    }

    private ByteBuf join(ChannelHandlerContext ctx, ByteBuf last) {
        CompositeByteBuf whole = ctx.alloc().compositeDirectBuffer(pieces.size() + 1);
        pieces.forEach(piece -> whole.addComponent(true, piece));
        pieces.clear();
        return whole.addComponent(true, last);
    }

    /** Updates this connection's part of the bytes that wait, and refuses it if it grew past the limit of all connections. Small requests always pass. */
    private void count() {
        long held = admission == Admission.READ_CHARGED ? 0 : piecesBytes;
        for (ByteBuf bytes : input) {
            held += bytes.capacity();
        }
        if (held != countedBytes) {
            long total = partialBytes.addAndGet(held - countedBytes);
            boolean hasGrown = held > countedBytes;
            countedBytes = held;
            if (hasGrown && held > SMALL_PIECE && total > limits.partialBytesMax()) {
                refuse("partially received frames use " + total + " bytes, but the limit is "
                        + limits.partialBytesMax());
            }
        }
    }

    private void discard() {
        input.forEach(ByteBuf::release);
        input.clear();
        pieces.forEach(ByteBuf::release);
        pieces.clear();
        piecesBytes = 0;
        count();
    }

    /** Closes a connection that begins a frame and does not finish it. A check that finds it paused leaves it alone. */
    private void watch(ChannelHandlerContext ctx) {
        if (isTimed) {
            return;
        }
        isTimed = true;
        long begun = frames;
        Admission before = admission;
        Runnable check = () -> {
            isTimed = false;
            if (lengthBytes == 0 || isPaused || isRefused) {
                return;
            }
            if (frames == begun && admission == before) {
                refuse("a frame was not complete after " + limits.frameTimeout().toSeconds() + " s");
            } else {
                watch(ctx);
            }
        };
        var unused = ctx.executor().schedule(check, limits.frameTimeout().toNanos(), TimeUnit.NANOSECONDS);
    }

    private void refuse(String why) {
        isRefused = true;
        if (connection != null) {
            connection.refuse(why);
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        if (handler != null && ctx.channel().isWritable()) {
            handler.onWritable();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        isRefused = true;
        discard();
        if (handler != null) {
            handler.onClosed();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        DirectMemory.countIfFailure(cause);
        if (cause instanceof IOException && frames == 0 && lengthBytes == 0) {
            isRefused =
                    true; // A load balancer's health check resets its connection every few seconds, which is not worth
            // a log line.
        } else {
            refuse(cause.toString());
        }
        var unused = ctx.close();
    }
}
