// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.core;

import com.google.protobuf.ByteString;
import io.varve.loop.Ages;
import io.varve.proto.tiering.v1.Manifest;
import io.varve.proto.tiering.v1.ManifestOrBuilder;
import io.varve.record.BatchHeader;
import io.varve.replication.Partition;
import io.varve.replication.producer.ProducerStates;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Maintains the producer state in a manifest, so that a reset to the remote end still recognizes retries (O5). */
final class StoredProducers {
    /** Enough for 1,000 producers. Beyond it, those that wrote least recently count as evicted (P57). */
    static final int BYTES_MAX = 112 << 10;

    private StoredProducers() {}

    /** Returns null if the manifest's producers are unknown or unreadable. */
    static @Nullable ProducerStates of(ManifestOrBuilder manifest) {
        try {
            return manifest.getProducers().isEmpty()
                    ? null
                    : ProducerStates.decode(manifest.getProducers().asReadOnlyByteBuffer());
        } catch (IllegalArgumentException unreadable) {
            return null;
        }
    }

    /** Fixes the state with which a log restarts at the remote end. It is empty if unknown, and only a mirror can still get markers (O20). */
    static ByteBuffer forReset(Manifest.Builder manifest, boolean isMirror) {
        ProducerStates states = Objects.requireNonNullElseGet(of(manifest), ProducerStates::new);
        if (!isMirror) {
            states.forgetOpenTransactions();
        }
        ByteBuffer encoded = states.encode();
        manifest.setProducers(ByteString.copyFrom(encoded.duplicate()));
        return encoded;
    }

    /** Applies the next uploaded batches, which end at {@code endOffset}. An unknown state stays unknown. */
    static void replay(Manifest.Builder manifest, ByteBuffer batches, long endOffset, Ages ages) {
        ProducerStates states = of(manifest);
        if (states == null) {
            manifest.clearProducers();
            return;
        }
        for (int at = 0; at < batches.limit(); at += BatchHeader.sizeInBytes(batches, at)) {
            states.replay(batches, at, ages.nowMillis());
        }
        states.expire(ages.cutoff(2 * Partition.PRODUCER_EXPIRY.toMillis())); // P41: as on a follower
        manifest.setProducers(ByteString.copyFrom(states.encodeForReset(endOffset, BYTES_MAX)));
    }
}
