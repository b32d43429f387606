// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.share;

import io.varve.broker.queue.AcquiredRecords;
import io.varve.kafka.records.LeaderHints;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Handler;
import io.varve.kafka.wire.ShareRequestParser;
import io.varve.kafka.wire.StoredRecords;
import io.varve.queue.core.QueueCore.Departure;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.ShareSessionLimitReachedException;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.message.ShareFetchResponseData.ShareFetchableTopicResponse;
import org.apache.kafka.common.message.ShareFetchResponseData.ShareFetchableTopicResponseCollection;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.ShareRequestMetadata;

/**
 * Acknowledges records and acquires more (Q6). Version 2 adds renewals and the acquire mode. The response leaves when the acknowledgements are
 * stored, and there are records or the wait is over; {@code MinBytes} has no effect, because locks would run while it waited.
 */
public record ShareFetch(ShareSessions sessions, LeaderHints hints) implements Handler<ShareFetchRequestData> {
    private static final byte BATCH_OPTIMIZED = 0;
    private static final byte RECORD_LIMIT = 1;

    @Override
    public void handle(Call call, ShareFetchRequestData request) {
        ShareSessions.Key key = sessions.authorize(call, request.groupId(), request.memberId());
        Acknowledgements acks = Acknowledgements.of(request);
        check(request, acks);
        int epoch = request.shareSessionEpoch();
        if (epoch == ShareRequestMetadata.INITIAL_EPOCH) {
            withinLimits(call, request, () -> serve(call, key, sessions.open(call, key), request, acks));
        } else {
            sessions.next(
                    call,
                    key,
                    epoch,
                    session -> withinLimits(call, request, () -> serve(call, key, session, request, acks)));
        }
    }

    private static void withinLimits(Call call, ShareFetchRequestData request, Runnable serve) {
        try {
            serve.run();
        } catch (ShareSessionLimitReachedException full) {
            // The client tries again as soon as it has the response.
            call.connection().schedule(() -> call.fail(full), request.maxWaitMs());
        }
    }

    private static void check(ShareFetchRequestData request, Acknowledgements acks) {
        if (request.shareSessionEpoch() == ShareRequestMetadata.INITIAL_EPOCH && !acks.isEmpty()) {
            throw Errors.INVALID_REQUEST.exception("a request that opens a share session cannot acknowledge records");
        }
        if (request.isRenewAck()
                && (request.maxBytes() | request.minBytes() | request.maxRecords() | request.maxWaitMs()) != 0) {
            throw Errors.INVALID_REQUEST.exception(
                    "a request that renews locks must set MaxBytes, MinBytes, MaxRecords and MaxWaitMs to 0");
        }
        if (request.shareAcquireMode() != BATCH_OPTIMIZED && request.shareAcquireMode() != RECORD_LIMIT) {
            throw Errors.INVALID_REQUEST.exception(
                    "the acquire mode is " + request.shareAcquireMode() + ", but must be 0 or 1");
        }
    }

    /** Runs on the session's event loop. */
    private void serve(
            Call call,
            ShareSessions.Key key,
            ShareSession session,
            ShareFetchRequestData request,
            Acknowledgements acks) {
        boolean isFinal = request.shareSessionEpoch() == ShareRequestMetadata.FINAL_EPOCH;
        if (!isFinal) {
            update(session, request);
        }
        List<SharePartition> listed =
                request.shareSessionEpoch() == ShareRequestMetadata.INITIAL_EPOCH ? session.partitions() : List.of();
        var acknowledged = acks.apply(session.queue());
        boolean isFetching = !isFinal && request.maxRecords() > 0;
        CompletableFuture<List<AcquiredRecords>> fetched = isFetching
                ? session.fetch(
                        request.maxRecords(),
                        request.maxBytes(),
                        request.maxWaitMs(),
                        request.shareAcquireMode() == RECORD_LIMIT)
                : CompletableFuture.completedFuture(List.of());
        if (isFinal) {
            session.close(Departure.LOST); // Q7: the member may have begun to work on what it leaves behind.
        }
        // A detachment that ended the fetch is already queued for the event loop, and the response must follow it.
        var unused = acknowledged.thenAcceptBoth(
                fetched,
                (results, records) -> session.connection().network().enqueue(() -> {
                    int count =
                            results.size() + records.size() + session.failures().size();
                    Response response = new Response(sessions.lockMillis(key), count + listed.size());
                    listed.forEach(response::of);
                    results.forEach(response::addAcknowledged);
                    records.forEach(acquired -> response.addRecords(
                            session, acquired, request.shareAcquireMode() == RECORD_LIMIT ? 0 : request.batchSize()));
                    if (isFetching) {
                        session.failures().forEach(response::addFailure);
                    }
                    response.data.setThrottleTimeMs(session.queue().throttleMillis());
                    call.connection().execute(() -> response.send(call, session));
                }));
    }

