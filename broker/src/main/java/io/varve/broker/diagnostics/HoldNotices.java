// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import io.varve.broker.error.Futures;
import io.varve.broker.queue.admin.QueueAdmin;
import io.varve.broker.queue.hold.HeldPartitions;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.proto.HealthReason;
import io.varve.proto.ShellWord;
import io.varve.proto.internal.v1.DescribeQueueHoldsRequest;
import io.varve.proto.internal.v1.DescribeQueueHoldsResponse;
import io.varve.proto.internal.v1.QueueHold;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeQueuesRequest;
import io.varve.proto.v1.ExplainResponse;
import io.varve.proto.v1.QueueDescription;
import io.varve.proto.v1.QueuePartitionDescription;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Names the queues that hold back retention, and those that have lost records, in the cluster's health and for a topic (Q32). <i>Thread-safe.</i> */
public final class HoldNotices implements Diagnostics.Source {

    private static final int NOTICES_MAX = 32;

    /** How long a record may wait for a worker without a notice, and how long this node reports a loss after it has first seen that count. */
    private static final Duration DAY = Duration.ofDays(1);

    private static final int LOSSES_MAX = 10_000;

    private record Loss(long records, long seenNanos) {}

    private final HeldPartitions partitions;
    private final QueueAdmin queues;
    private final Supplier<MetadataImage> image;
    private final LongSupplier nanos;
    private final Map<List<String>, Loss> losses = new ConcurrentHashMap<>();

    public HoldNotices(
            HeldPartitions partitions, QueueAdmin queues, Supplier<MetadataImage> image, LongSupplier nanos) {
        this.queues = queues;
        this.partitions = partitions;
        this.image = image;
        this.nanos = nanos;
    }

    @Override
    public CompletableFuture<List<ClusterProblem>> ofCluster(Caller caller) {
        return notices(caller, caller::seesTopic);
    }

    @Override
    public CompletableFuture<ExplainResponse> ofTopic(
            Caller caller, MetadataImage now, String name, OptionalInt partition) {
        return notices(caller, name::equals)
                .thenApply(found ->
                        ExplainResponse.newBuilder().addAllNotices(found).build());
    }

    /** A leader that does not answer is left out, because other findings report it. */
    private CompletableFuture<List<ClusterProblem>> notices(Caller caller, Predicate<String> topics) {
        return Futures.all(image.get().topics().all().stream()
                        .filter(topic -> topic.hasQueues() && topics.test(topic.name()))
                        .flatMap(topic -> topic.partitions().stream())
                        .filter(PartitionImage::hasLeader)
                        .map(PartitionImage::leader)
                        .distinct()
                        .map(node -> partitions
                                .ask(node, DescribeQueueHoldsRequest.getDefaultInstance())
                                .exceptionally(silent -> DescribeQueueHoldsResponse.getDefaultInstance()))
                        .toList())
                .thenApply(answers -> answers.stream()
                        .flatMap(answer -> answer.getHoldsList().stream())
                        .filter(hold -> topics.test(hold.getTopic()) && caller.seesGroup(hold.getQueue()))
                        .collect(Collectors.toMap(HeldPartitions::key, hold -> hold, HeldPartitions::sum))
                        .values()
                        .stream()
                        .sorted(HeldPartitions.WORST_FIRST)
                        .toList())
                .thenCompose(holds -> withoutWorkers(caller, holds)
                        .thenApply(idle -> Stream.concat(holds.stream().flatMap(this::notices), idle)
                                .limit(NOTICES_MAX)
                                .toList()));
    }

    /** Names a forgotten queue long before it holds back retention. */
    private CompletableFuture<Stream<ClusterProblem>> withoutWorkers(Caller caller, List<QueueHold> holds) {
        List<String> behind = holds.stream()
                .filter(hold -> hold.getWaitingRecords() > 0 && hold.getHeldRecords() == 0)
                .map(QueueHold::getQueue)
                .distinct()
                .limit(NOTICES_MAX)
                .toList();
        return behind.isEmpty()
                ? CompletableFuture.completedFuture(Stream.empty())
                : queues.describeQueues(
                                caller,
                                DescribeQueuesRequest.newBuilder()
                                        .addAllQueues(behind)
                                        .build())
                        .thenApply(found ->
                                found.getQueuesList().stream().flatMap(queue -> withoutWorkers(queue).stream()))
                        .orTimeout(HeldPartitions.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                        .exceptionally(unknown -> Stream.empty());
    }

    private static Optional<ClusterProblem> withoutWorkers(QueueDescription queue) {
        return queue.getPartitionsList().stream()
                .filter(one -> !one.getOpen() && one.getOldestAgeMs() >= DAY.toMillis())
                .max(Comparator.comparing(QueuePartitionDescription::getOldestAgeMs))
                .map(one -> HealthReason.QUEUE_WITHOUT_WORKERS.finding(
                        "queue=" + queue.getQueue(),
                        "queue " + queue.getQueue() + " has no workers, and a record of topic " + one.getTopic()
                                + " has waited for more than a day",
                        one.getOldestAgeMs(),
                        0,
                        HeldPartitions.remedy(queue.getQueue())));
    }

    private Stream<ClusterProblem> notices(QueueHold hold) {
        String queue = hold.getQueue();
        Stream.Builder<ClusterProblem> found = Stream.builder();
        if (hold.getHeldRecords() > 0) {
            boolean refuses = hold.getRefusingPartitions() > 0;
            HealthReason reason = refuses ? HealthReason.QUEUE_BLOCKS_WRITES : HealthReason.QUEUE_HOLDS_RETENTION;
            found.add(reason.finding(
                    "queue=" + queue,
                    "topic %s keeps %s past retention.ms for queue %s, and %s"
                            .formatted(
                                    hold.getTopic(),
                                    records(hold.getHeldRecords()),
                                    queue,
                                    refuses
                                            ? "refuses writes because a disk is nearly full"
                                            : "grows until the queue has finished its oldest"),
                    -1,
                    hold.getRefusingPartitions(),
                    HeldPartitions.remedy(queue)));
        }
        if (hold.getLostRecords() > 0 && isRecent(hold)) {
            found.add(HealthReason.QUEUE_RECORDS_EXPIRED.finding(
                    "queue=" + queue,
                    "a trim or retention has deleted at least %s of topic %s that queue %s had not finished"
                            .formatted(records(hold.getLostRecords()), hold.getTopic(), queue),
                    "produce the jobs again if they are needed; `varve why " + ShellWord.of("queue/" + queue)
                            + "` shows why the queue is behind"));
        }
        return found.build();
    }

    private boolean isRecent(QueueHold hold) {
        if (losses.size() > LOSSES_MAX) {
            losses.clear();
        }
        long now = nanos.getAsLong();
        Loss loss = losses.compute(
                HeldPartitions.key(hold),
                (key, seen) -> seen != null && seen.records == hold.getLostRecords()
                        ? seen
                        : new Loss(hold.getLostRecords(), now));
        return now - loss.seenNanos < DAY.toNanos();
    }

    private static String records(long count) {
        return count + (count == 1 ? " record" : " records");
    }
}
