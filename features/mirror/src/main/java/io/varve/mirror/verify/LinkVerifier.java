// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.verify;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.varve.broker.Broker;
import io.varve.broker.admin.BatchLimit;
import io.varve.broker.data.PartitionLookup;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.peer.LeaderRouter;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.TopicImage;
import io.varve.mirror.link.LinkDescriptions;
import io.varve.mirror.link.TaskPort;
import io.varve.mirror.source.KafkaSources;
import io.varve.proto.internal.v1.CompareMirrorRecordsRequest;
import io.varve.proto.internal.v1.CompareMirrorRecordsResponse;
import io.varve.proto.internal.v1.MirrorVerifyCursor;
import io.varve.proto.internal.v1.MirrorVerifyRange;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.VerifyMirrorRequest;
import io.varve.proto.v1.VerifyMirrorResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Serves {@code varve mirror verify}, one page at a time. The first page compares topics and groups, and each later one lets the leaders compare
 * records for a few seconds. The cursor holds all state. The node runs one comparison at a time, on a thread that exists only meanwhile.
 *
 * <p><i>Thread-safe</i>; no method blocks.
 */
public final class LinkVerifier implements AutoCloseable {
    /** The partitions that one page works on. */
    private static final int WINDOW = 256;

    private static final int WAITING_MAX = 4;
    private static final Duration PEER_TIMEOUT = Duration.ofSeconds(50);

    private final Broker broker;
    private final KafkaSources sources;
    private final PartitionLookup.Replicas replicas;
    private final Function<String, TaskPort> ports;
    private final ThreadPoolExecutor thread = new ThreadPoolExecutor(
            1,
            1,
            5,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(WAITING_MAX),
            new DefaultThreadFactory("mirror-verify", true));

    /** @param ports returns the access to the local groups of a link */
    public LinkVerifier(
            Broker broker, KafkaSources sources, PartitionLookup.Replicas replicas, Function<String, TaskPort> ports) {
        this.broker = broker;
        this.sources = sources;
        this.replicas = replicas;
        this.ports = ports;
        thread.allowCoreThreadTimeOut(true);
    }

    /** The caller has been authorized. A page that fails can be asked for again. */
    public CompletableFuture<VerifyMirrorResponse> verify(VerifyMirrorRequest request) {
        String link = request.getName();
        var topics = LinkDescriptions.mirrors(broker.image().get(), link, request.getTopicsList());
        if (request.getCursor().isEmpty()) {
            int maxBatchBytes =
                    BatchLimit.smallest(broker.image().get(), broker.node()).bytes();
            return inSession(
                            link,
                            session -> new StateComparison(session, ports.apply(link), topics, maxBatchBytes).run())
                    .thenApply(found -> page(found, MirrorVerifyCursor.newBuilder(), topics));
        }
        MirrorVerifyCursor.Builder cursor = parse(request.getCursor());
        List<MirrorVerifyRange> ranges = cursor.getUnfinishedList().stream()
                .filter(range -> topics.containsKey(range.getTopic()))
                .toList();
        return Futures.withBrokerErrors(Futures.all(askLeaders(request, ranges)))
                .thenApply(answers -> {
                    var response = VerifyMirrorResponse.newBuilder();
                    cursor.clearUnfinished();
                    for (CompareMirrorRecordsResponse answer : answers) {
                        long records = response.getRecords() + answer.getFound().getRecords();
                        response.mergeFrom(answer.getFound()).setRecords(records);
                        cursor.addAllUnfinished(answer.getUnfinishedList());
                    }
                    return page(response, cursor, topics);
                });
    }

    private List<CompletableFuture<CompareMirrorRecordsResponse>> askLeaders(
            VerifyMirrorRequest request, List<MirrorVerifyRange> ranges) {
        LeaderRouter router = broker.data().router();
        List<CompletableFuture<CompareMirrorRecordsResponse>> answers = new ArrayList<>();
        router.byLeader(ranges, range -> router.toPartition(range.getTopic(), range.getPartition(), true))
                .forEach((route, part) -> answers.add(
                        route.node() == 0
                                ? CompletableFuture.failedFuture(LeaderComparison.notLeading(part.get(0)))
                                : route.call(
                                        CompareMirrorRecordsRequest.newBuilder()
                                                .setLink(request.getName())
                                                .setFull(request.getFull())
                                                .addAllRanges(part)
                                                .build(),
                                        CompareMirrorRecordsResponse.class,
                                        PEER_TIMEOUT,
                                        LeaderRouter.Effect.QUERY,
                                        this::compareRecords)));
        return answers;
    }

    /** Serves {@code MirrorVerifyService}. */
    public CompletableFuture<CompareMirrorRecordsResponse> compareRecords(CompareMirrorRecordsRequest request) {
        return inSession(
                request.getLink(),
                session -> new LeaderComparison(session, replicas, broker.node().maxBatchBytes())
                        .run(request, broker.image().get()));
    }

    /** Refills the cursor's window, and adds it and the progress to a response. */
    static VerifyMirrorResponse page(
            VerifyMirrorResponse.Builder response,
            MirrorVerifyCursor.Builder cursor,
            SortedMap<String, TopicImage> topics) {
        int all = 0;
        int notBegun = 0;
        for (TopicImage topic : topics.values()) {
            for (int partition = 0; partition < topic.partitions().size(); partition++) {
                all++;
                int order = topic.name().compareTo(cursor.getTopic());
                if (order < 0 || (order == 0 && partition <= cursor.getPartition())) {
                    continue;
                }
                if (cursor.getUnfinishedCount() < WINDOW) {
                    cursor.setTopic(topic.name()).setPartition(partition);
                    cursor.addUnfinishedBuilder().setTopic(topic.name()).setPartition(partition);
                } else {
                    notBegun++;
                }
            }
        }
        return response.setPartitions(all)
                .setPartitionsDone(all - notBegun - cursor.getUnfinishedCount())
                .setCursor(
                        cursor.getUnfinishedCount() == 0
                                ? ByteString.EMPTY
                                : cursor.build().toByteString())
                .build();
    }

    private static MirrorVerifyCursor.Builder parse(ByteString bytes) {
        try {
            MirrorVerifyCursor cursor = MirrorVerifyCursor.parseFrom(bytes);
            if (cursor.getUnfinishedCount() <= WINDOW
                    && cursor.getUnfinishedList().stream().allMatch(range -> range.getPartition() >= 0)) {
                return cursor.toBuilder();
            }
        } catch (InvalidProtocolBufferException e) {
            // It is refused below.
        }
        throw new BrokerException(
                ErrorReason.ERROR_REASON_INVALID_REQUEST,
                "the cursor is not one that VerifyMirror has returned",
                "begin again with an empty cursor");
    }

    private <T> CompletableFuture<T> inSession(String name, Function<SourceSession, T> comparison) {
        try {
            return Futures.withBrokerErrors(CompletableFuture.supplyAsync(
                    () -> {
                        MirrorLink link =
                                LinkDescriptions.require(broker.image().get(), name);
                        try (var session = new SourceSession(link, sources)) {
                            return comparison.apply(session);
                        }
                    },
                    thread));
        } catch (RejectedExecutionException busy) {
            return CompletableFuture.failedFuture(new BrokerException(
                    ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED,
                    "node " + broker.node().id() + " is stopping, or has " + WAITING_MAX + " verifications waiting",
                    "try again when one has ended"));
        }
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
