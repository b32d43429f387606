// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.varve.client.OutOfRange;
import io.varve.client.Serde;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.client.internal.position.ReaderCore;
import io.varve.client.internal.position.ReaderPort;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import java.lang.reflect.Proxy;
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
                        .map(cursor -> records.getOrDefault(cursor.partition, List.of())
                                .size()))
                .containsExactly(14, 2, 0, 14);
        cursors.forEach(PartitionCursor::reset);
    }

    static PartitionCursor cursor(int partition, int records) {
        var port = (ReaderPort) Proxy.newProxyInstance(
                ReaderPort.class.getClassLoader(),
                new Class<?>[] {ReaderPort.class},
                (proxy, method, arguments) -> null);
        var core = new ReaderCore(new ReaderCore.Settings("", Start.NONE, OutOfRange.FAIL), port);
        PartitionCursor cursor =
                new PartitionCursor(core.assign(TopicPartition.of("t", partition), null), new ConsumerCounts());
        cursor.position.seek(Start.offset(0));
        if (records > 0) {
            BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 4096);
            for (int i = 0; i < records; i++) {
                builder.tryAppend(1, new byte[1], new byte[1], List.of());
            }
            ByteBuffer batch = builder.build();
            BatchHeader.assign(batch, 0, 0, 1);
            cursor.prefetch.add(Unpooled.wrappedBuffer(batch));
        }
        return cursor;
    }
}
