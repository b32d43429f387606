// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue;

import io.netty.buffer.ByteBuf;
import io.varve.broker.data.ReadHandle;
import io.varve.broker.data.ReadSession;
import io.varve.broker.error.BrokerException;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.queue.core.QueueCore;
import io.varve.queue.core.QueueSettings;
import io.varve.queue.core.ReadResult;
import io.varve.queue.leader.OpenCore;
import io.varve.replication.Delivery;
import io.varve.replication.ReadIsolation;
import io.varve.replication.ReadRequest;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * One reader of a core. It splits deliveries into batches, has those parsed that need it, and passes them on in order (Q10). <i>Confined to the queue
 * loop</i>, except for the handle, which this object's lock guards.
 */
final class CoreReader implements ReadHandle.Listener {
    /** Receives what was read, on the queue loop and outside the core. No call follows {@link #close} or an end. */
    interface Sink {
        /** @param isAtEnd whether the partition had no further records for this reader */
        void onBatches(QueueCore core, ReadResult result, boolean isAtEnd);

        /** @param offset where the reader was */
        void onEnd(QueueCore core, Error error, long offset);
    }

    /** A delivery or the end, which waits for its scan or for an earlier one. */
    private static final class Item {
        final List<StoredBatch> batches;
        final @Nullable Delivery delivery;

        @Nullable
        Error error;

        boolean isScanning;

        Item(List<StoredBatch> batches, @Nullable Delivery delivery, @Nullable Error error) {
            this.batches = batches;
            this.delivery = delivery;
            this.error = error;
        }

        void release() {
            batches.forEach(StoredBatch::release);
        }
    }

    private final NodeQueues node;
    private final OpenCore core;
    private final ReadSession reads;
    private final PinnedMemory pinned;
    private final QueueSettings.Mode mode;
    private final boolean readsOnce;
    private final Sink sink;
    private final Deque<Item> items = new ArrayDeque<>(); // The reader's credit bounds it.
    private long offset;
    private boolean isClosed;
    private @Nullable ReadHandle handle; // guarded by this

    /** @param readsOnce whether the reader stops after its first batches */
    CoreReader(NodeQueues node, OpenCore core, ReadSession reads, PinnedMemory pinned, boolean readsOnce, Sink sink) {
        this.node = node;
        this.core = core;
        this.reads = reads;
        this.pinned = pinned;
        this.mode = core.leadership().settings().mode();
        this.readsOnce = readsOnce;
        this.sink = sink;
    }

    synchronized void start(long from, int lastReadEpoch, long creditBytes) {
        offset = from;
        ReadRequest request = new ReadRequest(
                from,
                lastReadEpoch,
                core.leadership().leaderEpoch(),
                creditBytes,
                Integer.MAX_VALUE,
                mode.readsCommitted() ? ReadIsolation.COMMITTED : ReadIsolation.UNCOMMITTED); // Q19
        try {
            handle = reads.open(
                    reads.topic("", core.partition().topicId()),
                    core.partition().partition(),
                    request,
                    this);
        } catch (BrokerException refusal) {
            onEnd(refusal.error());
        }
    }

    synchronized void addCredit(long bytes) {
        if (handle != null && bytes > 0) {
            handle.addCredit(bytes);
        }
    }

    boolean isClosed() {
        return isClosed;
    }

    /** Idempotent. A scan in progress releases its batches when it ends. */
    void close() {
        isClosed = true;
        closeHandle();
        items.stream().filter(item -> !item.isScanning).forEach(Item::release);
        items.clear();
    }

    private synchronized void closeHandle() {
        if (handle != null) {
            handle.close();
            handle = null;
        }
    }

    @Override
    public void onDelivery(Delivery delivery) {
        ByteBuf read = take(delivery);
        if (read != null) {
            core.post(open -> {
                try {
                    add(open, new Item(split(read, delivery), delivery, null));
                } finally {
                    read.release();
                }
            });
        }
    }

    /** Moves the delivery's charge from the handle to its buffer, which outlives the handle. Returns null if the handle was closed. */
    private synchronized @Nullable ByteBuf take(Delivery delivery) {
        if (handle == null) {
            delivery.batches().release();
            return null;
        }
        if (delivery.sizeBytes() == 0) {
            return delivery.batches();
        }
        int memoryBytes = delivery.memoryBytes();
        handle.sent(delivery);
        if (readsOnce) {
            closeHandle();
        }
        return new ChargedBuffer(delivery.batches(), () -> reads.flushed(memoryBytes));
    }

    private List<StoredBatch> split(ByteBuf read, Delivery delivery) {
        return StoredBatch.split(
                read,
                delivery.aborted(),
                mode,
                node.slicersBytes,
                pinned.add(delivery.memoryBytes(), read.readableBytes()));
    }

    @Override
    public void onEnd(Error error) {
        core.post(open -> add(open, new Item(List.of(), null, error)));
    }

    private void add(QueueCore open, Item item) {
        if (isClosed) {
            item.release();
            return;
        }
        items.add(item);
        if (item.batches.stream().anyMatch(StoredBatch::needsScan)) {
            try {
                node.scans.execute(() -> scan(item));
                item.isScanning = true;
            } catch (RejectedExecutionException full) {
                item.error = ErrorReasons.error(
                        ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED,
                        core.leadership().name() + ": too many reads on this node are waiting to be parsed");
            }
        }
        drain(open);
    }

    /** Runs on the scan pool. */
    private void scan(Item item) {
        Error failure = null;
        try {
            item.batches.forEach(batch -> batch.scan(mode));
        } catch (RuntimeException
                | OutOfMemoryError unexpected) { // The batches may be intact, so their records must not die.
            failure = BrokerException.errorOf(unexpected);
        }
        Error error = failure;
        core.post(open -> {
            item.isScanning = false;
            item.error = error;
            if (isClosed) {
                item.release();
            }
            drain(open);
        });
    }

    private void drain(QueueCore open) {
        while (!items.isEmpty() && !items.getFirst().isScanning) {
            Item item = items.removeFirst();
            Delivery delivery = item.delivery;
            if (item.error != null) {
                item.release();
                close();
                sink.onEnd(open, item.error, offset);
            } else if (delivery != null) {
                offset = delivery.nextOffset();
                long end = mode.readsCommitted() ? delivery.lastStableOffset() : delivery.highWatermark();
                sink.onBatches(open, new ReadResult(item.batches, delivery.logStartOffset()), offset >= end);
            }
        }
    }
}
