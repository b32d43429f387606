// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.record.BatchBuilder;
import io.varve.record.BatchCheck;
import io.varve.record.BatchCodec;
import io.varve.record.ExpandingBatch;
import io.varve.record.RecordCheck;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A leader accepts only what queues, compaction and the other readers can read. */
@Tag("slow")
class ReadableBatchesTest {
    private static final int MIB = 1 << 20;

    @Test
    void shouldRefuseABatchThatCompactionCouldNotRead() {
        assertThatThrownBy(() -> check(ExpandingBatch.bytes(), 8 * MIB))
                .hasMessageContaining("exceed 64 MiB once decompressed");
    }

    @Test
    void shouldAcceptARecordAbove16MibOnlyIfItsTopicWouldWithoutCompression() {
        ByteBuffer batch = batch(1, 20 * MIB);

        assertThatThrownBy(() -> check(batch, MIB)).hasMessageContaining("the limit is 16 MiB");
        check(batch, 21 * MIB);
        check(batch(20, MIB), MIB);
    }

    @Test
    void shouldApplyTheTopicsLimitOnlyToTheRecordsOfCompressedBatches() {
        var validation = new RecordValidation(false, false, 512);
        ByteBuffer large = batch(1, 4096);

        assertThat(validation.passesQuickly(large, 1, false, null)).isFalse();
        for (boolean keepsRecords : List.of(false, true)) {
            assertThatThrownBy(() -> validation.check(large, 1, false, null, keepsRecords, MIB, "t-0"))
                    .hasMessageContaining("once decompressed, but the limit is 512");
        }
        assertThat(validation.passesQuickly(batch(100, 64), 1, false, null)).isTrue();
        assertThat(validation.passesQuickly(RecordCheck.uncompressed(large, MIB), 1, false, null))
                .isTrue();
    }

    @Test
    void shouldRefuseMoreRecordsThanAQueueTracks() {
        ByteBuffer batch = batch(BatchCheck.READABLE_RECORDS + 1, 0);

        assertThat(BatchCheck.checkProduced(batch, 0, batch.limit(), 8 * MIB).detail())
                .contains("1048577 records, but the limit is 1048576");
    }

    private static void check(ByteBuffer batch, int maxBatchBytes) {
        RecordValidation.STRUCTURE.check(batch, 1, false, null, false, maxBatchBytes, "t-0");
    }

    private static ByteBuffer batch(int records, int valueBytes) {
        BatchBuilder builder = new BatchBuilder(BatchCodec.GZIP, Integer.MAX_VALUE, MIB);
        byte[] value = new byte[valueBytes];
        for (int i = 0; i < records; i++) {
            builder.tryAppend(1, null, value, List.of());
        }
        return builder.build();
    }
}
