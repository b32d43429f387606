// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.github.luben.zstd.ZstdOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import net.jpountz.lz4.LZ4FrameOutputStream;
import net.jpountz.lz4.LZ4FrameOutputStream.BLOCKSIZE;
import net.jpountz.lz4.LZ4FrameOutputStream.FLG.Bits;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.xerial.snappy.Snappy;
import org.xerial.snappy.SnappyError;

class RecordCheckTest {
    private static final int MIB = 1 << 20;
    private static final int SEEDS = Integer.getInteger("record.fuzz.seeds", 1_000);

    /** What Kafka's broker accepts although not every consumer can read it; docs/reference/kafka.md lists these. */
    private static final String STRICTER =
            ".*(has the offset delta|needs -\\d+ bytes for (its key|its value|a header's value)"
                    + "|more than 32 bits|snappy: only . bytes remain).*";

    private final BufferSupplier kafkaBuffers = BufferSupplier.create();

    @Tag("slow")
    @ParameterizedTest
    @EnumSource(BatchCodec.class)
    void shouldAgreeWithKafkaAboutMutatedBatches(BatchCodec codec) throws IOException {
        int accepted = 0;
        for (int seed = 0; seed < SEEDS; seed++) {
            ByteBuffer batch = mutated(codec, new Random(seed * 0x9e3779b97f4a7c15L));
            String refusal = refusal(batch, 16 * MIB, 16 * MIB);
            if (refusal.isEmpty()) {
                accepted++;
                assertThat(kafkaReads(batch, false)).as("seed %d", seed).isTrue();
                assertThatCode(() -> SampleRecord.read(batch, 16 * MIB))
                        .as("seed %d", seed)
                        .doesNotThrowAnyException();
            } else if (!refusal.matches(STRICTER) && !(codec == BatchCodec.LZ4 && endsWithEmptyBlock(batch))) {
                assertThat(kafkaReads(batch, true) && kafkaReads(batch, false))
                        .as("Kafka accepts and reads seed %d: %s", seed, refusal)
                        .isFalse();
            }
        }
        assertThat(accepted).isBetween(SEEDS / 20, SEEDS - SEEDS / 20);
    }

    @ParameterizedTest
    @EnumSource(BatchCodec.class)
    void shouldAcceptRecordsThatSpanBlocksInEveryFramingOfClients(BatchCodec codec) throws IOException {
        List<SampleRecord> records = SampleRecord.list(new Random(1), 400);
        ByteBuffer plain = SampleRecord.batch(BatchCodec.NONE, records);
        for (byte[] body : List.of(compress(codec, body(plain)), otherFraming(codec, body(plain)))) {
            ByteBuffer batch = batch(plain, codec, body);

            assertThat(RecordCheck.check(batch, false, MIB, MIB)).isEqualTo(BatchHeader.maxTimestamp(plain, 0));
            assertThat(RecordCheck.uncompressed(batch, plain.limit())).isEqualTo(plain);
        }
    }

    @ParameterizedTest
    @EnumSource(BatchCodec.class)
    void shouldAllocateNeitherForRecordsNorForTheirBytes(BatchCodec codec) {
        ByteBuffer plain = zeros(20_000, 100);
        ByteBuffer batch = batch(plain, codec, compress(codec, body(plain)));
        long least = Long.MAX_VALUE;
        for (int i = 0; i < 4; i++) { // A garbage collection takes the reused arrays.
            long before = Allocations.ofThisThread();
            RecordCheck.check(batch, false, 4 * MIB, 4 * MIB);
            least = Math.min(least, Allocations.ofThisThread() - before);
        }

        assertThat(least).isLessThan(16_000);
    }

    @ParameterizedTest
    @EnumSource(names = {"GZIP", "SNAPPY", "LZ4", "ZSTD"})
    void shouldRefuseARecordThatExceedsItsMemory(BatchCodec codec) {
        ByteBuffer plain = zeros(1, 4 * MIB);

        assertThat(refusal(batch(plain, codec, compress(codec, body(plain))), 2 * MIB, 5 * MIB))
                .startsWith("TOO_LARGE: record 1 of 1");
    }

    @ParameterizedTest
    @EnumSource(names = {"GZIP", "SNAPPY", "LZ4", "ZSTD"})
    void shouldStreamRecordsThatExceedItsMemoryAndStopAtTheTotalLimit(BatchCodec codec) {
        ByteBuffer plain = zeros(4, MIB);
        ByteBuffer batch = batch(plain, codec, compress(codec, body(plain)));

        assertThat(refusal(batch, 2 * MIB, 5 * MIB)).isEmpty();
        assertThat(refusal(batch, 2 * MIB, 3 * MIB)).startsWith("TOO_LARGE");
    }

    @ParameterizedTest
    @EnumSource(names = {"SNAPPY", "LZ4", "ZSTD"})
    void shouldRefuseABlockOrWindowThatFillsMoreThanItsMemory(BatchCodec codec) throws IOException {
        ByteBuffer plain = zeros(1, 2 * MIB);

        assertThat(refusal(batch(plain, codec, otherFraming(codec, body(plain))), MIB, 64 * MIB))
                .startsWith("TOO_LARGE");
    }

