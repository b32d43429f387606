// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.varve.record.BatchHeader;
import io.varve.record.TimestampType;
import io.varve.replication.Append;
import io.varve.replication.Delivery;
import io.varve.replication.OffsetAnswer;
import io.varve.replication.Partition;
import io.varve.replication.PartitionReader;
import io.varve.replication.ReadListener;
import io.varve.replication.ReadRequest;
import io.varve.replication.RejectReason;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Finds a record's timestamp in the header of its batch, without decompressing it. */
final class RecordTimes {
    private static final int ONE_BATCH = 1; // the first one comes whole, whatever its size

    /** The most transaction markers and empty batches that one query skips. */
    private static final int SKIPPED_MAX = 64;

    /** Descriptions of groups and queues ask for times, and must not wait for a hanging object store. */
    private static final int STORE_WAIT_SECONDS = 3;

    /** @param skipTo the offset after the batch if it has no record for applications, or else -1 */
    private record Batch(OffsetAnswer answer, long skipTo) {}

    private RecordTimes() {}

    /** Returns the first record from this offset on, or the offset after the last marker or empty batch, without a timestamp, if there is none yet. */
    static CompletableFuture<OffsetAnswer> of(Partition partition, long offset) {
        return of(partition, offset, SKIPPED_MAX);
    }

    private static CompletableFuture<OffsetAnswer> of(Partition partition, long offset, int skipsLeft) {
        return read(partition, offset)
                .thenCompose(batch -> batch.skipTo() >= 0 && skipsLeft > 0
                        ? of(partition, batch.skipTo(), skipsLeft - 1)
                        : CompletableFuture.completedFuture(batch.answer()));
    }

    private static CompletableFuture<Batch> read(Partition partition, long offset) {
        CompletableFuture<Batch> answer = new CompletableFuture<>();
        CompletableFuture<PartitionReader> reader = new CompletableFuture<>();
        reader.complete(partition.read(
                new ReadRequest(offset, Append.ANY_EPOCH, ONE_BATCH, ONE_BATCH), new ReadListener() {
                    @Override
                    public void onDelivery(Delivery delivery) {
                        try {
                            if (delivery.sizeBytes() > 0 || offset >= delivery.highWatermark()) {
                                answer.complete(found(offset, delivery));
                            } else { // O10: the reader waits for the object store.
                                var unused = answer.completeOnTimeout(
                                        late(partition, offset), STORE_WAIT_SECONDS, TimeUnit.SECONDS);
                            }
                        } finally {
                            delivery.batches().release();
                        }
                    }

                    @Override
                    public void onEnd(RejectReason reason, String message) {
                        answer.complete(new Batch(new OffsetAnswer.Refused(reason, message), -1));
                    }
                }));
        return answer.whenComplete((done, failure) -> {
            var unused = reader.thenAccept(PartitionReader::close);
        });
    }

    private static Batch late(Partition partition, long offset) {
        String message = "partition %s: the object store did not return the record at offset %d within %d s"
                .formatted(partition.name(), offset, STORE_WAIT_SECONDS);
        return new Batch(new OffsetAnswer.Refused(RejectReason.KAFKA_STORAGE_ERROR, message), -1);
    }

    private static Batch found(long offset, Delivery delivery) {
        ByteBuffer batch = delivery.batches().nioBuffer();
        if (!batch.hasRemaining()) {
            return new Batch(new OffsetAnswer.Found(offset, OffsetAnswer.NO_TIMESTAMP, delivery.leaderEpoch()), -1);
        }
        boolean isSkipped = BatchHeader.isControl(batch, 0) || BatchHeader.recordCount(batch, 0) == 0; // X9
        // The base timestamp of a marker (T20), or of a batch that Kafka has compacted, may be its delete horizon.
        long time = BatchHeader.timestampType(batch, 0) == TimestampType.LOG_APPEND_TIME
                        || BatchHeader.hasDeleteHorizon(batch, 0)
                ? BatchHeader.maxTimestamp(batch, 0)
                : BatchHeader.baseTimestamp(batch, 0);
        return new Batch(
                new OffsetAnswer.Found(
                        Math.max(offset, BatchHeader.baseOffset(batch, 0)), time, delivery.leaderEpoch()),
                isSkipped ? BatchHeader.nextOffset(batch, 0) : -1);
    }
}
