// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.data;

import io.grpc.ServerCall;
import io.netty.buffer.Unpooled;
import io.varve.broker.data.ConsumerRack;
import io.varve.broker.data.DataPlane;
import io.varve.broker.data.PartitionQueries;
import io.varve.broker.data.ReadHandle;
import io.varve.broker.data.ReadSession;
import io.varve.broker.data.VisibleBatches;
import io.varve.broker.error.BrokerException;
import io.varve.grpc.call.CallContext;
import io.varve.proto.ErrorReasons;
import io.varve.proto.Uuids;
import io.varve.proto.v1.AddCredit;
import io.varve.proto.v1.AddPartition;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Isolation;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.SubscribeRequest;
import io.varve.replication.Delivery;
import io.varve.replication.ReadRequest;
import io.varve.transport.BulkMethods;
import io.varve.transport.SubscribeBatches;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One consumer's stream. Readers leave deliveries in its mailbox, and it sends them as far as the client reads. gRPC copies or retains a
 * message when it frames it, so sent bytes stay charged until gRPC has written all of them. <i>Confined to the stream's event loop.</i>
 */
final class SubscribeStream extends DataStream<SubscribeRequest, SubscribeBatches, SubscribeStream.Outgoing> {
    private static final int SUBSCRIPTIONS_MAX = 10_000;
    private static final int REQUESTS_AHEAD = 64;
    private static final int WINDOW_MAX = 1 << 20;
    private static final int WINDOW_MIN = 64 << 10;

    /** Shared by the subscriptions of a stream: the more there are, the smaller the window of each new one. */
    private static final int STREAM_WINDOW = 8 << 20;

    /** What gRPC holds for a message without records. */
    private static final int EMPTY_MESSAGE_BYTES = 256;

    /** A delivery, or the error that ended the subscription. */
    record Outgoing(
            Subscription subscription,
            @Nullable Delivery delivery,
            @Nullable Error error) {
        void release() {
            if (delivery != null) {
                delivery.batches().release();
            }
        }
    }

    private final ReadSession reads;
    private final Map<Integer, Subscription> subscriptions = new HashMap<>();
    private final Queue<Outgoing> unsent = new ArrayDeque<>(); // taken from the mailbox
    private int owedRequests = REQUESTS_AHEAD;
    private long unflushedBytes;
    private boolean isThrottled;

    SubscribeStream(ServerCall<SubscribeRequest, SubscribeBatches> call, DataPlane plane) {
        super(call, plane, Outcome.OUTCOME_NOT_APPLIED);
        this.reads = plane.reads(CallContext.caller(), this::onStall);
        call.setOnReadyThreshold(1); // The call is ready only when gRPC has written everything.
    }

    @Override
    public void onMessage(SubscribeRequest request) {
        if (isEnded) {
            return;
        }
        owedRequests++;
        switch (request.getRequestCase()) {
            case ADD -> add(request.getAdd());
            case REMOVE -> remove(request.getRemove().getSubscription());
            case CREDIT -> addCredit(request.getCredit());
            case REQUEST_NOT_SET ->
                fail(
                        ErrorReason.ERROR_REASON_INVALID_REQUEST,
                        "a subscribe request must set add, remove or credit",
                        "");
        }
        requestMore();
    }

    /** A request can cause a response, so a client that reads no responses is not read either. */
    private void requestMore() {
        if (!isEnded && owedRequests > 0 && isWritable()) {
            int count = owedRequests;
            owedRequests = 0;
            call.request(count);
        }
    }

    private boolean isWritable() {
        return unflushedBytes < BulkMethods.ON_READY_THRESHOLD_BYTES;
    }

    private void add(AddPartition wanted) {
        int id = wanted.getSubscription();
        if (subscriptions.containsKey(id)) {
            fail(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "subscription " + id + " already exists: every add needs a new number",
                    "");
            return;
        }
        Error problem = subscriptions.size() < SUBSCRIPTIONS_MAX
                ? problemOf(wanted)
                : ErrorReasons.error(
                        ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED,
                        "a stream has at most " + SUBSCRIPTIONS_MAX + " subscriptions");
        if (problem != null) {
            end(id, problem);
            return;
        }
        try {
            subscriptions.put(id, new Subscription(wanted));
        } catch (BrokerException refusal) {
            end(id, refusal.error());
        }
    }

    private static @Nullable Error problemOf(AddPartition wanted) {
        if (!Uuids.isUuid(wanted.getTopicId())) {
            return invalid("topic_id has " + wanted.getTopicId().size() + " bytes, but must have " + Uuids.SIZE_BYTES);
        }
        if (wanted.getOffset() < 0) {
            return invalid("offset " + wanted.getOffset() + " is below 0");
        }
        if (wanted.getCreditBytes() < 0) {
            return invalid("credit_bytes " + wanted.getCreditBytes() + " is below 0");
        }
        if (wanted.getIsolation() == Isolation.UNRECOGNIZED) {
            return invalid("isolation " + wanted.getIsolationValue() + " is unknown");
        }
        return null;
    }

    private void remove(int id) {
        Subscription subscription = subscriptions.remove(id);
        if (subscription != null) { // Otherwise it has ended by itself, and the client was told.
            subscription.handle.close();
            if (subscription.unsentItems > 0) {
                unsent.stream()
                        .filter(item -> item.subscription() == subscription)
                        .forEach(Outgoing::release);
                unsent.removeIf(item -> item.subscription() == subscription);
            }
        }
    }

