// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class ProducedHeaderTest {
    private static final long NOW = 1_700_000_000_000L;
    private static final long HOUR = 3_600_000;

    @ParameterizedTest
    @CsvSource({"-1, -1, 0", "-1, 0, 0", "-1, 0, -1", "-1, 7, 1234", "-2, -1, -1", "-9, -5, -3"})
    void shouldIgnoreEpochAndSequenceWithoutAProducerId(long id, short epoch, int sequence) {
        ByteBuffer sent = batch(BatchCodec.NONE, NOW, NOW);
        BatchHeader.setProducer(sent, 0, id, epoch, sequence);

        assertThat(normalized(sent, false)).isEqualTo(batch(BatchCodec.NONE, NOW, NOW));
    }

    @ParameterizedTest
    @EnumSource(BatchCodec.class)
    void shouldComputeAnImplausibleMaxTimestampFromTheRecords(BatchCodec codec) {
        ByteBuffer right = batch(codec, NOW - 20, NOW - 5, NOW - HOUR);
        BatchHeader.setProducer(right, 0, 12, (short) 1, 34);
        for (long stated : new long[] {-1, 0, Long.MIN_VALUE, NOW - HOUR}) {
            ByteBuffer sent = changed(right, b -> b.putLong(BatchHeader.MAX_TIMESTAMP_AT, stated));

            assertThat(BatchTimes.newestOfStored(sent, 0)).isEqualTo(NOW - 5);
            assertThat(normalized(sent, false)).as("stated %s", stated).isEqualTo(right);
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {NOW - HOUR, NOW * 1000})
    void shouldVerifyAPlausibleMaxTimestampOnlyOnRequest(long stated) {
        ByteBuffer right = batch(BatchCodec.GZIP, NOW - HOUR, NOW, NOW - HOUR);
        ByteBuffer sent = changed(right, b -> b.putLong(BatchHeader.MAX_TIMESTAMP_AT, stated));

        assertThat(normalized(sent, false)).isEqualTo(sent);
        assertThat(normalized(sent, true)).isEqualTo(right);
    }

    @ParameterizedTest
    @ValueSource(ints = {0x08, 0x40, 0x80, 0x4000, 0x8000})
    void shouldClearAttributesThatAreNotTheProducers(int bit) {
        ByteBuffer right = batch(BatchCodec.LZ4, NOW - 1, NOW);
        ByteBuffer sent = changed(
                right, b -> b.putShort(BatchHeader.ATTRIBUTES_AT, (short) (BatchHeader.attributes(b, 0) | bit)));

        assertThat(normalized(sent, false)).isEqualTo(right);
    }

    @Test
    void shouldNotTrustTheMaxTimestampOfABatchThatClaimsLogAppendTime() {
        ByteBuffer sent = batch(BatchCodec.NONE, NOW - 1, NOW);
        BatchHeader.assignLogAppendTime(sent, 0, NOW + 5);

        assertThat(normalized(sent, false)).isEqualTo(batch(BatchCodec.NONE, NOW - 1, NOW));
    }

    @Test
    void shouldAgeRecordsWithoutTimestampsFromTheirArrival() {
        ByteBuffer stored = normalized(batch(BatchCodec.NONE, -1, -1), false);

        assertThat(BatchHeader.maxTimestamp(stored, 0)).isEqualTo(NOW);
        assertThat(SampleRecord.read(stored, 1000))
                .extracting(SampleRecord::timestampMs)
                .containsExactly(-1L, -1L);
    }

    @Test
    void shouldUseTheClockForRecordsTooLargeToDecompress() {
        ByteBuffer value = ByteBuffer.allocate(BatchTimes.DECOMPRESSED_BYTES_MAX);
        ByteBuffer huge =
                SampleRecord.batch(BatchCodec.ZSTD, List.of(new SampleRecord(NOW - HOUR, null, value, List.of())));
        ByteBuffer sent = changed(huge, b -> b.putLong(BatchHeader.MAX_TIMESTAMP_AT, -1));

        assertThat(BatchHeader.maxTimestamp(normalized(sent, false), 0)).isEqualTo(NOW);
        assertThat(normalized(huge, true)).isEqualTo(huge);
        assertThat(BatchTimes.newestOfStored(sent, 0)).isEqualTo(NOW - HOUR);
    }

    @ParameterizedTest
    @EnumSource(BatchCodec.class)
    void shouldReadNoRecordOfABatchWithACurrentHeader(BatchCodec codec) {
        ByteBuffer malformed = changed(batch(codec, NOW, NOW), b -> {
            for (int i = BatchHeader.SIZE_BYTES; i < b.limit(); i++) {
                b.put(i, (byte) 0xff);
            }
        });
        ByteBuffer withoutMax = changed(malformed, b -> b.putLong(BatchHeader.MAX_TIMESTAMP_AT, -1));

        assertThat(normalized(malformed, true)).isEqualTo(malformed);
        assertThatThrownBy(() -> normalized(withoutMax, false)).isInstanceOf(InvalidBatchException.class);
    }

    @Test
    void shouldDecompressOnlyInProportionToTheBytesSent() {
        ByteBuffer value = ByteBuffer.allocate(1 << 20);
        ByteBuffer tiny =
                SampleRecord.batch(BatchCodec.ZSTD, List.of(new SampleRecord(NOW - HOUR, null, value, List.of())));
        ByteBuffer sent = changed(tiny, b -> b.putLong(BatchHeader.MAX_TIMESTAMP_AT, -1));

        assertThat(BatchHeader.maxTimestamp(normalized(sent, false), 0)).isEqualTo(NOW);
        assertThat(BatchTimes.newestOfStored(sent, 0)).isEqualTo(NOW - HOUR);
    }

    @Test
    void shouldNotReadASingleRecordWhoseHeaderIsConsistent() {
        ByteBuffer malformed =
                changed(batch(BatchCodec.GZIP, NOW - HOUR), b -> b.put(BatchHeader.SIZE_BYTES, (byte) 0));

        assertThat(normalized(malformed, true)).isEqualTo(malformed);
    }

    @Test
    void shouldAllocateNothingPerRecord() {
        long[] times = new long[10_000];
        Arrays.fill(times, NOW);
        ByteBuffer sent = changed(batch(BatchCodec.NONE, times), b -> b.putLong(BatchHeader.MAX_TIMESTAMP_AT, -1));
        normalized(sent, false);

        long before = Allocations.ofThisThread();
        ProducedHeader.normalize(sent, 0, NOW, false);

        assertThat(Allocations.ofThisThread() - before).isLessThan(times.length);
    }

    private static ByteBuffer batch(BatchCodec codec, long... times) {
        return SampleRecord.batch(
                codec,
                Arrays.stream(times)
                        .mapToObj(time -> new SampleRecord(time, null, ByteBuffer.allocate(100), List.of()))
                        .toList());
    }

    /** A copy in direct memory, as a node holds it, with a valid CRC. */
    private static ByteBuffer changed(ByteBuffer batch, Consumer<ByteBuffer> change) {
        ByteBuffer copy =
                ByteBuffer.allocateDirect(batch.limit()).put(batch.duplicate()).flip();
        change.accept(copy);
        return copy.putInt(BatchHeader.CRC_AT, BatchHeader.computeCrc(copy, 0));
    }

    private static ByteBuffer normalized(ByteBuffer sent, boolean verify) {
        ByteBuffer copy = changed(sent, b -> {});
        assertThat(BatchCheck.checkProduced(copy, 0, copy.limit(), Integer.MAX_VALUE)
                        .kind())
                .isEqualTo(BatchCheck.Kind.VALID);
        ProducedHeader.normalize(copy, 0, NOW, verify);
        return copy;
    }
}
