// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.varve.record.BatchHeader;
import io.varve.record.FaultyBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class FaultyBatchesTest extends LogFixture {
    @ParameterizedTest
    @EnumSource
    void shouldCompactAroundAFaultyBatchWhoseKeysReplaceNothing(FaultyBatch fault) throws Exception {
        List<ByteBuffer> before = store(FaultyBatch.valid("old"), FaultyBatch.valid("new"), fault.bytes());

        assertThat(compact().records().removed()).isEqualTo(1);

        assertThat(batches()).endsWith(before.get(1), before.get(2));
    }

    @ParameterizedTest
    @EnumSource
    void shouldKeepTheBytesOfAFaultyBatchWhoseKeysAreWrittenAgain(FaultyBatch fault) throws Exception {
        List<ByteBuffer> before = store(fault.bytes(), FaultyBatch.valid("new"));

        assertThat(compact().records().removed()).isZero();

        assertThat(batches()).isEqualTo(before);
    }

    @ParameterizedTest
    @EnumSource
    void shouldRecoverAFaultyBatchAndFindItByTime(FaultyBatch fault) throws Exception {
        List<ByteBuffer> before = store(FaultyBatch.valid("old"), fault.bytes(), FaultyBatch.valid("new"));

        files.crash();
        open();

        assertThat(log.damage()).isEmpty();
        assertThat(batches()).isEqualTo(before);
        assertThat(log.offsetForTimestamp(FaultyBatch.TIMESTAMP, 5))
                .map(TimestampOffset::offset)
                .contains(1L);
    }

    private List<ByteBuffer> store(ByteBuffer... batches) throws LogException {
        create(LogSettings.DEFAULT.withCompaction(new CompactionSettings(true, 0, 0, Long.MAX_VALUE, 1000)));
        for (ByteBuffer batch : batches) {
            assertThat(log.stage(Batches.at(log.stagedEndOffset(), 1, Batches.chunk(batch))))
                    .isTrue();
        }
        return batches();
    }

    private CompactionReport compact() throws Exception {
        log.roll().join();
        CompactionReport report =
                Keyed.compact(log, 10_000, log.writtenEndOffset(), 1 << 20).orElseThrow();
        assertThat(report.compactedTo()).isEqualTo(log.writtenEndOffset());
        return report;
    }

    private List<ByteBuffer> batches() throws LogException {
        List<ByteBuffer> batches = new ArrayList<>();
        for (long offset = 0; offset < log.stagedEndOffset(); ) {
            ByteBuf read = log.read(offset, 1, Long.MAX_VALUE, Batches.MEMORY);
            ByteBuffer batch = ByteBuffer.wrap(ByteBufUtil.getBytes(read));
            read.release();
            batches.add(batch);
            offset = BatchHeader.nextOffset(batch, 0);
        }
        return batches;
    }
}