    private void addCredit(AddCredit credit) {
        Subscription subscription = subscriptions.get(credit.getSubscription());
        if (subscription != null && credit.getBytes() < 1) {
            end(subscription.id, invalid("the credit is " + credit.getBytes() + " bytes, but must be above 0"));
        } else if (subscription != null) {
            subscription.handle.addCredit(credit.getBytes());
        }
    }

    @Override
    public void onReady() {
        if (unflushedBytes > 0 && call.isReady()) {
            reads.flushed(unflushedBytes);
            unflushedBytes = 0;
        }
        drain();
    }

    @Override
    void drain() {
        for (Outgoing item = mailbox.poll(); item != null; item = mailbox.poll()) {
            if (subscriptions.get(item.subscription().id) == item.subscription()) {
                item.subscription().unsentItems++;
                unsent.add(item);
            } else {
                item.release();
            }
        }
        while (!unsent.isEmpty() && isWritable() && !isThrottled()) {
            Outgoing next = unsent.remove();
            next.subscription().unsentItems--;
            try {
                send(next.subscription(), next);
            } finally {
                next.release();
            }
        }
        requestMore();
        if (unsent.isEmpty()) {
            finishIfHalfClosed();
        }
    }

    private boolean isThrottled() {
        int millis = isThrottled ? 0 : reads.throttleMillis();
        if (millis > 0) {
            isThrottled = true;
            Runnable resume = () -> {
                isThrottled = false;
                drain();
            };
            mailbox.schedule(resume, TimeUnit.MILLISECONDS.toNanos(millis));
        }
        return isThrottled;
    }

    private void send(Subscription subscription, Outgoing next) {
        Delivery delivery = next.delivery();
        Error denial = reads.topic("", subscription.topicId).denial();
        if (denial != null || delivery == null) {
            end(subscription.id, denial != null ? denial : Objects.requireNonNull(next.error()));
            return;
        }
        subscription.handle.sent(delivery);
        unflushedBytes += delivery.memoryBytes();
        if (delivery.aborted().isEmpty()) {
            write(subscription, delivery, new VisibleBatches(delivery.batches(), 0, 0));
            return;
        }
        VisibleBatches visible = VisibleBatches.of(delivery); // T16
        try {
            int omittedBytes = delivery.sizeBytes() - visible.batches().readableBytes();
            if (omittedBytes > 0) { // The client returns credit only for what it receives.
                subscription.handle.addCredit(omittedBytes);
            }
            write(subscription, delivery, visible);
        } finally {
            visible.batches().release();
        }
    }

    private void write(Subscription subscription, Delivery delivery, VisibleBatches visible) {
        var offsets = new SubscribeBatches.Offsets(
                delivery.highWatermark(),
                delivery.lastStableOffset(),
                delivery.logStartOffset(),
                visible.nextOffset(),
                visible.previousEpoch());
        write(new SubscribeBatches(
                subscription.id, null, offsets, delivery.leaderEpoch(), reads.throttleMillis(), visible.batches()));
    }

    private void end(int id, Error error) {
        remove(id);
        write(new SubscribeBatches(id, error, 0, 0, 0, 0, 0, Unpooled.EMPTY_BUFFER));
    }

    private void write(SubscribeBatches message) {
        if (!message.batches().isReadable()) {
            reads.sending(EMPTY_MESSAGE_BYTES);
            unflushedBytes += EMPTY_MESSAGE_BYTES;
        }
        call.sendMessage(message);
    }

    private static Error invalid(String message) {
        return ErrorReasons.error(ErrorReason.ERROR_REASON_INVALID_REQUEST, message);
    }

    @Override
    void release() {
        unsent.forEach(Outgoing::release);
        unsent.clear();
        List.copyOf(subscriptions.keySet()).forEach(this::remove);
        drain();
    }

    /** Until now gRPC could still hold messages, even after the stream's end. */
    @Override
    public void onComplete() {
        super.onComplete();
        reads.close();
    }

    /** One partition of the stream. As a listener it only fills the mailbox. */
    final class Subscription implements ReadHandle.Listener {
        private final int id;
        private final UUID topicId;
        private final ReadHandle handle;
        private int unsentItems;

        Subscription(AddPartition wanted) {
            this.id = wanted.getSubscription();
            this.topicId = Uuids.fromBytes(wanted.getTopicId());
            int window = Math.max(WINDOW_MIN, Math.min(WINDOW_MAX, STREAM_WINDOW / (subscriptions.size() + 1)));
            ReadRequest request = new ReadRequest(
                    wanted.getOffset(),
                    wanted.getLastReadEpoch(),
                    wanted.getCurrentLeaderEpoch(),
                    wanted.getCreditBytes(),
                    window,
                    PartitionQueries.isolation(
                            Isolation.forNumber(DataServices.isolation(wanted.getIsolationValue()))));
            ConsumerRack rack = new ConsumerRack(wanted.getRack(), wanted.getFollowsRedirects());
            this.handle = reads.open(reads.topic("", topicId), wanted.getPartition(), request, rack, this);
        }

        @Override
        public void onDelivery(Delivery delivery) {
            mailbox.leave(new Outgoing(this, delivery, null));
        }

        @Override
        public void onEnd(Error error) {
            mailbox.leave(new Outgoing(this, null, error));
        }
    }
}
