// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.records;

import io.netty.buffer.ByteBuf;
import io.varve.kafka.wire.Codes;
import io.varve.kafka.wire.KafkaConnection;
import io.varve.kafka.wire.StoredRecords;
import io.varve.replication.Append;
import io.varve.replication.Delivery;
import io.varve.replication.Partition;
import io.varve.replication.PartitionReader;
import io.varve.replication.ReadListener;
import io.varve.replication.ReadRequest;
import io.varve.replication.RejectReason;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.function.IntConsumer;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Where one consumer is in one partition: a reader goes on from there, so that the next records may be here before they are asked for. *Confined to the
 * connection's event loop*, but for what it hears as a listener.
 */
final class FetchPosition implements ReadListener {
    /** First what has not been asked for longest; of one request, what it names last. */
    static final Comparator<FetchPosition> LEAST_WANTED =
            Comparator.comparingLong(FetchPosition::askedNanos).thenComparingInt(position -> -position.placeInRequest);

    private static final int DELIVERIES_MAX = 256; // parts of one answer

    private final KafkaConnection connection;
    private final Runnable onNews;
    private final IntConsumer onReadyBytes;
    private final Partition partition;
    private final int believedEpoch;
    private final Queue<Delivery> ready = new ArrayDeque<>();
    private @Nullable PartitionReader reader;
    private long nextOffset; // of what is sent next
    private int readyBytes;
    private boolean heard; // the reader always says something at once
    private boolean closed;
    private Errors error = Errors.NONE;
    private long truncatedTo = -1;
    private long highWatermark = -1;
    private long logStartOffset = -1;
    private long askedNanos;
    private int placeInRequest;

    /**
     * @param onNews runs on the event loop when there is more to send, or an error
     * @param onReadyBytes hears by how much {@link #readyBytes} changes
     */
    FetchPosition(
            KafkaConnection connection,
            Partition partition,
            long offset,
            int believedEpoch,
            Runnable onNews,
            IntConsumer onReadyBytes) {
        this.connection = connection;
        this.partition = partition;
        this.nextOffset = offset;
        this.believedEpoch = believedEpoch;
        this.onNews = onNews;
        this.onReadyBytes = onReadyBytes;
    }

    void start(int lastReadEpoch, int creditBytes, int windowBytes) {
        reader = partition.read(
                new ReadRequest(
                        nextOffset,
                        Math.max(0, lastReadEpoch),
                        believedEpoch < 0 ? Append.ANY_EPOCH : believedEpoch,
                        creditBytes,
                        windowBytes),
                this);
    }

    /** Whether a request that asks for this can be served from here. */
    boolean isAt(long offset, int epoch, Partition of) {
        return !closed && offset == nextOffset && epoch == believedEpoch && of == partition && error == Errors.NONE;
    }

    // ---- from the partition's loop

    @Override
    public void onDelivery(Delivery delivery) {
        connection.execute(() -> take(delivery));
    }

    @Override
    public void onEnd(RejectReason reason, String message) {
        connection.execute(() -> end(Codes.read(reason), -1));
    }

    @Override
    public void onTruncated(long endOffset, String message) {
        connection.execute(() -> end(Errors.OFFSET_OUT_OF_RANGE, endOffset));
    }

    // ---- on the event loop

    private void take(Delivery delivery) {
        heard = true;
        highWatermark = delivery.highWatermark();
        logStartOffset = delivery.logStartOffset();
        if (closed || delivery.sizeBytes() == 0) {
            delivery.batches().release();
        } else {
            ready.add(delivery);
            addReadyBytes(delivery.sizeBytes());
        }
        if (!closed) {
            onNews.run();
        }
    }

    private void end(Errors why, long endOffset) {
        heard = true;
        error = why;
        truncatedTo = endOffset;
        if (!closed) {
            onNews.run();
        }
    }

    private void addReadyBytes(int bytes) {
        readyBytes += bytes;
        onReadyBytes.accept(bytes);
    }

    boolean isHeard() {
        return heard || closed;
    }

    int readyBytes() {
        return readyBytes;
    }

    /** What is there already is sent before it; what was dropped is read again. */
    Errors error() {
        return ready.isEmpty() && !closed ? error : Errors.NONE;
    }

    /** Up to where the log may agree with what was read, or -1. */
    long truncatedTo() {
        return truncatedTo;
    }

    long highWatermark() {
        return Math.max(highWatermark, partition.highWatermark());
    }

    long logStartOffset() {
        return logStartOffset < 0 ? partition.status().positions().logStartOffset() : logStartOffset;
    }

    /**
     * Takes what fits, and lets the reader go on.
     *
     * @param evenOne whether the first batches are wanted whatever their size
     */
    @Nullable
    StoredRecords take(int maxBytes, boolean evenOne) {
        List<ByteBuf> batches = new ArrayList<>();
        int bytes = 0;
        for (Delivery next = ready.peek();
                next != null
                        && batches.size() < DELIVERIES_MAX
                        && (bytes + next.sizeBytes() <= maxBytes || (evenOne && batches.isEmpty()));
                next = ready.peek()) {
            ready.remove();
            batches.add(next.batches());
            bytes += next.sizeBytes();
            nextOffset = next.nextOffset();
        }
        if (batches.isEmpty()) {
            return null;
        }
        addReadyBytes(-bytes);
        if (reader != null) {
            reader.consumed(bytes);
            reader.addCredit(bytes);
        }
        return new StoredRecords(batches, bytes);
    }

    void asked(long nowNanos, int place) {
        placeInRequest = place;
        askedNanos = nowNanos;
    }

    long askedNanos() {
        return askedNanos;
    }

    /** It has no records from now on. Idempotent. */
    void close() {
        if (closed) {
            return;
        }
        closed = true;
        addReadyBytes(-readyBytes);
        if (reader != null) {
            reader.close();
        }
        ready.forEach(delivery -> delivery.batches().release());
        ready.clear();
    }
}
