// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.reader;

import io.varve.client.ErrorDetails;
import io.varve.client.internal.position.Position;
import io.varve.coordinator.ManualLoop;
import io.varve.coordinator.MemoryCoordinatorLog;
import io.varve.coordinator.core.TopicsView;
import io.varve.group.GroupClient;
import io.varve.group.GroupCoordinator;
import io.varve.group.GroupSettings;
import io.varve.proto.Uuids;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.Error;
import io.varve.record.CoordinatorPosition;
import io.varve.record.TransactionMarker;
import io.varve.simulation.client.ClientAnswer;
import io.varve.simulation.client.NodeErrors;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** The real coordinator of the one group, on a log in memory. It learns of topics late, and sometimes loads its state again. */
final class GroupHost {
    static final String GROUP = "g";
    static final String TOPIC = "t";
    private static final int SHARD = GroupSettings.partitionOf(GROUP);

    private final ManualLoop loop = new ManualLoop();
    private final MemoryCoordinatorLog log = new MemoryCoordinatorLog(1 << 20);
    final GroupCoordinator coordinator = new GroupCoordinator(
            new GroupSettings(
                    Duration.ofSeconds(5),
                    Duration.ofMillis(500),
                    GroupSettings.FOREVER,
                    Duration.ofMinutes(10),
                    Duration.ofDays(7),
                    100,
                    GroupSettings.Classic.DEFAULT),
            loop,
            (doing, cause) -> {
                throw new AssertionError(doing, cause);
            });

    private int epoch;
    private boolean isLeading;
    private long version;
    private long markers;
    private List<ModelLog> known = List.of();

    // As last seen while it was leading.
    private boolean hasMembers;
    private Map<Integer, Position> committed = Map.of();

    void advanceTo(long nanos) {
        loop.advance(Math.max(0, nanos - loop.nowNanos()) / 1_000_000);
    }

    void lead(boolean leads) {
        if (leads && !isLeading) {
            coordinator.runtime().onLeading(SHARD, ++epoch, log);
        } else if (!leads && isLeading) {
            look();
            coordinator.runtime().onLeadingEnded(SHARD, epoch);
        }
        isLeading = leads;
        loop.runUntilIdle();
    }

    /** Tells the coordinator of the topic's partitions, and the ledger of those that appear under the group. */
    void topicChanged(List<ModelLog> logs, ReaderLedger ledger) {
        look();
        boolean hasOffsets = !logs.isEmpty()
                && committed.values().stream().anyMatch(one -> one.topicId().equals(logs.get(0).topicId));
        for (ModelLog one : logs) {
            if (!known.contains(one) && (hasMembers || hasOffsets)) {
                ledger.count("partitions that appeared under the group");
                ledger.started(one, 0);
            }
        }
        known = logs;
        TopicsView view = new TopicsView(++version, Map.of(), Map.of());
        if (!logs.isEmpty()) {
            UUID id = Uuids.fromBytes(logs.get(0).topicId);
            var topic = new TopicsView.Topic(id, TOPIC, logs.size(), false);
            view = new TopicsView(version, Map.of(id, topic), Map.of(TOPIC, topic));
        }
        coordinator.runtime().topicsChanged(view);
        loop.runUntilIdle();
    }

    /** Returns the committed offsets by partition. */
    Map<Integer, Position> committed() {
        look();
        return committed;
    }

    private void look() {
        if (!isLeading) {
            return;
        }
        var description = coordinator.describe(GROUP);
        var offsets = coordinator.positions(GROUP, List.of());
        loop.runUntilIdle();
        hasMembers = !description.isCompletedExceptionally()
                && description.getNow(null).getMembersCount() > 0;
        if (!offsets.isCompletedExceptionally()) {
            committed = new TreeMap<>();
            offsets.getNow(null).stream()
                    .filter(one -> one.getOffset() >= 0)
                    .forEach(one -> committed.put(one.getPartition(), position(one)));
        }
    }

    static Position position(CommittedOffset offset) {
        return new Position(offset.getTopicId(), offset.getOffset(), offset.getLeaderEpoch());
    }

    /** Commits, as part of a transaction if the request has a producer, and reports whether every offset was accepted. */
    void commit(CommitOffsetsRequest request, Consumer<Boolean> done) {
        CompletableFuture<CommitOffsetsResponse> result = request.getProducerId() == 0
                ? coordinator.commit(GroupClient.NODE, request)
                : coordinator.commitInTransaction(
                        GroupClient.NODE,
                        request,
                        () -> CompletableFuture.completedFuture(new CoordinatorPosition(1, ++markers)));
        var unused = result.whenComplete((answer, failure) ->
                done.accept(answer != null && answer.getResultsList().stream().noneMatch(CommittedOffset::hasError)));
    }

    /** Returns whether the marker was written. */
    boolean endTransaction(long producerId, boolean commits) {
        var written = coordinator.writeMarker(
                SHARD,
                epoch,
                new TransactionMarker(producerId, (short) 0, commits, 1),
                new CoordinatorPosition(1, ++markers));
        loop.runUntilIdle();
        return written.isDone() && !written.isCompletedExceptionally();
    }

    static ErrorDetails details(Error error) {
        return ((ClientAnswer.Refused) NodeErrors.refused(error)).error();
    }
}
