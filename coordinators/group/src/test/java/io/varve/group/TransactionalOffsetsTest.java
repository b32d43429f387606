// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.varve.coordinator.ManualLoop;
import io.varve.coordinator.core.CoordinatorException;
import io.varve.coordinator.core.Done;
import io.varve.coordinator.core.TopicsView;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.GroupPartitions;
import io.varve.proto.v1.GroupSubscription;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.OffsetToCommit;
import io.varve.proto.v1.PartitionName;
import io.varve.record.BatchHeader;
import io.varve.record.CoordinatorPosition;
import io.varve.record.TransactionMarker;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Offsets in transactions (T10 to T12, T14, T21, T22), on one thread. The test plays the transaction coordinator. */
class TransactionalOffsetsTest {
    private static final String GROUP = "billing";
    private static final int SHARD = GroupSettings.partitionOf(GROUP);
    private static final long PRODUCER = 7;

    private final ManualLoop loop = new ManualLoop();
    private final MemoryLog log = new MemoryLog();
    private final GroupCoordinator groups = new GroupCoordinator(GroupSettings.DEFAULT, loop, (doing, cause) -> {
        throw new AssertionError(doing, cause);
    });
    private final Deque<CompletableFuture<CoordinatorPosition>> questions = new ArrayDeque<>();
    private int leaderEpoch;
    private int topicsVersion;

    @BeforeEach
    void start() {
        createOrders();
        lead();
    }

    @Test
    void shouldApplyOffsetsOnlyWhenTheirTransactionCommits() {
        open(PRODUCER, 0, 10);
        assertThat(committed()).isEqualTo(-1);
        assertThat(end(PRODUCER, 1, true)).isCompleted();
        assertThat(committed()).isEqualTo(10);

        open(PRODUCER, 1, 20);
        end(PRODUCER, 2, false);
        assertThat(committed()).isEqualTo(10);
    }

    @Test
    void shouldWriteNothingBeforeTheAdmissionAndAskOncePerTransaction() {
        var first = commit(PRODUCER, 0, 10);
        var second = commit(PRODUCER, 0, 11);
        assertThat(log.batches).isEmpty();

        admit(1, 5);
        assertThat(List.of(first, second, commit(PRODUCER, 0, 12)))
                .allMatch(one -> one.isDone() && !one.isCompletedExceptionally());
        assertThat(questions).isEmpty();
        end(PRODUCER, 0, true);
        assertThat(committed()).isEqualTo(12);
    }

    @Test
    void shouldPassOnTheCoordinatorsRefusal() {
        var commit = commit(PRODUCER, 0, 10);
        questions
                .remove()
                .completeExceptionally(new CoordinatorException(ErrorReason.ERROR_REASON_PRODUCER_FENCED, "fenced"));

        assertThat(refusal(commit)).isEqualTo("PRODUCER_FENCED");
        assertThat(log.batches).isEmpty();
    }

    @Test
    void shouldAskAgainIfAMarkerOvertookTheAnswer() {
        open(PRODUCER, 0, 10);
        marker(PRODUCER, 0, true, 1, 5);
        var commit = commit(PRODUCER, 0, 20);
        marker(PRODUCER, 0, false, 1, 7);
        marker(PRODUCER, 0, true, 1, 5); // a delayed repetition
        admit(1, 7);

        assertThat(commit).isNotDone();
        assertThat(questions).hasSize(1);
    }

    @Test
    void shouldAskOnlyOnceIfThatMarkerEndsThePreviousTransaction() {
        open(PRODUCER, 0, 10);
        var next = commit(PRODUCER, 1, 20);
        end(PRODUCER, 1, true);
        admit(1, 7);

        assertThat(next).isCompleted();
    }

    @Test
    void shouldAskAgainIfTheProducerOfThatMarkerHasBeenForgotten() {
        var commit = commit(PRODUCER, 0, 10);
        for (int i = 0; i < 5000; i++) {
            end(PRODUCER + i, 0, false);
        }
        admit(1, 5);

        assertThat(commit).isNotDone();
        admit(1, 6);
        assertThat(commit).isCompleted();
    }

    @Test
    void shouldNotAcceptTheConsentOfADeposedCoordinator() {
        marker(PRODUCER, 0, false, 2, 9);
        var commit = commit(PRODUCER, 0, 10);
        for (int i = 0; i < TransactionalCommits.QUESTIONS_MAX; i++) {
            admit(1, 5);
        }

        assertThat(refusal(commit)).isEqualTo("COORDINATOR_NOT_AVAILABLE");
        assertThat(log.batches).hasSize(1);
    }

