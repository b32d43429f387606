// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import io.netty.buffer.ByteBuf;
import io.varve.broker.data.ConsumerRack;
import io.varve.broker.data.ReadHandle;
import io.varve.broker.data.ReadSession;
import io.varve.broker.data.TopicAccess;
import io.varve.kafka.wire.StoredRecords;
import io.varve.proto.v1.Error;
import io.varve.replication.Delivery;
import io.varve.replication.ReadIsolation;
import io.varve.replication.ReadRequest;
import io.varve.storage.AbortedRange;
import io.varve.storage.Arrivals;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.jspecify.annotations.Nullable;

/**
 * One consumer's position in one partition. Its reader continues from there, so that the next records can be ready before they are requested.
 * <i>Confined to the connection's event loop</i>, except for the methods of the listener.
 */
final class FetchPosition implements ReadHandle.Listener {
    /** The read-ahead that the busy partitions of a connection share, and so the most that one can have. */
    static final int WINDOW_BYTES = 8 << 20;

    private static final int DELIVERIES_MAX = 256; // in one response

    private final ReaderEvents events;
    private final Runnable onChange;
    private final int leaderEpoch;
    private final ReadIsolation isolation;
    private final Queue<Delivery> ready = new ArrayDeque<>(2);
    private final ReadHandle handle;
    private long nextOffset; // the offset at which the next response starts
    private int readyBytes;
    private int creditBytes; // the limit of the read-ahead
    private boolean hasAnswered; // A reader always delivers something promptly.
    private boolean hasDeliveredRecords;
    private boolean isRequested;
    private boolean isClosed;
    private boolean isErrorSent;
    private @Nullable Error error;
    private long highWatermark = -1;
    private long lastStableOffset = -1;
    private long logStartOffset = -1;

    /**
     * @param onChange runs on the event loop when there is more to send, an error or new offsets
     * @throws io.varve.broker.error.BrokerException if the partition cannot be read here
     */
    FetchPosition(
            ReadSession reads,
            ReaderEvents events,
            TopicAccess topic,
            FetchPartition wanted,
            ReadIsolation isolation,
            String rack,
            int creditBytes,
            Runnable onChange) {
        this.events = events;
        this.onChange = onChange;
        this.leaderEpoch = wanted.currentLeaderEpoch();
        this.isolation = isolation;
        this.creditBytes = creditBytes;
        this.nextOffset = wanted.fetchOffset();
        // Some clients send the current epoch whatever they have read. Kafka accepts that, and no record of this epoch
        // was truncated (P32).
        int lastReadEpoch = wanted.lastFetchedEpoch() == leaderEpoch ? 0 : wanted.lastFetchedEpoch();
        ReadRequest request = new ReadRequest(
                nextOffset, Math.max(0, lastReadEpoch), Math.max(0, leaderEpoch), creditBytes, WINDOW_BYTES, isolation);
        this.handle = reads.open(topic, wanted.partition(), request, new ConsumerRack(rack, true), this);
    }

    /** Returns whether the request can be served from here. What was read ahead at another isolation level cannot be used. */
    boolean isAt(FetchPartition wanted, ReadIsolation wantedIsolation) {
        return wanted.fetchOffset() == nextOffset
                && wantedIsolation == isolation
                && wanted.currentLeaderEpoch() == leaderEpoch
                && (error == null || isRedirectPending(error));
    }

    /** A redirect can arrive between two requests. A new reader would find any other error again, but not this one (P56). */
    private boolean isRedirectPending(Error why) {
        return !isErrorSent && why.containsMetadata(ReadHandle.PREFERRED_REPLICA);
    }

    Arrivals arrivals() {
        return handle.arrivals();
    }

    void errorSent() {
        isErrorSent = true;
    }

    @Override
    public void onDelivery(Delivery delivery) {
        events.post(() -> {
            hasAnswered = true;
            highWatermark = delivery.highWatermark();
            lastStableOffset = delivery.lastStableOffset();
            logStartOffset = delivery.logStartOffset();
            if (isClosed || delivery.sizeBytes() == 0) {
                delivery.batches().release();
            } else {
                hasDeliveredRecords = true;
                ready.add(delivery);
                readyBytes += delivery.sizeBytes();
                if (!isRequested) {
                    handle.demand(false);
                }
            }
            onChange.run();
        });
    }

