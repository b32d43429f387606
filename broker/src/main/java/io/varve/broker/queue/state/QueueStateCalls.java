// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.state;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.varve.broker.coordinator.InternalTopic;
import io.varve.broker.coordinator.InternalTopicCreator;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.peer.LeaderRouter;
import io.varve.broker.peer.LeaderRouter.Effect;
import io.varve.broker.peer.LeaderRouter.Route;
import io.varve.metadata.Controller;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.ErrorReasons;
import io.varve.proto.Uuids;
import io.varve.proto.coordinator.v1.QueueHead;
import io.varve.proto.coordinator.v1.QueuePage;
import io.varve.proto.internal.v1.AdministerQueueStateRequest;
import io.varve.proto.internal.v1.AdministerQueueStateResponse;
import io.varve.proto.internal.v1.OpenQueueStateRequest;
import io.varve.proto.internal.v1.OpenQueueStateResponse;
import io.varve.proto.internal.v1.PagePiece;
import io.varve.proto.internal.v1.QueuePositions;
import io.varve.proto.internal.v1.QueueStart;
import io.varve.proto.internal.v1.QueueStarts;
import io.varve.proto.internal.v1.QueueStateKey;
import io.varve.proto.internal.v1.QueueStateWrite;
import io.varve.proto.internal.v1.QueueTopics;
import io.varve.proto.internal.v1.ReadQueuePagesRequest;
import io.varve.proto.internal.v1.ReadQueuePagesResponse;
import io.varve.proto.internal.v1.StoredQueuePartition;
import io.varve.proto.internal.v1.WriteQueueStatesRequest;
import io.varve.proto.internal.v1.WriteQueueStatesResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.state.QueueStates;
import io.varve.queue.state.StateMessages;
import io.varve.record.Sizes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Loads, stores and administers the state of queues at their coordinators. It checks no ACLs. No method blocks. Futures complete on any
 * thread, and fail with a {@link BrokerException}. Each request to a coordinator ends after {@link #TIMEOUT}, or as soon as the metadata names
 * another coordinator. <i>Thread-safe.</i>
 */
public final class QueueStateCalls {
    public static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** Writes are combined until a request has this size. */
    private static final int REQUEST_BYTES = 1 << 20;

    /** A batch must hold the largest write, and the keys and the framing of its records (Q3). */
    private static final int BATCH_BYTES_MIN = 2 * QueueStates.MAX_WRITE_BYTES;

    /** The state that a core starts with. */
    public record Opened(QueueHead head, SortedMap<Long, QueuePage> pages) {}

    private record Write(Route route, QueueStateWrite write, CompletableFuture<Void> result) {}

    private final LocalQueueStates local;
    private final InternalTopic topic;
    private final LeaderRouter router;
    private final InternalTopicCreator creator;
    private final Controller controller;

    // A core has one request at a time, so the node's limit for cores bounds this list.
    private List<Write> unsent = new ArrayList<>(); // guarded by this

    public QueueStateCalls(
            LocalQueueStates local, LeaderRouter router, InternalTopicCreator creator, Controller controller) {
        this.controller = controller;
        this.local = local;
        this.topic = local.topic();
        this.router = router;
        this.creator = creator;
    }

    /** Returns the id of the queue's coordinator, or 0 if there is none. */
    public int coordinatorOf(String queue) {
        return topic.coordinatorOf(queue);
    }

    /** The node calls this for every new image. */
    public void imageChanged() {
        topic.imageChanged();
    }

    /** Returns why no queue can be created or opened, if the largest write of a core would be refused forever. */
    public Optional<Error> batchLimitRefusal() {
        if (creator.maxBatchBytes() < BATCH_BYTES_MIN) {
            return tooLow(
                    "max.batch.bytes of node " + topic.self(),
                    creator.maxBatchBytes(),
                    "raise max.batch.bytes on all nodes");
        }
        String name = QueueStates.TOPIC.name();
        return topic.image()
                .topic(name)
                .map(found -> found.configs().get(TopicConfigCatalog.MAX_MESSAGE_BYTES))
                .map(Long::parseLong)
                .filter(limit -> limit < BATCH_BYTES_MIN)
                .flatMap(limit -> tooLow(
                        TopicConfigCatalog.MAX_MESSAGE_BYTES + " of topic " + name,
                        limit,
                        "raise it with varve topic alter"));
    }

    private static Optional<Error> tooLow(String setting, long limit, String hint) {
        return Optional.of(ErrorReasons.error(
                ErrorReason.ERROR_REASON_INVALID_CONFIG,
                "queues store their state in batches of up to " + Sizes.exact(BATCH_BYTES_MIN) + ", but " + setting
                        + " is " + Sizes.exact(limit),
                hint,
                Outcome.OUTCOME_NOT_APPLIED,
                Map.of()));
    }

    // ---- the calls of leaders

    /** Opens a partition's state and loads all its pages (Q2). The first use in a cluster creates the coordinators' topic. */
    public CompletableFuture<Opened> open(OpenQueueStateRequest request) {
        int shard = QueueStates.TOPIC.shardOf(request.getKey().getQueue());
        return Futures.withBrokerErrors(ready(Stream.of(request.getKey().getTopicId()))
                .thenCompose(ready -> call(shard, request, OpenQueueStateResponse.class, Effect.CHANGE, local::open))
                .thenCompose(response ->
                        load(request.getKey(), new Opened(response.getHead(), new TreeMap<>()), response.getPages())));
    }

    private CompletableFuture<Opened> load(QueueStateKey key, Opened opened, PagePiece piece) {
        if (piece.getPagesCount() == 0) {
            return CompletableFuture.completedFuture(opened);
        }
        Runnable parse = () ->
                piece.getPagesList().forEach(page -> opened.pages().put(page.getNumber(), StateMessages.parse(page)));
        return CompletableFuture.runAsync(parse, local.calls()).thenCompose(parsed -> {
            if (!piece.getMore()) {
                return CompletableFuture.completedFuture(opened);
            }
            ReadQueuePagesRequest next = ReadQueuePagesRequest.newBuilder()
                    .setKey(key)
                    .setStateEpoch(opened.head().getStateEpoch())
                    .setFirstPage(opened.pages().lastKey() + 1)
                    .build();
            return call(
                            QueueStates.TOPIC.shardOf(key.getQueue()),
                            next,
                            ReadQueuePagesResponse.class,
                            Effect.QUERY,
                            local::readPages)
                    .thenCompose(response -> load(key, opened, response.getPages()));
        });
    }

    /** Stores a head and pages. The writes of one turn of a queue loop share a request to each coordinator (Q3). */
    public CompletableFuture<Void> write(QueuePartition partition, QueueHead head, SortedMap<Long, QueuePage> pages) {
        QueueStateWrite write = StateMessages.write(partition, head, pages);
        return request(QueueStates.TOPIC.shardOf(partition.queue()), Effect.CHANGE, route -> {
            if (route.isLocal()) {
                return local.write(write).thenAccept(done -> {});
            }
            CompletableFuture<Void> result = new CompletableFuture<>();
            if (addUnsent(new Write(route, write, result))) {
                local.loopOf(partition.queue()).post(this::sendWrites);
            }
            return result;
        });
    }

    /** Returns whether the write is the first. */
    private synchronized boolean addUnsent(Write write) {
        unsent.add(write);
        return unsent.size() == 1;
    }

    private synchronized List<Write> takeUnsent() {
        List<Write> taken = unsent;
        unsent = new ArrayList<>();
        return taken;
    }

    private void sendWrites() {
        router.byLeader(takeUnsent(), Write::route).forEach((route, writes) -> {
            int first = 0;
            long bytes = 0;
            for (int i = 0; i < writes.size(); i++) {
                bytes += writes.get(i).write().getSerializedSize();
                if (bytes >= REQUEST_BYTES || i == writes.size() - 1) {
                    send(route, writes.subList(first, i + 1));
                    first = i + 1;
                    bytes = 0;
                }
            }
        });
    }

    private void send(Route route, List<Write> writes) {
        var request = WriteQueueStatesRequest.newBuilder();
        writes.forEach(one -> request.addWrites(one.write()));
        var unused = route.forward(request.build(), WriteQueueStatesResponse.class, TIMEOUT, Effect.CHANGE)
                .whenComplete((response, failure) -> {
                    for (int i = 0; i < writes.size(); i++) {
                        CompletableFuture<Void> result = writes.get(i).result();
                        if (failure != null) {
                            result.completeExceptionally(failure);
                        } else if (response.getResults(i).hasError()) {
                            result.completeExceptionally(
                                    new BrokerException(response.getResults(i).getError()));
                        } else {
                            result.complete(null);
                        }
                    }
                });
    }

    // ---- administration

    /** Returns the queues of one shard. */
    public CompletableFuture<List<QueueTopics>> list(int shard) {
        return ifTopicExists(shard, AdministerQueueStateRequest.newBuilder().setListShard(shard))
                .thenApply(AdministerQueueStateResponse::getQueuesList);
    }

    /** Returns how far the queues of one shard have come. */
    public CompletableFuture<List<QueuePositions>> positions(int shard) {
        return administer(shard, AdministerQueueStateRequest.newBuilder().setPositionsOfShard(shard))
                .thenApply(AdministerQueueStateResponse::getPositionsList);
    }

    /** Returns the partitions for which a queue has state. */
    public CompletableFuture<List<StoredQueuePartition>> describe(String queue) {
        return ifTopicExists(
                        QueueStates.TOPIC.shardOf(queue),
                        AdministerQueueStateRequest.newBuilder().setDescribe(queue))
                .thenApply(AdministerQueueStateResponse::getPartitionsList);
    }

    /** As {@link #describe}, with up to this many bytes of progress (Q24). */
    public CompletableFuture<List<StoredQueuePartition>> export(String queue, long maxBytes) {
        var request =
                AdministerQueueStateRequest.newBuilder().setDescribe(queue).setProgressBytes(maxBytes);
        return ifTopicExists(QueueStates.TOPIC.shardOf(queue), request)
                .thenApply(AdministerQueueStateResponse::getPartitionsList);
    }

    /** See {@link QueueStates#replace}. */
    public CompletableFuture<Void> replace(QueueStarts starts) {
        return create(starts, AdministerQueueStateRequest.newBuilder().setLoad(starts));
    }

    /** Finds out whether a partition has state, without creating it. */
    public CompletableFuture<Boolean> hasState(QueuePartition partition) {
        QueueStateKey key = StateMessages.key(partition);
        return describe(partition.queue())
                .thenApply(stored -> stored.stream()
                        .map(StoredQueuePartition::getDescription)
                        .anyMatch(one -> one.getPartition() == key.getPartition()
                                && one.getTopicId().equals(key.getTopicId())));
    }

    /** See {@link QueueStates#start}. */
    public CompletableFuture<Void> start(QueueStarts starts) {
        return create(starts, AdministerQueueStateRequest.newBuilder().setStart(starts));
    }

    private CompletableFuture<Void> create(QueueStarts starts, AdministerQueueStateRequest.Builder request) {
        return ready(starts.getPartitionsList().stream().map(QueueStart::getTopicId))
                .thenCompose(ready -> administer(QueueStates.TOPIC.shardOf(starts.getQueue()), request))
                .thenAccept(done -> {});
    }

    /** See {@link QueueStates#delete}. */
    public CompletableFuture<Void> delete(QueueTopics topics) {
        return ifTopicExists(
                        QueueStates.TOPIC.shardOf(topics.getQueue()),
                        AdministerQueueStateRequest.newBuilder().setDelete(topics))
                .thenAccept(done -> {});
    }

    private CompletableFuture<AdministerQueueStateResponse> ifTopicExists(
            int shard, AdministerQueueStateRequest.Builder request) {
        return creator.exists()
                ? administer(shard, request)
                : CompletableFuture.completedFuture(AdministerQueueStateResponse.getDefaultInstance());
    }

    private CompletableFuture<AdministerQueueStateResponse> administer(
            int shard, AdministerQueueStateRequest.Builder request) {
        Effect effect = request.hasListShard() || request.hasDescribe() || request.hasPositionsOfShard()
                ? Effect.QUERY
                : Effect.CHANGE;
        return call(shard, request.build(), AdministerQueueStateResponse.class, effect, local::administer);
    }

    // ---- requests

    /** Precedes every request that can create state for these topics. */
    private CompletableFuture<Void> ready(Stream<ByteString> topicIds) {
        Optional<Error> refusal = batchLimitRefusal();
        if (refusal.isPresent()) {
            return CompletableFuture.failedFuture(new BrokerException(refusal.get()));
        }
        return Futures.withBrokerErrors(creator.ready()
                .thenCompose(ready -> controller.markQueueTopics(
                        topicIds.map(Uuids::fromBytes).toList())) // Q31
                .orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS));
    }

    private <Q extends Message, R extends Message> CompletableFuture<R> call(
            int shard, Q request, Class<R> responseType, Effect effect, Function<Q, CompletableFuture<R>> here) {
        return request(shard, effect, route -> route.call(request, responseType, TIMEOUT, effect, here));
    }

    /**
     * Also bounds a local request, and a write that shares its request with those for other shards.
     *
     * @param send starts the request, and returns a future that nothing else uses
     */
    private <R> CompletableFuture<R> request(int shard, Effect effect, Function<Route, CompletableFuture<R>> send) {
        Route route = router.toShard(QueueStates.TOPIC, shard);
        if (route.node() == 0) {
            return CompletableFuture.failedFuture(new BrokerException(InternalTopic.notAvailable(
                    "some queues have no coordinator, because " + QueueStates.TOPIC.partitionName(shard)
                            + " has no leader",
                    "try again soon; if the error persists, run varve cluster health")));
        }
        return route.whileLeading(send.apply(route), effect)
                .orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(failure -> {
                    throw new BrokerException(
                            BrokerException.unwrap(failure) instanceof TimeoutException
                                    ? timedOut(shard, route.node(), effect)
                                    : BrokerException.errorOf(failure));
                });
    }

    private static Error timedOut(int shard, int node, Effect effect) {
        return ErrorReasons.error(
                ErrorReason.ERROR_REASON_REQUEST_TIMED_OUT,
                "node " + node + ", which leads " + QueueStates.TOPIC.partitionName(shard) + ", did not answer within "
                        + TIMEOUT.toSeconds() + " s",
                "try again; if the error persists, run varve why " + QueueStates.TOPIC.name(),
                effect.ifLost(),
                Map.of());
    }
}
