// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.admin;

import static io.varve.proto.v1.QueueServiceGrpc.getAlterQueueMethod;
import static io.varve.proto.v1.QueueServiceGrpc.getCreateQueueMethod;
import static io.varve.proto.v1.QueueServiceGrpc.getDeleteQueuesMethod;
import static io.varve.proto.v1.QueueServiceGrpc.getDescribeQueuesMethod;
import static io.varve.proto.v1.QueueServiceGrpc.getListQueuesMethod;
import static io.varve.proto.v1.QueueServiceGrpc.getRedriveMethod;
import static io.varve.proto.v1.QueueServiceGrpc.getResetQueueMethod;

import io.varve.client.AdminQueues;
import io.varve.client.ConfigEntry;
import io.varve.client.ItemResult;
import io.varve.client.Listed;
import io.varve.client.NewQueue;
import io.varve.client.OffsetResetResult;
import io.varve.client.QueueDescription;
import io.varve.client.QueueListing;
import io.varve.client.Redrive;
import io.varve.client.RedriveResult;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.proto.v1.AlterQueueRequest;
import io.varve.proto.v1.CreateQueueRequest;
import io.varve.proto.v1.DeleteQueuesRequest;
import io.varve.proto.v1.DescribeQueuesRequest;
import io.varve.proto.v1.QueueCounts;
import io.varve.proto.v1.QueuePartitionDescription;
import io.varve.proto.v1.QueueStall;
import io.varve.proto.v1.RedriveRequest;
import io.varve.proto.v1.RedriveResponse;
import io.varve.proto.v1.ResetQueueRequest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** {@link AdminQueues} over the queue service. <i>Thread-safe.</i> */
record GrpcQueues(AdminMessages messages) implements AdminQueues {

    @Override
    public CompletableFuture<List<ConfigEntry>> create(NewQueue queue) {
        CreateQueueRequest request = CreateQueueRequest.newBuilder()
                .setQueue(queue.name())
                .addAllTopics(queue.topics())
                .putAllConfigs(queue.configs())
                .setNoDeadLetterTopic(!queue.hasDeadLetterTopic())
                .build();
        return messages.call(getCreateQueueMethod(), request, answer -> configs(answer.getConfigsList()));
    }

    @Override
    public CompletableFuture<List<ConfigEntry>> alter(String queue, Map<String, String> set, Collection<String> unset) {
        AlterQueueRequest request = AlterQueueRequest.newBuilder()
                .setQueue(queue)
                .putAllSet(set)
                .addAllUnset(unset)
                .build();
        return messages.call(getAlterQueueMethod(), request, answer -> configs(answer.getConfigsList()));
    }

    @Override
    public CompletableFuture<Listed<QueueListing>> list() {
        return messages.query(
                getListQueuesMethod(),
                answer -> new Listed<>(
                        answer.getQueuesList().stream()
                                .map(queue -> new QueueListing(
                                        queue.getQueue(), queue.getTopicsList(), named(queue.getDeadLetterTopic())))
                                .toList(),
                        Answers.errors(answer.getErrorsList())));
    }

    @Override
    public CompletableFuture<QueueDescription> describe(String queue) {
        return messages.toUser(describe(List.of(queue)), all -> Answers.single(all, QueueDescription::error));
    }

    @Override
    public CompletableFuture<List<QueueDescription>> describe(Collection<String> queues) {
        DescribeQueuesRequest request =
                DescribeQueuesRequest.newBuilder().addAllQueues(queues).build();
        return messages.call(
                getDescribeQueuesMethod(),
                request,
                answer -> Answers.sized(answer.getQueuesList(), request.getQueuesCount(), "DescribeQueues").stream()
                        .map(GrpcQueues::description)
                        .toList());
    }

    @Override
    public CompletableFuture<List<OffsetResetResult>> reset(String queue, Map<TopicPartition, Start> positions) {
        return reset(queue, positions, false);
    }

    @Override
    public CompletableFuture<List<OffsetResetResult>> previewReset(String queue, Map<TopicPartition, Start> positions) {
        return reset(queue, positions, true);
    }

