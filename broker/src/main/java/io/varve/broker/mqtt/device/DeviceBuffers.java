// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mqtt.device;

import io.varve.broker.data.DataLimits;
import io.varve.broker.data.MemoryBudget;
import io.varve.broker.security.Caller;
import io.varve.proto.v1.MqttMessage;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Bounds what all MQTT connections hold in one direction: unparsed input, or deliveries that no socket has taken (M11). Clients decide how long
 * these bytes stay, so they get at most half of a node's budget. Beyond it, the connection that has made no progress for the longest time is
 * evicted. <i>Thread-safe.</i>
 */
public final class DeviceBuffers {
    private static final int QUEUE_ENTRY_BYTES = 64;

    /** Packets up to this size have room that larger ones cannot reserve. */
    private static final int ORDINARY_PACKET_BYTES = 64 << 10;

    private final MemoryBudget.Account account;
    private final DataLimits limits;
    private final long chargedBytesMax;
    private final long limitBytes;
    private final Set<Share> shares = new LinkedHashSet<>(); // in the order of their last progress
    private final IdentityHashMap<MqttMessage, Integer> holders = new IdentityHashMap<>();
    private long reservedBytes;
    private volatile long usedBytes; // volatile: written under the lock, read without it

    DeviceBuffers(MemoryBudget budget, DataLimits limits, int packetBytes) {
        this.account = budget.open(() -> Caller.cluster().during("", "MQTT buffers", Duration.ZERO), () -> {});
        this.limits = limits;
        this.chargedBytesMax = budget.limitBytes() / 2;
        this.limitBytes = Math.max(chargedBytesMax, 4L * packetBytes);
    }

    /** Whether connections should read and write in small pieces. */
    public boolean isScarce() {
        return usedBytes > limitBytes / 4;
    }

    /** Returns how long a connection may hold bytes without progress. */
    public Duration stallTimeout() {
        return isScarce() ? limits.contendedStallTimeout() : limits.stallTimeout();
    }

    /** @param onEvicted runs under the lock, on any thread, and must only enqueue the end of the connection */
    public synchronized Share open(Runnable onEvicted) {
        Share share = new Share(onEvicted);
        shares.add(share);
        return share;
    }

    private void change(long bytes) {
        long charge = Math.min(usedBytes + bytes, chargedBytesMax) - Math.min(usedBytes, chargedBytesMax);
        usedBytes += bytes;
        if (charge > 0) {
            account.charge(charge);
        } else if (charge < 0) {
            account.release(-charge);
        }
        while (bytes > 0 && usedBytes > limitBytes && shares.size() > 1) {
            Share slowest = shares.iterator().next();
            slowest.close();
            slowest.onEvicted.run();
        }
    }

    /** What one connection holds. It ignores all calls once it is closed or evicted. */
    public final class Share {
        private final Runnable onEvicted;
        private final Deque<MqttMessage> messages = new ArrayDeque<>(0);
        private long bufferBytes;
        private long reservation;
        private boolean closed;

        private Share(Runnable onEvicted) {
            this.onEvicted = onEvicted;
        }

        /** Sets the size of the connection's own buffers. */
        public void update(long bytes, boolean progressed) {
            synchronized (DeviceBuffers.this) {
                if (closed) {
                    return;
                }
                if (progressed) {
                    shares.remove(this);
                    shares.add(this);
                }
                long before = bufferBytes;
                bufferBytes = bytes;
                change(bytes - before);
            }
        }

        /** Replaces the room that is reserved to finish one packet, if there is enough. Under pressure, large packets thus take turns. */
        public boolean reserve(int bytes) {
            synchronized (DeviceBuffers.this) {
                long room = limitBytes / 4 + (bytes <= ORDINARY_PACKET_BYTES ? limitBytes / 8 : 0);
                if (closed || reservedBytes - reservation + bytes > room) {
                    return false;
                }
                reservedBytes += bytes - reservation;
                reservation = bytes;
                return true;
            }
        }

        /** Counts a queued message. One that fans out is a single object, and counts once for all connections. */
        public void add(MqttMessage message) {
            synchronized (DeviceBuffers.this) {
                if (!closed) {
                    messages.add(message);
                    change(QUEUE_ENTRY_BYTES
                            + (holders.merge(message, 1, Integer::sum) == 1 ? Device.heapBytes(message) : 0));
                }
            }
        }

        public void removeOldest() {
            synchronized (DeviceBuffers.this) {
                MqttMessage message = messages.poll();
                if (message != null) {
                    boolean last =
                            holders.computeIfPresent(message, (same, count) -> count == 1 ? null : count - 1) == null;
                    change(-QUEUE_ENTRY_BYTES - (last ? Device.heapBytes(message) : 0));
                }
            }
        }

        public void close() {
            synchronized (DeviceBuffers.this) {
                while (!messages.isEmpty()) {
                    removeOldest();
                }
                reserve(0);
                update(0, false);
                closed = true;
                shares.remove(this);
            }
        }
    }
}
