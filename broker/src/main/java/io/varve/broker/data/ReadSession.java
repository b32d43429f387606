// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.varve.broker.clients.ClientActivity;
import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.ReadResponse;
import io.varve.record.Sizes;
import io.varve.replication.Delivery;
import io.varve.replication.ReadRequest;
import io.varve.storage.LogId;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * All reads of one connection, stream or unary call. It checks ACLs and the quota, and charges the node's read budget from the moment a
 * delivery is read until a socket has taken it.
 *
 * <p>Readers that the client is waiting for take turns. Read-ahead is allowed only while the budget is plentiful.
 *
 * <p>{@link #identify}, {@link #topic} and {@link #open} are <i>confined to the connection's thread</i>. All other methods are thread-safe,
 * guarded by the budget's lock. No method blocks.
 */
public final class ReadSession implements AutoCloseable {
    /** Disconnects a client that has stopped reading its responses. It is called on any thread, and must not block. */
    public interface StallListener {
        /**
         * Reports a stalled client. The call is repeated until the client reads again or the session is closed.
         *
         * @param why the error to send to the client
         * @param othersWait whether the connection must be closed at once, because other clients need its memory
         */
        void onStall(Error why, boolean othersWait);
    }

    /** The key, in the metadata of a failed {@link #read}, of the offset after the batch that cannot be decoded. */
    public static final String BATCH_END_OFFSET = "batchEndOffset";

    private static final long SHARE_BYTES_MIN = 64 << 10;
    private static final long STALL_CHECK_MILLIS = 1_000;

    final DataPlane plane;
    private final MemoryBudget budget;
    private final MemoryBudget.Account account;
    private final TopicResolver topics;
    private final StallListener onStall;
    private final Redirects redirects;
    private final Set<ReadHandle> handles = new HashSet<>();
    private final Set<ReadHandle> waiting = new LinkedHashSet<>(); // demanded, and paused or about to read
    private long unsentBytes; // read, and not yet handed to the transport
    private long unflushedBytes; // handed to the transport, and not yet taken by the socket
    private Runnable onRoom = () -> {};
    private long progressNanos;
    private boolean isStallCheckSet;
    private boolean isQuotaTimerSet;
    private boolean isClosed;

    ReadSession(DataPlane plane, Caller caller, StallListener onStall) {
        this.plane = plane;
        this.budget = plane.readBudget;
        this.topics = new TopicResolver(plane.lookup, Operation.OPERATION_READ, caller);
        this.onStall = onStall;
        this.redirects = new Redirects(plane.redirectEntries);
        this.account = budget.open(topics::caller, () -> {
            resumeFirst();
            onRoom.run();
        });
    }

    /** Sets the client of the following reads, for protocols whose connections can log in again. */
    public void identify(Caller caller) {
        topics.identify(caller);
    }

    /**
     * Finds a topic and checks the permission to read it. ACLs can change during a read, so a listener asks before each response.
     *
     * @param name empty if the request has the id
     */
    public TopicAccess topic(String name, UUID id) {
        return topics.resolve(name, id);
    }

    /**
     * Starts to read a partition, on demand. The listener always receives one delivery or error promptly, possibly before this returns.
     *
     * @throws BrokerException if the topic is denied, the partition is not here, or the node has too many readers
     */
    public ReadHandle open(TopicAccess topic, int partition, ReadRequest request, ReadHandle.Listener listener) {
        return start(
                new ReadHandle(this, plane.lookup.partition(topic.image(), partition), null, traffic(topic), listener),
                request);
    }

    /** Starts to read for a consumer, which a follower in its rack may serve. An error may name a {@link ReadHandle#PREFERRED_REPLICA}. */
    public ReadHandle open(
            TopicAccess topic, int partition, ReadRequest request, ConsumerRack rack, ReadHandle.Listener listener) {
        TopicImage image = topic.image();
        LogId id = new LogId(image.id(), PartitionLookup.known(image, partition).partition());
        ReadRoute route = new ReadRoute(plane.lookup, redirects, id, rack, request);
        try {
            return start(
                    new ReadHandle(this, plane.lookup.partition(image, partition), route, traffic(topic), listener),
                    route.request());
        } catch (BrokerException refusal) {
            throw new BrokerException(route.toLeader(refusal.error()));
        }
    }

    private ClientActivity.Traffic traffic(TopicAccess topic) {
        return topics.caller().activity().in(topic.name());
    }

    private ReadHandle start(ReadHandle handle, ReadRequest request) {
        synchronized (budget) {
            if (isClosed) {
                throw new BrokerException(ErrorReason.ERROR_REASON_NETWORK_EXCEPTION, "the client has disconnected");
            }
            if (plane.readers.get() >= plane.limits().readersMax()) {
                throw new BrokerException(
                        ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED,
                        "clients are reading " + plane.readers + " partitions on this node, and the limit is "
                                + plane.limits().readersMax(),
                        "close unused consumers, or add nodes");
            }
            plane.readers.incrementAndGet();
            handles.add(handle);
            handle.start(request); // Under the lock, so that the reader cannot be resumed before the handle has it.
        }
        return handle;
    }

    /**
     * Reads decoded records, here or through the leader, for a unary call. The response stays charged until the session is closed. The
     * future completes on a call thread.
     */
    public CompletableFuture<ReadResponse> read(io.varve.proto.v1.ReadRequest request) {
        try {
            return RecordRead.start(this, topics.caller(), topics.resolve(request.getTopic()), request);
        } catch (BrokerException refusal) {
            return CompletableFuture.failedFuture(refusal);
        }
    }

    public FetchSessionMemory fetchSessions() {
        return plane.fetchSessions();
    }

    /** How long the node holds memory for a client that has stopped reading. */
    public Duration stallTimeout() {
        return plane.limits().stallTimeout();
    }

    /** How long the client must wait because of its quota. */
    public int throttleMillis() {
        return topics.caller().consumed(0);
    }

    /** Whether holding more is impossible or makes others wait. A listener then sends what it has, and drops its read-ahead. */
    public boolean isFull() {
        synchronized (budget) {
            return unsentBytes >= unsentBytesMax()
                    || (!budget.isPlentiful() && (account.heldBytes() >= shareBytes() || budget.isContended()));
        }
    }

    /**
     * Returns how many more bytes of responses that are not deliveries the session may hold.
     *
     * @param onRoom runs under the budget's lock some time after a result of 0, and possibly later again; it must only enqueue
     */
    public long roomBytes(long heldBytesMax, Runnable onRoom) {
        synchronized (budget) {
            this.onRoom = onRoom;
            return isClosed ? 0 : account.admit(heldBytesMax, shareBytes());
        }
    }

    /**
     * Charges records that have already been read, until {@link #releaseHeld}, or returns false if they must be dropped. They do not wait for a turn,
     * and may exceed the budget by a quarter, because they could otherwise be dropped after every turn.
     */
    public boolean tryHold(long bytes, long heldBytesMax) {
        synchronized (budget) {
            long allowed = budget.isPlentiful() ? heldBytesMax : Math.min(heldBytesMax, shareBytes());
            boolean fits =
                    !isClosed && account.heldBytes() < allowed && budget.usedBytes() < budget.limitBytes() * 5 / 4;
            account.charge(fits ? bytes : 0);
            return fits;
        }
    }

    public void releaseHeld(long bytes) {
        if (bytes > 0) {
            account.release(bytes);
        }
    }

    /** Charges a response that is not a delivery, until {@link #flushed} is called for it. */
    public void sending(long memoryBytes) {
        synchronized (budget) {
            if (!isClosed) {
                account.charge(memoryBytes);
                addUnflushed(memoryBytes);
            }
        }
    }

    /** The socket has taken this much of what was sent; 0 for a part of a buffer, which counts as progress. */
    public void flushed(long memoryBytes) {
        synchronized (budget) {
            if (!isClosed) {
                unflushedBytes -= memoryBytes;
                progressNanos = System.nanoTime();
                account.release(memoryBytes);
            }
        }
    }

    /** Closes all handles and releases all charges. Idempotent. */
    @Override
    public void close() {
        synchronized (budget) {
            waiting.clear();
            List.copyOf(handles).forEach(ReadHandle::close);
            flushed(unflushedBytes);
            isClosed = true;
            account.close();
            redirects.close();
        }
    }

    /** Returns how much a reader may read now; after 0 it stays paused until the session resumes it. */
    int permit(ReadHandle handle, int wantedBytes) {
        int throttleMillis = throttleMillis();
        synchronized (budget) {
            if (!handles.contains(handle)) {
                return 0;
            }
            long allowed = handle.isDemanded ? demandedBytes(handle, throttleMillis) : readAheadBytes(throttleMillis);
            handle.isPaused = allowed <= 0;
            if (allowed > 0) {
                stopWaiting(handle);
            } else if (handle.isDemanded) {
                waiting.add(handle);
            }
            return (int) Math.max(0, Math.min(wantedBytes, allowed));
        }
    }

    private long readAheadBytes(int throttleMillis) {
        return throttleMillis == 0 && waiting.isEmpty() && budget.isPlentiful()
                ? unsentBytesMax() / 2 - unsentBytes
                : 0;
    }

    private long demandedBytes(ReadHandle handle, int throttleMillis) {
        if (!waiting.isEmpty() && waiting.iterator().next() != handle) {
            return 0;
        }
        if (throttleMillis > 0 && !isQuotaTimerSet) {
            isQuotaTimerSet = true;
            plane.resources().schedule(this::endThrottle, throttleMillis);
        }
        long room = throttleMillis > 0 ? 0 : unsentBytesMax() - unsentBytes;
        if (room <= 0) {
            account.leaveQueue();
            return 0;
        }
        return Math.min(room, account.admit(Long.MAX_VALUE, shareBytes()));
    }

    /** A client with a quota holds no more than it may take in a second. */
    private long unsentBytesMax() {
        long quota = topics.caller().consumeQuota();
        return Math.min(plane.limits().connectionBytes(), quota == 0 ? Long.MAX_VALUE : quota);
    }

    private long shareBytes() {
        return Math.max(SHARE_BYTES_MIN, budget.equalShareBytes());
    }

    private void endThrottle() {
        synchronized (budget) {
            isQuotaTimerSet = false;
            resumeFirst();
        }
    }

    /** Each reader that is permitted resumes the next, so a turn costs one event however many wait. */
    private void resumeFirst() {
        ReadHandle first = waiting.isEmpty() ? null : waiting.iterator().next();
        if (first != null && first.isPaused) {
            first.resume();
        }
    }

    private void stopWaiting(ReadHandle handle) {
        if (!waiting.isEmpty() && waiting.remove(handle)) {
            if (waiting.isEmpty()) {
                account.leaveQueue();
            }
            resumeFirst();
        }
    }

    /** O10: the connection's other partitions do not wait for the object store. The connection keeps its place in the budget's queue. */
    void passTurn(ReadHandle handle) {
        synchronized (budget) {
            // A paused reader has got its block meanwhile, and is resumed only if it stays in the queue.
            if (!handle.isPaused && waiting.remove(handle)) {
                resumeFirst();
            }
        }
    }

    void demand(ReadHandle handle, boolean isDemanded) {
        synchronized (budget) {
            handle.isDemanded = isDemanded;
            if (!isDemanded) {
                stopWaiting(handle);
            } else if (handle.isPaused && handles.contains(handle) && waiting.add(handle) && waiting.size() == 1) {
                resumeFirst();
            }
        }
    }

    void read(ReadHandle handle, int memoryBytes) {
        synchronized (budget) {
            if (handles.contains(handle)) {
                handle.unsentBytes += memoryBytes;
                unsentBytes += memoryBytes;
                account.charge(memoryBytes);
            }
        }
    }

    void sent(ReadHandle handle, Delivery delivery) {
        topics.caller().consumed(delivery.sizeBytes());
        synchronized (budget) {
            if (handles.contains(handle)) {
                handle.unsentBytes -= delivery.memoryBytes();
                unsentBytes -= delivery.memoryBytes();
                addUnflushed(delivery.memoryBytes());
                resumeFirst();
            }
        }
    }

    /** Returns false if the handle was closed before. */
    boolean remove(ReadHandle handle) {
        synchronized (budget) {
            if (!handles.remove(handle)) {
                return false;
            }
            plane.readers.decrementAndGet();
            unsentBytes -= handle.unsentBytes;
            account.release(handle.unsentBytes);
            stopWaiting(handle);
            resumeFirst();
            return true;
        }
    }

    private void addUnflushed(long bytes) {
        if (unflushedBytes == 0) {
            progressNanos = System.nanoTime();
        }
        unflushedBytes += bytes;
        scheduleStallCheck();
    }

    private void scheduleStallCheck() {
        if (!isStallCheckSet && unflushedBytes > 0) {
            isStallCheckSet = true;
            plane.resources()
                    .schedule(
                            this::checkStall,
                            Math.min(
                                    STALL_CHECK_MILLIS,
                                    plane.limits().contendedStallTimeout().toMillis()));
        }
    }

    private void checkStall() {
        Duration stalled;
        synchronized (budget) {
            isStallCheckSet = false;
            scheduleStallCheck();
            stalled = Duration.ofNanos(unflushedBytes == 0 ? 0 : System.nanoTime() - progressNanos);
        }
        boolean othersWait = stalled.compareTo(plane.limits().contendedStallTimeout()) >= 0 && budget.isContended();
        if (othersWait || stalled.compareTo(plane.limits().stallTimeout()) >= 0) {
            String why = "the client has not read its records for " + stalled.toSeconds() + " s"
                    + (othersWait
                            ? ", and holds " + Sizes.of(account.heldBytes()) + " that other clients are waiting for"
                            : "");
            onStall.onStall(ErrorReasons.error(ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED, why), othersWait);
        }
    }
}
