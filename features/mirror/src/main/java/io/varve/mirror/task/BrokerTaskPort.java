// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.task;

import io.varve.broker.checkpoint.GroupOffsets;
import io.varve.broker.checkpoint.NamedPartition;
import io.varve.broker.checkpoint.OffsetCopy;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.security.Caller;
import io.varve.broker.state.ClusterState;
import io.varve.loop.Ages;
import io.varve.metadata.NewTopicSpec;
import io.varve.metadata.command.CommandBody.TopicToCreate;
import io.varve.metadata.command.MirrorCommand;
import io.varve.metadata.controller.TopicRequests;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.MirrorConfigs;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.mirror.api.Source;
import io.varve.mirror.link.LinkDescriptions;
import io.varve.mirror.link.TaskPort;
import io.varve.proto.internal.v1.MirrorPartitionProgress;
import io.varve.proto.internal.v1.PartitionLeaderState;
import io.varve.proto.v1.DeleteGroupsRequest;
import io.varve.proto.v1.DeleteQueuesRequest;
import io.varve.proto.v1.Isolation;
import io.varve.proto.v1.ListGroupsRequest;
import io.varve.proto.v1.ListQueuesRequest;
import io.varve.proto.v1.NewTopic;
import io.varve.proto.v1.OffsetQuery;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/** Serves a link's task from the node's broker. <i>Thread-safe.</i> */
public record BrokerTaskPort(TaskContext node, String link) implements TaskPort {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    @Override
    public MetadataImage image() {
        return node.image();
    }

    @Override
    public CompletableFuture<CommandResult> submit(MirrorCommand command) {
        return node.controller().mirror(command);
    }

    @Override
    public TopicToCreate newTopic(String name, int partitions, SortedMap<String, String> configs) {
        NewTopicSpec defaults = node.broker()
                .admin()
                .topics()
                .withDefaults(NewTopic.newBuilder()
                        .setName(name)
                        .setPartitions(partitions)
                        .build());
        // A default for a copied config would replace a source value that equals the catalog's.
        SortedMap<String, String> all = new TreeMap<>(defaults.configs());
        all.keySet().removeIf(MirrorConfigs::isCopied);
        all.putAll(configs);
        var spec = NewTopicSpec.of(name, partitions, defaults.replicationFactor(), all);
        return TopicRequests.create(
                        List.of(spec),
                        UUID::randomUUID,
                        ThreadLocalRandom.current().nextLong())
                .topics()
                .get(0);
    }

    @Override
    public CompletableFuture<List<Long>> offsets(List<NamedPartition> partitions, Source.OffsetKind kind) {
        return find(partitions, (partition, query) -> switch (kind) {
            case LOG_START, LOCAL_START -> query.setBeginning(true);
            case HIGH_WATERMARK -> query.setEnd(true);
            case LAST_STABLE -> query.setEnd(true).setIsolation(Isolation.ISOLATION_READ_COMMITTED);
        });
    }

