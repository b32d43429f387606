// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import static org.assertj.core.api.Assertions.fail;

import io.varve.coordinator.CoordinatorLoops;
import io.varve.coordinator.ManualLoops;
import io.varve.coordinator.MemoryCoordinatorLog;
import io.varve.coordinator.core.CoordinatorException;
import io.varve.coordinator.core.Done;
import io.varve.coordinator.core.TopicsView;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.OffsetToCommit;
import io.varve.proto.v1.PartitionName;
import io.varve.record.CoordinatorPosition;
import io.varve.record.TransactionMarker;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.BeforeEach;

/** A group coordinator whose loops all run on the test's thread, with one shard. The test plays the transaction coordinator. */
abstract class OffsetsFixture {
    static final String GROUP = "billing";
    static final int SHARD = GroupSettings.partitionOf(GROUP);
    static final long PRODUCER = 7;

    final ManualLoops loop = new ManualLoops(CoordinatorLoops.LOOPS_MAX);
    final MemoryCoordinatorLog log = new MemoryCoordinatorLog(4096);
    final GroupCoordinator groups = new GroupCoordinator(settings(), loop, (doing, cause) -> {
        throw new AssertionError(doing, cause);
    });
    final Deque<CompletableFuture<CoordinatorPosition>> questions = new ArrayDeque<>();
    int leaderEpoch;
    int topicsVersion;

    GroupSettings settings() {
        return GroupSettings.DEFAULT;
    }

    @BeforeEach
    void start() {
        createOrders();
        lead();
    }

    void createOrders() {
        createTopics("orders");
    }

    /** Replaces all topics with new ones. */
    void createTopics(String... names) {
        Map<UUID, TopicsView.Topic> byId = new HashMap<>();
        Map<String, TopicsView.Topic> byName = new HashMap<>();
        for (String name : names) {
            var topic = new TopicsView.Topic(new UUID(1, ++topicsVersion), name, 1, name.startsWith("__"));
            byId.put(topic.id(), topic);
            byName.put(name, topic);
        }
        groups.runtime().topicsChanged(new TopicsView(topicsVersion, byId, byName));
        loop.runUntilIdle();
    }

    void lead() {
        groups.runtime().onLeading(SHARD, ++leaderEpoch, log);
        loop.runUntilIdle();
    }

    static CommitOffsetsRequest.Builder request(long offset) {
        return CommitOffsetsRequest.newBuilder()
                .setGroup(GROUP)
                .addOffsets(OffsetToCommit.newBuilder().setTopic("orders").setOffset(offset));
    }

    CompletableFuture<CommitOffsetsResponse> commit(long producer, int epoch, long offset) {
        return settled(groups.commitInTransaction(
                GroupClient.NODE,
                request(offset).setProducerId(producer).setProducerEpoch(epoch).build(),
                () -> {
                    questions.add(new CompletableFuture<>());
                    return questions.getLast();
                }));
    }

    CompletableFuture<CommitOffsetsResponse> commitAs(String member, int epoch) {
        return settled(groups.commitInTransaction(
                GroupClient.NODE,
                request(10)
                        .setProducerId(PRODUCER)
                        .setMemberId(member)
                        .setMemberEpoch(epoch)
                        .build(),
                () -> CompletableFuture.completedFuture(new CoordinatorPosition(1, 5))));
    }

    void admit(int coordinatorEpoch, long offset) {
        questions.remove().complete(new CoordinatorPosition(coordinatorEpoch, offset));
        loop.runUntilIdle();
    }

    void open(long producer, int epoch, long offset) {
        commit(producer, epoch, offset);
        admit(1, 5);
    }

    CompletableFuture<Done> end(long producer, int epoch, boolean commit) {
        return marker(producer, epoch, commit, 1, 5);
    }

    CompletableFuture<Done> marker(long producer, int epoch, boolean commit, int coordinatorEpoch, long offset) {
        return settled(groups.writeMarker(
                SHARD,
                leaderEpoch,
                new TransactionMarker(producer, (short) epoch, commit, coordinatorEpoch),
                new CoordinatorPosition(coordinatorEpoch, offset)));
    }

    static List<PartitionName> orders() {
        return List.of(PartitionName.newBuilder().setTopic("orders").build());
    }

    long committed() {
        return settled(groups.positions(GROUP, orders())).join().get(0).getOffset();
    }

    CompletableFuture<List<CommittedOffset>> stable() {
        return settled(groups.stablePositions(GROUP, orders()));
    }

    <T> CompletableFuture<T> settled(CompletableFuture<T> future) {
        loop.runUntilIdle();
        return future;
    }

    String refusal(CompletableFuture<?> future) {
        try {
            return fail("expected a refusal, but got " + settled(future).getNow(null));
        } catch (CompletionException e) {
            return ErrorReasons.name(
                    ((CoordinatorException) e.getCause()).error().getReason());
        }
    }
}
