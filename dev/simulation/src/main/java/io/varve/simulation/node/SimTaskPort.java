// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import com.google.protobuf.Int64Value;
import com.google.protobuf.Message;
import io.varve.broker.checkpoint.GroupOffsets;
import io.varve.broker.checkpoint.NamedPartition;
import io.varve.broker.checkpoint.OffsetCopy;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.group.CheckpointCalls;
import io.varve.broker.peer.LeaderRouter;
import io.varve.loop.Loop;
import io.varve.metadata.Controller;
import io.varve.metadata.command.CommandBody.Placement;
import io.varve.metadata.command.CommandBody.TopicToCreate;
import io.varve.metadata.command.MirrorCommand;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.mirror.api.Source;
import io.varve.mirror.link.TaskPort;
import io.varve.proto.internal.v1.MirrorPartitionProgress;
import io.varve.proto.internal.v1.ReadMirrorProgressRequest;
import io.varve.proto.internal.v1.ReadMirrorProgressResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Isolation;
import io.varve.proto.v1.OffsetQuery;
import io.varve.simulation.engine.SimRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Serves a link's task in a simulated process. Its calls to other nodes cross the simulated network. The cluster has no queues. */
record SimTaskPort(String link, Services node) implements TaskPort {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final int REPLICAS = 3;

    /** @param local answers a call that stays on this node */
    record Services(
            Loop loop,
            LeaderRouter router,
            Controller controller,
            CheckpointCalls groups,
            Function<Message, CompletableFuture<? extends Message>> local,
            SimRandom random) {}

    @Override
    public MetadataImage image() {
        return node.router().image();
    }

    @Override
    public CompletableFuture<CommandResult> submit(MirrorCommand command) {
        return node.controller().mirror(command);
    }

    @Override
    public TopicToCreate newTopic(String name, int partitions, SortedMap<String, String> configs) {
        SimRandom random = node.random();
        UUID id = new UUID(random.nextLong(), random.nextLong());
        return new TopicToCreate(name, id, partitions, REPLICAS, configs, Placement.seeded(random.nextLong()), false);
    }

    @Override
    public CompletableFuture<List<Long>> offsets(List<NamedPartition> partitions, Source.OffsetKind kind) {
        return Futures.all(partitions.stream()
                .map(one -> OffsetQuery.newBuilder().setTopic(one.topic()).setPartition(one.partition()))
                .map(query -> switch (kind) {
                    case LOG_START, LOCAL_START -> query.setBeginning(true);
                    case HIGH_WATERMARK -> query.setEnd(true);
                    case LAST_STABLE -> query.setEnd(true).setIsolation(Isolation.ISOLATION_READ_COMMITTED);
                })
                .map(query -> askLeader(
                                query.getTopic(),
                                query.getPartition(),
                                query.build(),
                                Int64Value.of(UNKNOWN),
                                Int64Value.class)
                        .thenApply(Int64Value::getValue))
                .toList());
    }

    private <R extends Message> CompletableFuture<R> askLeader(
            String topic, int partition, Message request, R otherwise, Class<R> type) {
        return node.router()
                .toPartition(topic, partition, true)
                .call(
                        request,
                        type,
                        TIMEOUT,
                        LeaderRouter.Effect.QUERY,
                        same -> bounded(node.local().apply(same).thenApply(type::cast)))
                .exceptionally(failure -> otherwise);
    }

    private <T> CompletableFuture<T> bounded(CompletableFuture<T> call) {
        if (!call.isDone()) {
            node.loop().schedule(TIMEOUT.toNanos(), () -> {
                if (!call.isDone()) {
                    call.completeExceptionally(new BrokerException(
                            ErrorReason.ERROR_REASON_REQUEST_TIMED_OUT, "this cluster did not answer"));
                }
            });
        }
        return call;
    }

    /** The source's topics keep their records for a week. */
    @Override
    public CompletableFuture<List<Long>> retainedFrom(List<NamedPartition> partitions) {
        return CompletableFuture.completedFuture(Collections.nCopies(partitions.size(), 0L));
    }

    @Override
    public CompletableFuture<Map<UUID, Long>> caughtUpMillis() {
        Map<UUID, Long> times = new TreeMap<>();
        List<CompletableFuture<Long>> calls = new ArrayList<>();
        var request = ReadMirrorProgressRequest.newBuilder().setLink(link).build();
        for (TopicImage topic : image().mirrorTopics(link)) {
            for (PartitionImage p : topic.partitions()) {
                calls.add(askLeader(
                                topic.name(),
                                p.partition(),
                                request,
                                ReadMirrorProgressResponse.getDefaultInstance(),
                                ReadMirrorProgressResponse.class)
                        .thenApply(response -> response.getPartitionsList().stream()
                                .filter(one ->
                                        one.getTopic().equals(topic.name()) && one.getPartition() == p.partition())
                                .mapToLong(MirrorPartitionProgress::getCaughtUpMillis)
                                .findFirst()
                                .orElse(0))
                        .thenApply(millis -> times.merge(topic.id(), millis, Math::min)));
            }
        }
        return Futures.all(calls).thenApply(all -> {
            times.values().removeIf(oldest -> oldest == 0);
            return times;
        });
    }

    @Override
    public CompletableFuture<List<GroupOffsets>> readGroups(List<String> groups) {
        return bounded(node.groups().read(groups));
    }

    @Override
    public CompletableFuture<List<String>> commitGroups(List<OffsetCopy> copies) {
        return bounded(node.groups().commit(copies));
    }

    @Override
    public CompletableFuture<List<GroupOffsets>> readQueues(List<String> queues) {
        return CompletableFuture.completedFuture(queues.stream()
                .map(name -> new GroupOffsets(name, true, false, new TreeMap<>(), new TreeMap<>(), ""))
                .toList());
    }

    @Override
    public CompletableFuture<List<String>> commitQueues(List<OffsetCopy> copies) {
        return CompletableFuture.completedFuture(
                Collections.nCopies(copies.size(), "the simulated cluster has no queues"));
    }
}
