// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.unary;

import io.varve.broker.error.BrokerException;
import io.varve.broker.queue.AcquiredRecords;
import io.varve.broker.queue.QueueOperations;
import io.varve.broker.queue.QueueSession;
import io.varve.broker.security.Caller;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.EndReceiveRequest;
import io.varve.proto.internal.v1.EndReceiveResponse;
import io.varve.proto.internal.v1.ForwardAcknowledgeRequest;
import io.varve.proto.internal.v1.ForwardAcknowledgeResponse;
import io.varve.proto.internal.v1.ForwardReceiveRequest;
import io.varve.proto.internal.v1.ForwardReceiveResponse;
import io.varve.proto.v1.Error;
import io.varve.queue.core.Ack;
import io.varve.queue.core.QueueCore.Departure;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The leader's part of the unary calls. The node that received the call, which may be this one, has checked the client's
 * ACLs and quota. Each request has a session of its own, so the limit on sessions bounds them. <i>Thread-safe</i>; no
 * method blocks.
 */
public final class LeaderRequests {
    /** The longest wait if a partition was refused, because this node may be about to learn that it leads it. */
    private static final int RETRY_MILLIS = 100;

    private final QueueOperations queues;
    private final Executor calls;

    /** The sessions that wait for records, by request id. The thread that removes one closes it. */
    private final Map<Long, QueueSession> waiting = new ConcurrentHashMap<>();

    /** @param calls decodes records */
    public LeaderRequests(QueueOperations queues, Executor calls) {
        this.queues = queues;
        this.calls = calls;
    }

    /** Locks records, and fails with a {@link BrokerException} if it has none because a partition was refused. */
    public CompletableFuture<ForwardReceiveResponse> receive(ForwardReceiveRequest request) {
        // Q22: this node may not have the defaults that the caller has just stored, and would start at the end.
        return queues.admin()
                .prepareNative(Caller.cluster(), request.getQueue())
                .thenCompose(prepared -> fetch(request));
    }

    private CompletableFuture<ForwardReceiveResponse> fetch(ForwardReceiveRequest request) {
        Refusals refusals = new Refusals();
        QueueSession session = attach(request, refusals);
        waiting.put(request.getId(), session);
        Duration wait = Duration.ofMillis(
                refusals.isIncomplete ? Math.min(request.getMaxWaitMs(), RETRY_MILLIS) : request.getMaxWaitMs());
        return session.fetch(request.getMaxRecords(), GrantDecoder.RESPONSE_BYTES_MAX, wait, false, request.getLockMs())
                .thenApplyAsync(fetched -> respond(request, session, fetched, refusals.detached), calls);
    }

    /** Ends the wait of a {@link #receive}, and returns what it has acquired without a failure. */
    public EndReceiveResponse end(EndReceiveRequest request) {
        QueueSession session = waiting.remove(request.getId());
        if (session != null) {
            session.close(Departure.RETURNED);
        }
        return EndReceiveResponse.getDefaultInstance();
    }

    public CompletableFuture<ForwardAcknowledgeResponse> acknowledge(ForwardAcknowledgeRequest request) {
        QueueSession session;
        try {
            session = queues.session(Caller.cluster(), request.getQueue(), new Refusals());
        } catch (BrokerException refusal) {
            return CompletableFuture.failedFuture(refusal);
        }
        return AckRanges.apply(session, request.getRangesList(), true)
                .whenComplete((refused, failure) -> session.close(Departure.KEEP_LOCKS))
                .thenApply(refused -> ForwardAcknowledgeResponse.newBuilder()
                        .addAllRefused(refused)
                        .build());
    }

    /** Attaches the partitions that this node leads, of which there must be one. */
    private QueueSession attach(ForwardReceiveRequest request, Refusals refusals) {
        UUID topicId = Uuids.fromBytes(request.getTopicId());
        QueueSession session = queues.session(Caller.cluster(), request.getQueue(), refusals);
        int refused = 0;
        for (int partition : request.getPartitionsList()) {
            try {
                session.attach(topicId, partition);
            } catch (BrokerException refusal) {
                refusals.isIncomplete = true;
                if (++refused == request.getPartitionsCount()) {
                    session.close(Departure.RETURNED);
                    throw refusal;
                }
            }
        }
        return session;
    }

    private ForwardReceiveResponse respond(
            ForwardReceiveRequest request,
            QueueSession session,
            List<AcquiredRecords> fetched,
            @Nullable Error detached) {
        boolean isWanted = waiting.remove(request.getId(), session);
        Departure departure = Departure.RETURNED;
        try {
            if (isWanted && fetched.isEmpty() && detached != null) {
                throw new BrokerException(detached);
            }
            GrantDecoder decoder = new GrantDecoder(request.getQueue());
            for (AcquiredRecords acquired : isWanted ? fetched : List.<AcquiredRecords>of()) {
                List<Ack> others = decoder.add(acquired);
                if (!others.isEmpty()) { // If this fails, the locks expire.
                    var unused = session.acknowledge(acquired.topicId(), acquired.partition(), others, false, false);
                }
            }
            departure = isWanted ? Departure.KEEP_LOCKS : Departure.RETURNED;
            return decoder.response();
        } finally {
            fetched.forEach(acquired -> acquired.batches().release());
            session.close(departure);
        }
    }

    private static final class Refusals implements QueueSession.Listener {
        private volatile @Nullable Error detached; // volatile: set on the queue loop
        private boolean isIncomplete; // whether a partition could not be attached

        @Override
        public void onDetached(UUID topicId, int partition, Error why) {
            detached = why;
        }

        /** The session is closed as soon as its records are decoded, so it waits for no client. */
        @Override
        public void onStall(Error why, boolean othersWait) {}
    }
}