    @Test
    void shouldNotOverflowTheStackOnEmptyGzipMembers() {
        byte[] member = compress(BatchCodec.GZIP, new byte[0]);
        var members = new ByteArrayOutputStream();
        Collections.nCopies(50_000, member).forEach(members::writeBytes);

        assertThat(refusal(batch(zeros(1, 1), BatchCodec.GZIP, members.toByteArray()), MIB, MIB))
                .isNotEmpty();
    }

    /** Only Kafka's Java code takes an empty stored block for the end mark of an lz4 frame. */
    private static boolean endsWithEmptyBlock(ByteBuffer batch) {
        return batch.getInt(batch.limit() - 4) == 0x80 || batch.getInt(batch.limit() - 8) == 0x80;
    }

    /** Returns the empty string for a batch that passes. */
    private static String refusal(ByteBuffer batch, int memoryBytes, int expandedBytesMax) {
        try {
            RecordCheck.check(batch, false, memoryBytes, expandedBytesMax);
            return "";
        } catch (InvalidBatchException e) {
            return String.valueOf(e.getMessage());
        }
    }

    /** Reads the batch with the iterator of Kafka's LogValidator, or with that of its consumer. */
    private boolean kafkaReads(ByteBuffer bytes, boolean asBroker) {
        ByteBuffer copy = ByteBuffer.allocate(bytes.limit()).put(0, bytes, 0, bytes.limit());
        var batch = MemoryRecords.readableRecords(copy).batches().iterator().next();
        batch.ensureValid();
        try (var records =
                asBroker ? batch.skipKeyValueIterator(kafkaBuffers) : batch.streamingIterator(kafkaBuffers)) {
            records.forEachRemaining(record -> record.ensureValid());
            return true;
        } catch (RuntimeException | SnappyError | OutOfMemoryError e) { // Kafka allocates what a length declares.
            return false;
        }
    }

    private static ByteBuffer mutated(BatchCodec codec, Random random) throws IOException {
        ByteBuffer plain = SampleRecord.batch(BatchCodec.NONE, SampleRecord.list(random, 1 + random.nextInt(3)));
        boolean mutatesRecords = random.nextBoolean();
        byte[] records = mutatesRecords ? mutate(body(plain), random) : body(plain);
        byte[] body = random.nextInt(4) == 0 ? otherFraming(codec, records) : compress(codec, records);
        return batch(plain, codec, mutatesRecords ? body : mutate(body, random));
    }

    /** Prefers the two ends, where the lengths, flags and checksums are. */
    private static byte[] mutate(byte[] bytes, Random random) {
        int distance = random.nextInt(random.nextInt(4) == 0 ? bytes.length : Math.min(bytes.length, 24));
        int at = random.nextBoolean() ? distance : bytes.length - 1 - distance;
        int kind = random.nextInt(8);
        if (kind < 2) {
            return Arrays.copyOf(bytes, kind == 0 ? at : bytes.length + 1 + distance);
        }
        bytes[at] = (byte) (kind < 4 ? random.nextInt() : bytes[at] ^ (1 << random.nextInt(8)));
        return bytes;
    }

    /** Returns two gzip members, raw snappy, lz4 with checksums and blocks of 4 MiB, or streamed zstd with a window of 128 MiB. */
    private static byte[] otherFraming(BatchCodec codec, byte[] records) throws IOException {
        var bytes = new ByteArrayOutputStream();
        switch (codec) {
            case NONE, GZIP -> {
                bytes.write(compress(codec, Arrays.copyOf(records, records.length / 2)));
                bytes.write(compress(codec, Arrays.copyOfRange(records, records.length / 2, records.length)));
            }
            case SNAPPY -> bytes.write(Snappy.compress(records));
            case LZ4 -> {
                Bits[] flags = {Bits.BLOCK_INDEPENDENCE, Bits.BLOCK_CHECKSUM, Bits.CONTENT_CHECKSUM};
                try (OutputStream out = new LZ4FrameOutputStream(bytes, BLOCKSIZE.SIZE_4MB, flags)) {
                    out.write(records);
                }
            }
            case ZSTD -> {
                try (ZstdOutputStream out = new ZstdOutputStream(bytes)) {
                    out.setWindowLog(27).setChecksum(true).write(records);
                }
            }
        }
        return bytes.toByteArray();
    }

    private static ByteBuffer zeros(int count, int valueBytes) {
        var record = new SampleRecord(1, null, ByteBuffer.allocate(valueBytes), List.of());
        return SampleRecord.batch(BatchCodec.NONE, Collections.nCopies(count, record));
    }

    private static byte[] compress(BatchCodec codec, byte[] records) {
        ByteSink sink = new ByteSink(0, Integer.MAX_VALUE);
        Compression.compress(codec, records, 0, records.length, sink);
        return Arrays.copyOf(sink.array(), sink.size());
    }

    private static byte[] body(ByteBuffer batch) {
        byte[] body = new byte[batch.limit() - BatchHeader.SIZE_BYTES];
        batch.get(BatchHeader.SIZE_BYTES, body);
        return body;
    }

    /** Returns a batch with a correct checksum in direct memory, as a node receives it. */
    private static ByteBuffer batch(ByteBuffer header, BatchCodec codec, byte[] body) {
        ByteSink sink = new ByteSink(0, Integer.MAX_VALUE);
        sink.skip(BatchHeader.SIZE_BYTES);
        sink.write(body, 0, body.length);
        return ByteBuffer.allocateDirect(sink.size())
                .put(Recompression.withHeader(sink, header, codec))
                .flip();
    }
}
