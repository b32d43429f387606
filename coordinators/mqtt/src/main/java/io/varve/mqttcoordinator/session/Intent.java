// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import static java.util.Objects.requireNonNull;

import io.varve.mqttcoordinator.route.DataPartition;
import io.varve.proto.coordinator.v1.StoredIntent;
import org.jspecify.annotations.Nullable;

/** The intention to append a QoS 2 message or a will exactly once (M8). */
final class Intent {
    final String id;

    /** The partition and a lower bound of the record's offset; null until the lane knows one. */
    @Nullable
    Ref from;

    /** The partition of the first attempt, which a repeated PUBLISH must use even if the topic has grown since; null before it. */
    @Nullable
    DataPartition partition;

    boolean committed;
    boolean appended;

    /** Whether the record may be in the log, so that it has to be searched for before it is appended. */
    boolean uncertain;

    /** The reason code with which the message was refused, or 0. A repeat that is already queued gets the same answer. */
    int refusal;

    Intent(String id) {
        this.id = id;
    }

    static Intent of(StoredIntent stored) {
        Intent intent = new Intent(stored.getId());
        intent.from = Ref.of(stored.getFrom());
        intent.partition = intent.from.partition();
        intent.committed = true;
        intent.appended = stored.getAppended();
        intent.uncertain = true;
        return intent;
    }

    StoredIntent encode(int packetId) {
        return StoredIntent.newBuilder()
                .setPacketId(packetId)
                .setId(id)
                .setFrom(requireNonNull(from).position())
                .setAppended(appended)
                .build();
    }
}
