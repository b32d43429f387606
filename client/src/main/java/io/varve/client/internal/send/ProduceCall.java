// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.send;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.client.ErrorDetails;
import io.varve.client.internal.Connections;
import io.varve.client.internal.Errors;
import io.varve.client.internal.NodeAddress;
import io.varve.client.internal.producer.SendAttempt;
import io.varve.proto.v1.Acks;
import io.varve.proto.v1.BatchResult;
import io.varve.proto.v1.ProduceResponse;
import io.varve.transport.BulkMethods;
import io.varve.transport.ProduceBatch;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** One Produce stream to a node. <i>Confined to the sender thread</i>, except for the listener's methods, which only post to that thread. */
final class ProduceCall extends ClientCall.Listener<ProduceResponse> {
    /** Receives the stream's events on an event loop. */
    interface Events {
        void ready(ProduceCall stream);

        void answered(ProduceCall stream, ProduceResponse response);

        void ended(ProduceCall stream, ErrorDetails error);
    }

    final int node;
    private final NodeAddress address;
    private final Acks acks;
    private final int timeoutMs;
    private final ProduceBatch.Terms terms;
    private final Events events;
    private final Map<Long, SendAttempt> flights = new HashMap<>();
    private @Nullable ClientCall<ProduceBatch, ProduceResponse> call;
    private long lastNumber;
    private boolean isFinished;

    ProduceCall(
            int node,
            NodeAddress address,
            io.varve.client.Acks acks,
            int timeoutMs,
            String transactionalId,
            Events events) {
        this.terms =
                transactionalId.isEmpty() ? ProduceBatch.Terms.NONE : new ProduceBatch.Terms(transactionalId, null);
        this.node = node;
        this.address = address;
        this.acks = switch (acks) {
            case NONE -> Acks.ACKS_NONE;
            case LEADER -> Acks.ACKS_LEADER;
            case ALL -> Acks.ACKS_ALL;
        };
        this.timeoutMs = timeoutMs;
        this.events = events;
    }

    void open(Connections connections) {
        ClientCall<ProduceBatch, ProduceResponse> started = connections.start(
                address,
                BulkMethods.produce(UnpooledByteBufAllocator.DEFAULT, Connections.MAX_BATCH_BYTES),
                BulkMethods.callOptions(),
                this);
        call = started;
        // Responses are small, and there is at most one per batch in flight.
        started.request(Integer.MAX_VALUE);
    }

    /** Sends a batch, and returns whether the stream is still writable. The caller keeps its reference to the bytes. */
    boolean send(SendAttempt flight, ByteBuf bytes) {
        ClientCall<ProduceBatch, ProduceResponse> open = call;
        if (open == null) {
            throw new IllegalStateException("cannot send a batch to node " + node + " before its stream is open");
        }
        long number = ++lastNumber;
        if (acks != Acks.ACKS_NONE) {
            flights.put(number, flight);
        }
        ProduceBatch.Terms under = flight.batch().isConditional()
                ? new ProduceBatch.Terms("", flight.batch().expectedEndOffset())
                : terms;
        open.sendMessage(new ProduceBatch(
                number, flight.topicId(), flight.partition(), flight.leaderEpoch(), acks, timeoutMs, under, bytes));
        return open.isReady();
    }

    /** Removes and returns the attempt that a result refers to, or null if there is none. */
    @Nullable
    SendAttempt removeAttempt(BatchResult result) {
        return flights.remove(result.getNumber());
    }

    /** Removes and returns all attempts without a result. */
    List<SendAttempt> lost() {
        List<SendAttempt> all = new ArrayList<>(flights.values());
        flights.clear();
        return all;
    }

    /** Half-closes the stream. The node ends it after reading all batches. */
    void finish() {
        ClientCall<ProduceBatch, ProduceResponse> open = call;
        if (open != null && !isFinished) {
            isFinished = true;
            open.halfClose();
        }
    }

    /** Cancels the stream only if a batch may be in flight, because nodes and proxies close a connection with too many resets. */
    void close() {
        if (flights.isEmpty() && acks != Acks.ACKS_NONE) {
            finish();
        } else {
            cancel("the producer is closed");
        }
    }

    void cancel(String why) {
        ClientCall<ProduceBatch, ProduceResponse> open = call;
        if (open != null) {
            open.cancel(why, null);
        }
    }

    @Override
    public void onReady() {
        events.ready(this);
    }

    @Override
    public void onMessage(ProduceResponse message) {
        events.answered(this, message);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        String what = "Produce at " + address;
        ErrorDetails error = Errors.ended(status, trailers, what, io.varve.client.Outcome.INDETERMINATE);
        // gRPC refuses such a message before the node sees it, so only the text tells it from a quota.
        events.ended(this, error.message().contains("exceeds maximum size") ? tooLarge(error) : error);
    }

    /** Keeps the reason, because the stream's other batches get this error too, and must not be discarded as too large. */
    private ErrorDetails tooLarge(ErrorDetails error) {
        return new ErrorDetails(
                error.code(),
                error.reason(),
                "a batch of this producer exceeds the max.batch.bytes of node " + node + ": " + error.message(),
                "raise that node's VARVE_MEMORY or max.batch.bytes, or lower the topic's max.message.bytes",
                error.retriable(),
                error.outcome(),
                error.metadata(),
                error.cause());
    }
}
