// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.admin;

import io.varve.broker.admin.AdminErrors;
import io.varve.broker.admin.AdminOperations;
import io.varve.broker.admin.ConfigAdmin;
import io.varve.broker.admin.GroupConfigAdmin;
import io.varve.broker.admin.TopicAdmin;
import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Caller;
import io.varve.group.GroupUse;
import io.varve.metadata.image.DeadLetterTopics;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.PartitionCaps;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.internal.v1.QueueStarts;
import io.varve.proto.v1.AlterTopicConfigsRequest;
import io.varve.proto.v1.CreateQueueRequest;
import io.varve.proto.v1.CreateQueueResponse;
import io.varve.proto.v1.CreateTopicResult;
import io.varve.proto.v1.CreateTopicsRequest;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.NewTopic;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.OffsetResult;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.TopicConfigChange;
import io.varve.queue.core.QueuePartition;
import java.time.Duration;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Creates queues, on request and on a native worker's first use (Q22). <i>Thread-safe.</i> */
final class QueueCreation {

    /** How long it is remembered that a queue has state and no configs. It spares most calls of its workers the questions to other nodes. */
    private static final long REMEMBER_MILLIS = 1_000;

    private final QueueCluster cluster;
    private final GroupConfigAdmin configs;
    private final TopicAdmin topics;
    private final ConfigAdmin topicConfigs;
    private final Set<String> withoutConfigs = ConcurrentHashMap.newKeySet(); // at most the queues that have state

    QueueCreation(QueueCluster cluster, AdminOperations admin) {
        this.cluster = cluster;
        this.configs = admin.groupConfigs();
        this.topics = admin.topics();
        this.topicConfigs = admin.configs();
    }

    // ---- the first use

    /** Whether {@link #prepareNative} has nothing to do. */
    boolean isPrepared(String queue) {
        return cluster.image().hasGroupConfig(queue) || withoutConfigs.contains(queue);
    }

    /**
     * Kafka's clients create a share group before any state, and such a queue keeps Kafka's defaults. State without a share group and without
     * configs comes from a native worker that raced with a deletion (Q21), or from one whose configs this node has not received yet.
     */
    CompletableFuture<Void> prepareNative(Caller caller, String queue) {
        requireBatchLimit();
        return cluster.stored(caller, queue)
                .thenCompose(stored -> stored.isEmpty()
                        ? CompletableFuture.completedFuture(GroupUse.NONE)
                        : cluster.use(caller, queue))
                .thenCompose(use -> use.type() == GroupUse.Type.SHARE
                        ? rememberWithoutConfigs(queue)
                        : cluster.retrying(caller, () -> configs.storeNativeDefaults(caller, queue))
                                .thenAccept(config -> {}));
    }

    private CompletableFuture<Void> rememberWithoutConfigs(String queue) {
        if (withoutConfigs.add(queue)) {
            CompletableFuture.delayedExecutor(REMEMBER_MILLIS, TimeUnit.MILLISECONDS, Runnable::run)
                    .execute(() -> withoutConfigs.remove(queue));
        }
        return CompletableFuture.completedFuture(null);
    }

    // ---- CreateQueue

    /** The configs are stored before the start offsets, and a repeated request stores the start offsets that are missing. */
    CompletableFuture<CreateQueueResponse> create(Caller caller, CreateQueueRequest request) {
        String queue = request.getQueue();
        if (request.getTopicsCount() > 0) {
            caller.require(Operation.OPERATION_READ, Resource.RESOURCE_GROUP, queue);
        }
        request.getTopicsList()
                .forEach(name -> caller.require(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, name));
        List<TopicImage> read =
                request.getTopicsList().stream().distinct().map(cluster::topic).toList();
        Map<String, String> chosen = chosenConfigs(request);
        requireBatchLimit();
        var response = CreateQueueResponse.newBuilder();
        return cluster.stored(caller, queue)
                .thenCompose(stored -> {
                    if (stored.isEmpty() && !cluster.image().hasGroupConfig(queue)) {
                        return storeConfigs(caller, queue, chosen, response);
                    }
                    GroupConfig existing = cluster.image().groupConfig(queue);
                    List<UUID> started =
                            cluster.topics(stored).stream().map(TopicImage::id).toList();
                    if (read.stream().allMatch(topic -> started.contains(topic.id()))) {
                        throw exists(queue);
                    }
                    return CompletableFuture.completedFuture(existing);
                })
                .thenCompose(config -> {
                    if (!config.equals(GroupConfig.nativeWith(chosen))) {
                        throw exists(queue);
                    }
                    response.addAllConfigs(QueueDescriptions.entries(cluster.image(), config))
                            .setDeadLetterTopic(config.deadLetterTopic().orElse(""));
                    return storeStartOffsets(caller, queue, config, read);
                })
                .thenApply(done -> response.build());
    }

