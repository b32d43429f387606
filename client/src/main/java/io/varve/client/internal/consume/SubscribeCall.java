// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.consume;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.client.internal.Connections;
import io.varve.client.internal.Errors;
import io.varve.client.internal.NodeAddress;
import io.varve.proto.v1.AddCredit;
import io.varve.proto.v1.AddPartition;
import io.varve.proto.v1.RemovePartition;
import io.varve.proto.v1.SubscribeRequest;
import io.varve.transport.BulkMethods;
import io.varve.transport.SubscribeBatches;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One Subscribe stream to a node. <i>Confined to the consumer's thread</i>, except for the listener's methods, which
 * only post.
 */
final class SubscribeCall extends ClientCall.Listener<SubscribeBatches> {
    private static final MethodDescriptor<SubscribeRequest, SubscribeBatches> METHOD =
            BulkMethods.subscribe(new UnpooledByteBufAllocator(false, true), Connections.MAX_BATCH_BYTES);

    /** Receives the stream's events on an event loop. */
    interface Events {
        /** Takes ownership of the message's reference. */
        void arrived(SubscribeCall stream, SubscribeBatches batches);

        void ended(SubscribeCall stream, ErrorDetails error);
    }

    final int node;
    private final NodeAddress address;
    private final Events events;
    private final Map<Integer, PartitionCursor> subscriptions = new HashMap<>();
    private @Nullable ClientCall<SubscribeRequest, SubscribeBatches> call;
    private long throttledUntilNanos = System.nanoTime();

    SubscribeCall(int node, NodeAddress address, Events events) {
        this.node = node;
        this.address = address;
        this.events = events;
    }

    void open(Connections connections) {
        ClientCall<SubscribeRequest, SubscribeBatches> started =
                connections.start(address, METHOD, BulkMethods.callOptions(), this);
        call = started;
        // Byte credits provide the flow control, so the number of messages needs no limit.
        started.request(Integer.MAX_VALUE);
    }

    void add(PartitionCursor cursor, AddPartition partition) {
        subscriptions.put(partition.getSubscription(), cursor);
        send(SubscribeRequest.newBuilder().setAdd(partition).build());
    }

    void remove(int subscription) {
        if (subscriptions.remove(subscription) != null) {
            send(SubscribeRequest.newBuilder()
                    .setRemove(RemovePartition.newBuilder().setSubscription(subscription))
                    .build());
        }
    }

    void credit(int subscription, long bytes) {
        send(SubscribeRequest.newBuilder()
                .setCredit(AddCredit.newBuilder().setSubscription(subscription).setBytes(bytes))
                .build());
    }

    /** Returns the subscription's cursor, or null if the subscription has been removed. */
    @Nullable
    PartitionCursor cursor(int subscription) {
        return subscriptions.get(subscription);
    }

    /** Forgets a subscription that the node has ended. */
    void forget(int subscription) {
        subscriptions.remove(subscription);
    }

    List<PartitionCursor> cursors() {
        return new ArrayList<>(subscriptions.values());
    }

    /** Delays new credit and subscriptions for the throttle time that the node has requested. */
    void throttle(long nanos) {
        throttledUntilNanos = Math.max(throttledUntilNanos, System.nanoTime() + nanos);
    }

    boolean isThrottled() {
        return throttledUntilNanos - System.nanoTime() > 0;
    }

    long throttledUntilNanos() {
        return throttledUntilNanos;
    }

    void cancel() {
        ClientCall<SubscribeRequest, SubscribeBatches> open = call;
        if (open != null) {
            open.cancel("the consumer is closed", null);
        }
    }

    private void send(SubscribeRequest request) {
        ClientCall<SubscribeRequest, SubscribeBatches> open = call;
        if (open != null) {
            open.sendMessage(request);
        }
    }

    @Override
    public void onMessage(SubscribeBatches message) {
        events.arrived(this, message);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        String what = "Subscribe at " + address;
        events.ended(this, Errors.ended(status, trailers, what, Outcome.NOT_APPLIED));
    }
}
