// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

class PartitionCursorTest {
    @Test
    void shouldMovePastLeftOutBatchesOnlyAfterTheRecordsBeforeThem() {
        PartitionCursor cursor = new PartitionCursor(TopicPartition.of("t", 0), Start.EARLIEST, false);
        cursor.resolved(0);
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 1024);
        builder.tryAppend(1, new byte[1], new byte[1], List.of());
        ByteBuffer batch = builder.build();
        BatchHeader.assign(batch, 0, 0, 3);
        cursor.add(Unpooled.wrappedBuffer(batch));

        cursor.skipTo(9);
        assertThat(cursor.position).isZero();
        cursor.removeHead();
        assertThat(cursor.position).isEqualTo(9);
        // With epoch 3, a new leader would report truncation if a later epoch wrote the batches that were left out.
        assertThat(cursor.lastFetchedEpoch).isZero();

        cursor.skipTo(12);
        assertThat(cursor.position).isEqualTo(12);
    }
}
