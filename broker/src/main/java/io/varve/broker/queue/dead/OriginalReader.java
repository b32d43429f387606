// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.dead;

import io.varve.broker.data.DataPlane;
import io.varve.broker.data.ReadSession;
import io.varve.broker.error.BrokerException;
import io.varve.broker.queue.dead.DeadLetter.Omission;
import io.varve.broker.security.Caller;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.StoredRecord;
import io.varve.queue.core.DeadRecord;
import io.varve.record.CodecMissingException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Reads the originals of dead records from this node's replica, one read at a time, and hands their dead letters to a
 * sink in offset order. It holds one read's records at most. <i>Confined to one step at a time</i>, on the call threads.
 */
final class OriginalReader {
    private static final int READ_BYTES = 256 << 10;

    /** Dead records that are at most this far apart are read together, with the records between them. */
    private static final int GAP_MAX = 64;

    /** Receives the dead letters. */
    interface Sink {
        /** Returns whether it wants the next one too. */
        boolean take(DeadRecord record, DeadLetter letter);

        /** Returns whether it has enough, so that no further read begins. */
        default boolean isSatisfied() {
            return false;
        }
    }

    private final DataPlane plane;
    private final DeadLetter.Source source;
    private final List<DeadRecord> records;
    private final Sink sink;
    private final CompletableFuture<Void> done = new CompletableFuture<>();
    private final Duration readTimeout;
    private int next;

    /** @param readTimeout the limit for each read; there is none for all together, which would discard the progress */
    OriginalReader(
            DataPlane plane, DeadLetter.Source source, List<DeadRecord> records, Sink sink, Duration readTimeout) {
        this.plane = plane;
        this.source = source;
        this.records = records;
        this.sink = sink;
        this.readTimeout = readTimeout;
    }

    /**
     * The future completes after the last dead letter.
     *
     * @param copiesRecords false if the dead letters have only headers, so that nothing is read
     */
    CompletableFuture<Void> start(boolean copiesRecords) {
        if (copiesRecords) {
            read(false);
        } else {
            while (!done.isDone()) {
                omit(Omission.DISABLED);
            }
        }
        return done;
    }

    /** @param isAlone whether only the next record's batch is read */
    private void read(boolean isAlone) {
        if (done.isDone() || sink.isSatisfied()) {
            done.complete(null);
            return;
        }
        long first = records.get(next).offset();
        ReadRequest request = ReadRequest.newBuilder()
                .setTopic(source.topic())
                .setPartition(source.partition().partition())
                .setOffset(first)
                .setMaxRecords(isAlone ? 1 : (int) (lastNearbyOffset() - first + 1))
                .setMaxBytes(isAlone ? 1 : READ_BYTES)
                .setAllowForward(false)
                .build();
        ReadSession session = plane.reads(Caller.cluster(), (why, othersWait) -> {});
        var unused = session.read(request)
                .orTimeout(readTimeout.toMillis(), TimeUnit.MILLISECONDS)
                .handleAsync(
                        (response, failure) -> {
                            if (failure == null) {
                                onRead(response);
                            } else {
                                onFailed(BrokerException.unwrap(failure), isAlone);
                            }
                            return null;
                        },
                        plane.resources().calls())
                .whenComplete((handled, failure) -> {
                    session.close();
                    if (failure != null) {
                        done.completeExceptionally(failure);
                    }
                });
    }

    private long lastNearbyOffset() {
        int last = next;
        while (last + 1 < records.size()
                && records.get(last + 1).offset() - records.get(last).offset() <= GAP_MAX) {
            last++;
        }
        return records.get(last).offset();
    }

    private void onRead(ReadResponse response) {
        if (response.getNextOffset() <= records.get(next).offset()) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_LEADER_NOT_AVAILABLE,
                    "partition %s-%d: the dead record at offset %d cannot be read yet, because the high watermark is %d"
                            .formatted(
                                    source.topic(),
                                    source.partition().partition(),
                                    records.get(next).offset(),
                                    response.getHighWatermark()));
        }
        for (StoredRecord original : response.getRecordsList()) {
            omitBelow(original.getOffset(), Omission.DELETED); // Compaction has removed them.
            if (!done.isDone() && records.get(next).offset() == original.getOffset()) {
                emit(source.copyOf(records.get(next), original));
            }
        }
        omitBelow(response.getNextOffset(), Omission.DELETED);
        read(false);
    }

    private void onFailed(Throwable cause, boolean wasAlone) {
        ErrorReason reason =
                cause instanceof BrokerException known ? known.error().getReason() : null;
        if (reason == ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE) {
            omit(Omission.DELETED); // Q12
        } else if (reason != ErrorReason.ERROR_REASON_CORRUPT_MESSAGE && !(cause instanceof CodecMissingException)) {
            done.completeExceptionally(cause);
        } else if (wasAlone) {
            omit(Omission.UNREADABLE);
            omitBelow(batchEndOffset(cause), Omission.UNREADABLE);
        } else {
            read(true); // The damaged batch may be a later one.
            return;
        }
        read(false);
    }

    /** Returns the offset after the batch that could not be read, or 0 if it is unknown. */
    private static long batchEndOffset(Throwable cause) {
        return cause instanceof BrokerException known
                ? Long.parseLong(known.error().getMetadataOrDefault(ReadSession.BATCH_END_OFFSET, "0"))
                : 0;
    }

    private void omitBelow(long offset, Omission why) {
        while (!done.isDone() && records.get(next).offset() < offset) {
            omit(why);
        }
    }

    private void omit(Omission why) {
        emit(source.headersOf(records.get(next), why));
    }

    private void emit(DeadLetter letter) {
        if (!sink.take(records.get(next++), letter) || next == records.size()) {
            done.complete(null);
        }
    }
}