    @Override
    public void onOffsets(long newHighWatermark, long newLastStableOffset, long newLogStartOffset) {
        events.post(() -> {
            highWatermark = newHighWatermark;
            lastStableOffset = newLastStableOffset;
            logStartOffset = newLogStartOffset;
            onChange.run();
        });
    }

    @Override
    public void onEnd(Error why) {
        events.post(() -> {
            hasAnswered = true;
            error = why;
            handle.demand(false); // A request may have demanded the reader after its end.
            onChange.run();
        });
    }

    boolean hasAnswered() {
        return hasAnswered;
    }

    /** Returns whether the reader's first records are still to come, unless it finds that there are none. */
    boolean isStarting() {
        return !hasDeliveredRecords && error == null && !isClosed && (!hasAnswered || isBehind());
    }

    int readyBytes() {
        return readyBytes;
    }

    /** The error is reported only after the batches that were read before it. */
    @Nullable
    Error error() {
        return ready.isEmpty() ? error : null;
    }

    long highWatermark() {
        return Math.max(highWatermark, handle.highWatermark());
    }

    long lastStableOffset() {
        return Math.max(lastStableOffset, handle.lastStableOffset());
    }

    /** Returns whether this consumer may read records that it has not been sent. */
    boolean isBehind() {
        return !ready.isEmpty()
                || nextOffset < (isolation == ReadIsolation.COMMITTED ? lastStableOffset() : highWatermark());
    }

    long logStartOffset() {
        return Math.max(logStartOffset, handle.logStartOffset());
    }

    /**
     * Moves the batches that fit into the response, and lets the reader continue. Returns their size.
     *
     * <p>If the response has none of the records that exist, the reader stays demanded until it delivers. It would otherwise lose its turn at
     * every timeout, and never get one with fetches that do not wait.
     *
     * @param atLeastOne whether the first delivery is taken whatever its size
     * @param nextCreditBytes how much the reader should read ahead from now on; at least 1
     */
    int take(PartitionData response, int maxBytes, boolean atLeastOne, int nextCreditBytes) {
        isRequested = false;
        handle.demand(error == null && ready.isEmpty() && isBehind());
        List<ByteBuf> batches = new ArrayList<>();
        List<AbortedRange> aborted = isolation == ReadIsolation.COMMITTED ? new ArrayList<>() : null;
        int bytes = 0;
        for (Delivery next = ready.peek();
                next != null
                        && batches.size() < DELIVERIES_MAX
                        && (bytes + next.sizeBytes() <= maxBytes || (atLeastOne && batches.isEmpty()));
                next = ready.peek()) {
            handle.sent(ready.remove());
            batches.add(next.batches());
            bytes += next.sizeBytes();
            nextOffset = next.nextOffset();
            if (aborted != null) {
                aborted.addAll(next.aborted());
            }
        }
        if (aborted != null) {
            response.setAbortedTransactions(aborted.isEmpty() ? List.of() : encode(aborted));
        }
        if (batches.isEmpty()) {
            return 0;
        }
        readyBytes -= bytes;
        creditBytes -= bytes;
        if (creditBytes < nextCreditBytes) {
            handle.addCredit((long) nextCreditBytes - creditBytes);
            creditBytes = nextCreditBytes;
        }
        response.setRecords(new StoredRecords(batches, bytes));
        return bytes;
    }

    /** T16: a transaction that spans several deliveries is listed once, and clients rely on the order. */
    private static List<AbortedTransaction> encode(List<AbortedRange> aborted) {
        return aborted.stream()
                .distinct()
                .sorted(Comparator.comparingLong(AbortedRange::firstOffset))
                .map(range -> new AbortedTransaction()
                        .setProducerId(range.producerId())
                        .setFirstOffset(range.firstOffset()))
                .toList();
    }

    /** Marks the partition as awaited by a request, until {@link #take} is called. */
    void requested() {
        if (!isRequested) {
            isRequested = true;
            handle.demand(error == null);
        }
    }

    /** Drops what was read ahead. Idempotent. */
    void close() {
        isClosed = true;
        readyBytes = 0;
        handle.close();
        ready.forEach(delivery -> delivery.batches().release());
        ready.clear();
    }
}
