// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class BatchSlicerTest {
    private static final int LIMIT = 4 << 20;
    private static final long BASE = 1_000;

    @ParameterizedTest
    @EnumSource(BatchCodec.class)
    void shouldGiveKafkaAndVarveExactlyTheRecordsOfTheRanges(BatchCodec codec) {
        for (int seed = 0; seed < 40; seed++) {
            Random random = new Random(seed);
            ByteBuffer batch = stored(codec, random, 1 + random.nextInt(40));
            if (random.nextBoolean()) {
                ByteBuffer thin = BatchFilter.thin(batch, 0, LIMIT, record -> random.nextBoolean());
                batch = thin == null ? batch : thin;
            }
            if (random.nextBoolean()) {
                BatchHeader.assignLogAppendTime(batch, 0, 1_234_567);
            }
            TreeMap<Long, SampleRecord> all = readByVarve(batch);
            BatchSlicer slicer = BatchSlicer.of(
                    ByteBuffer.allocateDirect(5 + batch.limit()).put(5, batch, 0, batch.limit()), 5, LIMIT);

            for (int round = 0; round < 3; round++) {
                long[] ranges = ranges(random);
                Map<Long, SampleRecord> expected = new TreeMap<>();
                for (int i = 0; i < ranges.length; i += 2) {
                    expected.putAll(all.subMap(ranges[i], true, ranges[i + 1], true));
                }
                ByteBuffer slice = slicer.slice(ranges);

                assertThat(slice.remaining()).isEqualTo(slicer.sizeBytes(ranges));
                assertThat(BatchHeader.codec(slice, 0)).isEqualTo(BatchCodec.NONE);
                assertThat(BatchHeader.nextOffset(slice, 0)).isEqualTo(BatchHeader.nextOffset(batch, 0));
                assertThat(readByVarve(slice)).as("seed %d", seed).isEqualTo(expected);
                assertThat(readByKafka(slice)).as("seed %d", seed).isEqualTo(expected);
            }
        }
    }

    @Test
    void shouldReproduceAnUncompressedBatchFromAllOffsets() {
        ByteBuffer batch = stored(BatchCodec.NONE, new Random(1), 20);

        assertThat(BatchSlicer.of(batch, 0, LIMIT).slice(Long.MIN_VALUE, Long.MAX_VALUE))
                .isEqualTo(batch);
    }

    @Test
    void shouldAllocateOnlyTheSliceAndReportWhatItKeeps() {
        BatchSlicer compressed = BatchSlicer.of(stored(BatchCodec.LZ4, new Random(2), 1_000), 0, LIMIT);
        BatchSlicer plain = BatchSlicer.of(stored(BatchCodec.NONE, new Random(2), 1_000), 0, LIMIT);
        compressed.slice(BASE, BASE);

        long before = Allocations.ofThisThread();
        ByteBuffer slice = compressed.slice(BASE + 500, BASE + 500);

        assertThat(Allocations.ofThisThread() - before).isLessThan(slice.limit() + 512);
        assertThat(plain.heapBytes()).isBetween(8_000L, 8_200L);
        assertThat(compressed.heapBytes()).isGreaterThan(plain.sizeBytes(0, Long.MAX_VALUE));
    }

    @Test
    void shouldRefuseRangesThatOverlapAndBatchesThatAreTooLarge() {
        ByteBuffer batch = stored(BatchCodec.LZ4, new Random(3), 50);
        BatchSlicer slicer = BatchSlicer.of(batch, 0, LIMIT);

        for (long[] ranges : new long[][] {{BASE}, {BASE + 1, BASE}, {BASE, BASE + 2, BASE + 2, BASE + 3}}) {
            assertThatThrownBy(() -> slicer.slice(ranges)).isInstanceOf(IllegalArgumentException.class);
        }
        assertThatThrownBy(() -> BatchSlicer.of(batch, 0, 1_000)).isInstanceOf(InvalidBatchException.class);
    }

    private static ByteBuffer stored(BatchCodec codec, Random random, int count) {
        ByteBuffer batch = SampleRecord.batch(codec, SampleRecord.list(random, count));
        BatchHeader.setProducer(batch, 0, 42, (short) 3, 17);
        BatchHeader.assign(batch, 0, BASE, 7);
        return batch;
    }

    /** Ranges that may begin before the batch and end after it. */
    private static long[] ranges(Random random) {
        List<Long> bounds = new ArrayList<>();
        for (long first = BASE - 5 + random.nextInt(20); first < BASE + 45; first += 1 + random.nextInt(15)) {
            bounds.add(first);
            first += random.nextInt(8);
            bounds.add(first);
        }
        return bounds.stream().mapToLong(Long::longValue).toArray();
    }

    private static TreeMap<Long, SampleRecord> readByVarve(ByteBuffer batch) {
        TreeMap<Long, SampleRecord> records = new TreeMap<>();
        BatchReader.of(batch.duplicate(), LIMIT).forEachRemaining(r -> records.put(r.offset(), SampleRecord.of(r)));
        return records;
    }

    private static Map<Long, SampleRecord> readByKafka(ByteBuffer bytes) {
        Map<Long, SampleRecord> records = new TreeMap<>();
        for (MutableRecordBatch batch : MemoryRecords.readableRecords(bytes).batches()) {
            batch.ensureValid();
            batch.forEach(record -> records.put(record.offset(), SampleRecord.of(record)));
        }
        return records;
    }
}
