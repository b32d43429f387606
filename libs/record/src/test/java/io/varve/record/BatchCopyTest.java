// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import java.util.zip.CRC32;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** X6 to X9. Kafka's classes write the source's batches, and read the copies. */
class BatchCopyTest {
    private static final int LIMIT = 1 << 20;
    private static final long PRODUCER = 42;

    @ParameterizedTest
    @EnumSource
    void shouldKeepRecordsAndCodecButDropAnIdempotentProducer(BatchCodec codec) {
        ByteBuffer source = batch(2, codec, TimestampType.CREATE_TIME, 10, 11, 14);
        BatchHeader.setProducer(source, 0, PRODUCER, (short) 3, 17);
        BatchCopy copy = new BatchCopy(10, LIMIT);

        copy.addAll(source.asReadOnlyBuffer());

        ByteBuffer stored = copy.batches().get(0);
        assertThat(records(joined(copy))).hasSize(3).isEqualTo(records(source));
        assertThat(stored.position(BatchHeader.SIZE_BYTES)).isEqualTo(source.position(BatchHeader.SIZE_BYTES));
        assertThat(BatchHeader.producerId(stored, 0)).isEqualTo(-1);
        assertThat(BatchHeader.producerId(source, 0)).isEqualTo(PRODUCER);
        assertThat(copy.removedOffsets()).isEqualTo(2);
    }

    @Test
    void shouldGiveATransactionAndItsMarkerAnIdThatNoLocalProducerHas() {
        ByteBuffer data = plain(0, 1);
        BatchHeader.setProducer(data, 0, PRODUCER, (short) 3, 17, true);
        ByteBuffer marker = MemoryRecords.withEndTransactionMarker(
                        2, 777, 9, PRODUCER, (short) 4, new EndTransactionMarker(ControlRecordType.COMMIT, 6))
                .buffer();
        BatchCopy copy = new BatchCopy(0, LIMIT);

        copy.addAll(join(data, marker));

        long id = BatchCopy.copiedProducerId(PRODUCER);
        assertThat(MemoryRecords.readableRecords(joined(copy)).batches())
                .hasSize(2)
                .allMatch(batch -> batch.isValid() && batch.isTransactional() && batch.producerId() == id);
        assertThat(TransactionMarker.decode(copy.batches().get(1), 0))
                .isEqualTo(new TransactionMarker(id, (short) 4, true, 6));
        assertThat(records(copy.batches().get(1))).isEqualTo(records(marker));
        assertThat(BatchCopy.isCopiedProducer(id)).isTrue();
        assertThat(List.of(-1L, PRODUCER, 0x5652L << 48)).noneMatch(BatchCopy::isCopiedProducer);
        assertThat(copy.removedOffsets()).isZero();
    }

    @Test
    void shouldReencodeAMarkerOfAnotherVersionAndFillOtherControlBatches() {
        BatchCopy copy = new BatchCopy(0, LIMIT);

        copy.addAll(join(
                control(0, new byte[] {0, 1, 0, 0, 9}, new byte[0]),
                control(1, new byte[] {0, 0, 0, 5}, new byte[20])));

        assertThat(TransactionMarker.decode(copy.batches().get(0), 0))
                .isEqualTo(new TransactionMarker(BatchCopy.copiedProducerId(PRODUCER), (short) 1, false, -1));
        assertThat(layout(copy)).containsExactly("0-1:1", "1-2:0");
        assertThat(BatchHeader.isControl(copy.batches().get(1), 0)).isFalse();
        assertThat(copy.removedOffsets()).as("no tombstone can have been there").isZero();
    }

    @Test
    void shouldCloseALargeGapWithFillersThatKafkaReads() {
        long start = 5_000_000_000L;
        BatchCopy copy = new BatchCopy(3, LIMIT);

        copy.abort(PRODUCER, (short) 1, 500);
        copy.addAll(plain(start));

        assertThat(layout(copy))
                .containsExactly(
                        "3-4:1",
                        "4-2147483650:0",
                        "2147483650-4294967296:0",
                        "4294967296-5000000000:0",
                        "5000000000-5000000001:1");
        assertThat(records(joined(copy))).hasSize(2);
        assertThat(BatchHeader.maxTimestamp(copy.batches().get(1), 0)).isEqualTo(-1);
        assertThat(copy.removedOffsets()).isEqualTo(start - 3);
        assertThat(copy.sizeBytes()).isEqualTo(joined(copy).remaining());
    }

