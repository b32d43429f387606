// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue;

import io.netty.buffer.ByteBuf;
import io.varve.broker.data.ReadSession;
import io.varve.broker.error.BrokerException;
import io.varve.broker.queue.admin.QueueRequestChecks;
import io.varve.broker.security.Caller;
import io.varve.loop.Loop;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import io.varve.queue.core.Ack;
import io.varve.queue.core.Grant;
import io.varve.queue.core.QueueCore.Departure;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.leader.OpenCore;
import io.varve.queue.leader.WorkerSession;
import io.varve.replication.OffsetAnswer;
import io.varve.replication.Partition;
import io.varve.replication.ReadIsolation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One worker of one queue on this node. It takes records either as a stream, with {@link #addCredit}, or by polling, with {@link #fetch}. It checks
 * ACLs and the consumer quota (Q22), and charges the read budget until a socket has taken the bytes (Q10).
 *
 * <p><i>Thread-safe</i>; no method blocks, and the calls of one thread apply in order. The listener is called, and futures complete, on the queue's loop.
 */
public final class QueueSession {
    /** An implementation must hand the work to another thread instead of blocking. */
    public interface Listener extends ReadSession.StallListener {
        /** Receives the records that were acquired against credit, possibly after the session was closed. */
        default void onRecords(AcquiredRecords records) {
            records.batches().release();
        }

        /**
         * The session no longer has this partition: this node does not lead it, the topic was deleted, a permission was revoked, or the node is at
         * a limit. It may be attached again. A fetch that is waiting completes after this call.
         */
        void onDetached(UUID topicId, int partition, Error why);
    }

    /** The heap of a session without attachments, with its objects in a listener. */
    static final int HEAP_BYTES = 1_500;

    /** While the read budget is short, a session that has sent everything may take this much. */
    private static final long SCARCE_BYTES = 64 << 10;

    private static final int TOP_UP_CHECKS = 200;
    private static final long TOP_UP_PAUSE_NANOS = 250_000;

    private static final int SESSIONS_PER_ACK_LIMIT = 4;

    private final NodeQueues node;
    private final NodeQueues.Part part;
    private final Loop loop;
    private final String queue;
    private final Listener listener;
    private final ReadSession reads;
    private final WorkerSession worker; // confined to the loop
    private final AtomicLong unflushedBytes = new AtomicLong();
    private final AtomicInteger unansweredAcks = new AtomicInteger();
    private final AtomicBoolean isClosed = new AtomicBoolean();
    private final AtomicBoolean waitsForRoom = new AtomicBoolean();

    /** Acknowledgements that wait to learn whether their partition has state. The limit for acknowledgements bounds it. Confined to the loop. */
    private final Map<QueuePartition, List<Consumer<@Nullable Error>>> awaitingState = new HashMap<>();

    private volatile Caller caller; // volatile: set by the connection, read by the loop
    private boolean isQuotaTimerSet; // confined to the loop

    /** Whether it has attached to a topic whose configs decide on access too (Q25). Confined to the loop. */
    boolean readsDeadLetters;

    QueueSession(NodeQueues node, Caller caller, String queue, Listener listener) {
        this.node = node;
        this.part = node.partOf(queue);
        this.loop = part.cores.loop();
        this.caller = caller;
        this.queue = queue;
        this.listener = listener;
        this.reads = node.data.reads(caller, listener);
        this.worker = part.cores.session(new Connection());
    }

    /** Sets the client of the following calls, for protocols whose connections can log in again. */
    public void identify(Caller next) {
        boolean isOther = !next.who().equals(caller.who());
        caller = next;
        if (isOther) {
            loop.post(this::recheckAccess);
        }
    }

    /**
     * Takes records of a partition from now on. Idempotent. While the partition's state is being loaded, it gives nothing.
     *
     * @throws BrokerException if the queue or the topic is denied, the partition is unknown, internal or being restored, or this node does not lead it
     */
    public void attach(UUID topicId, int partition) {
        QueuePartition key = new QueuePartition(queue, topicId, partition);
        Object security = node.image.get().security();
        TopicImage topic = authorize(key);
        if (topic.isRestoring()) { // Q24: the finished records are known only at the end. Clients retry this error.
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_NOT_LEADER_OR_FOLLOWER,
                    "topic " + topic.name() + " is being restored, so its queues deliver nothing until that is done");
        }
        node.leaderEpoch(topic, partition);
        loop.post(() -> {
            worker.attach(key);
            readsDeadLetters |= topic.acceptsDeadLetters();
            if (node.image.get().security() != security) { // The node may have rechecked before this event.
                recheckAccess();
            }
        });
    }

    /** Takes no more records of a partition until it is attached again, but keeps the locks. */
    public void pause(UUID topicId, int partition) {
        loop.post(() -> worker.pause(new QueuePartition(queue, topicId, partition)));
    }

    /**
     * Lets the session acquire this many more records, from any of its partitions, for {@link Listener#onRecords}.
     *
     * @param records a negative number withdraws credit, which may then fall below 0
     * @param lockMillis for all later records; 0 for the queue's lock duration
     */
    public void addCredit(int records, int lockMillis) {
        loop.post(() -> worker.addCredit(records, lockMillis));
    }

    /**
     * Acquires records once, with at most one entry for each partition. The future completes as soon as there are records or a partition was
     * detached, when the wait is over, or when another fetch begins. It never fails, and nothing is acquired after it.
     *
     * @param maxBytes only the first batch may exceed this size
     * @param finishesBatch whether the fetch may exceed {@code maxRecords} to include the rest of a batch
     * @param lockMillis 0 for the queue's lock duration
     */
    public CompletableFuture<List<AcquiredRecords>> fetch(
            int maxRecords, int maxBytes, Duration maxWait, boolean finishesBatch, int lockMillis) {
        var request = new WorkerSession.Fetch(maxRecords, maxBytes, maxWait.toMillis(), finishesBatch, lockMillis);
        CompletableFuture<List<AcquiredRecords>> result = new CompletableFuture<>();
        Runnable fetch = () -> worker.fetch(request, fetched -> {
            List<AcquiredRecords> records = fetched.stream()
                    .map(one -> toSend(one.partition(), one.grant()))
                    .toList();
            if (!result.complete(records)) { // The caller has cancelled the future.
                records.forEach(this::giveBack);
            }
        });
        loop.post(() -> afterEarlierWrites(maxRecords, new HashMap<>(), TOP_UP_CHECKS, fetch));
        return result;
    }

    /**
     * A record reaches its queue a moment after its producer's acknowledgement. A fetch that followed the acknowledgement could return
     * only older records, so it briefly waits for what was committed before it.
     */
    private void afterEarlierWrites(
            int records, Map<QueuePartition, CompletableFuture<Long>> ends, int checksLeft, Runnable fetch) {
        boolean isBehind = false;
        for (var read : worker.toppingUp(records).entrySet()) {
            long head = read.getValue();
            var end = ends.computeIfAbsent(read.getKey().partition(), _ -> readableEnd(read.getKey(), head));
            long unread = end.getNow(head + 1) - head;
            isBehind |=
                    unread > 0 && unread <= records; // A backlog on a slow disk must not delay the other partitions.
        }
        if (isBehind && checksLeft > 0) {
            loop.schedule(TOP_UP_PAUSE_NANOS, () -> afterEarlierWrites(records, ends, checksLeft - 1, fetch));
        } else {
            fetch.run();
        }
    }

    /** The partition publishes its offsets after the acknowledgements of a turn, so only its loop knows the end. An idle one is not asked. */
    private CompletableFuture<Long> readableEnd(OpenCore core, long head) {
        Partition log = node.data
                .lookup()
                .find(core.partition().topicId(), core.partition().partition());
        if (log == null || (log.logEndOffset() <= head && !core.hasReadyRecords())) {
            return CompletableFuture.completedFuture(head);
        }
        boolean isCommitted = core.leadership().settings().mode().readsCommitted();
        return log.end(isCommitted ? ReadIsolation.COMMITTED : ReadIsolation.UNCOMMITTED)
                .handle((answer, _) -> answer instanceof OffsetAnswer.Found found ? found.offset() : head);
    }

    private void giveBack(AcquiredRecords records) {
        records.batches().release();
        flushed(records.sizeBytes());
        var unused = acknowledge(records.topicId(), records.partition(), records.returnAll(), false, false);
    }

    /**
     * Acknowledges records of one partition. With receipts, the partition need not be attached (Q8). The future never fails, and completes when the
     * outcome is stored (Q5), also after the session was closed.
     *
     * @param byHolder whether the acknowledgements have no receipts and concern this session's locks; one refusal then refuses them all
     * @param isUrgent whether the client is blocked until the answer
     * @return the errors by index; a refusal of the partition is repeated for every index
     */
    public CompletableFuture<Map<Integer, Error>> acknowledge(
            UUID topicId, int partition, List<Ack> acks, boolean byHolder, boolean isUrgent) {
        QueuePartition key = new QueuePartition(queue, topicId, partition);
        int count = acks.size();
        try {
            authorize(key);
            acks.forEach(QueueSession::requireRange);
            requireAckRoom(count, unansweredAcks, node.limits.acks() / SESSIONS_PER_ACK_LIMIT, "session");
            requireAckRoom(count, node.unansweredAcks, node.limits.acks(), "node");
        } catch (BrokerException refusal) {
            return CompletableFuture.completedFuture(WorkerSession.refuseAll(count, refusal.error()));
        }
        if (count == 0) {
            return CompletableFuture.completedFuture(Map.of());
        }
        boolean renews = acks.stream().anyMatch(ack -> ack.action() == Ack.Action.RENEW);
        return renews && !node.image.get().groupConfig(queue).allowsRenewal()
                ? submitWithoutRenewals(key, acks, byHolder, isUrgent)
                : submit(key, acks, byHolder, isUrgent);
    }

    private CompletableFuture<Map<Integer, Error>> submitWithoutRenewals(
            QueuePartition key, List<Ack> acks, boolean byHolder, boolean isUrgent) {
        Error refusal = ErrorReasons.error(
                ErrorReason.ERROR_REASON_INVALID_REQUEST,
                "queue " + queue + " does not let workers renew locks, because it has "
                        + GroupConfigCatalog.RENEW_ENABLE + "=false");
        Map<Integer, Error> errors = WorkerSession.refuseAll(acks.size(), refusal);
        List<Integer> others = IntStream.range(0, acks.size())
                .filter(index -> acks.get(index).action() != Ack.Action.RENEW)
                .boxed()
                .toList();
        if (byHolder || others.isEmpty()) {
            return CompletableFuture.completedFuture(errors);
        }
        others.forEach(errors::remove);
        return submit(key, others.stream().map(acks::get).toList(), false, isUrgent)
                .thenApply(refused -> {
                    refused.forEach((index, error) -> errors.put(others.get(index), error));
                    return errors;
                });
    }

    private CompletableFuture<Map<Integer, Error>> submit(
            QueuePartition key, List<Ack> acks, boolean byHolder, boolean isUrgent) {
        int count = acks.size();
        countAcks(count);
        CompletableFuture<Map<Integer, Error>> result = new CompletableFuture<>();
        Consumer<Map<Integer, Error>> reply = errors -> {
            countAcks(-count);
            result.complete(errors);
        };
        Consumer<@Nullable Error> proceed = refusal -> {
            if (refusal == null) {
                worker.acknowledge(key, acks, byHolder, isUrgent, reply);
            } else {
                reply.accept(WorkerSession.refuseAll(count, refusal));
            }
        };
        loop.post(() -> {
            List<Consumer<@Nullable Error>> earlier = awaitingState.get(key);
            if (earlier != null) {
                earlier.add(proceed);
            } else if (byHolder || part.cores.isOpen(key) || node.image.get().hasGroupConfig(queue)) {
                proceed.accept(null);
            } else {
                awaitState(key, proceed);
            }
        });
        return result;
    }

    /** Opening stores state (Q2), so a late acknowledgement would create a deleted queue again. It runs on the loop. */
    private void awaitState(QueuePartition key, Consumer<@Nullable Error> first) {
        List<Consumer<@Nullable Error>> waiting = new ArrayList<>();
        waiting.add(first);
        awaitingState.put(key, waiting);
        var unused = node.states
                .hasState(key)
                .whenComplete((hasState, failure) -> loop.post(() -> {
                    awaitingState.remove(key);
                    Error refusal = failure != null ? BrokerException.errorOf(failure) : hasState ? null : noLocks(key);
                    waiting.forEach(next -> next.accept(refusal));
                }));
    }

    private Error noLocks(QueuePartition key) {
        try {
            TopicImage topic = node.topic(key);
            node.leaderEpoch(topic, key.partition());
            return ErrorReasons.error(
                    ErrorReason.ERROR_REASON_INVALID_RECORD_STATE,
                    "queue " + queue + ", " + topic.name() + "-" + key.partition()
                            + ": the acknowledgement came too late, because the queue has no locks or was deleted");
        } catch (BrokerException refusal) {
            return refusal.error();
        }
    }

    private static void requireRange(Ack ack) {
        if (ack.firstOffset() < 0 || ack.lastOffset() < ack.firstOffset()) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "an acknowledgement has the offsets " + ack.firstOffset() + " to " + ack.lastOffset()
                            + ", but they must ascend from 0 or more");
        }
    }

    private static void requireAckRoom(int count, AtomicInteger unanswered, int limit, String holder) {
        long total = (long) unanswered.get() + count;
        if (total > limit) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED,
                    "this " + holder + " would have " + total + " acknowledgements in flight, and the limit is "
                            + limit,
                    "wait for confirmations, and try again");
        }
    }

    private void countAcks(int change) {
        unansweredAcks.addAndGet(change);
        node.unansweredAcks.addAndGet(change);
    }

    /** The socket has taken this much of {@link AcquiredRecords#sizeBytes}, or the listener has dropped it; 0 counts as progress. */
    public void flushed(long bytes) {
        reads.flushed(bytes);
        unflushedBytes.addAndGet(-bytes);
        if (bytes > 0 && waitsForRoom.compareAndSet(true, false)) {
            loop.post(worker::resume);
        }
    }

    /** How long the client must wait because of its quota. Until then the session acquires nothing. */
    public int throttleMillis() {
        return caller.consumed(0);
    }

    /** Detaches all partitions and releases all charges, after the earlier calls of this thread. Idempotent. */
    public void close(Departure departure) {
        if (isClosed.compareAndSet(false, true)) {
            reads.close();
            part.sessions.remove(this);
            node.sessionCount.decrementAndGet();
            node.workers.add(-HEAP_BYTES);
            loop.post(() -> worker.close(departure));
        }
    }

    /** Detaches the partitions that the client may no longer read. It runs on the loop. */
    void recheckAccess() {
        for (QueuePartition partition : worker.partitions()) {
            try {
                authorize(partition);
            } catch (BrokerException refusal) {
                worker.expel(partition, refusal.error());
            }
        }
    }

    private TopicImage authorize(QueuePartition partition) { // Q22
        Caller client = caller;
        client.require(Operation.OPERATION_READ, Resource.RESOURCE_GROUP, queue);
        TopicImage topic = node.topic(partition);
        client.require(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, topic.name());
        client.activity().in(topic.name());
        return QueueRequestChecks.requireOrdinary(topic);
    }

    /** Takes the grant's references, and charges the quota and the budget. */
    private AcquiredRecords toSend(QueuePartition partition, Grant grant) {
        ByteBuf batches;
        try {
            batches = StoredBatch.toSend(grant);
        } finally {
            grant.release();
        }
        int size = batches.readableBytes();
        caller.consumed(size);
        node.image
                .get()
                .topic(partition.topicId())
                .ifPresent(topic -> caller.activity().in(topic.name()).consumed(size));
        unflushedBytes.addAndGet(size);
        reads.sending(size);
        return new AcquiredRecords(
                partition.topicId(),
                partition.partition(),
                batches,
                size,
                grant.ranges(),
                grant.receipt(),
                grant.lockMillis());
    }

    /** What the worker's session sees of this one, on the loop. */
    private final class Connection implements WorkerSession.Client {
        @Override
        public long roomBytes() {
            if (isClosed.get() || isThrottled()) {
                return 0;
            }
            long quota = caller.consumeQuota(); // A client with a quota holds no more than it may take in a second.
            long limit = Math.min(node.data.limits().connectionBytes(), quota == 0 ? Long.MAX_VALUE : quota);
            if (unflushedBytes.get() > 0) {
                limit = reads.isFull() ? Math.min(limit, SCARCE_BYTES) : limit;
            }
            if (unflushedBytes.get() > limit / 2) {
                waitsForRoom.set(true); // A concurrent flush either is seen below or resumes the session.
            }
            return limit - unflushedBytes.get();
        }

        private boolean isThrottled() {
            int millis = throttleMillis();
            if (millis > 0 && !isQuotaTimerSet) {
                isQuotaTimerSet = true;
                loop.schedule(Duration.ofMillis(millis).toNanos(), () -> {
                    isQuotaTimerSet = false;
                    worker.resume();
                });
            }
            return millis > 0;
        }

        @Override
        public void deliver(QueuePartition partition, Grant grant) {
            listener.onRecords(toSend(partition, grant));
        }

        @Override
        public void detached(QueuePartition partition, Error why) {
            listener.onDetached(partition.topicId(), partition.partition(), why);
        }
    }
}