    @Test
    void shouldRefuseObsoleteMarkersAlsoAfterALoad() {
        marker(PRODUCER, 3, true, 2, 9);
        lead();

        assertThat(refusal(marker(PRODUCER, 3, true, 1, 9))).isEqualTo("TRANSACTION_COORDINATOR_FENCED");
        assertThat(refusal(marker(PRODUCER, 2, true, 2, 9))).isEqualTo("INVALID_PRODUCER_EPOCH");
        leaderEpoch--;
        assertThat(refusal(marker(PRODUCER, 3, true, 2, 9))).isEqualTo("FENCED_LEADER_EPOCH");
        leaderEpoch++;
        assertThat(marker(PRODUCER, 3, true, 2, 9)).as("a repeated marker").isCompleted();
    }

    @Test
    void shouldNotEndTheNextTransactionWithADelayedMarkerEvenAfterAReload() {
        marker(PRODUCER, 0, true, 1, 4);
        commit(PRODUCER, 0, 10);
        admit(1, 6);
        assertThat(refusal(marker(PRODUCER, 0, true, 1, 4))).isEqualTo("TRANSACTION_COORDINATOR_FENCED");

        log.isHolding = true;
        commit(PRODUCER, 0, 11);
        log.held.remove().appending().onUnknown("lost");
        log.isHolding = false;
        loop.runUntilIdle();
        loop.advance(1000);

        assertThat(refusal(marker(PRODUCER, 0, true, 1, 4))).isEqualTo("TRANSACTION_COORDINATOR_FENCED");
        assertThat(marker(PRODUCER, 0, true, 1, 6)).isCompleted();
        assertThat(committed()).isEqualTo(10);
    }

    @Test
    void shouldShareOneWriteAmongProducersAndMarkers() {
        log.isHolding = true;
        open(1, 0, 10);
        open(2, 0, 20);
        commit(2, 0, 21);
        end(1, 1, true);
        settled(groups.commit(GroupClient.NODE, request(30).build()));
        open(3, 0, 40);
        log.release();
        loop.runUntilIdle();

        assertThat(log.writes).isEqualTo(2);
        assertThat(log.batches)
                .extracting(batch -> BatchHeader.producerId(batch, 0))
                .containsExactly(1L, 2L, 1L, -1L, 3L);
        lead();
        end(2, 1, true);
        assertThat(committed()).as("the plain commit came later").isEqualTo(30);
        end(3, 1, true);
        assertThat(committed()).isEqualTo(40);
    }

    @Test
    void shouldStartAnotherWriteWhenOneIsFull() {
        log.isHolding = true;
        for (int producer = 0; producer < 100; producer++) {
            open(producer, 0, producer);
            end(producer, 1, true);
        }
        log.release();
        loop.runUntilIdle();

        assertThat(log.writes).isBetween(3, 10);
        assertThat(committed()).isEqualTo(99);
    }

    @Test
    void shouldRollBackARefusedMarkerAndRefusedOffsets() {
        open(PRODUCER, 0, 10);
        log.isHolding = true;
        var marker = end(PRODUCER, 1, false);
        open(8, 0, 20);
        log.refuse();
        assertThat(refusal(marker)).isEqualTo("COORDINATOR_NOT_AVAILABLE");

        assertThat(commit(PRODUCER, 0, 11)).as("still open").isCompleted();
        assertThat(commit(8, 0, 20)).as("not open").isNotDone();
        end(PRODUCER, 1, true);
        assertThat(stable().join().get(0).getOffset()).isEqualTo(11);
    }

    @Test
    void shouldFailAMarkerThatIsNotCommittedInTime() {
        log.isHolding = true;
        var first = end(1, 0, true);
        loop.advance(1000);
        var second = end(2, 0, true);
        loop.advance(GroupCoordinator.MARKER_TIMEOUT.toMillis() - 1000);

        assertThat(refusal(first)).isEqualTo("REQUEST_TIMED_OUT");
        assertThat(second).isNotDone();
        loop.advance(1000);
        assertThat(refusal(second)).isEqualTo("REQUEST_TIMED_OUT");
    }

    @Test
    void shouldAnswerAStableFetchWhenTheMarkerIsCommitted() {
        open(PRODUCER, 0, 10);
        var fetch = stable();
        log.isHolding = true;
        end(PRODUCER, 1, true);
        assertThat(fetch).isNotDone();

        log.release();
        loop.runUntilIdle();
        assertThat(fetch.getNow(List.of()))
                .extracting(CommittedOffset::getOffset)
                .containsExactly(10L);
    }

