// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import io.varve.mqttcoordinator.link.MqttLimits;
import io.varve.mqttcoordinator.link.Responder;
import io.varve.proto.MqttFilters;
import io.varve.proto.coordinator.v1.LoggedMessage;
import io.varve.proto.internal.v1.LinkResponse;
import io.varve.proto.internal.v1.ReserveRetained;
import io.varve.record.Sizes;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** M11: counts a shard's retained messages against the node's limits, including those that are admitted and not appended yet. */
final class RetainedQuota {
    /** This is longer than a publish is retried. */
    private static final long RESERVATION_MILLIS = 40_000;

    /** The values of known names may exceed the limit on bytes by this fraction, so that a full node still updates them. */
    private static final int OVERDRAFT_DIVISOR = 16;

    private record Reservation(int messageBytes, int addedBytes, int addedNames, long deadlineMillis) {}

    long bytes;
    int names;

    private final Shard shard;
    private final Map<String, Reservation> reservations = new LinkedHashMap<>(); // in the order of their deadlines

    RetainedQuota(Shard shard) {
        this.shard = shard;
    }

    void replaced(@Nullable LoggedMessage before, @Nullable LoggedMessage after) {
        bytes += sizeOf(after) - sizeOf(before);
        names += (after == null ? 0 : 1) - (before == null ? 0 : 1);
    }

    /** A refusal leaves an earlier reservation of the name in place. */
    void reserve(ReserveRetained request, Responder responder) {
        String name = request.getName();
        Reservation earlier = release(name);
        int wantedBytes = Math.max(request.getBytes(), earlier == null ? 0 : earlier.messageBytes());
        String limit = exceededLimit(name, wantedBytes, earlier);
        if (limit == null) {
            hold(name, wantedBytes);
            responder.ok(LinkResponse.newBuilder());
            return;
        }
        if (earlier != null) {
            hold(name, earlier.messageBytes());
        }
        responder.refuse(limit);
    }

    /** Uses up the name's reservation. Returns the limit that the message would exceed, or null if it may be retained. */
    @Nullable
    String admit(LoggedMessage logged) {
        String name = logged.getMessage().getTopic();
        Reservation reserved = release(name);
        // A write that the log refuses would make the shard load again without end. Only nodes with different settings
        // get here.
        int storableBytes = shard.cores.view().recordBytes() + 2 * MqttFilters.BYTES_MAX;
        return logged.getSerializedSize() > storableBytes
                ? describe("the " + Sizes.exact(storableBytes) + " that its max.batch.bytes allows for one message")
                : exceededLimit(name, sizeOf(logged), reserved);
    }

    void tick() {
        while (!reservations.isEmpty()) {
            Map.Entry<String, Reservation> oldest =
                    reservations.entrySet().iterator().next();
            if (oldest.getValue().deadlineMillis() > shard.cores.steadyMillis()) {
                return;
            }
            release(oldest.getKey());
        }
    }

    private @Nullable String exceededLimit(String name, int messageBytes, @Nullable Reservation reserved) {
        LoggedMessage stored = shard.retained.byName().get(name);
        int addedBytes = messageBytes - sizeOf(stored);
        if (addedBytes <= 0 || (reserved != null && messageBytes <= reserved.messageBytes())) {
            return null;
        }
        MqttLimits limits = shard.cores.limits();
        if (stored == null && shard.host.nodeSum(NodeQuantity.RETAINED_NAMES) >= limits.retainedMessages()) {
            return describe("mqtt.max.retained.messages, which is " + limits.retainedMessages());
        }
        long bytesMax = limits.retainedBytes() + (stored == null ? 0 : limits.retainedBytes() / OVERDRAFT_DIVISOR);
        if (shard.host.nodeSum(NodeQuantity.RETAINED_BYTES) + addedBytes > bytesMax) {
            return describe("mqtt.max.retained.bytes, which is " + Sizes.exact(limits.retainedBytes()));
        }
        return stored != null || shard.admit(HeapSizes.RETAINED_BYTES + messageBytes)
                ? null
                : describe("its state memory, which follows VARVE_MEMORY");
    }

    private String describe(String limit) {
        return "the retained messages of node " + shard.cores.peers().nodeId() + " would exceed " + limit;
    }

    private void hold(String name, int messageBytes) {
        LoggedMessage stored = shard.retained.byName().get(name);
        Reservation reservation = new Reservation(
                messageBytes,
                Math.max(0, messageBytes - sizeOf(stored)),
                stored == null ? 1 : 0,
                shard.cores.steadyMillis() + RESERVATION_MILLIS);
        reservations.put(name, reservation);
        bytes += reservation.addedBytes();
        names += reservation.addedNames();
    }

    private @Nullable Reservation release(String name) {
        Reservation reservation = reservations.remove(name);
        if (reservation != null) {
            bytes -= reservation.addedBytes();
            names -= reservation.addedNames();
        }
        return reservation;
    }

    private static int sizeOf(@Nullable LoggedMessage message) {
        return message == null ? 0 : HeapSizes.ofRetained(message.getMessage());
    }
}
