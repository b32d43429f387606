// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.scan;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.varve.queue.core.BatchContents;
import io.varve.queue.core.BatchContents.Scanned;
import io.varve.queue.core.BatchContents.Whole;
import io.varve.queue.core.QueueSettings.Mode;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchFilter;
import io.varve.record.BatchHeader;
import io.varve.record.RecordHeader;
import io.varve.record.TransactionMarker;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class BatchScannerTest {
    private static final Mode DELAYED = new Mode(false, true, false, false);
    private static final Mode ORDERED = new Mode(false, false, true, true);
    private static final Mode BOTH = new Mode(false, true, true, true);

    @Test
    void shouldNotParseAFullBatchForAPlainQueue() {
        ByteBuffer batch = keyed(BatchCodec.NONE, "a", "b");
        batch.put(BatchHeader.SIZE_BYTES, (byte) 0x7f);

        assertThat(BatchScanner.needsScan(batch, 0, Mode.PLAIN)).isFalse();
        assertThat(BatchScanner.contents(batch, 0, Mode.PLAIN)).isEqualTo(Whole.ALL);
        assertThat(BatchScanner.needsScan(batch, 0, DELAYED)).isTrue();
        assertThat(BatchScanner.contents(batch, 0, ORDERED)).isEqualTo(Whole.UNREADABLE);
    }

    @Test
    void shouldDeliverNothingOfControlAndEmptyBatches() {
        ByteBuffer marker = new TransactionMarker(7, (short) 0, true, 1).encode(1);
        for (ByteBuffer batch : List.of(marker, BatchFilter.empty(10, 20, 1, 1))) {
            assertThat(BatchScanner.needsScan(batch, 0, BOTH)).isFalse();
            assertThat(BatchScanner.contents(batch, 0, BOTH)).isEqualTo(Whole.NONE);
        }
    }

    @ParameterizedTest
    @EnumSource(BatchCodec.class)
    void shouldListTheRecordsThatCompactionHasLeft(BatchCodec codec) {
        ByteBuffer whole = keyed(codec, "a", "b", "c", "d", "e");
        ByteBuffer thin = BatchFilter.thin(whole, 0, 1 << 20, record -> record.offset() % 2 == 1);
        ByteBuffer run = ByteBuffer.allocateDirect(9 + thin.limit()).put(9, thin, 0, thin.limit());

        Scanned scanned = (Scanned) BatchScanner.contents(run, 9, Mode.PLAIN);

        assertThat(scanned.offsetDeltas()).containsExactly(1, 3);
        assertThat(scanned.keyHashes()).containsExactly(0, 0);
        assertThat(scanned.dueMillis()).containsExactly(0, 0);
    }

    @Test
    void shouldScanABatchWithFewerRecordsThanOffsetsForEveryQueue() {
        ByteBuffer thin =
                BatchFilter.thin(keyed(BatchCodec.NONE, "a", "b"), 0, 1 << 20, record -> record.offset() % 2 == 0);

        assertThat(BatchScanner.needsScan(thin, 0, Mode.PLAIN)).isTrue();
    }

    @Test
    void shouldGiveEqualKeysEqualHashesAndOnlyAMissingKeyZero() {
        ByteBuffer batch = keyed(BatchCodec.LZ4, "customer-12345", null, "", "\0", "\0\0", "customer-12345");

        long[] hashes = ((Scanned) BatchScanner.contents(batch, 0, ORDERED)).keyHashes();

        assertThat(hashes[1]).isZero();
        assertThat(hashes[5]).isEqualTo(hashes[0]);
        assertThat(Arrays.copyOf(hashes, 5)).doesNotHaveDuplicates();
    }

    @Test
    void shouldTellSimilarKeysApartWithoutAnObjectPerRecord() {
        int count = 20_000;
        ByteBuffer batch = keyed(
                BatchCodec.NONE,
                IntStream.range(0, count).mapToObj(i -> "order-" + i).toArray(String[]::new));
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        BatchScanner.contents(batch, 0, BOTH);

        long before = threads.getCurrentThreadAllocatedBytes();
        Scanned scanned = (Scanned) BatchScanner.contents(batch, 0, BOTH);
        long allocated = threads.getCurrentThreadAllocatedBytes() - before;

        assertThat(Arrays.stream(scanned.keyHashes()).distinct().count()).isEqualTo(count);
        assertThat(allocated).isLessThan(21L * count);
    }

    @ParameterizedTest
    @EnumSource(BatchCodec.class)
    void shouldCheckABatchWithoutACopyOfItsRecords(BatchCodec codec) {
        BatchBuilder builder = new BatchBuilder(codec, Integer.MAX_VALUE);
        builder.tryAppend(1, bytes("a"), ByteBuffer.allocate(1 << 20), List.of());
        ByteBuffer batch = builder.build();
        ByteBuffer read = ByteBuffer.allocateDirect(9 + batch.limit()).put(9, batch, 0, batch.limit());
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        assertThat(BatchScanner.isMalformed(read, 9)).isFalse();

        long before = threads.getCurrentThreadAllocatedBytes();
        BatchScanner.isMalformed(read, 9);

        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(1 << 19);
    }

    @Test
    void shouldReadDueTimesAndTakeUnreadableOnesAsNow() {
        assertThat(due("1700000000000")).isEqualTo(1_700_000_000_000L);
        assertThat(due(" \t42\r\n")).isEqualTo(42);
        assertThat(due("9223372036854775807")).isEqualTo(Long.MAX_VALUE);
        assertThat(due("1", "2")).as("the last header counts").isEqualTo(2);
        for (String text : Arrays.asList("", " ", "-5", "4 2", "1.5", "soon", "\u00e9", "9223372036854775808", null)) {
            assertThat(due(text)).as("\"%s\"", text).isZero();
        }
    }

    @Test
    void shouldIgnoreDueTimesOnATopicWithoutDelays() {
        assertThat(((Scanned) BatchScanner.contents(delayed("5"), 0, ORDERED)).dueMillis())
                .containsExactly(0);
    }

    @Test
    void shouldNotDescribeRecordsThatHaveNoDueTime() {
        assertThat(BatchScanner.contents(keyed(BatchCodec.NONE, "a", "b"), 0, DELAYED))
                .isEqualTo(Whole.ALL);
    }

    @Test
    void shouldNotTrustTheRecordCount() {
        for (int count : new int[] {-1, 1, 3, BatchScanner.MAX_RECORDS, Integer.MAX_VALUE}) {
            ByteBuffer batch = keyed(BatchCodec.NONE, "a", "b").putInt(BatchHeader.RECORD_COUNT_AT, count);

            assertThat(BatchScanner.contents(batch, 0, BOTH)).as("%d", count).isEqualTo(Whole.UNREADABLE);
        }
    }

    @Test
    void shouldScanABatchThatExpandsBeyondTheLimit() {
        BatchBuilder builder = new BatchBuilder(BatchCodec.LZ4, Integer.MAX_VALUE);
        byte[] noise = new byte[10_000]; // A leader refuses a ratio above 128.
        new Random(1).nextBytes(noise);
        for (int i = 0; i < 70; i++) {
            var due = RecordHeader.of(BatchScanner.DELIVER_AT_HEADER, Integer.toString(i));
            builder.tryAppend(
                    1, bytes("key" + i % 2), ByteBuffer.allocate(1 << 20).put(0, noise), List.of(due));
        }

        Scanned scanned = (Scanned) BatchScanner.contents(builder.build(), 0, BOTH);

        assertThat(scanned.offsetDeltas()).isEqualTo(IntStream.range(0, 70).toArray());
        assertThat(scanned.dueMillis()).endsWith(68, 69);
        assertThat(scanned.keyHashes()[69]).isEqualTo(scanned.keyHashes()[1]).isNotZero();
    }

    @Test
    void shouldRefuseARecordThatExpandsBeyondTheLimit() {
        BatchBuilder builder = new BatchBuilder(BatchCodec.LZ4, Integer.MAX_VALUE);
        builder.tryAppend(1, bytes("a"), ByteBuffer.allocate(BatchScanner.MAX_DECOMPRESSED_BYTES), List.of());

        assertThat(BatchScanner.contents(builder.build(), 0, ORDERED)).isEqualTo(Whole.UNREADABLE);
    }

    @Test
    void shouldNeverThrowForDamagedRecords() {
        int unreadable = 0;
        for (int seed = 0; seed < 2_000; seed++) {
            Random random = new Random(seed);
            ByteBuffer batch = delayed("17", "1700000000000");
            batch.put(random.nextInt(BatchHeader.SIZE_BYTES, batch.limit()), (byte) random.nextInt());

            unreadable += BatchScanner.contents(batch, 0, BOTH) == Whole.UNREADABLE ? 1 : 0;
        }
        assertThat(unreadable).isBetween(100, 1_000);
    }

    private static long due(String... texts) {
        BatchContents contents = BatchScanner.contents(delayed(texts), 0, BOTH);
        return ((Scanned) contents).dueMillis()[0];
    }

    /** One record with these due times, after a header whose name differs in its last byte. */
    private static ByteBuffer delayed(String... texts) {
        RecordHeader[] headers = new RecordHeader[texts.length + 1];
        headers[0] = RecordHeader.of("varve.deliver.as", "99");
        for (int i = 0; i < texts.length; i++) {
            headers[i + 1] = new RecordHeader(BatchScanner.DELIVER_AT_HEADER, bytes(texts[i]));
        }
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, Integer.MAX_VALUE);
        builder.tryAppend(1, bytes("key"), bytes("value"), List.of(headers));
        return builder.build();
    }

    private static ByteBuffer keyed(BatchCodec codec, String... keys) {
        BatchBuilder builder = new BatchBuilder(codec, Integer.MAX_VALUE);
        for (String key : keys) {
            builder.tryAppend(1, bytes(key), bytes("value ".repeat(20)), List.of());
        }
        ByteBuffer batch = builder.build();
        BatchHeader.assign(batch, 0, 1_000, 1);
        return batch;
    }

    private static ByteBuffer bytes(String text) {
        return text == null ? null : ByteBuffer.wrap(text.getBytes(UTF_8));
    }
}
