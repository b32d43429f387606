// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.coordinator.core.CoordinatorException;
import io.varve.group.machine.KafkaCaller;
import io.varve.group.machine.KafkaTransactionalOffsets;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.GroupPartitions;
import io.varve.proto.v1.GroupSubscription;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.record.BatchHeader;
import io.varve.record.CoordinatorPosition;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Offsets in transactions (T10 to T12, T14, T21, T22). */
class TransactionalOffsetsTest extends OffsetsFixture {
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
    @Tag("slow")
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
        log.pending.remove().appending().onUnknown("lost");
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
    @Tag("slow")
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
    void shouldRefuseAnOffsetOfAnOlderTopicOfThatName() {
        var fetched = settled(groups.positions(GROUP, orders())).join().get(0);
        assertThat(fetched.getTopicId()).hasSize(16);
        createOrders();
        var request = request(10).setProducerId(PRODUCER);
        request.getOffsetsBuilder(0).setTopicId(fetched.getTopicId());

        var response = settled(groups.commitInTransaction(
                GroupClient.NODE,
                request.build(),
                () -> CompletableFuture.completedFuture(new CoordinatorPosition(1, 5))));
        end(PRODUCER, 1, true);

        assertThat(ErrorReasons.name(response.join().getResults(0).getError().getReason()))
                .isEqualTo("UNKNOWN_TOPIC_ID");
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
        int epoch = join();

        assertThat(refusal(commitAs("b", epoch))).isEqualTo("UNKNOWN_MEMBER_ID");
        assertThat(refusal(commitAs("a", epoch + 1))).isEqualTo("STALE_MEMBER_EPOCH");
        assertThat(commitAs("a", epoch).join().getResults(0).hasError()).isFalse();
    }

    @Test
    void shouldRefuseAMemberWithoutAnEpochEvenIfItsGroupIsEmpty() { // I37
        assertThat(refusal(commitAs("a", -1))).isEqualTo("UNKNOWN_MEMBER_ID");
        settled(groups.commit(GroupClient.NODE, request(5).build()));
        assertThat(refusal(commitAs("a", -1))).isEqualTo("UNKNOWN_MEMBER_ID");
        join();
        assertThat(refusal(commitAs("a", -1))).isEqualTo("STALE_MEMBER_EPOCH");
    }

    @Test
    void shouldTakeOffsetsWithoutAMemberIntoAGroupWithMembersOnlyInKafkasProtocol() {
        join();
        assertThat(kafkaCommit("b", -1)).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
        assertThat(kafkaCommit("a", -1)).isEqualTo(Errors.ILLEGAL_GENERATION);
        assertThat(kafkaCommit("", -1)).as("as before version 3").isEqualTo(Errors.NONE);
        assertThat(refusal(commitAs("", -1))).isEqualTo("UNKNOWN_MEMBER_ID");

        end(PRODUCER, 1, true);
        assertThat(committed()).isEqualTo(10);
    }

    @Test
    void shouldRefuseAnOffsetForTheIdOfADeletedTopicEvenIfItsNameIsInUse() {
        assertThat(kafkaCommit("", -1, KafkaTransactionalOffsets.WITH_IDS)).isEqualTo(Errors.UNKNOWN_TOPIC_ID);

        end(PRODUCER, 1, true);
        assertThat(committed()).isEqualTo(-1);
    }

    private Errors kafkaCommit(String member, int epoch) {
        return kafkaCommit(member, epoch, (short) 5);
    }

    private Errors kafkaCommit(String member, int epoch, short version) {
        var request = new TxnOffsetCommitRequestData()
                .setGroupId(GROUP)
                .setProducerId(PRODUCER)
                .setMemberId(member)
                .setGenerationIdOrMemberEpoch(epoch)
                .setTopics(List.of(new TxnOffsetCommitRequestTopic()
                        .setName("orders")
                        .setTopicId(new Uuid(7, 7))
                        .setPartitions(List.of(new TxnOffsetCommitRequestPartition().setCommittedOffset(10)))));
        var producer = new TransactionalProducer(
                PRODUCER, (short) 0, () -> CompletableFuture.completedFuture(new CoordinatorPosition(1, 5)));
        var caller = new KafkaCaller(GroupClient.NODE, ApiKeys.TXN_OFFSET_COMMIT, version);
        var response = settled(
                        groups.writeInTransaction(GROUP, producer, KafkaTransactionalOffsets.commit(caller, request)))
                .join();
        return Errors.forCode(response.topics().get(0).partitions().get(0).errorCode());
    }

    /** Returns the epoch of the new member {@code a}. */
    private int join() {
        return settled(groups.heartbeat(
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
}
