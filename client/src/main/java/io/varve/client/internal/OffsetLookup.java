// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Isolation;
import io.varve.client.ListedOffset;
import io.varve.client.Outcome;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.client.VarveException;
import io.varve.proto.v1.ConsumeServiceGrpc;
import io.varve.proto.v1.ListOffsetsRequest;
import io.varve.proto.v1.ListOffsetsResponse;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.OffsetResult;
import io.varve.proto.v1.PartitionMetadata;
import io.varve.proto.v1.TopicMetadata;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Turns positions into offsets by asking the leaders of the partitions. <i>Thread-safe.</i> */
public final class OffsetLookup {
    private static final Backoff PAUSES = Backoff.upToMillis(200);

    /** An unresponsive leader is replaced within about this time. Later attempts wait as long as the lookup has taken so far. */
    private static final long MIN_ATTEMPT_TIMEOUT_NANOS = 2_000_000_000;

    private final Cluster cluster;
    private final Timer timer;
    private final Isolation isolation;
    private final long timeoutNanos;
    private final AtomicLong throttledUntilNanos = new AtomicLong(System.nanoTime());

    public OffsetLookup(ClientContext context, Isolation isolation) {
        this.isolation = isolation;
        this.cluster = context.cluster();
        this.timer = context.timer();
        this.timeoutNanos = context.settings().requestTimeout().toNanos();
    }

