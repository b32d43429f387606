// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.varve.record.BatchHeader;
import io.varve.record.BatchTimes;
import io.varve.record.CodecMissingException;
import io.varve.record.InvalidBatchException;
import io.varve.record.LogRecord;
import io.varve.replication.Append;
import io.varve.replication.Delivery;
import io.varve.replication.OffsetAnswer;
import io.varve.replication.Partition;
import io.varve.replication.ReadIsolation;
import io.varve.replication.RejectReason;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Finds the next record that a reader gets from an offset on, and its timestamp. <i>Thread-safe.</i>
 *
 * @param skipsAborted whether the reader omits the records of aborted transactions
 * @param codecs decodes the records, which the partition's loop must not
 */
record RecordTimes(Partition partition, boolean skipsAborted, Executor codecs) {

    private static final int ONE_BATCH = 1; // the first one comes whole, whatever its size

    /** One query skips markers, aborted batches and empty batches in at most this many reads of {@link #SKIP_BYTES}. */
    private static final int SKIPS_MAX = 64;

    private static final int SKIP_BYTES = 256 << 10;

    /** Descriptions of groups and queues ask for times, and must not wait for a hanging object store. */
    private static final int STORE_WAIT_SECONDS = 3;

    /** @param skipTo the offset after the batches if they have no record for the reader, or else -1 */
    private record Step(OffsetAnswer answer, long skipTo) {}

    /** Returns the first record from this offset on, or the offset after what was skipped, without a timestamp, if none was found. */
    CompletableFuture<OffsetAnswer> next(long offset) {
        return next(offset, ONE_BATCH, SKIPS_MAX);
    }

    private CompletableFuture<OffsetAnswer> next(long offset, int bytes, int skipsLeft) {
        return read(offset, bytes)
                .thenCompose(step -> step.skipTo() >= 0 && skipsLeft > 0
                        ? next(step.skipTo(), SKIP_BYTES, skipsLeft - 1)
                        : CompletableFuture.completedFuture(step.answer()));
    }

    private CompletableFuture<Step> read(long offset, int bytes) {
        // A record behind an open transaction waits for its reader too, but a committed read does not reach it.
        ReadIsolation isolation = skipsAborted && offset < partition.lastStableOffset()
                ? ReadIsolation.COMMITTED
                : ReadIsolation.UNCOMMITTED;
        return new SingleRead<Step>(codecs) {
            @Override
            protected boolean isAnswer(Delivery delivery) {
                return delivery.sizeBytes() > 0 || offset >= delivery.highWatermark();
            }

            @Override
            public void onStoreWait() {
                var unused = result.completeOnTimeout(late(offset), STORE_WAIT_SECONDS, TimeUnit.SECONDS);
            }

            @Override
            protected Step take(Delivery delivery) {
                return found(offset, delivery);
            }

            @Override
            protected Step refused(RejectReason reason, String message) {
                return new Step(new OffsetAnswer.Refused(reason, message), -1);
            }
        }.readOnce(partition, offset, Append.ANY_EPOCH, bytes, isolation);
    }

    private Step late(long offset) {
        String message = "partition %s: the object store did not return the record at offset %d within %d s"
                .formatted(partition.name(), offset, STORE_WAIT_SECONDS);
        return new Step(new OffsetAnswer.Refused(RejectReason.KAFKA_STORAGE_ERROR, message), -1);
    }

    private static Step found(long offset, Delivery delivery) {
        int epoch = delivery.leaderEpoch();
        long next = offset;
        for (var cursor = new BatchCursor(delivery); cursor.next(); ) {
            try {
                LogRecord record = cursor.nextRecord(offset, BatchTimes.DECOMPRESSED_BYTES_MAX);
                if (record != null) {
                    return new Step(new OffsetAnswer.Found(record.offset(), record.timestampMs(), epoch), -1);
                }
            } catch (InvalidBatchException | CodecMissingException unreadable) {
                return new Step(new OffsetAnswer.Found(next, BatchHeader.maxTimestamp(cursor.header(), 0), epoch), -1);
            }
            next = Math.max(next, cursor.endOffset());
        }
        return new Step(new OffsetAnswer.Found(next, OffsetAnswer.NO_TIMESTAMP, epoch), next > offset ? next : -1);
    }
}
