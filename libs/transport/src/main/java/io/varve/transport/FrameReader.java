// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.CompositeByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Cuts what a connection brings into frames, without copying: a frame is made of the buffers that it came in. Small pieces are
 * copied together, or each would keep a whole buffer.
 *
 * <p>*Confined to the connection's event loop.*
 */
final class FrameReader extends ChannelInboundHandlerAdapter {
    private static final int LENGTH_BYTES = 4;
    private static final int SMALL_PIECE = 8 << 10;
    private static final int TLS_HANDSHAKE = 0x16;

    private final FrameLimits limits;
    private final AtomicLong partialBytes; // of all connections
    private final Function<FrameConnection, FrameHandler> handlers;
    private final List<ByteBuf> pieces = new ArrayList<>();
    private @Nullable FrameConnection connection;
    private @Nullable FrameHandler handler;
    private int lengthBytes; // that have arrived of the next frame's length
    private int length;
    private int held; // bytes in `pieces`
    private long frames;
    private boolean timing;
    private boolean refused;

    FrameReader(FrameLimits limits, AtomicLong partialBytes, Function<FrameConnection, FrameHandler> handlers) {
        this.limits = limits;
        this.partialBytes = partialBytes;
        this.handlers = handlers;
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        FrameConnection opened = new FrameConnection(ctx.channel());
        connection = opened;
        handler = handlers.apply(opened);
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        try {
            while (bytes.isReadable() && !refused) {
                if (lengthBytes < LENGTH_BYTES) {
                    readLength(bytes);
                } else {
                    readPiece(ctx, bytes);
                }
            }
        } finally {
            bytes.release();
        }
        if (lengthBytes > 0 && !refused) {
            watch(ctx);
        }
    }

    private void readLength(ByteBuf bytes) {
        if (frames == 0 && lengthBytes == 0 && bytes.getUnsignedByte(bytes.readerIndex()) == TLS_HANDSHAKE) {
            refuse("it began with TLS, and this listener is plaintext");
            return;
        }
        while (lengthBytes < LENGTH_BYTES && bytes.isReadable()) {
            length = length << Byte.SIZE | bytes.readUnsignedByte();
            lengthBytes++;
        }
        if (lengthBytes == LENGTH_BYTES && (length < 1 || length > limits.frameBytesMax())) {
            refuse("a frame of " + length + " bytes, the limit is " + limits.frameBytesMax()
                    + (frames == 0 ? ": perhaps it speaks another protocol" + asText(length) : ""));
        } else if (lengthBytes == LENGTH_BYTES && handler != null) {
            String why = handler.refusal(length);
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
        return ", it began with \"" + text + "\"";
    }

    private void readPiece(ChannelHandlerContext ctx, ByteBuf bytes) {
        int wanted = length - held;
        if (bytes.readableBytes() >= wanted) {
            ByteBuf last = bytes.readRetainedSlice(wanted);
            ByteBuf frame = pieces.isEmpty() ? last : join(ctx, last);
            lengthBytes = 0;
            length = 0;
            frames++;
            if (handler == null) {
                frame.release();
            } else {
                handler.onFrame(frame);
            }
            return;
        }
        int size = bytes.readableBytes();
        if (partialBytes.addAndGet(size) > limits.partialBytesMax()) {
            partialBytes.addAndGet(-size);
            refuse("half-received frames take " + partialBytes + " bytes, the limit is " + limits.partialBytesMax());
            return;
        }
        held += size;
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
        whole.addComponent(true, last);
        pieces.clear();
        forget();
        return whole;
    }

    private void forget() {
        partialBytes.addAndGet(-held);
        held = 0;
    }

    /** Closes who begins a frame and does not end it. */
    private void watch(ChannelHandlerContext ctx) {
        if (!timing) {
            timing = true;
            long begun = frames;
            var unused = ctx.executor()
                    .schedule(
                            () -> {
                                timing = false;
                                if (lengthBytes > 0 && !refused && ctx.channel().isActive()) {
                                    if (frames == begun) {
                                        refuse("a frame was not complete after "
                                                + limits.frameTimeout().toSeconds() + " s");
                                    } else {
                                        watch(ctx);
                                    }
                                }
                            },
                            limits.frameTimeout().toNanos(),
                            TimeUnit.NANOSECONDS);
        }
    }

    private void refuse(String why) {
        refused = true;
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
        refused = true;
        pieces.forEach(ByteBuf::release);
        pieces.clear();
        forget();
        if (handler != null) {
            handler.onClosed();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        refuse(cause.toString());
        var unused = ctx.close();
    }
}
