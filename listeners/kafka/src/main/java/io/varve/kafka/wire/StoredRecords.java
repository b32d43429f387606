// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.RecordsSend;
import org.jspecify.annotations.Nullable;

/**
 * Batches as they are stored, to be sent without a copy.
 *
 * @param batches owned by the code that writes them into a response
 * @param onProgress receives true when the socket has taken a buffer, and false for a part of one; null if the connection's reads are charged for them
 */
public record StoredRecords(
        List<ByteBuf> batches, int sizeInBytes, @Nullable Consumer<Boolean> onProgress) implements BaseRecords {
    public StoredRecords(List<ByteBuf> batches, int sizeInBytes) {
        this(batches, sizeInBytes, null);
    }

    @Override
    public RecordsSend<? extends BaseRecords> toSend() {
        throw new UnsupportedOperationException("Kafka's own network code is not used here");
    }
}
