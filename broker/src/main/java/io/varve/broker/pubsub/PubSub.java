// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.pubsub;

import io.varve.broker.admin.AutoTopicCreator;
import io.varve.broker.data.AppendOrigin;
import io.varve.broker.data.DataPlane;
import io.varve.broker.data.PubSubLeader;
import io.varve.broker.data.ReadSession;
import io.varve.broker.data.ReadTurns;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.group.GroupOperations;
import io.varve.broker.peer.LeaderRouter.Effect;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.ForwardConsumeRequest;
import io.varve.proto.internal.v1.ForwardConsumeResponse;
import io.varve.proto.v1.ConsumeRequest;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.OpenPublisherRequest;
import io.varve.proto.v1.OpenPublisherResponse;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.PublishRequest;
import io.varve.proto.v1.PublishResponse;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.Resource;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The operations on plain records, for {@code PubSubService} and HTTP. Each takes the {@link Caller} and authorizes it. A method throws a {@link BrokerException} if it refuses
 * before it starts; after that, its future fails with one. <i>Thread-safe</i>; no method blocks.
 */
public final class PubSub {
    /** The limit of one request, which a listener applies before it parses the records. With an error for each, the response stays below 1 MiB. */
    public static final int RECORDS_MAX = 10_000;

    /** Bounds a node's streams and their partitions together. Each partition has one read in flight, and a peer connection carries 10,000 calls. */
    static final int CONSUMED_MAX = 8_000;

    private static final int BACKLOG_READS_MAX = 8;

    /** A read may wait for the budget of its leader, or for the remote store. */
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);

    /** A read that takes longer passes its turn on, so that a hanging leader or store does not stop the other streams. */
    private static final long TURN_MILLIS = 500;

    final DataPlane plane;
    final GroupOperations groups;
    final TokenPool tokens = new TokenPool();
    final EndWatches ends = new EndWatches(this);
    final Semaphore consumed = new Semaphore(CONSUMED_MAX);
    final ReadTurns turns = new ReadTurns(BACKLOG_READS_MAX);
    private final PubSubLeader leader;
    private final AutoTopicCreator creator;

    public PubSub(DataPlane plane, GroupOperations groups, AutoTopicCreator creator) {
        this.plane = plane;
        this.groups = groups;
        this.leader = new PubSubLeader(plane);
        this.creator = creator;
    }

    public CompletableFuture<OpenPublisherResponse> openPublisher(Caller caller, OpenPublisherRequest request) {
        caller.authorize(request);
        requireService();
        return topics(caller, List.of(request.getTopic()))
                .thenApply(topics -> OpenPublisherResponse.newBuilder()
                        .setToken(PublishToken.first(UUID.randomUUID(), topics.get(0))
                                .encode())
                        .build());
    }

    /** It encodes the records on the calling thread. Completing the future ends the node's retries. */
    public CompletableFuture<PublishResponse> publish(Caller caller, PublishRequest request) {
        caller.authorize(request);
        requireService();
        return PublishCall.start(
                plane,
                caller,
                AppendOrigin.GRPC_UNARY,
                request,
                _ -> request.hasPartition() ? request.getPartition() : null);
    }

    /** Begins a request of a client that has no token. The topic is created if it is missing and may be. */
    public CompletableFuture<Post> post(Caller caller, String topic) {
        caller.require(Operation.OPERATION_WRITE, Resource.RESOURCE_TOPIC, topic);
        requireService();
        return topics(caller, List.of(topic)).thenApply(found -> new Post(this, caller, found.getFirst()));
    }

    /**
     * Starts to read a topic without a group.
     *
     * @param partition the only partition to read, or null for all
     * @param onStall closes the connection of a client that does not read, and whose memory others need
     */
    public CompletableFuture<TopicReader> read(
            Caller caller, String topic, @Nullable Integer partition, TopicReader.Start start, Runnable onStall) {
        caller.require(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, topic);
        requireService();
        Retries retries = new Retries(plane, caller);
        return Futures.withBrokerErrors(topics(caller, List.of(topic), false, retries)
                .thenCompose(
                        found -> TopicReader.open(this, caller, found.getFirst(), partition, start, retries, onStall)));
    }

    /** Reads at a partition's leader, without a check of ACLs or quotas. */
    CompletableFuture<ReadResponse> read(ForwardConsumeRequest request) {
        UUID topicId = Uuids.fromBytes(request.getTopicId());
        int partition = request.getRead().getPartition();
        int knownEpoch = plane.router()
                .image()
                .partition(topicId, partition)
                .map(PartitionImage::leaderEpoch)
                .orElse(0);
        ForwardConsumeRequest fenced = request.toBuilder() // P32
                .setLeaderEpoch(Math.max(knownEpoch, request.getLastReadEpoch()))
                .build();
        return CompletableFuture.completedFuture(plane.router().toPartition(topicId, partition))
                .thenCompose(route ->
                        route.call(fenced, ForwardConsumeResponse.class, READ_TIMEOUT, Effect.QUERY, this::readHere))
                .thenApply(ForwardConsumeResponse::getRead);
    }

    private CompletableFuture<ForwardConsumeResponse> readHere(ForwardConsumeRequest request) {
        ReadSession session = leader.reads();
        return leader.consume(session, request, READ_TIMEOUT)
                .orTimeout(READ_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .whenComplete((done, failure) -> session.close());
    }

    void endTurnAfter(CompletableFuture<Void> read) {
        var unused = read.copy()
                .completeOnTimeout(null, TURN_MILLIS, TimeUnit.MILLISECONDS)
                .whenComplete((_, _) -> turns.giveBack());
    }

    /** Starts a member with the first request of its stream. */
    public ConsumeSession consume(Caller caller, ConsumeRequest first, ConsumeSession.Client client) {
        caller.authorize(first);
        requireService();
        return ConsumeSession.start(this, caller, first, client);
    }

    private void requireService() {
        if (plane.progress().isCutOff()) {
            throw Retries.cutOff(plane, Outcome.OUTCOME_NOT_APPLIED);
        }
    }

    /** Returns the topics once this node knows them, and creates the missing ones if it may. */
    CompletableFuture<List<TopicImage>> topics(Caller caller, List<String> names) {
        return Futures.withBrokerErrors(topics(caller, names, true, new Retries(plane, caller)));
    }

    private CompletableFuture<List<TopicImage>> topics(
            Caller caller, List<String> names, boolean creates, Retries retries) {
        List<ErrorReason> creating = List.of(ErrorReason.ERROR_REASON_LEADER_NOT_AVAILABLE);
        return Futures.all(List.copyOf(creator.createMissing(caller, creates ? names : List.of())
                        .values()))
                .completeOnTimeout(creating, retries.timeLeft().toNanos(), TimeUnit.NANOSECONDS)
                .thenCompose(outcomes -> {
                    String missing = names.stream()
                            .filter(name -> plane.router().image().topic(name).isEmpty())
                            .findFirst()
                            .orElse(null);
                    boolean isCreating = outcomes.containsAll(creating);
                    if (missing != null && (isCreating || retries.mayLackMetadata()) && retries.mayContinue()) {
                        return retries.pause()
                                .thenComposeAsync(
                                        due -> topics(caller, names, creates, retries),
                                        plane.resources().calls());
                    }
                    if (missing != null && isCreating) {
                        throw new BrokerException(
                                creating.get(0),
                                "topic " + missing + " has not been created yet",
                                "repeat the same request; if the error persists, run varve cluster health");
                    }
                    return CompletableFuture.completedFuture(
                            names.stream().map(plane.lookup()::topic).toList());
                });
    }
}