    private CompletableFuture<List<Long>> find(
            List<NamedPartition> partitions,
            BiFunction<NamedPartition, OffsetQuery.Builder, OffsetQuery.Builder> position) {
        List<OffsetQuery> queries = partitions.stream()
                .map(one -> position.apply(
                                one,
                                OffsetQuery.newBuilder().setTopic(one.topic()).setPartition(one.partition()))
                        .build())
                .toList();
        return node.broker()
                .data()
                .queries()
                .find(queries, TIMEOUT)
                .thenApply(results -> results.stream()
                        .map(one -> one.hasError() ? UNKNOWN : one.getOffset())
                        .toList())
                .completeOnTimeout(
                        Collections.nCopies(queries.size(), UNKNOWN), 2 * TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }

    @Override
    public CompletableFuture<List<Long>> retainedFrom(List<NamedPartition> partitions) {
        Ages ages = node.clock().ages();
        var byTime = find(partitions, (partition, query) -> {
            long retentionMillis = retention(partition, TopicConfigCatalog.RETENTION_MS);
            return retentionMillis < 0 || ages.cutoff(retentionMillis) <= 0
                    ? query.setBeginning(true)
                    : query.setTimestampMs(ages.cutoff(retentionMillis)).setByAge(true);
        });
        return new LeaderStates(node).read(partitions).thenCombine(byTime, (states, young) -> {
            List<Long> kept = new ArrayList<>();
            for (int i = 0; i < partitions.size(); i++) {
                long bySize =
                        retainedBySize(states.get(i), retention(partitions.get(i), TopicConfigCatalog.RETENTION_BYTES));
                boolean isKnown = states.get(i).getLeaderEpoch() != 0 && young.get(i) != UNKNOWN;
                kept.add(isKnown ? Math.max(young.get(i), bySize) : UNKNOWN);
            }
            return kept;
        });
    }

    /** Returns a retention limit, or -1 if there is none. */
    private long retention(NamedPartition partition, String config) {
        return image().topic(partition.topic())
                .filter(TopicConfigCatalog::hasDeletePolicy)
                .map(topic -> TopicConfigCatalog.number(topic, config))
                .orElse(-1L);
    }

    /** Estimates from the average record size. Retention deletes only whole segments for size, and so usually keeps more. */
    static long retainedBySize(PartitionLeaderState log, long limitBytes) {
        long excess = limitBytes < 0 ? 0 : Math.max(0, log.getSizeBytes() - limitBytes);
        long offsets = log.getLogEndOffset() - log.getLogStartOffset();
        return log.getLogStartOffset() + (excess == 0 ? 0 : (long) ((double) offsets * excess / log.getSizeBytes()));
    }

    @Override
    public CompletableFuture<Map<UUID, Long>> caughtUpMillis() {
        List<TopicImage> topics = image().mirrorTopics(link);
        return node.progress(link, TIMEOUT).thenApply(nodes -> {
            Map<NamedPartition, MirrorPartitionProgress> reports = TaskContext.byPartition(nodes);
            Map<UUID, Long> times = new TreeMap<>();
            for (TopicImage topic : topics) {
                LinkDescriptions.partitions(List.of(topic)).stream()
                        .mapToLong(one -> reports.getOrDefault(one, MirrorPartitionProgress.getDefaultInstance())
                                .getCaughtUpMillis())
                        .min()
                        .ifPresent(oldest -> times.put(topic.id(), oldest));
            }
            times.values().removeIf(oldest -> oldest == 0);
            return times;
        });
    }

    @Override
    public CompletableFuture<List<GroupOffsets>> readGroups(List<String> groups) {
        return bounded(node.broker().groups().checkpoints().read(groups));
    }

    @Override
    public CompletableFuture<List<String>> commitGroups(List<OffsetCopy> copies) {
        return bounded(node.broker().groups().checkpoints().commit(copies));
    }

    /** This node's own coordinator waits for replication without a deadline. */
    private static <T> CompletableFuture<T> bounded(CompletableFuture<T> call) {
        return call.orTimeout(Caller.DEFAULT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }

    @Override
    public CompletableFuture<List<GroupOffsets>> readQueues(List<String> queues) {
        return node.broker().queues().admin().copies().readAll(queues);
    }

    @Override
    public CompletableFuture<List<String>> commitQueues(List<OffsetCopy> copies) {
        return bounded(Futures.all(copies.stream()
                .map(node.broker().queues().admin().copies()::commit)
                .toList()));
    }

    @Override
    public ClusterState state() {
        return node.broker().state();
    }

    @Override
    public CompletableFuture<SortedMap<String, Boolean>> listGroups() {
        var queues =
                node.broker().queues().admin().listQueues(Caller.cluster(), ListQueuesRequest.getDefaultInstance());
        return bounded(node.broker()
                .groups()
                .listGroups(Caller.cluster(), ListGroupsRequest.getDefaultInstance())
                .thenCombine(queues, (consumers, workers) -> {
                    Stream.concat(consumers.getErrorsList().stream(), workers.getErrorsList().stream())
                            .findFirst()
                            .ifPresent(error -> {
                                throw new BrokerException(error);
                            });
                    SortedMap<String, Boolean> isQueue = new TreeMap<>();
                    workers.getQueuesList().forEach(one -> isQueue.put(one.getQueue(), true));
                    consumers.getGroupsList().forEach(one -> isQueue.putIfAbsent(one.getGroup(), false));
                    return isQueue;
                }));
    }

    @Override
    public CompletableFuture<String> deleteGroup(String name, boolean isQueue) {
        var error = isQueue
                ? node.broker()
                        .queues()
                        .admin()
                        .deleteQueues(
                                Caller.cluster(),
                                DeleteQueuesRequest.newBuilder().addQueues(name).build())
                        .thenApply(response -> response.getResults(0).getError())
                : node.broker()
                        .groups()
                        .deleteGroups(
                                Caller.cluster(),
                                DeleteGroupsRequest.newBuilder().addGroups(name).build())
                        .thenApply(response -> response.getResults(0).getError());
        return bounded(error.thenApply(one -> one.getMessage()));
    }
}