    /** Returns the request's configs as they are stored, with the dead-letter topic or the choice to have none. */
    private Map<String, String> chosenConfigs(CreateQueueRequest request) {
        Map<String, String> chosen = new HashMap<>();
        request.getConfigsMap().forEach((name, value) -> chosen.put(name, GroupConfigCatalog.plain(name, value)));
        String named = chosen.getOrDefault(GroupConfigCatalog.DEAD_LETTER_TOPIC, "");
        if (request.getNoDeadLetterTopic() && !named.isEmpty()) {
            throw AdminErrors.invalid("queue %s cannot both have no dead-letter topic and the dead-letter topic %s"
                    .formatted(request.getQueue(), named));
        }
        if (request.getNoDeadLetterTopic() && cluster.image().featureLevel() >= FeatureRange.SAFE_DEFAULTS) {
            chosen.put(GroupConfigCatalog.DEAD_LETTERS, GroupConfigCatalog.DISCARD);
        } else if (!request.getNoDeadLetterTopic()
                && named.isEmpty()
                && !GroupConfig.of(chosen).discardsDeadRecords()) {
            chosen.put(GroupConfigCatalog.DEAD_LETTER_TOPIC, DeadLetterTopics.defaultName(request.getQueue()));
        }
        return chosen;
    }

    /** The other configs are validated first, so that a refused request leaves no dead-letter topic behind. */
    private CompletableFuture<GroupConfig> storeConfigs(
            Caller caller, String queue, Map<String, String> chosen, CreateQueueResponse.Builder response) {
        Map<String, String> others = new HashMap<>(chosen);
        String deadLetters = others.remove(GroupConfigCatalog.DEAD_LETTER_TOPIC);
        return cluster.retrying(caller, () -> configs.create(caller, queue, others, true))
                .thenCompose(valid -> deadLetters == null || deadLetters.isEmpty()
                        ? CompletableFuture.completedFuture(false)
                        : createDeadLetterTopic(caller, deadLetters, Map.of()))
                .thenCompose(created -> {
                    response.setDeadLetterTopicCreated(created);
                    return cluster.retrying(caller, () -> configs.create(caller, queue, chosen, false));
                });
    }

    // ---- dead-letter topics

    /** Q25: before a leader writes dead letters, the default topic is created, and any topic names their sources. The worker needs no permission for it. */
    CompletableFuture<?> prepareDeadLetters(QueuePartition partition, String name) {
        MetadataImage image = cluster.image();
        TopicImage source = image.topic(partition.topicId()).orElse(null);
        Optional<TopicImage> target = image.topic(name);
        if (source == null || image.featureLevel() < FeatureRange.SAFE_DEFAULTS) {
            return CompletableFuture.completedFuture(null);
        }
        boolean isDefault = name.equals(DeadLetterTopics.defaultName(partition.queue()));
        if (target.map(topic -> !topic.acceptsDeadLetters()
                        || DeadLetterTopics.sources(topic).contains(source.name()))
                .orElse(!isDefault)) {
            return CompletableFuture.completedFuture(null); // It is ready, or the writer says why it cannot be used.
        }
        Caller node = Caller.cluster().during("DeadLetters", "", Duration.ofSeconds(10));
        // All leaders of the queue name all its topics, so that none overwrites what another has added.
        return cluster.stored(node, partition.queue())
                .thenCompose(stored -> addSources(
                        node,
                        name,
                        Stream.concat(Stream.of(source), cluster.topics(stored).stream())
                                .toList()))
                .thenRun(() -> {
                    if (cluster.image()
                            .topic(name)
                            .filter(topic -> DeadLetterTopics.sources(topic).contains(source.name()))
                            .isEmpty()) {
                        throw new BrokerException(
                                ErrorReason.ERROR_REASON_LEADER_NOT_AVAILABLE,
                                "the dead-letter topic " + name + " is not ready yet");
                    }
                });
    }

