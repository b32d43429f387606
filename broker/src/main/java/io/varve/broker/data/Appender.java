// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.varve.broker.error.BrokerException;
import io.varve.broker.schema.RegistryTopic;
import io.varve.broker.security.Caller;
import io.varve.broker.transaction.TransactionAccess;
import io.varve.broker.transaction.WriteAdmissions;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.Acks;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Operation;
import io.varve.record.BatchCopy;
import io.varve.record.BatchHeader;
import io.varve.record.InvalidBatchException;
import io.varve.record.KeyCondition;
import io.varve.record.ProducedHeader;
import io.varve.record.Sizes;
import io.varve.replication.AckLevel;
import io.varve.replication.Append;
import io.varve.replication.AppendResult;
import io.varve.replication.CoordinatorCheck;
import io.varve.replication.Partition;
import io.varve.replication.producer.InternalProducers;
import io.varve.replication.producer.PublisherIds;
import io.varve.storage.Chunk;
import io.varve.storage.LogId;
import io.varve.transport.ProduceBatch;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Admits a client's batches, and hands them to the {@link PartitionWriter}. A batch passes the ACL, the quota, the budget, the internal-topic
 * check, the partition lookup and the writer's checks, in that order. Batches of one appender reach their partitions in the order of the calls.
 *
 * <p>The checks run on the thread that received the batch: its bytes are still in that core's cache, and a damaged batch takes no turn of
 * the partition's loop. <i>Confined to the connection's thread</i>, except where a method says otherwise. No method blocks.
 */
public final class Appender implements AutoCloseable {
    private static final long TIMEOUT_MAX_MILLIS = TimeUnit.MINUTES.toMillis(10);

    /** Above the soft limit of the budget, only a connection with nothing in flight may produce. */
    private static final long SHARE_BYTES = 1;

    private final DataPlane plane;
    private final TopicResolver topics;
    private final AppendOrigin origin;
    private final Runnable onRoom;
    private final PartitionWriter.Source source;
    private final MemoryBudget.Account account;

    private long reservedBytes;
    private volatile long pausedUntilNanos = System.nanoTime(); // volatile: set by the thread that responds
    private volatile boolean isTimerSet; // volatile: cleared by the timer

    Appender(DataPlane plane, Caller caller, AppendOrigin origin, Runnable onRoom) {
        this.source = plane.writer().source(origin, plane.resources().codecs());
        this.plane = plane;
        this.topics = new TopicResolver(plane.lookup, Operation.OPERATION_WRITE, caller);
        this.origin = origin;
        this.onRoom = onRoom;
        this.account = plane.produceBudget.open(topics::caller, onRoom);
    }

    /** Sets the client of the following batches, for protocols whose connections can log in again. */
    public void identify(Caller caller) {
        topics.identify(caller);
    }

    /**
     * Finds a topic and checks the permission to write to it.
     *
     * @param name empty if the request has the id
     */
    public TopicAccess topic(String name, UUID id) {
        return topics.resolve(name, id);
    }

    TopicAccess topic(String name) {
        return topics.resolve(name);
    }

    /** Whether this node's replica of the partition may have evicted the producer (P57). */
    public boolean mayHaveEvicted(TopicAccess topic, int partition, long producerId) {
        Partition found = topic.exists() ? plane.lookup.find(topic.id(), partition) : null;
        return found != null && found.mayHaveEvicted(producerId);
    }

    /**
     * Returns how many more bytes the listener may ask its client for. After 0, which the quota, a filling disk or the budget can cause, it
     * must not read batches until the appender's {@code onRoom} has run.
     */
    public long roomBytes() {
        long pauseMillis = Math.max(
                topics.caller().produced(0), TimeUnit.NANOSECONDS.toMillis(pausedUntilNanos - System.nanoTime()));
        if (pauseMillis <= 0) {
            return account.admit(plane.limits().connectionBytes(), SHARE_BYTES);
        }
        account.leaveQueue();
        if (!isTimerSet) {
            isTimerSet = true;
            plane.resources().schedule(this::endPause, pauseMillis);
        }
        return 0;
    }

    private void endPause() {
        isTimerSet = false;
        onRoom.run();
    }

