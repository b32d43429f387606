// SPDX-License-Identifier: Apache-2.0
package io.varve.mqtt.connection;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.varve.broker.mqtt.device.Device;
import io.varve.broker.mqtt.device.DeviceBuffers;
import io.varve.broker.mqtt.device.DeviceObserver;
import io.varve.broker.mqtt.device.Devices;
import io.varve.mqtt.packet.PacketWriter;
import io.varve.mqttcoordinator.device.FromDevice;
import io.varve.mqttcoordinator.device.ToDevice;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * What waits for the socket of an accepted connection. Deliveries are encoded only as fast as the socket takes them, and large payloads in pieces,
 * so a slow subscriber holds references instead of copies. Answers overtake waiting deliveries.
 */
final class Outbox {
    /** The packet id of a QoS 0 delivery that does not come from the cores, and so earns no credit. */
    static final int LOCAL = -1;

    private static final int PIECE_BYTES = 32 << 10;
    private static final int SCARCE_PIECE_BYTES = 1 << 10;
    private static final int ANSWER_BYTES_MAX = 4 << 10;

    /** Credit for QoS 0 is returned in steps, which must be well below the cores' window. */
    private static final int CREDIT_BYTES = 16 << 10;

    private final Turns turns;
    private final Devices devices;
    private final Device device;
    private final PacketWriter writer;
    private final OpenDeliveries open;
    private final Runnable onEvicted;
    private @Nullable ByteBuf buffer;
    private @Nullable Deque<ToDevice.Deliver> waiting;
    private DeviceBuffers.@Nullable Share share;
    private ByteString unsentPayload = ByteString.EMPTY; // of the first waiting delivery; it precedes the buffer
    private int blockedBytes; // of the write that the socket has not finished
    private int lastWriteBytes = 64;
    private int creditBytes;
    private int consumedBytes;
    private long throttledUntilNanos;
    private long writeNanos;

    Outbox(Turns turns, Devices devices, Device device, PacketWriter writer, OpenDeliveries open, Runnable onEvicted) {
        this.turns = turns;
        this.devices = devices;
        this.device = device;
        this.writer = writer;
        this.open = open;
        this.onEvicted = onEvicted;
    }

    /** Returns the buffer to which the next packet is appended. */
    ByteBuf buffer() {
        if (buffer == null) {
            buffer = turns.wire.allocator().buffer(blockedBytes > 0 ? 64 : Math.min(lastWriteBytes, pieceBytes()));
        }
        return buffer;
    }

    /** Whether the client has left so many answers unread that its further requests have to wait (M11). */
    boolean isFull() {
        return blockedBytes > 0 && buffer != null && buffer.readableBytes() >= ANSWER_BYTES_MAX;
    }

    boolean isBlocked() {
        return blockedBytes > 0;
    }

    int waitingCount() {
        return waiting == null ? 0 : waiting.size();
    }

    void deliver(ToDevice.Deliver delivery) {
        if (waiting == null && blockedBytes == 0 && !isThrottled() && isSmall(delivery)) {
            encode(delivery, true);
            return;
        }
        if (waiting == null) {
            waiting = new ArrayDeque<>();
        }
        waiting.add(delivery);
        share().add(delivery.message());
    }

    void written() {
        blockedBytes = 0;
    }

    /** Sends what the socket takes, and returns whether the client has stalled. */
    boolean flush() {
        while (waiting != null && blockedBytes == 0 && (!unsentPayload.isEmpty() || !isThrottled())) {
            if (unsentPayload.isEmpty()) {
                encode(waiting.element(), isSmall(waiting.element()));
            } else {
                int bytes = Math.min(unsentPayload.size(), pieceBytes());
                write(turns.wire
                        .allocator()
                        .buffer(bytes)
                        .writeBytes(unsentPayload.substring(0, bytes).asReadOnlyByteBuffer()));
                unsentPayload = unsentPayload.substring(bytes);
            }
            if (unsentPayload.isEmpty()) {
                waiting.remove();
                share().removeOldest();
                waiting = waiting.isEmpty() ? null : waiting;
            }
        }
        if (blockedBytes == 0) {
            writeBuffer();
        }
        if (creditBytes >= CREDIT_BYTES) {
            device.send(new FromDevice.Written(creditBytes));
            creditBytes = 0;
        }
        if (blockedBytes == 0 && waiting == null) {
            closeShare();
            return false;
        }
        share().update(blockedBytes + (buffer == null ? 0L : buffer.capacity()), writeNanos == turns.nanos);
        return blockedBytes > 0 && turns.stalled(writeNanos, devices.output());
    }

    /** Sends the last answers, unless they would land inside a payload, and forgets the waiting deliveries. */
    void close() {
        if (unsentPayload.isEmpty()) {
            writeBuffer();
        } else if (buffer != null) {
            buffer.release();
            buffer = null;
        }
        waiting = null;
        closeShare();
    }

    private void encode(ToDevice.Deliver delivery, boolean whole) {
        if (delivery.packetId() == 0) {
            creditBytes += delivery.bytes();
        }
        if (!device.mayReceive(delivery.message().getTopic())) {
            open.skipped(delivery);
            return;
        }
        ByteBuf out = buffer();
        int start = out.writerIndex();
        DeviceObserver.Drop drop = writer.publish(out, delivery, whole, turns.wallMillis);
        if (drop != null) {
            devices.observer().dropped(drop);
            open.skipped(delivery);
            return;
        }
        open.sent(delivery);
        devices.observer().delivered(delivery.qos());
        if (!whole) {
            unsentPayload = delivery.message().getPayload();
        }
        int bytes = out.writerIndex() - start + unsentPayload.size();
        consumedBytes += bytes;
        device.delivered(bytes);
        if (!whole || out.readableBytes() >= pieceBytes()) {
            writeBuffer();
        }
    }

    private void writeBuffer() {
        ByteBuf full = buffer;
        buffer = null;
        if (full != null && full.isReadable()) {
            lastWriteBytes = Math.max(64, full.readableBytes());
            write(full);
        } else if (full != null) {
            full.release();
        }
        if (consumedBytes > 0) {
            chargeQuota();
        }
    }

    private void write(ByteBuf bytes) {
        int capacity = bytes.capacity();
        writeNanos = turns.nanos;
        blockedBytes = turns.wire.write(bytes) ? 0 : capacity;
    }

    private boolean isThrottled() {
        if (throttledUntilNanos != 0 && throttledUntilNanos <= turns.nanos) {
            chargeQuota(); // A large debt takes several waits.
        }
        return !turns.reached(throttledUntilNanos);
    }

    private void chargeQuota() {
        int millis = device.consumed(consumedBytes);
        consumedBytes = 0;
        throttledUntilNanos = millis == 0 ? 0 : turns.nanos + TimeUnit.MILLISECONDS.toNanos(millis);
    }

    private boolean isSmall(ToDevice.Deliver delivery) {
        return delivery.message().getPayload().size() <= pieceBytes();
    }

    private int pieceBytes() {
        return devices.output().isScarce() ? SCARCE_PIECE_BYTES : PIECE_BYTES;
    }

    private DeviceBuffers.Share share() {
        if (share == null) {
            share = devices.output().open(onEvicted);
        }
        return share;
    }

    private void closeShare() {
        if (share != null) {
            share.close();
            share = null;
        }
    }
}
