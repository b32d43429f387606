// SPDX-License-Identifier: Apache-2.0
package io.varve.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TransactionMarkerTest {
    private static final long NOW = 1_800_000_000_000L;
    private static final int LIMIT = 1 << 20;
    private static final TransactionMarker MARKER = new TransactionMarker(42, (short) 3, true, 7);

    @Test
    void shouldBeKafkasControlBatchByteForByte() {
        Random random = new Random(1);
        for (int i = 0; i < 100; i++) {
            TransactionMarker marker = new TransactionMarker(
                    random.nextLong(Long.MAX_VALUE),
                    (short) random.nextInt(32_768),
                    random.nextBoolean(),
                    random.nextInt(Integer.MAX_VALUE));
            long offset = random.nextLong(1L << 50);
            long timestamp = random.nextLong(NOW);
            ControlRecordType type = marker.commit() ? ControlRecordType.COMMIT : ControlRecordType.ABORT;
            ByteBuffer kafkas = MemoryRecords.withEndTransactionMarker(
                            offset,
                            timestamp,
                            i,
                            marker.producerId(),
                            marker.producerEpoch(),
                            new EndTransactionMarker(type, marker.coordinatorEpoch()))
                    .buffer();

            ByteBuffer ours = marker.encode(timestamp);
            BatchHeader.assign(ours, 0, offset, i);

            assertThat(ours).as("%s", marker).isEqualTo(kafkas);
            assertThat(ours.remaining()).isEqualTo(TransactionMarker.SIZE_BYTES);
            assertThat(TransactionMarker.decode(kafkas, 0)).isEqualTo(marker);
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {0, NOW, NOW + 86_400_000, Long.MAX_VALUE})
    void shouldKeepItsContentAndTimestampWithADeleteHorizon(long horizon) {
        ByteBuffer plain = MARKER.encode(NOW);
        ByteBuffer stamped =
                TransactionMarker.withDeleteHorizon(TransactionMarker.withDeleteHorizon(plain, 0, 5), 0, horizon);

        RecordBatch batch = MemoryRecords.readableRecords(stamped.duplicate())
                .batches()
                .iterator()
                .next();
        batch.ensureValid();
        Record record = batch.iterator().next();
        assertThat(batch.deleteHorizonMs()).hasValue(horizon);
        assertThat(record.timestamp()).isEqualTo(NOW);
        assertThat(EndTransactionMarker.deserialize(record))
                .isEqualTo(new EndTransactionMarker(ControlRecordType.COMMIT, 7));
        assertThat(TransactionMarker.decode(stamped, 0)).isEqualTo(MARKER);
        assertThat(TransactionMarker.deleteHorizonMillis(stamped, 0)).isEqualTo(horizon);
        assertThat(TransactionMarker.deleteHorizonMillis(plain, 0)).isEqualTo(TransactionMarker.NO_DELETE_HORIZON);
        assertThat(BatchTimes.newestOfStored(stamped, 0)).isEqualTo(NOW);
        assertThat(stamped.remaining()).isLessThanOrEqualTo(TransactionMarker.SIZE_BYTES_MAX);
    }

    @Test
    void shouldBeValidInALogButNotFromAProducer() {
        ByteBuffer marker = MARKER.encode(NOW);

        assertThat(BatchCheck.check(marker, 0, marker.limit(), LIMIT).isValid()).isTrue();
        assertThat(BatchCheck.checkProduced(marker, 0, marker.limit(), LIMIT).kind())
                .isEqualTo(BatchCheck.Kind.BAD_ATTRIBUTES);
    }

    @Test
    void shouldRefuseAnotherKindOfControlRecord() {
        ByteBuffer other = MARKER.encode(NOW).put(BatchHeader.SIZE_BYTES + 8, (byte) 2);

        assertThatThrownBy(() -> TransactionMarker.decode(other, 0))
                .hasMessageContaining("is not a transaction marker");
    }

    @Test
    void shouldKeepTheTransactionalFlagOnTheWayIntoTheLog() {
        ByteBuffer sent = transactional();
        assertThat(BatchCheck.checkProduced(sent, 0, sent.limit(), LIMIT).isValid())
                .isTrue();

        ProducedHeader.normalize(sent, 0, NOW, true);
        ByteBuffer stored = Recompression.to(BatchCodec.GZIP, sent, LIMIT);

        RecordBatch batch =
                MemoryRecords.readableRecords(stored).batches().iterator().next();
        batch.ensureValid();
        assertThat(batch.isTransactional()).isTrue();
        BatchHeader.setProducer(sent, 0, 42, (short) 3, 0, false);
        assertThat(BatchHeader.isTransactional(sent, 0)).isFalse();
    }

    @Test
    void shouldTellAReaderTheProducerAndMarkerOfEachRecord() {
        BatchReader reader = BatchReader.withControl(
                ByteBuffer.allocate(1024)
                        .put(transactional())
                        .put(MARKER.encode(NOW))
                        .flip(),
                LIMIT);

        reader.next();
        assertThat(reader.isTransactional()).isTrue();
        assertThat(reader.producerId()).isEqualTo(42);
        assertThat(reader.producerEpoch()).isEqualTo((short) 3);
        assertThat(reader.marker()).isNull();
        reader.next();
        assertThat(reader.marker()).isEqualTo(MARKER);
    }

    private static ByteBuffer transactional() {
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, LIMIT);
        builder.tryAppend(NOW, null, new byte[10], List.of());
        ByteBuffer batch = builder.build();
        BatchHeader.setProducer(batch, 0, 42, (short) 3, 0, true);
        return batch;
    }
}