    /** Charges a request whose length is known before it is read, or returns false as {@link #roomBytes} returns 0. */
    public boolean reserve(int bytes) {
        if (roomBytes() == 0) {
            return false;
        }
        reservedBytes += bytes;
        account.charge(bytes);
        return true;
    }

    /** Ends the reservation, after the request's batches were appended. */
    public void releaseReserved() {
        account.release(reservedBytes);
        reservedBytes = 0;
    }

    /** Whether other connections wait for the budget. */
    public boolean isContended() {
        return plane.produceBudget.isContended();
    }

    /** Returns the throttle time for a response, and enforces it for clients that ignore it. Any thread. */
    public int throttleMillis() {
        int diskMillis = plane.writer().disk().throttleMillis();
        if (diskMillis > 0) {
            pausedUntilNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(diskMillis);
        }
        return Math.max(diskMillis, topics.caller().produced(0));
    }

    /** Appends one batch. It takes over the batch's buffer in every case, and reports every failure through {@code pending}. */
    public void append(TopicAccess topic, ProduceBatch batch, AppendOptions options, PendingAppend pending) {
        pending.appender = this;
        pending.topic = topic;
        pending.mayExceedTopicLimit = origin.mayExceedTopicLimit();
        if (pending.client == 0) {
            pending.client = topics.caller().applicationHash();
        }
        ByteBuf bytes = batch.batch();
        CoordinatorCheck coordinatorCheck;
        try {
            if (topic.denial() == null) {
                topics.caller().produced(bytes.readableBytes());
            }
            TopicImage image = topic.image();
            requireWritable(topic, batch.terms().expectedEndOffset() != null);
            charge(bytes.readableBytes(), reservedBytes > 0);
            pending.sizeBytes = bytes.readableBytes();
            pending.partition = partition(image, batch.partition());
            pending.validation = topic.validation(origin);
            if (origin.mayHaveConditions()) {
                pending.keyCheck = topic.keyCheck();
                pending.withoutConditions = pending.keyCheck == null ? topic.name() : null;
            }
            pending.verifiesMaxTimestamp = options.verifiesMaxTimestamp();
            coordinatorCheck = check(pending.partition, batch, options, pending);
        } catch (RuntimeException e) {
            bytes.release();
            pending.fail(BrokerException.errorOf(e));
            return;
        }
        long timeoutMillis = batch.timeoutMs() == 0
                ? Caller.DEFAULT_TIMEOUT.toMillis()
                : Math.min(batch.timeoutMs(), TIMEOUT_MAX_MILLIS);
        AckLevel acks = switch (batch.acks()) {
            case ACKS_NONE -> AckLevel.NONE;
            case ACKS_LEADER -> AckLevel.LEADER;
            default -> AckLevel.ALL;
        };
        Append append = new Append(
                Chunk.of(bytes),
                acks,
                batch.leaderEpoch(),
                plane.writer().deadlineNanos(timeoutMillis),
                pending,
                options.resumesSequence(),
                coordinatorCheck,
                pending.expectedEndOffset);
        source.append(append, topic.codec(), topic.schemaIdCheck());
    }

    /**
     * Appends one batch for a unary call. The future has the base offset, or fails with a {@link BrokerException}.
     *
     * @param client the application that sent the batch (P57); 0 for that of the caller
     */
    CompletableFuture<Long> append(TopicAccess topic, ProduceBatch batch, int client) {
        CompletableFuture<Long> baseOffset = new CompletableFuture<>();
        PendingAppend pending = new PendingAppend() {
            @Override
            protected void onAppended(AppendResult.Appended result) {
                baseOffset.complete(result.baseOffset());
            }

            @Override
            protected void onFailed(Error error) {
                baseOffset.completeExceptionally(new BrokerException(error));
            }
        };
        pending.client = client;
        append(topic, batch, AppendOptions.DEFAULT, pending);
        return baseOffset;
    }