    /** Adds partitions before it removes the forgotten ones, because a client also lists a forgotten partition for which it has acknowledgements. */
    private static void update(ShareSession session, ShareFetchRequestData request) {
        for (var topic : request.topics()) {
            topic.partitions().forEach(one -> session.add(SharePartition.of(topic.topicId(), one.partitionIndex())));
        }
        for (var topic : request.forgottenTopicsData()) {
            topic.partitions().forEach(index -> session.forget(SharePartition.of(topic.topicId(), index)));
        }
    }

    /** After a session's first response, it lists only the partitions that have records, an error or acknowledgements. */
    private final class Response {
        final ShareFetchResponseData data = new ShareFetchResponseData();
        private final List<AcquiredRecords> held = new ArrayList<>();
        private final Map<SharePartition, PartitionData> partitions = new HashMap<>();

        Response(int lockMillis, int topicsMax) {
            data.setResponses(new ShareFetchableTopicResponseCollection(ShareRequestParser.roomFor(topicsMax)));
            data.setAcquisitionLockTimeoutMs(lockMillis);
        }

        void addAcknowledged(SharePartition partition, PartitionResult result) {
            of(partition).setAcknowledgeErrorCode(result.error().code()).setAcknowledgeErrorMessage(result.message());
            addLeader(partition, result);
        }

        /** A client drops the records of a partition that has an error, so such an error waits for the next fetch. */
        void addFailure(SharePartition partition, PartitionResult result) {
            if (result.error() != Errors.NONE && of(partition).acquiredRecords().isEmpty()) {
                of(partition).setErrorCode(result.error().code()).setErrorMessage(result.message());
                addLeader(partition, result);
            }
        }

        private void addLeader(SharePartition partition, PartitionResult result) {
            if (result.needsLeader()) {
                hints.add(data, of(partition), partition.topicId());
            }
        }

        /** Adds whole batches as they are stored (Q10). The client skips the records outside the acquired ranges. */
        void addRecords(ShareSession session, AcquiredRecords acquired, int batchSize) {
            SharePartition partition = new SharePartition(acquired.topicId(), acquired.partition());
            int bytes = acquired.sizeBytes();
            if (session.isClosed()) { // The locks have ended.
                discard(session, acquired);
                return;
            }
            held.add(acquired);
            PartitionData to = of(partition)
                    .setRecords(new StoredRecords(
                            List.of(acquired.batches()),
                            bytes,
                            isComplete -> session.queue().flushed(isComplete ? bytes : 0)));
            to.acquiredRecords().addAll(AcquiredRanges.of(acquired, batchSize));
        }

        /** Runs on the event loop of the request's connection, which can close before the session does. The locks then expire. */
        void send(Call call, ShareSession session) {
            if (call.connection().network().isOpen()) {
                call.answer(data);
            } else {
                held.forEach(acquired -> discard(session, acquired));
                call.finishSilently();
            }
        }

        private static void discard(ShareSession session, AcquiredRecords acquired) {
            int bytes = acquired.sizeBytes();
            acquired.batches().release();
            session.queue().flushed(bytes);
        }

        private PartitionData of(SharePartition partition) {
            return partitions.computeIfAbsent(partition, this::create);
        }

        private PartitionData create(SharePartition partition) {
            ShareFetchableTopicResponse topic = data.responses().find(partition.kafkaId());
            if (topic == null) {
                topic = new ShareFetchableTopicResponse().setTopicId(partition.kafkaId());
                data.responses().add(topic);
            }
            PartitionData created =
                    new PartitionData().setPartitionIndex(partition.index()).setRecords(MemoryRecords.EMPTY);
            created.currentLeader().setLeaderId(-1).setLeaderEpoch(-1);
            topic.partitions().add(created);
            return created;
        }
    }
}
