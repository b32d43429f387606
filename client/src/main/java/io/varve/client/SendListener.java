// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A {@link SendCallback} for which the producer allocates no {@link RecordMetadata}. One of its two methods is called for each record. */
public interface SendListener extends SendCallback {
    /** Called when the record is acknowledged, with the fields of its {@link RecordMetadata}. */
    void onAcknowledged(String topic, int partition, long offset, long timestampMs);

    /** Called when the send has failed. */
    void onFailed(VarveException error);

    /** Calls one of the other methods. Do not override it, because the producer may bypass it. */
    @Override
    default void onCompletion(@Nullable RecordMetadata metadata, @Nullable VarveException error) {
        if (metadata != null) {
            onAcknowledged(metadata.topic(), metadata.partition(), metadata.offset(), metadata.timestampMs());
        } else {
            onFailed(Objects.requireNonNull(error));
        }
    }
}
