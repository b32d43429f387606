// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.admin;

import io.varve.broker.admin.AdminErrors;
import io.varve.broker.admin.AdminOperations;
import io.varve.broker.admin.GroupConfigAdmin;
import io.varve.broker.admin.TopicAdmin;
import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Caller;
import io.varve.group.GroupUse;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.metadata.topic.TopicNames;
import io.varve.proto.internal.v1.QueueStarts;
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
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** Creates queues, on request and on a native worker's first use (Q22). <i>Thread-safe.</i> */
final class QueueCreation {
    private static final String DEAD_LETTER_PREFIX = "dlq.";

    /** How long it is remembered that a queue has state and no configs. It spares most calls of its workers the questions to other nodes. */
    private static final long REMEMBER_MILLIS = 1_000;

    private final QueueCluster cluster;
    private final GroupConfigAdmin configs;
    private final TopicAdmin topics;
    private final Set<String> withoutConfigs = ConcurrentHashMap.newKeySet(); // at most the queues that have state

    QueueCreation(QueueCluster cluster, AdminOperations admin) {
        this.cluster = cluster;
        this.configs = admin.groupConfigs();
        this.topics = admin.topics();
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
                    response.addAllConfigs(QueueDescriptions.entries(config))
                            .setDeadLetterTopic(config.deadLetterTopic().orElse(""));
                    return storeStartOffsets(caller, queue, config, read);
                })
                .thenApply(done -> response.build());
    }

    /** Returns the request's configs as they are stored, with the dead-letter topic. */
    private static Map<String, String> chosenConfigs(CreateQueueRequest request) {
        Map<String, String> chosen = new HashMap<>();
        request.getConfigsMap().forEach((name, value) -> chosen.put(name, GroupConfigCatalog.plain(name, value)));
        String named = chosen.get(GroupConfigCatalog.DEAD_LETTER_TOPIC);
        if (request.getNoDeadLetterTopic() && named != null && !named.isEmpty()) {
            throw AdminErrors.invalid("queue %s cannot both have no dead-letter topic and the dead-letter topic %s"
                    .formatted(request.getQueue(), named));
        }
        if (!request.getNoDeadLetterTopic() && named == null) {
            String name = DEAD_LETTER_PREFIX + request.getQueue();
            TopicNames.problem(name, true).ifPresent(problem -> {
                throw new BrokerException(
                        ErrorReason.ERROR_REASON_INVALID_TOPIC_EXCEPTION,
                        "queue " + request.getQueue() + " cannot have the default dead-letter topic: " + problem,
                        "name another one in " + GroupConfigCatalog.DEAD_LETTER_TOPIC + ", or ask for none");
            });
            chosen.put(GroupConfigCatalog.DEAD_LETTER_TOPIC, name);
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
                        : createDeadLetterTopic(caller, deadLetters))
                .thenCompose(created -> {
                    response.setDeadLetterTopicCreated(created);
                    return cluster.retrying(caller, () -> configs.create(caller, queue, chosen, false));
                });
    }

    /** The future has false if the topic exists. */
    CompletableFuture<Boolean> createDeadLetterTopic(Caller caller, String name) {
        caller.require(Operation.OPERATION_WRITE, Resource.RESOURCE_TOPIC, name); // Q22
        if (cluster.image().topic(name).isPresent()) {
            return CompletableFuture.completedFuture(false);
        }
        NewTopic.Builder topic = NewTopic.newBuilder()
                .setName(name)
                .setPartitions(1)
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
        cluster.states().batchLimitRefusal().ifPresent(refusal -> {
            throw new BrokerException(refusal);
        });
    }

    private static BrokerException exists(String queue) {
        return new BrokerException(
                ErrorReason.ERROR_REASON_DUPLICATE_RESOURCE,
                "queue " + queue + " already exists",
                "change it with varve queue alter, or choose another name");
    }
}