    /** As {@link #append(TopicAccess, ProduceBatch, int)}, for a batch that a node has encoded and that all replicas must acknowledge. */
    public CompletableFuture<Long> commit(
            TopicAccess topic, int partition, ByteString batch, int timeoutMillis, int client) {
        ByteBuf bytes = plane.resources().allocator().directBuffer(batch.size(), batch.size());
        batch.copyTo(bytes.nioBuffer(0, batch.size()));
        bytes.writerIndex(batch.size());
        return append(
                topic,
                new ProduceBatch(0, topic.id(), partition, Append.ANY_EPOCH, Acks.ACKS_ALL, timeoutMillis, bytes),
                client);
    }

    /** Runs an action, on any thread, once all earlier batches have reached their partitions or failed. */
    void afterSubmitted(Runnable action) {
        source.afterQueued(action);
    }

    /** R2: of the cluster's own appends, only the registry's are conditional. Dead letters and redrives are not. */
    void requireWritable(TopicAccess topic, boolean isConditional) {
        if (topic.isOwnedByRegistry() && !(isConditional && topics.caller().isCluster())) {
            RegistryTopic.requireNotOwned(topic.image());
        }
    }

    /** Clients send batches that were granted before the budget ran out. Past a margin, those are refused. */
    void charge(int bytes, boolean isReserved) {
        MemoryBudget budget = plane.produceBudget;
        if (!isReserved
                && budget.usedBytes() >= budget.limitBytes() + plane.limits().connectionBytes()) {
            throw overBudget();
        }
        account.charge(bytes);
    }

    /** Charges a unary request, which has no stream that the node could stop reading. Returns the action that releases it. */
    public Runnable chargeOrRefuse(int bytes) {
        if (plane.produceBudget.usedBytes() >= plane.produceBudget.limitBytes()) {
            throw overBudget();
        }
        account.charge(bytes);
        return () -> account.release(bytes);
    }

    private BrokerException overBudget() {
        return new BrokerException(
                ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED,
                "the node has " + Sizes.of(plane.produceBudget.usedBytes(), plane.produceBudget.limitBytes())
                        + " of unacknowledged batches, and its budget is "
                        + Sizes.of(plane.produceBudget.limitBytes(), plane.produceBudget.usedBytes()),
                "try again soon, or raise " + MemoryBudget.Kind.PRODUCE.setting());
    }

