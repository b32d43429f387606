// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.admin;

import com.google.protobuf.Message;
import io.varve.broker.admin.AdminContext;
import io.varve.broker.admin.AdminErrors;
import io.varve.broker.admin.AdminOperations;
import io.varve.broker.admin.GroupConfigAdmin;
import io.varve.broker.checkpoint.GroupOffsets.Offset;
import io.varve.broker.checkpoint.NamedPartition;
import io.varve.broker.data.DataPlane;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.group.GroupOperations;
import io.varve.broker.queue.state.QueueStateCalls;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.AlterQueueRequest;
import io.varve.proto.v1.AlterQueueResponse;
import io.varve.proto.v1.CreateQueueRequest;
import io.varve.proto.v1.CreateQueueResponse;
import io.varve.proto.v1.DeleteQueueResult;
import io.varve.proto.v1.DeleteQueuesRequest;
import io.varve.proto.v1.DeleteQueuesResponse;
import io.varve.proto.v1.DescribeQueuesRequest;
import io.varve.proto.v1.DescribeQueuesResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ListQueuesRequest;
import io.varve.proto.v1.ListQueuesResponse;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.RedriveRequest;
import io.varve.proto.v1.RedriveResponse;
import io.varve.proto.v1.RemoveDeadLettersRequest;
import io.varve.proto.v1.RemoveDeadLettersResponse;
import io.varve.proto.v1.ResetQueueRequest;
import io.varve.proto.v1.ResetQueueResponse;
import io.varve.proto.v1.Resource;
import io.varve.queue.core.QueuePartition;
import io.varve.storage.LogId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * Administers queues, on any node. Each method authorizes its caller (Q22), may be called on an event loop, and never throws. Futures complete on any
 * thread by the caller's deadline, and fail with a {@link BrokerException}. <i>Thread-safe.</i>
 */
public final class QueueAdmin {
    private static final int MAX_ITEMS = 1_000;

    private final QueueCluster cluster;
    private final GroupConfigAdmin configs;
    private final DataPlane data;
    private final QueueCreation creation;
    private final QueueDescriptions descriptions;
    private final QueueResets resets;
    private final DeadLetterRetention retention;

    public QueueAdmin(
            AdminContext context,
            QueueStateCalls states,
            QueueLeaderCalls cores,
            AdminOperations admin,
            GroupOperations groups,
            DataPlane data) {
        this.cluster = new QueueCluster(context, states, cores, groups, data.queries(), data.router());
        this.configs = admin.groupConfigs();
        this.data = data;
        this.creation = new QueueCreation(cluster, admin);
        this.descriptions = new QueueDescriptions(cluster);
        this.resets = new QueueResets(cluster, descriptions, configs);
        this.retention = new DeadLetterRetention(cluster, data);
    }

    /** Returns the access of checkpoints to queues. It authorizes no caller, so a listener must not use it. */
    public QueueCopies copies() {
        return new QueueCopies(this, cluster, configs, creation, resets);
    }

    /**
     * Returns the stored state of each queue that the caller may describe, in the topics that it may describe (Q24).
     *
     * @param maxBytes bounds the progress of all queues together
     */
    public Map<String, CompletableFuture<Map<NamedPartition, Offset>>> export(
            Caller caller, List<String> queues, long maxBytes) {
        return new QueueExports(cluster, caller)
                .read(queues.stream().distinct().filter(caller::seesGroup).toList(), maxBytes);
    }

    /**
     * Precedes a native worker's use of a queue on this node. It stores the native defaults for a queue without configs, unless Kafka's clients
     * have used it, and refuses the name of a consumer group (Q22). If the queue has configs, the future is complete at once.
     */
    public CompletableFuture<Void> prepareNative(Caller caller, String queue) {
        Error denial = caller.denial(Operation.OPERATION_READ, Resource.RESOURCE_GROUP, queue);
        if (denial != null) {
            return CompletableFuture.failedFuture(new BrokerException(denial));
        }
        return creation.isPrepared(queue)
                ? CompletableFuture.completedFuture(null)
                : onCallThread(caller, () -> {
                    check(List.of(queue));
                    return creation.prepareNative(caller, queue);
                });
    }

    /** Precedes each batch of dead letters (Q25). It authorizes no caller. */
    public CompletableFuture<?> prepareDeadLetters(QueuePartition partition, String topic) {
        return creation.prepareDeadLetters(partition, topic);
    }

    /** The node calls this periodically, for the dead-letter topics that it leads (Q26). The future never fails. */
    public CompletableFuture<Void> expireDeadLetters(ToLongFunction<LogId> heldOffsets) {
        return retention.expire(heldOffsets);
    }

    public CompletableFuture<CreateQueueResponse> createQueue(Caller caller, CreateQueueRequest request) {
        return run(caller, request, List.of(request.getQueue()), () -> creation.create(caller, request));
    }

    public CompletableFuture<AlterQueueResponse> alterQueue(Caller caller, AlterQueueRequest request) {
        String queue = request.getQueue();
        return run(caller, request, List.of(queue), () -> {
            CompletableFuture<?> exists = cluster.image().hasGroupConfig(queue)
                    ? CompletableFuture.completedFuture(null)
                    : cluster.existing(caller, queue);
            return exists.thenCompose(any -> alterConfigs(caller, request))
                    .thenApply(config -> AlterQueueResponse.newBuilder()
                            .addAllConfigs(QueueDescriptions.entries(cluster.image(), config))
                            .build());
        });
    }

