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

/** Finds a record's timestamp in the header of its batch, without decompressing it. */
final class RecordTimes {
    private static final int ONE_BATCH = 1; // the first one comes whole, whatever its size

    /** The most transaction markers that one query skips. */
    private static final int MARKERS_MAX = 64;

    private record Batch(OffsetAnswer answer, boolean isMarker) {}

    private RecordTimes() {}

    /** Returns the first record from this offset on, or the offset after the last marker, without a timestamp, if there is none yet. */
    static CompletableFuture<OffsetAnswer> of(Partition partition, long offset) {
        return of(partition, offset, MARKERS_MAX);
    }

    private static CompletableFuture<OffsetAnswer> of(Partition partition, long offset, int markersLeft) {
        return read(partition, offset)
                .thenCompose(batch -> batch.isMarker() && markersLeft > 0
                        ? of(partition, ((OffsetAnswer.Found) batch.answer()).offset() + 1, markersLeft - 1)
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
                            answer.complete(found(offset, delivery));
                        } finally {
                            delivery.batches().release();
                        }
                    }

                    @Override
                    public void onEnd(RejectReason reason, String message) {
                        answer.complete(new Batch(new OffsetAnswer.Refused(reason, message), false));
                    }
                }));
        return answer.whenComplete((done, failure) -> {
            var unused = reader.thenAccept(PartitionReader::close);
        });
    }

    private static Batch found(long offset, Delivery delivery) {
        ByteBuffer batch = delivery.batches().nioBuffer();
        if (!batch.hasRemaining()) {
            return new Batch(new OffsetAnswer.Found(offset, OffsetAnswer.NO_TIMESTAMP, delivery.leaderEpoch()), false);
        }
        boolean isMarker = BatchHeader.isControl(batch, 0);
        // The base timestamp of a marker may be its delete horizon (T20).
        long time = BatchHeader.timestampType(batch, 0) == TimestampType.LOG_APPEND_TIME || isMarker
                ? BatchHeader.maxTimestamp(batch, 0)
                : BatchHeader.baseTimestamp(batch, 0);
        return new Batch(
                new OffsetAnswer.Found(
                        Math.max(offset, BatchHeader.baseOffset(batch, 0)), time, delivery.leaderEpoch()),
                isMarker);
    }
}