    @Test
    void shouldReportAnUnstableOffsetAfterASecondAlsoOnANewLeader() {
        open(PRODUCER, 0, 10);
        lead();
        var fetch = stable();
        loop.advance(StableReads.TIMEOUT.toMillis() - 1);
        assertThat(fetch).isNotDone();

        loop.advance(1);
        assertThat(fetch.getNow(List.of()))
                .extracting(one -> one.getError().getReason())
                .containsExactly(ErrorReason.ERROR_REASON_UNSTABLE_OFFSET_COMMIT);
    }

    @Test
    void shouldBoundTheWaitingFetches() {
        open(PRODUCER, 0, 10);
        for (int i = 0; i < StableReads.WAITING_MAX; i++) {
            assertThat(stable()).isNotDone();
        }
        assertThat(stable()).isCompleted();
    }

    @Test
    void shouldNotAnswerAStableFetchOnACoordinatorThatHasBeenReplaced() { // I37
        createTopics("orders", "__transactions");
        settled(groups.commit(GroupClient.NODE, request(10).build()));
        log.isHolding = true; // The followers have a new leader, where a transaction may have committed offset 20.

        var fetch = stable();
        loop.advance(StableReads.TIMEOUT.toMillis());
        assertThat(fetch).isNotDone();
        assertThat(committed()).as("a plain fetch does not wait").isEqualTo(10);

        groups.runtime().onLeadingEnded(SHARD, leaderEpoch);
        assertThat(refusal(fetch)).isEqualTo("NOT_COORDINATOR");
    }

    @Test
    void shouldNotTakeAWriteFromBeforeAStableFetchAsProofOfLeadership() {
        createTopics("orders", "__transactions");
        log.isHolding = true;
        settled(groups.commit(GroupClient.NODE, request(10).build()));
        var fetches = List.of(stable(), stable(), stable());
        log.release();
        log.isHolding = true;
        loop.runUntilIdle();
        assertThat(fetches).noneMatch(CompletableFuture::isDone);

        log.release();
        loop.runUntilIdle();
        assertThat(fetches).allMatch(one -> one.isDone() && !one.isCompletedExceptionally());
        assertThat(log.writes).as("the fetches share one write").isEqualTo(2);
        lead();
        assertThat(committed()).isEqualTo(10);
        assertThat(settled(groups.list(SHARD)).join()).hasSize(1);
    }

    @Test
    void shouldNotMakeAStableFetchWaitForTheLogInAClusterWithoutTransactions() {
        settled(groups.commit(GroupClient.NODE, request(10).build()));
        log.isHolding = true;
        settled(groups.commit(GroupClient.NODE, request(30).build()));

        assertThat(stable().getNow(List.of()))
                .extracting(CommittedOffset::getOffset)
                .containsExactly(10L);
    }

    @Test
    void shouldLoadACompactedLogThatEndsWithAMarker() {
        open(PRODUCER, 0, 10);
        end(PRODUCER, 1, true);
        open(PRODUCER, 1, 20);
        end(PRODUCER, 2, true);
        open(PRODUCER, 2, 30);
        end(PRODUCER, 3, false);
        ByteBuffer emptied = log.batches.get(4).slice(0, BatchHeader.SIZE_BYTES);
        emptied.putInt(BatchHeader.LENGTH_AT, BatchHeader.SIZE_BYTES - BatchHeader.PREFIX_BYTES);
        emptied.putInt(BatchHeader.RECORD_COUNT_AT, 0);
        emptied.putInt(BatchHeader.CRC_AT, BatchHeader.computeCrc(emptied, 0));
        log.batches.set(4, emptied);
        log.batches.remove(0);
        lead();

        assertThat(stable().getNow(List.of()))
                .extracting(CommittedOffset::getOffset)
                .containsExactly(20L);
        open(PRODUCER, 3, 40);
        end(PRODUCER, 4, true);
        assertThat(committed()).isEqualTo(40);
    }

    @Test
    void shouldNotGiveARecreatedTopicTheOffsetsOfItsPredecessor() {
        open(PRODUCER, 0, 10);
        end(PRODUCER, 1, true);
        open(PRODUCER, 1, 20);
        createOrders();
        end(PRODUCER, 2, true);

        assertThat(committed()).isEqualTo(-1);
        lead();
        assertThat(committed()).isEqualTo(-1);
    }

    @Test
    void shouldDeletePendingOffsetsWithTheirGroup() {
        open(PRODUCER, 0, 10);
        assertThat(settled(groups.delete(GroupClient.NODE, GROUP))).isCompleted();
        end(PRODUCER, 1, true);
        lead();

        assertThat(committed()).isEqualTo(-1);
        assertThat(settled(groups.list(SHARD)).join()).isEmpty();
    }

