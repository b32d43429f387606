// SPDX-License-Identifier: Apache-2.0
package io.varve.mqtt.connection;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.varve.broker.mqtt.device.DeviceBuffers;
import org.jspecify.annotations.Nullable;

/** The bytes of one connection that have not been parsed. It holds no buffer between packets. */
final class Inbox {
    private static final int READ_BYTES = 16 << 10;
    private static final int SMALL_BYTES = 1024;

    /** Aliases of ordinary length are not counted, or an idle client would be the first to be evicted. */
    private static final int FREE_ALIAS_BYTES = 2048;

    private final Turns turns;
    private final DeviceBuffers buffers;
    private final Runnable onEvicted;
    private ByteBuf bytes = Unpooled.EMPTY_BUFFER;
    private DeviceBuffers.@Nullable Share share;
    private boolean borrowed; // The buffer is the socket's, and may be a slice of a much larger one.
    private int reservedBytes;
    private boolean progressed;
    private long progressNanos;

    Inbox(Turns turns, DeviceBuffers buffers, Runnable onEvicted) {
        this.turns = turns;
        this.buffers = buffers;
        this.onEvicted = onEvicted;
    }

    ByteBuf bytes() {
        return bytes;
    }

    /** Reads are small under pressure, because a connection that has to pause keeps the rest of its read. */
    int readBytes() {
        return buffers.isScarce()
                ? Math.max(SMALL_BYTES, Math.min(READ_BYTES, reservedBytes - bytes.readableBytes()))
                : READ_BYTES;
    }

    void add(ByteBuf more) {
        if (reservedBytes == 0) { // A trickle must not keep a reservation alive.
            progressNanos = turns.nanos;
        }
        if (!bytes.isReadable()) {
            bytes.release();
            bytes = more;
            borrowed = true;
            return;
        }
        try {
            if (borrowed || bytes.writableBytes() < more.readableBytes()) {
                moveTo(bytes.readableBytes() + Math.max(more.readableBytes(), bytes.readableBytes() / 2));
            }
            bytes.writeBytes(more);
        } finally {
            more.release();
        }
    }

    /** Returns the next packet, which is valid until the next call. */
    ByteBuf take(int packetBytes) {
        progressed = true;
        progressNanos = turns.nanos;
        if (reservedBytes > 0) {
            reservedBytes = 0;
            share().reserve(0);
        }
        return bytes.readSlice(packetBytes);
    }

    /** Whether the rest of an incomplete packet may be read now. */
    boolean mayComplete(int packetBytes) {
        if (reservedBytes > 0 || packetBytes <= SMALL_BYTES || !buffers.isScarce()) {
            return true;
        }
        reservedBytes = share().reserve(packetBytes) ? packetBytes : 0;
        return reservedBytes > 0;
    }

    /**
     * Accounts for what is left, and returns whether the client has stalled within a packet.
     *
     * @param paused whether the node has kept the client waiting
     */
    boolean endTurn(boolean paused, int aliasBytes) {
        if (!bytes.isReadable()) {
            bytes.release();
            bytes = Unpooled.EMPTY_BUFFER;
        } else if (borrowed || bytes.readableBytes() < bytes.capacity() / 4) {
            moveTo(bytes.readableBytes());
        }
        int held = bytes.capacity() + turns.wire.bufferedBytes() + Math.max(0, aliasBytes - FREE_ALIAS_BYTES);
        if (held == 0) {
            close();
            return false;
        }
        share().update(held, progressed);
        progressed = false;
        if (paused) {
            progressNanos = turns.nanos;
        }
        return !paused && bytes.isReadable() && turns.stalled(progressNanos, buffers);
    }

    void close() {
        bytes.release();
        bytes = Unpooled.EMPTY_BUFFER;
        if (share != null) {
            share.close();
            share = null;
        }
    }

    private void moveTo(int capacity) {
        ByteBuf next = turns.wire.allocator().buffer(capacity).writeBytes(bytes);
        bytes.release();
        bytes = next;
        borrowed = false;
    }

    private DeviceBuffers.Share share() {
        if (share == null) {
            share = buffers.open(onEvicted);
        }
        return share;
    }
}
