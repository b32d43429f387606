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

    private RecordTimes() {}

    /** Returns the first record from this offset on, or the offset without a timestamp if there is none yet. */
    static CompletableFuture<OffsetAnswer> of(Partition partition, long offset) {
        CompletableFuture<OffsetAnswer> answer = new CompletableFuture<>();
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
                        answer.complete(new OffsetAnswer.Refused(reason, message));
                    }
                }));
        return answer.whenComplete((done, failure) -> {
            var unused = reader.thenAccept(PartitionReader::close);
        });
    }

    private static OffsetAnswer found(long offset, Delivery delivery) {
        ByteBuffer batch = delivery.batches().nioBuffer();
        if (!batch.hasRemaining()) {
            return new OffsetAnswer.Found(offset, OffsetAnswer.NO_TIMESTAMP, delivery.leaderEpoch());
        }
        // The base timestamp of a marker may be its delete horizon (T20).
        long time =
                BatchHeader.timestampType(batch, 0) == TimestampType.LOG_APPEND_TIME || BatchHeader.isControl(batch, 0)
                        ? BatchHeader.maxTimestamp(batch, 0)
                        : BatchHeader.baseTimestamp(batch, 0);
        return new OffsetAnswer.Found(Math.max(offset, BatchHeader.baseOffset(batch, 0)), time, delivery.leaderEpoch());
    }
}
