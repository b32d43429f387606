// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.task;

import io.varve.broker.checkpoint.NamedPartition;
import io.varve.broker.error.Futures;
import io.varve.broker.peer.LeaderRouter;
import io.varve.broker.peer.LeaderRouter.Effect;
import io.varve.metadata.image.MetadataImage;
import io.varve.mirror.link.LinkDescriptions;
import io.varve.proto.internal.v1.PartitionLeaderState;
import io.varve.proto.internal.v1.ReadLeaderStatesRequest;
import io.varve.proto.internal.v1.ReadLeaderStatesResponse;
import io.varve.replication.Partition;
import io.varve.replication.TierStatus;
import io.varve.replication.WriteMode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Asks the leaders of partitions about their logs, with one call to each node. <i>Thread-safe.</i> */
record LeaderStates(TaskContext node) {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final long POLL_MILLIS = 100;

    /** Returns one state for each partition. That of a partition whose leader does not answer has epoch 0. The future never fails. */
    CompletableFuture<List<PartitionLeaderState>> read(List<NamedPartition> partitions) {
        List<PartitionLeaderState> names = partitions.stream()
                .map(one -> PartitionLeaderState.newBuilder()
                        .setTopic(one.topic())
                        .setPartition(one.partition())
                        .build())
                .toList();
        LeaderRouter router = node.router();
        return router.scatter(
                names,
                one -> router.toPartition(one.getTopic(), one.getPartition(), true),
                (route, part) -> route.call(
                                ReadLeaderStatesRequest.newBuilder()
                                        .addAllPartitions(part)
                                        .build(),
                                ReadLeaderStatesResponse.class,
                                TIMEOUT,
                                Effect.QUERY,
                                this::readHere)
                        .thenApply(ReadLeaderStatesResponse::getPartitionsList),
                (one, error) -> one);
    }

    CompletableFuture<ReadLeaderStatesResponse> readHere(ReadLeaderStatesRequest request) {
        return Futures.all(
                        request.getPartitionsList().stream().map(this::readHere).toList())
                .thenApplyAsync(
                        states -> ReadLeaderStatesResponse.newBuilder()
                                .addAllPartitions(states)
                                .build(),
                        node.calls())
                .orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }

    private CompletableFuture<PartitionLeaderState> readHere(PartitionLeaderState name) {
        Partition partition = node.image()
                .topic(name.getTopic())
                .map(topic -> node.broker().data().lookup().find(topic.id(), name.getPartition()))
                .orElse(null);
        if (partition == null) {
            return CompletableFuture.completedFuture(name);
        }
        return partition
                .leaderState()
                .thenApply(found -> found.map(state -> name.toBuilder()
                                .setLeaderEpoch(state.leaderEpoch())
                                .setIsWritable(state.mode() == WriteMode.WRITABLE)
                                .setIsCommitted(state.isCommitted())
                                .setOpenTransactions(state.openTransactions().size())
                                .setLogStartOffset(state.logStartOffset())
                                .setLogEndOffset(state.logEndOffset())
                                .setSizeBytes(
                                        sizeBytes(partition.status().positions().sizeBytes(), partition.tierStatus()))
                                .build())
                        .orElse(name));
    }

    /** Retention counts both tiers of a tiered partition, whose uploaded records can also be on the disk. */
    static long sizeBytes(long localBytes, Optional<TierStatus> tiers) {
        return Math.max(
                localBytes,
                tiers.map(both -> both.remote().sizeBytes() + both.lagBytes()).orElse(0L));
    }

    /**
     * Waits until every partition of these topics has a leader for which the check is empty.
     *
     * @param check says what a leader is still waiting for, as the end of a sentence about its partition
     * @return a sentence about a partition that had not got there at the timeout; empty if all have
     */
    CompletableFuture<String> await(
            Collection<String> topics, Function<PartitionLeaderState, String> check, Duration timeout) {
        MetadataImage image = node.image();
        List<NamedPartition> partitions = LinkDescriptions.partitions(
                topics.stream().flatMap(name -> image.topic(name).stream()).toList());
        return await(partitions, check, System.nanoTime() + timeout.toNanos());
    }

    private CompletableFuture<String> await(
            List<NamedPartition> partitions, Function<PartitionLeaderState, String> check, long deadlineNanos) {
        return read(partitions).thenCompose(states -> {
            List<NamedPartition> waiting = new ArrayList<>();
            String first = "";
            for (int i = 0; i < states.size(); i++) {
                String why =
                        states.get(i).getLeaderEpoch() == 0 ? "has no leader that answers" : check.apply(states.get(i));
                if (!why.isEmpty()) {
                    first = waiting.isEmpty() ? "partition " + partitions.get(i) + " " + why : first;
                    waiting.add(partitions.get(i));
                }
            }
            if (waiting.isEmpty() || System.nanoTime() - deadlineNanos >= 0) {
                return CompletableFuture.completedFuture(first);
            }
            return CompletableFuture.completedFuture(waiting)
                    .thenComposeAsync(
                            rest -> await(rest, check, deadlineNanos),
                            CompletableFuture.delayedExecutor(POLL_MILLIS, TimeUnit.MILLISECONDS, node.calls()));
        });
    }
}
