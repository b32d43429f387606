// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.varve.broker.clients.ClientActivity;
import io.varve.proto.v1.Error;
import io.varve.replication.Delivery;
import io.varve.replication.Partition;
import io.varve.replication.PartitionReader;
import io.varve.replication.ReadListener;
import io.varve.replication.ReadRequest;
import io.varve.replication.RejectReason;
import io.varve.replication.Role;
import io.varve.storage.Arrivals;
import java.util.Objects;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** One partition that a {@link ReadSession} reads, in order and without an end. <i>Thread-safe</i>; no method blocks. */
public final class ReadHandle implements AutoCloseable {
    /** In the metadata of LOG_TRUNCATED: the offset up to which the log may agree with what the client has read. */
    public static final String END_OFFSET = "endOffset";

    /** In the metadata of LOG_TRUNCATED: the leader epoch of the record before that offset. */
    public static final String PREVIOUS_EPOCH = "previousEpoch";

    /** In the metadata of an error: the node at which the consumer should continue (P56). */
    public static final String PREFERRED_REPLICA = "preferredReadReplica";

    /**
     * Receives the deliveries of one partition in offset order. Its methods are called on the partition's loop, so an
     * implementation must hand the work to another thread instead of blocking.
     */
    public interface Listener {
        /**
         * Receives the next batches. The listener owns the delivery's buffer and must release it, even after the handle
         * was closed. An empty delivery carries only the partition's offsets.
         */
        void onDelivery(Delivery delivery);

        /** Receives offsets that have changed without a delivery. If they show new records, the reader may be waiting for a demand. */
        default void onOffsets(long highWatermark, long lastStableOffset, long logStartOffset) {}

        /** Reports the error that ended the read. The listener must still close the handle. */
        void onEnd(Error error);
    }

    private final ReadSession session;
    private final Partition partition;
    private final Listener listener;
    private final ClientActivity.Traffic traffic;
    private final @Nullable ReadRoute route; // null unless a consumer reads
    private volatile RackTraffic.@Nullable Path path; // volatile: set by the loop before the first delivery
    private volatile @Nullable PartitionReader reader; // volatile: set once, before any other method can run

    // Guarded by the session.
    long unsentBytes;
    boolean isDemanded = true;
    boolean isPaused;

    ReadHandle(
            ReadSession session,
            Partition partition,
            @Nullable ReadRoute route,
            ClientActivity.Traffic traffic,
            Listener listener) {
        this.traffic = traffic;
        this.route = route;
        this.session = session;
        this.partition = partition;
        this.listener = listener;
    }

    void start(ReadRequest request) {
        reader = partition.read(request, new Events());
    }

    void resume() {
        isPaused = false;
        reader().resume();
    }

    private PartitionReader reader() {
        return Objects.requireNonNull(reader);
    }

    /** Allows this many more bytes to be delivered; at least 1. */
    public void addCredit(long bytes) {
        reader().addCredit(bytes);
    }

    /** Says whether the client is waiting for this partition. If it is not, further reads are read-ahead. */
    public void demand(boolean isWaiting) {
        session.demand(this, isWaiting);
    }

    /**
     * Reports a delivery before it is handed to the transport, and charges the quota. Its {@link Delivery#memoryBytes} stay charged until
     * {@link ReadSession#flushed}.
     */
    public void sent(Delivery delivery) {
        session.sent(this, delivery);
        traffic.consumed(delivery.sizeBytes());
        RackTraffic.Path taken = path;
        if (taken != null) {
            session.plane.rackTraffic().add(taken, delivery.sizeBytes());
        }
        reader().consumed(delivery.sizeBytes());
    }

    public long highWatermark() {
        return partition.highWatermark();
    }

    public long lastStableOffset() {
        return partition.lastStableOffset();
    }

    public Arrivals arrivals() {
        return partition.arrivals().known();
    }

    public long logStartOffset() {
        return partition.logStartOffset();
    }

    /** Stops reading, and releases the charge of all deliveries that were not sent. Idempotent. */
    @Override
    public void close() {
        if (session.remove(this)) {
            reader().close();
        }
    }

    private final class Events implements ReadListener {
        @Override
        public int permit(int wantedBytes) {
            return session.permit(ReadHandle.this, wantedBytes);
        }

        @Override
        public void onStoreWait() {
            session.passTurn(ReadHandle.this);
        }

        @Override
        public void onRead(int memoryBytes) {
            session.read(ReadHandle.this, memoryBytes);
        }

        @Override
        public void onDelivery(Delivery delivery) {
            if (delivery.sizeBytes() > 0) {
                session.plane.topicBytes().consumed(partition.id().topicId(), delivery.sizeBytes());
                session.plane.times.read(delivery.readNanos());
            }
            if (route != null && path == null) { // A reader ends when the role changes.
                path = route.path(partition.status().state() == Role.FOLLOWING);
            }
            listener.onDelivery(delivery);
        }

        @Override
        public void onOffsets(long highWatermark, long lastStableOffset, long logStartOffset) {
            listener.onOffsets(highWatermark, lastStableOffset, logStartOffset);
        }

        @Override
        public int redirect(long offset, IntPredicate canServe) {
            int follower = route != null && route.seeksFollower()
                    ? route.selectFollower(offset, canServe, System.nanoTime())
                    : 0;
            if (follower != 0) {
                end(ReadRoute.toFollower(partition.name(), follower));
            }
            return follower;
        }

        @Override
        public void onTruncated(long endOffset, int previousEpoch, String message) {
            end(PartitionErrors.truncated(endOffset, previousEpoch, message));
        }

        @Override
        public void onEnd(RejectReason reason, String message) {
            end(PartitionErrors.refused(reason, message));
        }

        private void end(Error error) {
            demand(false); // An ended reader must not keep its place in the session's turns.
            listener.onEnd(session.plane.lookup.withLeader(route == null ? error : route.toLeader(error), partition));
        }
    }
}