    /** A dead-letter topic and the choice to discard replace each other. Below level 15, a queue can lose its dead-letter topic. It must not discard records at a delivery limit that nobody has chosen. */
    private CompletableFuture<GroupConfig> alterConfigs(Caller caller, AlterQueueRequest request) {
        Map<String, String> set = new HashMap<>(request.getSetMap());
        List<String> unset = new ArrayList<>(request.getUnsetList());
        GroupConfig before = cluster.image().groupConfig(request.getQueue());
        Map<String, String> after = new HashMap<>(before.values());
        unset.forEach(after::remove);
        set.forEach((name, value) -> after.put(name, GroupConfigCatalog.plain(name, value)));
        if (before.discardsDeadRecords()
                && !set.containsKey(GroupConfigCatalog.DEAD_LETTERS)
                && GroupConfig.of(after).deadLetterTopic().isPresent()) {
            unset.add(GroupConfigCatalog.DEAD_LETTERS);
        } else if (GroupConfig.of(after).discardsDeadRecords()
                && !set.containsKey(GroupConfigCatalog.DEAD_LETTER_TOPIC)) {
            unset.add(GroupConfigCatalog.DEAD_LETTER_TOPIC);
        }
        if (cluster.image().featureLevel() < FeatureRange.SAFE_DEFAULTS
                && before.deadLetterTopic().isPresent()
                && GroupConfig.of(after).deadLetterTopic().isEmpty()
                && !after.containsKey(GroupConfigCatalog.DELIVERY_COUNT_LIMIT)) {
            set.put(GroupConfigCatalog.DELIVERY_COUNT_LIMIT, "0");
            unset.removeIf(GroupConfigCatalog.DELIVERY_COUNT_LIMIT::equals);
        }
        return configs.alter(caller, request.getQueue(), set, unset, request.getValidateOnly());
    }

    public CompletableFuture<ListQueuesResponse> listQueues(Caller caller, ListQueuesRequest request) {
        return onCallThread(caller, () -> descriptions.list(caller));
    }

    public CompletableFuture<DescribeQueuesResponse> describeQueues(Caller caller, DescribeQueuesRequest request) {
        return run(
                caller,
                request,
                request.getQueuesList(),
                () -> Futures.all(request.getQueuesList().stream()
                                .map(queue -> descriptions.describe(caller, queue, !request.getSkipAge()))
                                .toList())
                        .thenApply(found -> DescribeQueuesResponse.newBuilder()
                                .addAllQueues(found)
                                .build()));
    }

    public CompletableFuture<ResetQueueResponse> resetQueue(Caller caller, ResetQueueRequest request) {
        return run(caller, request, List.of(request.getQueue()), () -> resets.reset(caller, request, true));
    }

    /** As {@link #resetQueue}, but a queue that does not exist is created with Kafka's defaults, as Kafka's clients expect. */
    public CompletableFuture<ResetQueueResponse> resetOrCreateQueue(Caller caller, ResetQueueRequest request) {
        return run(caller, request, List.of(request.getQueue()), () -> resets.reset(caller, request, false));
    }

    public CompletableFuture<DeleteQueuesResponse> deleteQueues(Caller caller, DeleteQueuesRequest request) {
        return run(caller, request, request.getQueuesList(), () -> {
            request.getTopicsList()
                    .forEach(name -> caller.require(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, name));
            List<TopicImage> topics = request.getTopicsList().stream()
                    .distinct()
                    .map(cluster::topic)
                    .toList();
            return Futures.all(request.getQueuesList().stream()
                            .map(queue -> delete(caller, queue, topics))
                            .toList())
                    .thenApply(results -> DeleteQueuesResponse.newBuilder()
                            .addAllResults(results)
                            .build());
        });
    }

    private CompletableFuture<DeleteQueueResult> delete(Caller caller, String queue, List<TopicImage> topics) {
        return resets.delete(caller, queue, topics).handle((done, failure) -> {
            DeleteQueueResult.Builder result = DeleteQueueResult.newBuilder().setQueue(queue);
            return (failure == null ? result : result.setError(BrokerException.errorOf(failure))).build();
        });
    }

    public CompletableFuture<RedriveResponse> redrive(Caller caller, RedriveRequest request) {
        return run(
                caller,
                request,
                List.of(request.getQueue()),
                () -> cluster.existing(caller, request.getQueue())
                        .thenCompose(stored -> new Redrive(cluster, data, caller, request, stored).run()));
    }

    public CompletableFuture<RemoveDeadLettersResponse> removeDeadLetters(
            Caller caller, RemoveDeadLettersRequest request) {
        var step = RedriveRequest.newBuilder()
                .setQueue(request.getQueue())
                .setDryRun(request.getDryRun())
                .addAllPositions(request.getPositionsList())
                .build();
        return run(
                caller,
                request,
                List.of(request.getQueue()),
                () -> cluster.existing(caller, request.getQueue())
                        .thenCompose(stored -> new Redrive(cluster, data, caller, step, stored)
                                .remove(request.getBeforeMs(), retention)));
    }

    private <R> CompletableFuture<R> run(
            Caller caller, Message request, List<String> queues, Supplier<CompletableFuture<R>> operation) {
        return onCallThread(caller, () -> {
            caller.authorize(request);
            check(queues);
            return operation.get();
        });
    }

    private void check(List<String> queues) {

        if (queues.isEmpty() || queues.size() > MAX_ITEMS) {
            throw AdminErrors.invalid(
                    "the request must name 1 to " + MAX_ITEMS + " queues, but names " + queues.size());
        }
        queues.forEach(QueueRequestChecks::requireName);
    }

    private <R> CompletableFuture<R> onCallThread(Caller caller, Supplier<CompletableFuture<R>> operation) {
        return Futures.withBrokerErrors(CompletableFuture.completedFuture(operation)
                .thenComposeAsync(Supplier::get, cluster.context().calls())
                .orTimeout(caller.timeLeft().toNanos(), TimeUnit.NANOSECONDS));
    }
}
