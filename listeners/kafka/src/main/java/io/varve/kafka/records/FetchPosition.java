// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import io.netty.buffer.ByteBuf;
import io.varve.broker.data.ReadHandle;
import io.varve.broker.data.TopicAccess;
import io.varve.kafka.wire.KafkaConnection;
import io.varve.kafka.wire.StoredRecords;
import io.varve.proto.v1.Error;
import io.varve.replication.Delivery;
import io.varve.replication.ReadRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.jspecify.annotations.Nullable;

/**
 * One consumer's place in one partition. Its reader continues from there, so that the next records can be ready before they are requested.
 * <i>Confined to the connection's event loop</i>, except for the methods of the listener.
 */
final class FetchPosition implements ReadHandle.Listener {
    private static final int DELIVERIES_MAX = 256; // in one response

    private final KafkaConnection connection;
    private final Runnable onNews;
    private final int leaderEpoch;
    private final Queue<Delivery> ready = new ArrayDeque<>(2);
    private final ReadHandle handle;
    private long nextOffset; // of what is sent next
    private int readyBytes;
    private boolean hasAnswered; // A reader always delivers something promptly.
    private boolean isRequested;
    private boolean isClosed;
    private @Nullable Error error;
    private long highWatermark = -1;
    private long logStartOffset = -1;
    private long requestedNanos;

    /**
     * @param onNews runs on the event loop when there is more to send, or an error
     * @throws BrokerException if the partition cannot be read here
     */
    FetchPosition(
            KafkaConnection connection,
            TopicAccess topic,
            FetchPartition wanted,
            int creditBytes,
            int windowBytes,
            Runnable onNews) {
        this.connection = connection;
        this.onNews = onNews;
        this.leaderEpoch = wanted.currentLeaderEpoch();
        this.nextOffset = wanted.fetchOffset();
        ReadRequest request = new ReadRequest(
                nextOffset, Math.max(0, wanted.lastFetchedEpoch()), Math.max(0, leaderEpoch), creditBytes, windowBytes);
        this.handle = connection.reads().open(topic, wanted.partition(), request, this);
    }

    /** Whether a request for this offset can be served from here. */
    boolean isAt(FetchPartition wanted) {
        return wanted.fetchOffset() == nextOffset && wanted.currentLeaderEpoch() == leaderEpoch && error == null;
    }

    @Override
    public void onDelivery(Delivery delivery) {
        connection.network().enqueue(() -> {
            hasAnswered = true;
            highWatermark = delivery.highWatermark();
            logStartOffset = delivery.logStartOffset();
            if (isClosed || delivery.sizeBytes() == 0) {
                delivery.batches().release();
            } else {
                ready.add(delivery);
                readyBytes += delivery.sizeBytes();
                if (!isRequested) {
                    handle.demand(false);
                }
            }
            onNews.run();
        });
    }

    @Override
    public void onEnd(Error why) {
        connection.network().enqueue(() -> {
            hasAnswered = true;
            error = why;
            onNews.run();
        });
    }

    boolean hasAnswered() {
        return hasAnswered || isClosed;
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

    long logStartOffset() {
        return logStartOffset < 0 ? handle.logStartOffset() : logStartOffset;
    }

    /**
     * Takes the batches that fit, and lets the reader continue.
     *
     * @param atLeastOne whether the first delivery is taken whatever its size
     */
    @Nullable
    StoredRecords take(int maxBytes, boolean atLeastOne) {
        List<ByteBuf> batches = new ArrayList<>();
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
        }
        if (batches.isEmpty()) {
            return null;
        }
        readyBytes -= bytes;
        handle.addCredit(bytes);
        return new StoredRecords(batches, bytes);
    }

    /**
     * A request names this partition, or is about to be answered. If the response will have none of the records that exist, the reader stays
     * demanded until it delivers. It would otherwise lose its turn at every timeout, and never get one with fetches that do not wait.
     */
    void requested(boolean isOpen, long nowNanos) {
        requestedNanos = nowNanos;
        isRequested = isOpen;
        handle.demand(error == null && (isOpen || (ready.isEmpty() && highWatermark() > nextOffset)));
    }

    long requestedNanos() {
        return requestedNanos;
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