    /** Fails if any position cannot be resolved within the request timeout. Completes on any thread of the client. */
    public CompletableFuture<Map<TopicPartition, ListedOffset>> find(Map<TopicPartition, Start> positions) {
        return ask(positions)
                .thenApply(results -> results.entrySet().stream()
                        .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, e -> listed(e.getValue()))));
    }

    private static ListedOffset listed(OffsetResult result) {
        return new ListedOffset(result.getOffset(), result.getTimestampMs(), result.getLeaderEpoch());
    }

    /** Works like {@link #find}, and returns the leaders' whole answers. */
    public CompletableFuture<Map<TopicPartition, OffsetResult>> ask(Map<TopicPartition, Start> positions) {
        CompletableFuture<Map<TopicPartition, OffsetResult>> result = cluster.untilClosed(new CompletableFuture<>());
        long throttleNanos = throttledUntilNanos.get() - System.nanoTime();
        if (throttleNanos > 0) {
            timer.after(throttleNanos, () -> attempt(positions, System.nanoTime(), 1, result));
            return result;
        }
        attempt(positions, System.nanoTime(), 1, result);
        return result;
    }

    private void attempt(
            Map<TopicPartition, Start> positions,
            long startNanos,
            int number,
            CompletableFuture<Map<TopicPartition, OffsetResult>> result) {
        once(positions, startNanos).whenComplete((found, failure) -> {
            if (failure == null) {
                result.complete(found);
                return;
            }
            VarveException error = ClientContext.asVarveException(failure);
            // A new topic takes a moment to reach every node. After the grace period, it is reported as missing.
            long retryLimitNanos = error.code() == ErrorCode.NOT_FOUND
                    ? Math.min(timeoutNanos, Cluster.UNKNOWN_TOPIC_GRACE.toNanos())
                    : timeoutNanos;
            // Retry without backoff if the error names the new leader.
            long pause = cluster.learnFrom(error.details())
                    ? 0
                    : Math.max(PAUSES.nanos(number), throttledUntilNanos.get() - System.nanoTime());
            if (error.isRetriable() && System.nanoTime() + pause - startNanos < retryLimitNanos) {
                timer.after(pause, () -> attempt(positions, startNanos, number + 1, result));
            } else {
                result.completeExceptionally(error);
            }
        });
    }

    private CompletableFuture<Map<TopicPartition, OffsetResult>> once(
            Map<TopicPartition, Start> positions, long startNanos) {
        Map<TopicPartition, OffsetResult> found = new HashMap<>();
        Map<TopicPartition, Start> open = new HashMap<>();
        positions.forEach((partition, start) -> {
            if (start instanceof Start.None) {
                throw new IllegalArgumentException("partition " + partition + ": Start.NONE is not a position");
            }
            if (start instanceof Start.Offset offset) {
                found.put(
                        partition,
                        OffsetResult.newBuilder()
                                .setOffset(offset.offset())
                                .setTimestampMs(ListedOffset.NO_TIMESTAMP)
                                .build());
            } else {
                open.put(partition, start);
            }
        });
        if (open.isEmpty()) {
            return CompletableFuture.completedFuture(Map.copyOf(found));
        }
        List<String> topics = List.copyOf(
                new TreeSet<>(open.keySet().stream().map(TopicPartition::topic).toList()));
        return cluster.metadata(topics).thenCompose(metadata -> {
            Map<String, TopicMetadata> byName = new HashMap<>();
            metadata.getTopicsList().forEach(t -> byName.put(t.getName(), t));
            Map<Integer, List<TopicPartition>> byLeader = new HashMap<>();
            for (TopicPartition partition : open.keySet()) {
                byLeader.computeIfAbsent(leader(partition, byName.get(partition.topic())), n -> new ArrayList<>())
                        .add(partition);
            }
            CompletableFuture<Void> all = CompletableFuture.completedFuture(null);
            for (Map.Entry<Integer, List<TopicPartition>> e : byLeader.entrySet()) {
                all = all.thenCombine(askLeader(e.getKey(), e.getValue(), open, startNanos), (nothing, offsets) -> {
                    found.putAll(offsets);
                    return nothing;
                });
            }
            return all.thenApply(nothing -> Map.copyOf(found));
        });
    }

    private CompletableFuture<Map<TopicPartition, OffsetResult>> askLeader(
            int leader, List<TopicPartition> partitions, Map<TopicPartition, Start> positions, long startNanos) {
        ListOffsetsRequest.Builder request = ListOffsetsRequest.newBuilder();
        for (TopicPartition partition : partitions) {
            request.addQueries(query(partition, positions.get(partition)));
        }
        return cluster.ask(
                        leader,
                        ConsumeServiceGrpc.getListOffsetsMethod(),
                        request.build(),
                        Math.min(timeoutNanos, Math.max(MIN_ATTEMPT_TIMEOUT_NANOS, System.nanoTime() - startNanos)))
                .thenApply(answer -> {
                    if (answer.getThrottleMs() > 0) {
                        throttledUntilNanos.set(System.nanoTime() + answer.getThrottleMs() * 1_000_000L);
                    }
                    return results(partitions, answer);
                });
    }

    private OffsetQuery query(TopicPartition partition, @Nullable Start start) {
        OffsetQuery.Builder query =
                OffsetQuery.newBuilder().setTopic(partition.topic()).setPartition(partition.partition());
        if (isolation == Isolation.READ_COMMITTED) {
            query.setIsolation(io.varve.proto.v1.Isolation.ISOLATION_READ_COMMITTED);
        }
        if (start instanceof Start.Latest) {
            query.setEnd(true);
        } else if (start instanceof Start.At at) {
            query.setTimestampMs(at.time().toEpochMilli());
        } else {
            query.setBeginning(true);
        }
        return query.build();
    }

    private static Map<TopicPartition, OffsetResult> results(
            List<TopicPartition> partitions, ListOffsetsResponse answer) {
        Map<TopicPartition, OffsetResult> offsets = new HashMap<>();
        for (OffsetResult result : answer.getResultsList()) {
            if (result.hasError()) {
                throw Exceptions.of(Errors.of(result.getError()));
            }
            offsets.put(new TopicPartition(result.getTopic(), result.getPartition()), result);
        }
        if (!offsets.keySet().containsAll(partitions)) {
            throw Exceptions.of(Errors.local(
                    ErrorCode.INTERNAL,
                    "UNKNOWN_SERVER_ERROR",
                    "ListOffsets returned offsets for " + offsets.keySet() + ", but the request was for " + partitions,
                    ""));
        }
        return offsets;
    }

    private static int leader(TopicPartition partition, @Nullable TopicMetadata topic) {
        if (topic == null || topic.hasError()) {
            throw Exceptions.of(
                    topic == null
                            ? failure(partition, "UNKNOWN_TOPIC_OR_PARTITION", "the topic is not in the metadata")
                            : Errors.of(topic.getError()));
        }
        PartitionMetadata metadata = TopicViews.partition(topic, partition.partition());
        if (metadata == null) {
            throw Exceptions.of(failure(
                    partition,
                    "UNKNOWN_TOPIC_OR_PARTITION",
                    "the topic has " + topic.getPartitionsCount() + " partitions, numbered from 0"));
        }
        if (metadata.getLeader() == 0) {
            throw Exceptions.of(failure(partition, "LEADER_NOT_AVAILABLE", "there is currently no leader"));
        }
        return metadata.getLeader();
    }

    private static ErrorDetails failure(TopicPartition partition, String reason, String why) {
        return new ErrorDetails(
                reason.startsWith("UNKNOWN") ? ErrorCode.NOT_FOUND : ErrorCode.UNAVAILABLE,
                reason,
                "partition " + partition + ": " + why,
                "",
                true,
                Outcome.NOT_APPLIED,
                Map.of("topic", partition.topic(), "partition", Integer.toString(partition.partition())),
                null);
    }
}