    private CompletableFuture<?> addSources(Caller node, String name, List<TopicImage> added) {
        Optional<TopicImage> target = cluster.image().topic(name);
        Set<String> sources =
                new LinkedHashSet<>(target.map(DeadLetterTopics::sources).orElse(List.of()));
        for (TopicImage topic : added) {
            sources.add(topic.name());
            sources.addAll(DeadLetterTopics.sources(topic));
        }
        var config = Map.of(DeadLetterTopics.SOURCES.name(), String.join(",", sources));
        if (target.isEmpty()) {
            new PartitionCaps().refusal(cluster.image(), added.get(0).name(), 1).ifPresent(cap -> {
                throw new BrokerException(
                        ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                        "the dead-letter topic " + name + " cannot be created for " + cap.message(),
                        "raise the cap with varve quota prefix set");
            });
            return createDeadLetterTopic(node, name, config);
        }
        var change = TopicConfigChange.newBuilder().setTopic(name).putAllSet(config);
        return topicConfigs
                .alterTopicConfigs(
                        node,
                        AlterTopicConfigsRequest.newBuilder().addChanges(change).build())
                .thenAccept(response ->
                        BrokerException.throwIfSet(response.getResults(0).getError()));
    }

    /** The future has false if the topic exists. No default of the cluster lets the topic delete dead letters that wait (Q26). */
    CompletableFuture<Boolean> createDeadLetterTopic(Caller caller, String name, Map<String, String> more) {
        caller.require(Operation.OPERATION_WRITE, Resource.RESOURCE_TOPIC, name); // Q22
        if (cluster.image().topic(name).isPresent()) {
            return CompletableFuture.completedFuture(false);
        }
        NewTopic.Builder topic = NewTopic.newBuilder()
                .setName(name)
                .setPartitions(1)
                .putAllConfigs(more)
                .putConfigs(TopicConfigCatalog.CLEANUP_POLICY, "delete")
                .putConfigs(TopicConfigCatalog.RETENTION_BYTES, "-1")
                .putConfigs(TopicConfigCatalog.DEAD_LETTERS_ENABLE, "true");
        return topics.createTopics(
                        caller,
                        CreateTopicsRequest.newBuilder().addTopics(topic).build())
                .thenApply(response -> {
                    CreateTopicResult result = response.getResults(0);
                    if (result.hasError()
                            && result.getError().getReason() != ErrorReason.ERROR_REASON_TOPIC_ALREADY_EXISTS) {
                        throw new BrokerException(result.getError());
                    }
                    return !result.hasError();
                });
    }

    private CompletableFuture<Void> storeStartOffsets(
            Caller caller, String queue, GroupConfig config, List<TopicImage> read) {
        if (read.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        long nowMillis = cluster.offsets().nowMillis();
        List<OffsetQuery> queries = read.stream()
                .flatMap(topic -> topic.partitions().stream()
                        .map(one -> StartOffsets.query(config, topic.name(), one.partition(), nowMillis)))
                .toList();
        return cluster.findAll(caller, queries).thenCompose(found -> {
            QueueStarts.Builder starts = QueueStarts.newBuilder().setQueue(queue);
            Iterator<OffsetResult> offsets = found.iterator();
            for (TopicImage topic : read) {
                for (PartitionImage one : topic.partitions()) {
                    starts.addPartitions(StartOffsets.start(
                            topic, one.partition(), offsets.next().getOffset()));
                }
            }
            return cluster.retrying(caller, () -> cluster.states().start(starts.build()));
        });
    }

    /** A queue that could not be opened must leave no configs and no dead-letter topic behind. */
    private void requireBatchLimit() {
        cluster.states().batchLimitRefusal().ifPresent(BrokerException::throwIfSet);
    }

    private static BrokerException exists(String queue) {
        return new BrokerException(
                ErrorReason.ERROR_REASON_DUPLICATE_RESOURCE,
                "queue " + queue + " already exists",
                "change it with varve queue alter, or choose another name");
    }
}
