// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.client;

import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.record.RecordHeader;
import io.varve.replication.AckLevel;
import io.varve.simulation.check.BatchId;
import io.varve.simulation.check.ClientEvents;
import io.varve.simulation.check.Sending;
import io.varve.storage.LogId;
import io.varve.transaction.machine.ProducerIdAndEpoch;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Builds the batches of a transactional, conditional or keyed producer, sends them, and tells the checks their fate. <i>Confined to its machine.</i> */
final class BatchWriter {
    private static final long APPEND_TIMEOUT_NANOS = 1_200 * RoutedCalls.MILLI;
    private static final int RECORDS_MAX = 3;
    private static final int BATCH_BYTES_MAX = 2 << 10;

    /** A batch that is ready to be sent. */
    record Built(LogId partition, Sending sending, ByteBuffer bytes) {
        long id() {
            return BatchId.of(bytes, 0);
        }
    }

    /** The key and the headers of a record. */
    @SuppressWarnings("ArrayRecordComponent")
    record Label(byte @Nullable [] key, List<RecordHeader> headers) {
        static final Label NONE = new Label(null, List.of());
    }

    private final RoutedCalls calls;
    private final int number;
    private final ClientEvents events;
    private long nextValue;

    /** @param number names the producer in the checks */
    BatchWriter(RoutedCalls calls, int number, ClientEvents events) {
        this.calls = calls;
        this.number = number;
        this.events = events;
    }

    /** Returns a batch of a few records whose values no other batch has. */
    Built build(LogId partition, ProducerIdAndEpoch producer, int sequence, boolean isTransactional) {
        return build(
                partition, producer, sequence, isTransactional, 1 + calls.host.chance(RECORDS_MAX), () -> Label.NONE);
    }

    /** Returns a batch without a producer id. */
    Built buildPlain(LogId partition, int count, Supplier<Label> labels) {
        ProducerIdAndEpoch none = new ProducerIdAndEpoch(BatchHeader.NO_PRODUCER_ID, BatchHeader.NO_PRODUCER_EPOCH);
        return build(partition, none, BatchHeader.NO_SEQUENCE, false, count, labels);
    }

    Built build(
            LogId partition,
            ProducerIdAndEpoch producer,
            int sequence,
            boolean isTransactional,
            int count,
            Supplier<Label> labels) {
        Sending sending =
                new Sending(number, nextValue, count, AckLevel.ALL, producer.id(), producer.epoch(), sequence, false);
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, BATCH_BYTES_MAX, BATCH_BYTES_MAX);
        for (int i = 0; i < count; i++) {
            byte[] value = ByteBuffer.allocate(Integer.BYTES + Long.BYTES)
                    .putInt(number)
                    .putLong(nextValue++)
                    .array();
            Label label = labels.get();
            builder.tryAppend(calls.host.nowMillis(), label.key(), value, label.headers());
        }
        ByteBuffer bytes = builder.build();
        BatchHeader.setProducer(bytes, 0, producer.id(), producer.epoch(), sequence, isTransactional);
        return new Built(partition, sending, bytes);
    }

    void send(
            Built batch,
            Function<ClientRequest.Produce, ClientRequest> request,
            RoutedCalls.Retries retries,
            Consumer<RoutedCalls.Result> done) {
        LogId id = batch.partition();
        Sending sending = batch.sending();
        IntFunction<ClientRequest> attempt = leaderEpoch -> {
            events.sent(id, batch.id(), sending);
            ByteBuffer copy = ByteBuffer.allocate(batch.bytes().remaining())
                    .put(batch.bytes().duplicate())
                    .flip();
            return request.apply(new ClientRequest.Produce(
                    id.topicId(), id.partition(), leaderEpoch, AckLevel.ALL, APPEND_TIMEOUT_NANOS, copy));
        };
        calls.call(id, attempt, retries, result -> {
            if (result.answer() instanceof ClientAnswer.Stored stored) {
                events.acked(id, batch.id(), sending, stored.baseOffset());
            } else {
                events.failed(number, "", id.partition(), sending.firstValue(), sending.count(), !result.isInDoubt());
            }
            done.accept(result);
        });
    }
}