    @Test
    void shouldBoundTheSumOfItsGaps() {
        long half = BatchCopy.GAP_OFFSETS_MAX / 2 + 1;
        BatchCopy copy = new BatchCopy(0, LIMIT);

        assertThatThrownBy(() -> copy.addAll(join(plain(half), plain(2 * half))))
                .hasMessageContaining("a gap may have at most");

        assertThat(copy.endOffset()).isEqualTo(half + 1);
    }

    @Test
    void shouldSkipKnownBatchesClipAnEmptyOneAndIgnoreAnIncompleteOne() {
        ByteBuffer emptied = BatchFilter.withoutRecords(plain(3, 9), 0);
        BatchHeader.setProducer(emptied, 0, PRODUCER, (short) 0, 0, true);
        ByteBuffer all = join(plain(0, 2), emptied, plain(10), plain(11));
        for (int cut = 1; cut <= plain(11).limit(); cut++) {
            BatchCopy copy = new BatchCopy(5, LIMIT);

            copy.addAll(all.slice(0, all.limit() - cut));

            assertThat(layout(copy)).containsExactly("5-10:0", "10-11:1");
            assertThat(BatchHeader.producerId(copy.batches().get(0), 0)).isEqualTo(-1);
        }
    }

    @Test
    void shouldRefuseRecordsThatSpanTheLogEnd() {
        assertThatThrownBy(() -> new BatchCopy(5, LIMIT).addAll(plain(4, 5)))
                .hasMessage(
                        "BAD_OFFSET: the batch at offset 4 cannot be copied: it ends at offset 6, so the local log end offset 5 lies inside it");
    }

    @Test
    void shouldRefuseAnOversizedBatchEvenIfOnlyItsBeginningHasArrived() {
        assertThatThrownBy(() -> new BatchCopy(0, 70).addAll(plain(0, 1, 2).limit(30)))
                .hasMessageContaining("but the limit is 70");
    }

    @Test
    void shouldRefuseABatchThatExceedsTheLimitOnceConverted() {
        ByteBuffer old = batch(1, BatchCodec.NONE, TimestampType.CREATE_TIME, 0);

        assertThatThrownBy(() -> new BatchCopy(0, old.limit()).addAll(old)).hasMessageStartingWith("TOO_LARGE");
    }

    @ParameterizedTest
    @CsvSource({"0,NONE", "0,GZIP", "0,SNAPPY", "0,LZ4", "1,NONE", "1,GZIP", "1,SNAPPY", "1,LZ4"})
    void shouldConvertOldFormatsAtTheirOffsets(int magic, BatchCodec codec) {
        for (TimestampType type : List.of(TimestampType.CREATE_TIME, TimestampType.LOG_APPEND_TIME)) {
            ByteBuffer source = join(batch(magic, codec, type, 100, 101, 105), batch(magic, codec, type, 109, 111));
            BatchCopy copy = new BatchCopy(101, LIMIT); // Another replica of the source may have ended a message here.

            copy.addAll(source);

            assertThat(records(joined(copy)))
                    .hasSize(4)
                    .isEqualTo(records(source).subList(1, 5));
            assertThat(copy.batches()).allMatch(batch -> BatchHeader.magic(batch, 0) == 2);
            assertThat(BatchHeader.codec(copy.batches().get(0), 0)).isEqualTo(codec);
            assertThat(layout(copy).get(0)).startsWith("101-");
            assertThat(copy.endOffset()).isEqualTo(112);
        }
    }

    @Test
    void shouldKeepNoMoreMemoryThanAConvertedBatchNeeds() {
        BatchCopy copy = new BatchCopy(0, LIMIT);

        copy.addAll(batch(
                1,
                BatchCodec.GZIP,
                TimestampType.CREATE_TIME,
                LongStream.range(0, 2_000).toArray()));

        assertThat(copy.batches().get(0).array()).hasSize((int) copy.sizeBytes());
    }

    @Test
    void shouldNotTakeKafkasDeleteHorizonForTheTimeOfTheRecords() {
        MemoryRecordsBuilder builder = new MemoryRecordsBuilder(
                new ByteBufferOutputStream(256),
                (byte) 2,
                Compression.NONE,
                TimestampType.CREATE_TIME,
                0,
                -1,
                -1,
                (short) -1,
                -1,
                false,
                false,
                0,
                256,
                86_400_000);
        builder.append(1_000, new byte[1], null);

        assertThat(BatchTimes.newestOfStored(builder.build().buffer(), 0)).isEqualTo(1_000);
    }