    private CompletableFuture<List<OffsetResetResult>> reset(
            String queue, Map<TopicPartition, Start> positions, boolean dryRun) {
        ResetQueueRequest.Builder request =
                ResetQueueRequest.newBuilder().setQueue(queue).setDryRun(dryRun);
        positions.forEach((partition, start) -> request.addResets(GrpcGroups.reset(partition, start)));
        return messages.call(
                getResetQueueMethod(), request.build(), answer -> GroupAnswers.resets(answer.getResultsList()));
    }

    @Override
    public CompletableFuture<Void> delete(String queue) {
        return messages.toUser(delete(List.of(queue)), results -> {
            Answers.single(results, ItemResult::error);
            return null;
        });
    }

    @Override
    public CompletableFuture<List<ItemResult<String>>> delete(Collection<String> queues) {
        DeleteQueuesRequest request =
                DeleteQueuesRequest.newBuilder().addAllQueues(queues).build();
        return messages.call(
                getDeleteQueuesMethod(),
                request,
                answer -> Answers.sized(answer.getResultsList(), request.getQueuesCount(), "DeleteQueues").stream()
                        .map(result -> new ItemResult<>(
                                result.getQueue(), Answers.error(result.hasError(), result.getError())))
                        .toList());
    }

    @Override
    public CompletableFuture<RedriveResult> redrive(Redrive redrive) {
        RedriveRequest request = RedriveRequest.newBuilder()
                .setQueue(redrive.queue())
                .setSinceMs(Math.max(0, redrive.since().toEpochMilli()))
                .setToTopic(redrive.fallbackTopic().orElse(""))
                .setDryRun(redrive.isPreview())
                .build();
        List<RedriveResponse> steps = new ArrayList<>();
        var last = messages.repeat(getRedriveMethod(), request, step -> {
            steps.add(step);
            return step.getRemaining() == 0
                    ? Optional.empty()
                    : Optional.of(request.toBuilder()
                            .addAllPositions(step.getNextList())
                            .build());
        });
        return messages.toUser(
                last,
                done -> new RedriveResult(
                        steps.stream().mapToLong(RedriveResponse::getRedriven).sum(),
                        steps.stream().mapToLong(RedriveResponse::getProduced).sum(),
                        steps.stream().mapToLong(RedriveResponse::getGone).sum(),
                        steps.stream().mapToLong(RedriveResponse::getSkipped).sum()));
    }

    private static QueueDescription description(io.varve.proto.v1.QueueDescription queue) {
        return new QueueDescription(
                queue.getQueue(),
                configs(queue.getConfigsList()),
                named(queue.getDeadLetterTopic()),
                queue.getPartitionsList().stream().map(GrpcQueues::partition).toList(),
                Answers.error(queue.hasError(), queue.getError()));
    }

    private static QueueDescription.Partition partition(QueuePartitionDescription p) {
        QueueCounts records = p.getRecords();
        return new QueueDescription.Partition(
                TopicPartition.of(p.getTopic(), p.getPartition()),
                Answers.known(p.getFirstUnfinishedOffset()),
                Answers.known(p.getLag()),
                Answers.time(p.getOldestAgeMs()),
                new QueueDescription.Counts(
                        records.getAvailable(),
                        records.getAcquired(),
                        records.getDelayed(),
                        records.getBlocked(),
                        records.getDead(),
                        p.getTotals().getDiscarded(),
                        p.getTotals().getExpired()),
                p.getWorkers(),
                p.getStall() == QueueStall.QUEUE_STALL_UNSPECIFIED
                        ? Optional.empty()
                        : Optional.of(Answers.constant(QueueDescription.Stall.class, "QUEUE_STALL_", p.getStall())),
                Answers.error(p.hasError(), p.getError()));
    }

    private static List<ConfigEntry> configs(List<io.varve.proto.v1.ConfigEntry> configs) {
        return configs.stream()
                .map(config -> new ConfigEntry(config.getName(), config.getValue(), config.getIsDefault()))
                .toList();
    }

    private static Optional<String> named(String topic) {
        return topic.isEmpty() ? Optional.empty() : Optional.of(topic);
    }
}
