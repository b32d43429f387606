// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.data;

import io.grpc.ServerCall;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.varve.broker.data.DataPlane;
import io.varve.broker.data.ReadSession;
import io.varve.broker.error.BrokerException;
import io.varve.broker.queue.AcquiredRecords;
import io.varve.broker.queue.QueueOperations;
import io.varve.broker.queue.QueueSession;
import io.varve.broker.queue.unary.AckRanges;
import io.varve.broker.security.Caller;
import io.varve.grpc.call.CallContext;
import io.varve.proto.Uuids;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.RefusedRange;
import io.varve.proto.v1.StartWork;
import io.varve.proto.v1.WorkAcks;
import io.varve.proto.v1.WorkGrant;
import io.varve.proto.v1.WorkPartition;
import io.varve.proto.v1.WorkRequest;
import io.varve.proto.v1.WorkResponse;
import io.varve.queue.core.Grant;
import io.varve.queue.core.QueueCore.Departure;
import io.varve.transport.BulkMethods;
import io.varve.transport.WorkBatches;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One worker's stream. The queue loop leaves grants and confirmations in its mailbox, and it sends them as far as the
 * client reads. Batches stay charged until gRPC has written them. <i>Confined to the stream's event loop</i>, except as
 * a listener of its session.
 */
final class WorkStream extends DataStream<WorkRequest, WorkBatches, WorkStream.Outgoing>
        implements QueueSession.Listener {
    static final int RANGES_PER_MESSAGE_MAX = 4_096;
    static final int UNCONFIRMED_MESSAGES_MAX = 256;
    private static final int REQUESTS_AHEAD = 8;
    private static final int UNCONFIRMED_RANGES_MAX = 16_384;

    /** What gRPC holds for a message, in addition to its bytes. */
    private static final int MESSAGE_OVERHEAD_BYTES = 256;

    /**
     * A response that waits to be sent.
     *
     * @param chargedBytes what the session has charged for a grant
     * @param ranges how many ranges a confirmation answers
     */
    record Outgoing(WorkResponse.Builder header, ByteBuf batches, int chargedBytes, int ranges) {}

    private final DataPlane plane;
    private final QueueOperations queues;
    private final Caller caller = CallContext.caller();
    private final Queue<Outgoing> unsent = new ArrayDeque<>(); // taken from the mailbox
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private @Nullable QueueSession session;
    private @Nullable ReadSession remainder; // charges what gRPC still holds after the session is closed
    private int lockMillis;
    private int owedRequests = 1; // The others follow when the queue is prepared.
    private boolean isPreparing;
    private boolean hasLeft;
    private int unconfirmedMessages;
    private int unconfirmedRanges;
    private long unflushedBytes;
    private long unflushedChargeBytes;
    private volatile boolean isNodeStopping; // volatile: set by the thread that stops the node

    WorkStream(ServerCall<WorkRequest, WorkBatches> call, DataPlane plane, QueueOperations queues) {
        super(call, plane, Outcome.OUTCOME_INDETERMINATE);
        this.plane = plane;
        this.queues = queues;
        call.setOnReadyThreshold(1); // The call is ready only when gRPC has written everything.
    }

    @Override
    public void onMessage(WorkRequest request) {
        if (isEnded) {
            return;
        }
        try {
            QueueSession open = session;
            if (open == null) {
                begin(request);
            } else {
                owedRequests++;
                handle(open, request);
            }
        } catch (BrokerException refusal) {
            fail(refusal.error());
        }
        drain();
    }

    private void begin(WorkRequest request) {
        if (!request.hasStart()) {
            throw invalid("the first message of a Work stream must set start");
        }
        StartWork start = request.getStart();
        session = queues.session(caller, start.getQueue(), this);
        AckRanges.checkLock(start.getLockMs());
        lockMillis = start.getLockMs();
        isPreparing = true;
        String queue = start.getQueue();
        var unused = queues.admin()
                .prepareNative(caller, queue) // Q22
                .thenRun(() -> queues.watchConfigs(queue, ended, () -> mailbox.later(() -> restart(queue))))
                .whenComplete((done, failure) -> mailbox.later(() -> prepared(failure)));
    }

    /** Q21: the worker would continue with Kafka's defaults, which discard records. Its next stream stores the native ones. */
    private void restart(String queue) {
        leave(Departure.RETURNED);
        fail(
                ErrorReason.ERROR_REASON_FENCED_STATE_EPOCH,
                "queue " + queue + " was deleted or has lost its configs",
                "open a new stream, which creates the queue again");
    }

    private void prepared(@Nullable Throwable failure) {
        isPreparing = false;
        owedRequests = REQUESTS_AHEAD;
        if (failure != null) {
            fail(BrokerException.errorOf(failure));
        }
        drain();
    }

    private void handle(QueueSession open, WorkRequest request) {
        switch (request.getRequestCase()) {
            case ATTACH ->
                attach(open, topicId(request.getAttach()), request.getAttach().getPartition());
            case DETACH ->
                open.pause(topicId(request.getDetach()), request.getDetach().getPartition());
            case CREDIT -> {
                if (request.getCredit().getRecords() == 0) {
                    throw invalid("a credit must not be 0 records");
                }
                open.addCredit(request.getCredit().getRecords(), lockMillis);
            }
            case ACKS -> acknowledge(open, request.getAcks());
            case START, REQUEST_NOT_SET ->
                throw invalid("every message of a Work stream after the first must set attach, detach, credit or acks");
        }
    }

    private void attach(QueueSession open, UUID topicId, int partition) {
        try {
            open.attach(topicId, partition);
        } catch (BrokerException refusal) {
            onDetached(topicId, partition, refusal.error());
        }
    }

    private static UUID topicId(WorkPartition partition) {
        if (!Uuids.isUuid(partition.getTopicId())) {
            throw invalid(
                    "topic_id has " + partition.getTopicId().size() + " bytes, but must have " + Uuids.SIZE_BYTES);
        }
        return Uuids.fromBytes(partition.getTopicId());
    }

    private void acknowledge(QueueSession open, WorkAcks acks) {
        int ranges = acks.getRangesCount();
        if (ranges > RANGES_PER_MESSAGE_MAX) {
            throw invalid("a message may have " + RANGES_PER_MESSAGE_MAX + " ranges, but has " + ranges
                    + ": split the acknowledgements");
        }
        long number = acks.getNumber();
        unconfirmedMessages++;
        unconfirmedRanges += ranges;
        var unused = AckRanges.apply(open, acks.getRangesList(), acks.getBlocking())
                .thenAccept(refused -> confirm(number, ranges, refused));
    }

    /** Any thread. */
    private void confirm(long number, int ranges, List<RefusedRange> refused) {
        WorkResponse.Builder response = WorkResponse.newBuilder();
        response.getConfirmationBuilder().setNumber(number).addAllRefused(refused);
        mailbox.leave(new Outgoing(response, Unpooled.EMPTY_BUFFER, 0, ranges));
    }

    @Override
    public void onRecords(AcquiredRecords records) {
        WorkResponse.Builder response = WorkResponse.newBuilder();
        WorkGrant.Builder grant = response.getGrantBuilder()
                .setTopicId(Uuids.toBytes(records.topicId()))
                .setPartition(records.partition())
                .setLockMs(records.lockMillis());
        grant.getReceiptBuilder()
                .setStateEpoch(records.receipt().stateEpoch())
                .setAcquisition(records.receipt().acquisition());
        for (Grant.Range range : records.ranges()) {
            grant.addRangesBuilder()
                    .setFirstOffset(range.firstOffset())
                    .setLastOffset(range.lastOffset())
                    .setDeliveryCount(range.deliveryCount());
        }
        mailbox.leave(new Outgoing(response, records.batches(), records.sizeBytes(), 0));
    }

    @Override
    public void onDetached(UUID topicId, int partition, Error why) {
        WorkResponse.Builder response = WorkResponse.newBuilder();
        response.getDetachedBuilder()
                .setTopicId(Uuids.toBytes(topicId))
                .setPartition(partition)
                .setError(why);
        mailbox.leave(new Outgoing(response, Unpooled.EMPTY_BUFFER, 0, 0));
    }

    @Override
    public void onReady() {
        QueueSession open = session;
        if (open != null && unflushedBytes > 0 && call.isReady()) {
            open.flushed(unflushedChargeBytes);
            unflushedBytes = 0;
            unflushedChargeBytes = 0;
        }
        drain();
    }

    @Override
    void drain() {
        if (isHalfClosed) {
            leave(Departure.RETURNED);
        }
        for (Outgoing item = mailbox.poll(); item != null; item = mailbox.poll()) {
            unsent.add(item);
        }
        if (hasLeft) {
            unsent.stream().filter(this::isObsolete).map(Outgoing::batches).forEach(ByteBuf::release);
            unsent.removeIf(this::isObsolete);
        }
        while (!unsent.isEmpty() && !isEnded && isWritable()) {
            Outgoing next = unsent.remove();
            try {
                send(next);
            } finally {
                next.batches().release();
            }
        }
        requestMore();
        if (unsent.isEmpty() && unconfirmedMessages == 0 && !isPreparing) {
            finishIfHalfClosed();
        }
    }

    /** After a half-close only confirmations and errors are sent, because the records were returned. */
    private boolean isObsolete(Outgoing item) {
        return isEnded || item.header().hasGrant();
    }

    private void send(Outgoing next) {
        QueueSession open = session;
        if (next.header().hasConfirmation()) {
            unconfirmedMessages--;
            unconfirmedRanges -= next.ranges();
        } else if (next.header().hasGrant() && open != null) {
            next.header().getGrantBuilder().setThrottleMs(open.throttleMillis());
        }
        WorkResponse header = next.header().build();
        unflushedBytes += MESSAGE_OVERHEAD_BYTES + header.getSerializedSize() + next.chargedBytes();
        unflushedChargeBytes += next.chargedBytes();
        call.sendMessage(new WorkBatches(header, next.batches()));
    }

    /** A request can cause a response, so a client that reads no responses is not read either. */
    private void requestMore() {
        boolean hasRoom = unconfirmedMessages < UNCONFIRMED_MESSAGES_MAX && unconfirmedRanges < UNCONFIRMED_RANGES_MAX;
        if (!isEnded && owedRequests > 0 && hasRoom && isWritable()) {
            int count = owedRequests;
            owedRequests = 0;
            call.request(count);
        }
    }

    private boolean isWritable() {
        return unflushedBytes < BulkMethods.ON_READY_THRESHOLD_BYTES;
    }

    @Override
    void shutDown() {
        isNodeStopping = true;
        super.shutDown();
    }

    /** A lost stream is a failure of its records (Q7), but the end of their leader is not (Q8). */
    @Override
    void release() {
        ended.complete(null);
        leave(isNodeStopping ? Departure.RETURNED : Departure.LOST);
        drain();
    }

    private void leave(Departure departure) {
        if (session != null && !hasLeft) {
            hasLeft = true;
            session.close(departure);
            if (unflushedBytes > 0) {
                remainder = plane.reads(caller, this);
                remainder.sending(unflushedBytes);
            }
        }
    }

    @Override
    public void onComplete() {
        super.onComplete();
        if (remainder != null) {
            remainder.close();
        }
    }

    private static BrokerException invalid(String message) {
        return new BrokerException(ErrorReason.ERROR_REASON_INVALID_REQUEST, message);
    }
}