    @Test
    void shouldCheckTheMember() {
        int epoch = settled(groups.heartbeat(
                        GroupClient.NODE,
                        HeartbeatRequest.newBuilder()
                                .setGroup(GROUP)
                                .setMemberId("a")
                                .setRebalanceTimeoutMs(1000)
                                .setSubscription(GroupSubscription.newBuilder().addTopics("orders"))
                                .setOwned(GroupPartitions.getDefaultInstance())
                                .build()))
                .join()
                .getMemberEpoch();

        assertThat(refusal(commitAs("b", epoch))).isEqualTo("UNKNOWN_MEMBER_ID");
        assertThat(refusal(commitAs("a", epoch + 1))).isEqualTo("STALE_MEMBER_EPOCH");
        assertThat(commitAs("a", epoch).join().getResults(0).hasError()).isFalse();
    }

    @Test
    void shouldLetAnOperatorAbortOnlyAnOpenTransactionOfTheNamedEpoch() {
        assertThat(refusal(groups.abortOpenTransaction(SHARD, PRODUCER, (short) 2)))
                .isEqualTo("INVALID_TXN_STATE");
        open(PRODUCER, 2, 10);
        assertThat(refusal(groups.abortOpenTransaction(SHARD, PRODUCER, (short) 3)))
                .isEqualTo("INVALID_PRODUCER_EPOCH");

        assertThat(settled(groups.abortOpenTransaction(SHARD, PRODUCER, (short) 2)))
                .isCompleted();
        assertThat(stable().getNow(List.of()))
                .extracting(CommittedOffset::getOffset)
                .containsExactly(-1L);
    }

    private void createOrders() {
        createTopics("orders");
    }

    /** Replaces all topics with new ones. */
    private void createTopics(String... names) {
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

    private void lead() {
        groups.runtime().onLeading(SHARD, ++leaderEpoch, log);
        loop.runUntilIdle();
    }

    private static CommitOffsetsRequest.Builder request(long offset) {
        return CommitOffsetsRequest.newBuilder()
                .setGroup(GROUP)
                .addOffsets(OffsetToCommit.newBuilder().setTopic("orders").setOffset(offset));
    }

    private CompletableFuture<CommitOffsetsResponse> commit(long producer, int epoch, long offset) {
        return settled(groups.commitInTransaction(
                GroupClient.NODE,
                request(offset).setProducerId(producer).setProducerEpoch(epoch).build(),
                () -> {
                    questions.add(new CompletableFuture<>());
                    return questions.getLast();
                }));
    }

    private CompletableFuture<CommitOffsetsResponse> commitAs(String member, int epoch) {
        return settled(groups.commitInTransaction(
                GroupClient.NODE,
                request(10)
                        .setProducerId(PRODUCER)
                        .setMemberId(member)
                        .setMemberEpoch(epoch)
                        .build(),
                () -> CompletableFuture.completedFuture(new CoordinatorPosition(1, 5))));
    }

    private void admit(int coordinatorEpoch, long offset) {
        questions.remove().complete(new CoordinatorPosition(coordinatorEpoch, offset));
        loop.runUntilIdle();
    }

    private void open(long producer, int epoch, long offset) {
        commit(producer, epoch, offset);
        admit(1, 5);
    }

    private CompletableFuture<Done> end(long producer, int epoch, boolean commit) {
        return marker(producer, epoch, commit, 1, 5);
    }

    private CompletableFuture<Done> marker(
            long producer, int epoch, boolean commit, int coordinatorEpoch, long offset) {
        return settled(groups.writeMarker(
                SHARD,
                leaderEpoch,
                new TransactionMarker(producer, (short) epoch, commit, coordinatorEpoch),
                new CoordinatorPosition(coordinatorEpoch, offset)));
    }

    private static List<PartitionName> orders() {
        return List.of(PartitionName.newBuilder().setTopic("orders").build());
    }

    private long committed() {
        return settled(groups.positions(GROUP, orders())).join().get(0).getOffset();
    }

    private CompletableFuture<List<CommittedOffset>> stable() {
        return settled(groups.stablePositions(GROUP, orders()));
    }

    private <T> CompletableFuture<T> settled(CompletableFuture<T> future) {
        loop.runUntilIdle();
        return future;
    }

    private String refusal(CompletableFuture<?> future) {
        try {
            return fail("expected a refusal, but got " + settled(future).getNow(null));
        } catch (CompletionException e) {
            return ErrorReasons.name(
                    ((CoordinatorException) e.getCause()).error().getReason());
        }
    }
}
