// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.verify;

import io.varve.broker.error.BrokerException;
import io.varve.mirror.api.Fetched;
import io.varve.mirror.verify.CommittedBatches.Read;
import io.varve.proto.v1.ErrorReason;
import io.varve.record.BatchHeader;
import io.varve.replication.Append;
import io.varve.replication.Delivery;
import io.varve.replication.Partition;
import io.varve.replication.PartitionReader;
import io.varve.replication.ReadIsolation;
import io.varve.replication.ReadListener;
import io.varve.replication.ReadRequest;
import io.varve.replication.RejectReason;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** One read of a local leader's committed batches, which it copies to the heap. */
final class LocalRead implements ReadListener {
    private final CompletableFuture<Read> result = new CompletableFuture<>();

    private LocalRead() {}

    /** @param offset below the last stable offset */
    static Read of(Partition partition, long offset, int maxBytes, SourceSession session) {
        LocalRead listener = new LocalRead();
        PartitionReader reader = partition.read(
                new ReadRequest(offset, 0, Append.ANY_EPOCH, maxBytes, maxBytes, ReadIsolation.COMMITTED), listener);
        try {
            return session.await(listener.result);
        } finally {
            reader.close();
        }
    }

    @Override
    public void onDelivery(Delivery delivery) {
        try {
            if (delivery.sizeBytes() > 0 && !result.isDone()) {
                result.complete(copy(delivery));
            }
        } catch (OutOfMemoryError e) { // A listener must not throw, which would stop the replica.
            result.completeExceptionally(e);
        } finally {
            delivery.batches().release();
        }
    }

    private static Read copy(Delivery delivery) {
        ByteBuffer bytes = ByteBuffer.allocate(delivery.sizeBytes());
        delivery.batches().readBytes(bytes);
        List<ByteBuffer> batches = new ArrayList<>();
        for (int at = 0; at < bytes.limit(); at += BatchHeader.sizeInBytes(bytes, at)) {
            batches.add(bytes.slice(at, BatchHeader.sizeInBytes(bytes, at)));
        }
        return new Read(
                batches,
                delivery.aborted().stream()
                        .map(range -> new Fetched.Aborted(range.producerId(), range.firstOffset()))
                        .toList());
    }

    @Override
    public void onEnd(RejectReason reason, String message) {
        if (reason == RejectReason.OFFSET_OUT_OF_RANGE) { // The link has trimmed the log.
            result.complete(Read.NOTHING);
        } else {
            result.completeExceptionally(
                    new BrokerException(ErrorReason.valueOf("ERROR_REASON_" + reason), message, "try again"));
        }
    }
}