    private Partition partition(TopicImage topic, int partition) {
        if (topic.internal()) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_TOPIC_EXCEPTION,
                    "partition " + topic.name() + "-" + partition
                            + " belongs to an internal topic, which clients cannot write to");
        }
        return plane.lookup.partition(topic, partition);
    }

    /** Also normalizes the batch's header in place, unless the check of its records will. Returns null unless the batch is transactional. */
    private @Nullable CoordinatorCheck check(
            Partition partition, ProduceBatch batch, AppendOptions options, PendingAppend pending) {
        if (batch.acks() == Acks.ACKS_UNSPECIFIED || batch.acks() == Acks.UNRECOGNIZED) {
            throw refused(
                    ErrorReason.ERROR_REASON_INVALID_REQUIRED_ACKS,
                    partition,
                    "acks must be NONE, LEADER or ALL, but is " + batch.acks());
        }
        if (batch.timeoutMs() < 0) {
            throw refused(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    partition,
                    "timeout_ms must be 0 or more, but is " + batch.timeoutMs());
        }
        ByteBuffer bytes = batch.batch().nioBuffer();
        plane.writer().check(partition, bytes, pending);
        long producerId = BatchHeader.producerId(bytes, 0);
        boolean isReserved = InternalProducers.contains(producerId) || PublisherIds.contains(producerId);
        // X7: the batches of a copied producer are not checked for duplicates, so only a link may write them.
        if ((isReserved && !origin.mayUseReservedProducerId()) || BatchCopy.isCopiedProducer(producerId)) {
            throw refused(
                    ErrorReason.ERROR_REASON_INVALID_RECORD,
                    partition,
                    "producer id " + producerId + " is reserved for the cluster; use an id that a node has issued");
        }
        topics.caller().activity().wrote(Objects.requireNonNull(pending.topic).name(), producerId, bytes.remaining());
        CoordinatorCheck coordinatorCheck =
                BatchHeader.isTransactional(bytes, 0) ? coordinatorCheck(partition, batch, bytes, options) : null;
        Long expectedEndOffset = batch.terms().expectedEndOffset();
        if (expectedEndOffset != null && expectedEndOffset == KeyCondition.AS_END_OFFSET) {
            if (pending.withoutConditions != null) {
                throw KeyCheck.notEnabled(pending.withoutConditions);
            }
        } else if (expectedEndOffset != null) {
            checkCondition(partition, batch, expectedEndOffset, coordinatorCheck != null);
            pending.expectedEndOffset = expectedEndOffset;
        }
        try {
            if (pending.validation.isOff()) {
                ProducedHeader.normalize(bytes, 0, plane.clock().currentTimeMillis(), options.verifiesMaxTimestamp());
            }
        } catch (InvalidBatchException e) {
            throw refused(
                    ErrorReason.ERROR_REASON_INVALID_RECORD, partition, "the records cannot be read: " + e.detail());
        }
        return coordinatorCheck;
    }

    /** T4, T23, T24. As in Kafka, a missing id counts as a denied one. */
    private CoordinatorCheck coordinatorCheck(
            Partition partition, ProduceBatch batch, ByteBuffer bytes, AppendOptions options) {
        String id = options.transactionalId();
        if (id == null) {
            throw refused(
                    ErrorReason.ERROR_REASON_TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
                    partition,
                    "the batch is transactional, but its request has no transactional id");
        }
        TransactionAccess.requireWrite(topics.caller(), id);
        requireAcksAll(partition, batch, "a transactional batch");
        long producerId = BatchHeader.producerId(bytes, 0);
        short epoch = BatchHeader.producerEpoch(bytes, 0);
        LogId log = partition.id();
        return plane.admissions.check(() -> WriteAdmissions.request(
                id, producerId, epoch, log.topicId(), log.partition(), options.addsPartition()));
    }

    /** T25: a condition needs the acknowledgement of all replicas, and cannot be part of a transaction. */
    private void checkCondition(
            Partition partition, ProduceBatch batch, long expectedEndOffset, boolean isTransactional) {
        requireAcksAll(partition, batch, "a conditional append");
        if (isTransactional) {
            throw refused(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    partition,
                    "a batch in a transaction cannot have an expected end offset");
        }
        if (expectedEndOffset < 0) {
            throw refused(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    partition,
                    "expected_end_offset must be 0 or more, but is " + expectedEndOffset);
        }
    }

    private static void requireAcksAll(Partition partition, ProduceBatch batch, String subject) {
        if (batch.acks() != Acks.ACKS_ALL) {
            throw refused(
                    ErrorReason.ERROR_REASON_INVALID_REQUIRED_ACKS,
                    partition,
                    subject + " needs ACKS_ALL, but has " + batch.acks());
        }
    }

    private static BrokerException refused(ErrorReason reason, Partition partition, String problem) {
        return new BrokerException(reason, "partition " + partition.name() + ": " + problem);
    }

    void appended(PendingAppend pending, long nanos) {
        account.release(pending.sizeBytes);
        plane.times.appended(nanos);
        if (pending.isConditional()) {
            plane.times.conditionalAppend(null);
        }
    }

    Error failed(PendingAppend pending, Error error) {
        account.release(pending.sizeBytes);
        if (pending.isConditional()) {
            plane.times.conditionalAppend(error.getReason());
        }
        countRefusal(error);
        return pending.partition == null ? error : plane.lookup.withLeader(error, pending.partition);
    }

    /** Counts and logs a batch that the listener could not decode. Any thread. */
    public void countRefusal(Error error) {
        RefusedBatches.Path path = origin.refusalLabel();
        // A condition that does not hold is an answer, not a fault of the client.
        if (path != null
                && error.getReason() != ErrorReason.ERROR_REASON_OFFSET_MISMATCH
                && error.getReason() != ErrorReason.ERROR_REASON_KEY_CONFLICT) {
            plane.refusals.failed(new RefusedBatches.Sender(path, topics.caller()), error);
        }
    }

    /** Batches in flight still get their results. */
    @Override
    public void close() {
        releaseReserved();
        account.close();
    }
}
