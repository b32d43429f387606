// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.verify;

import io.varve.broker.data.BatchCursor;
import io.varve.broker.data.SingleRead;
import io.varve.broker.error.BrokerException;
import io.varve.mirror.api.Fetched;
import io.varve.mirror.verify.CommittedBatches.Read;
import io.varve.proto.v1.ErrorReason;
import io.varve.replication.Append;
import io.varve.replication.Delivery;
import io.varve.replication.Partition;
import io.varve.replication.ReadIsolation;
import io.varve.replication.RejectReason;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** One read of a local leader's committed batches, which it copies to the heap. */
final class LocalRead extends SingleRead<Read> {
    private LocalRead() {
        super(Runnable::run);
    }

    /** @param offset below the last stable offset */
    static Read of(Partition partition, long offset, int maxBytes, SourceSession session) {
        var read = new LocalRead().readOnce(partition, offset, Append.ANY_EPOCH, maxBytes, ReadIsolation.COMMITTED);
        try {
            return session.await(read);
        } finally {
            read.cancel(false);
        }
    }

    @Override
    protected Read take(Delivery delivery) {
        List<ByteBuffer> batches = new ArrayList<>();
        for (var cursor = new BatchCursor(delivery); cursor.next(); ) {
            batches.add(
                    ByteBuffer.allocate(cursor.sizeBytes()).put(cursor.batch()).flip());
        }
        return new Read(
                batches,
                delivery.aborted().stream()
                        .map(range -> new Fetched.Aborted(range.producerId(), range.firstOffset()))
                        .toList());
    }

    @Override
    protected Read refused(RejectReason reason, String message) {
        if (reason == RejectReason.OFFSET_OUT_OF_RANGE) { // The link has trimmed the log.
            return Read.NOTHING;
        }
        throw new BrokerException(ErrorReason.valueOf("ERROR_REASON_" + reason), message, "try again");
    }
}
