// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

class RecordDecoderTest {
    @Test
    void shouldShareAPollAmongThePartitionsThatHaveRecords() {
        List<PartitionCursor> cursors = List.of(cursor(0, 100), cursor(1, 2), cursor(2, 0), cursor(3, 100));
        var decoder = new RecordDecoder<>(Serde.bytes(), Serde.bytes(), new ConsumerCounts());

        var records = decoder.take(cursors, 30, true);

        assertThat(cursors.stream()
                        .map(cursor -> records.records(cursor.partition).size()))
                .containsExactly(14, 2, 0, 14);
        cursors.forEach(PartitionCursor::drop);
    }

    private static PartitionCursor cursor(int partition, int records) {
        PartitionCursor cursor = new PartitionCursor(TopicPartition.of("t", partition), Start.EARLIEST, false);
        cursor.resolved(0);
        if (records > 0) {
            BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 4096);
            for (int i = 0; i < records; i++) {
                builder.tryAppend(1, new byte[1], new byte[1], List.of());
            }
            ByteBuffer batch = builder.build();
            BatchHeader.assign(batch, 0, 0, 1);
            cursor.add(Unpooled.wrappedBuffer(batch));
        }
        return cursor;
    }
}