    @Test
    void shouldEitherRefuseGarbageOrProduceValidBatchesWithoutAGap() {
        int refused = 0;
        for (int seed = 0; seed < 3_000; seed++) {
            Random random = new Random(seed);
            int magic = random.nextInt(3);
            ByteBuffer bytes = random.nextInt(4) == 0
                    ? control(0, new byte[4], new byte[6])
                    : batch(magic, BatchCodec.byId(random.nextInt(4)), TimestampType.CREATE_TIME, 0, 1, 3);
            boolean isCurrent = BatchHeader.magic(bytes, 0) == 2;
            int size = BatchHeader.sizeInBytes(bytes, 0);
            bytes.put(random.nextInt(size), (byte) random.nextInt());
            if (BatchHeader.sizeInBytes(bytes, 0) == size) { // A matching checksum lets the damage reach the parser.
                CRC32 crc = new CRC32();
                crc.update(bytes.slice(BatchHeader.MAGIC_AT, size - BatchHeader.MAGIC_AT));
                bytes.putInt(
                        isCurrent ? BatchHeader.CRC_AT : BatchHeader.PREFIX_BYTES,
                        isCurrent ? BatchHeader.computeCrc(bytes, 0) : (int) crc.getValue());
            }
            BatchCopy copy = new BatchCopy(0, LIMIT);
            try {
                copy.addAll(bytes);
            } catch (InvalidBatchException expected) {
                refused++;
            }
            long next = 0;
            for (ByteBuffer batch : copy.batches()) {
                assertThat(BatchCheck.check(batch, 0, batch.limit(), LIMIT).detail())
                        .as("seed %s", seed)
                        .isEmpty();
                assertThat(BatchHeader.baseOffset(batch, 0)).as("seed %s", seed).isEqualTo(next);
                TransactionMarker.decode(batch, 0); // A replay must not throw.
                next = BatchHeader.nextOffset(batch, 0);
            }
        }
        assertThat(refused).isBetween(300, 2_700);
    }

    private static ByteBuffer plain(long... offsets) {
        return batch(2, BatchCodec.NONE, TimestampType.CREATE_TIME, offsets);
    }

    /** Every second record lacks its key, and every third its value. */
    private static ByteBuffer batch(int magic, BatchCodec codec, TimestampType type, long... offsets) {
        MemoryRecordsBuilder builder = MemoryRecords.builder(
                ByteBuffer.allocate(1024),
                (byte) magic,
                Compression.of(CompressionType.forId(codec.id())).build(),
                type,
                offsets[0],
                99_000);
        for (long offset : offsets) {
            byte[] text = ("record " + offset).getBytes(StandardCharsets.UTF_8);
            builder.appendWithOffset(
                    offset, 5_000 - offset % 100, offset % 2 == 0 ? null : text, offset % 3 == 0 ? null : text);
        }
        return builder.build().buffer();
    }

    private static ByteBuffer control(long offset, byte[] key, byte[] value) {
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, LIMIT);
        builder.tryAppend(1_000, key, value, List.of());
        ByteBuffer batch = builder.build().putShort(BatchHeader.ATTRIBUTES_AT, (short) BatchHeader.CONTROL_BIT);
        BatchHeader.assign(batch, 0, offset, 0);
        BatchHeader.setProducer(batch, 0, PRODUCER, (short) 1, -1, true);
        return batch;
    }

    private static ByteBuffer join(ByteBuffer... batches) {
        ByteBuffer all = ByteBuffer.allocate(4096);
        for (ByteBuffer batch : batches) {
            all.put(batch.duplicate());
        }
        return all.flip();
    }

    private static ByteBuffer joined(BatchCopy copy) {
        return join(copy.batches().toArray(ByteBuffer[]::new));
    }

    /** Returns "base-end:records" for each batch. */
    private static List<String> layout(BatchCopy copy) {
        return copy.batches().stream()
                .map(b -> BatchHeader.baseOffset(b, 0) + "-" + BatchHeader.nextOffset(b, 0) + ":"
                        + BatchHeader.recordCount(b, 0))
                .toList();
    }

    private static List<List<Object>> records(ByteBuffer batches) {
        List<List<Object>> found = new ArrayList<>();
        for (MutableRecordBatch batch :
                MemoryRecords.readableRecords(batches.duplicate()).batches()) {
            batch.ensureValid();
            for (Record record : batch) {
                found.add(Arrays.asList(
                        record.offset(),
                        record.timestamp(),
                        record.key(),
                        record.value(),
                        batch.timestampType() == TimestampType.LOG_APPEND_TIME));
            }
        }
        return found;
    }
}
