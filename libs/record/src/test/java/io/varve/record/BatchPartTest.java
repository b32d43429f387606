// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class BatchPartTest {
    /** It holds a block of every codec, and the window of a small zstd frame. */
    private static final int LIMIT = 2 << 20;

    private static final long BASE_OFFSET = 1_000;

    @ParameterizedTest
    @EnumSource
    void shouldReadInPartsWhatOneLargeBufferWouldHold(BatchCodec codec) {
        ByteBuffer whole = batch(codec, new Random(1).ints(60, 0, 200_000).toArray());
        ByteBuffer thin = Objects.requireNonNull(BatchFilter.thin(whole, 0, 64 << 20, one -> one.offset() % 4 != 3));
        ByteBuffer direct = ByteBuffer.allocateDirect(9 + thin.limit()).put(9, thin, 0, thin.limit());

        for (ByteBuffer run : List.of(whole, thin.asReadOnlyBuffer(), direct.position(9))) {
            BatchReader parts = BatchReader.inParts(run, LIMIT, 0);

            assertThat(all(parts).equals(all(BatchReader.of(run, 64 << 20)))).isTrue();
            assertThat(parts.nextOffset()).isEqualTo(BASE_OFFSET + 60);
        }
    }

    @Test
    void shouldHoldNoMoreThanTheLimit() {
        ByteBuffer batch = batch(BatchCodec.LZ4, 900_000, 900_000, 900_000, LIMIT, 5);
        List<String> parts = new ArrayList<>();

        BatchPart.read(batch, 0, 0, LIMIT, part -> {
            assertThat(part.keys().memory().capacity()).isLessThanOrEqualTo(LIMIT);
            return parts.add(part.count() + " to " + part.endOffset() + (part.isTooLarge() ? ", too large" : ""));
        });

        assertThat(parts).containsExactly("2 to 1002", "1 to 1003", "0 to 1004, too large", "1 to 1005");
    }

    @Test
    void shouldFailOnlyAtARecordThatExceedsTheLimit() {
        ByteBuffer batch = batch(BatchCodec.LZ4, 5, LIMIT, 5);
        BatchReader reader = BatchReader.inParts(batch, LIMIT, 0);

        assertThat(reader.next().offset()).isEqualTo(BASE_OFFSET);
        assertThatThrownBy(reader::hasNext).hasMessageContaining("exceed 2 MiB");
        assertThat(all(BatchReader.inParts(batch, LIMIT, BASE_OFFSET + 2))).hasSize(1);
    }

    @Test
    void shouldEndAtTheBatchsEndIfCompactionRemovedTheRemainingRecords() {
        ByteBuffer whole = batch(BatchCodec.LZ4, 1_500_000, 1_500_000, 5);
        ByteBuffer thin = BatchFilter.thin(whole, 0, 64 << 20, one -> one.offset() < BASE_OFFSET + 2);
        BatchReader reader = BatchReader.inParts(Objects.requireNonNull(thin), LIMIT, BASE_OFFSET + 2);

        assertThat(reader.hasNext()).isFalse();
        assertThat(reader.nextOffset()).isEqualTo(BASE_OFFSET + 3);
    }

    @Test
    void shouldReadAStoredBatchAbove64Mib() {
        ByteBuffer batch = ExpandingBatch.bytes();
        RecordCheck.check(batch, true, BatchTimes.DECOMPRESSED_BYTES_MAX, BatchCheck.expandedBytesMax(batch.limit()));

        assertThat(BatchPart.of(batch, 0, ExpandingBatch.RECORDS - 1, LIMIT).count())
                .isOne();
    }

    @Test
    void shouldStopWhereALeaderWouldHaveRefusedTheBatch() {
        ByteBuffer batch = batch(
                BatchCodec.ZSTD, IntStream.generate(() -> 1 << 20).limit(65).toArray());

        assertThatThrownBy(() -> BatchPart.read(batch, 0, 0, LIMIT, part -> true))
                .hasMessageContaining("exceed 64 MiB");
    }

    @Test
    void shouldThrowNothingElseForDamagedRecords() {
        int limit = ByteSink.BLOCK_BYTES;
        ByteBuffer intact =
                batch(BatchCodec.SNAPPY, new Random(2).ints(2_000, 0, 100).toArray());
        int refused = 0;
        for (int seed = 0; seed < 500; seed++) {
            Random random = new Random(seed);
            ByteBuffer batch = ByteBuffer.allocate(intact.limit()).put(0, intact, 0, intact.limit());
            batch.put(random.nextInt(BatchHeader.RECORD_COUNT_AT, batch.limit()), (byte) random.nextInt());
            try {
                BatchPart.read(batch, 0, 0, limit, part -> part.keys().checked().recordCount() >= 0);
            } catch (InvalidBatchException expected) {
                refused++;
            } catch (RuntimeException e) {
                throw new AssertionError("seed " + seed, e);
            }
        }
        assertThat(refused).isGreaterThan(100);
    }

    private static List<LogRecord> all(BatchReader reader) {
        List<LogRecord> records = new ArrayList<>();
        reader.forEachRemaining(records::add);
        return records;
    }

    private static ByteBuffer batch(BatchCodec codec, int... valueBytes) {
        BatchBuilder builder = new BatchBuilder(codec, Integer.MAX_VALUE);
        for (int i = 0; i < valueBytes.length; i++) {
            byte[] value = new byte[valueBytes[i]];
            Arrays.fill(value, (byte) i);
            builder.tryAppend(7 + i, new byte[] {(byte) i}, value, List.of(RecordHeader.of("h", "v" + i)));
        }
        ByteBuffer batch = builder.build();
        BatchHeader.assign(batch, 0, BASE_OFFSET, 1);
        return batch;
    }
}
