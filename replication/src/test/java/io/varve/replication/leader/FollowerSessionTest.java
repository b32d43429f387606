// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import static io.varve.replication.leader.LeaderSettings.DEFAULT;
import static io.varve.replication.leader.LeaderStage.EPOCH;
import static io.varve.replication.leader.LeaderStage.MILLIS;
import static io.varve.replication.leader.LeaderStage.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.replication.RejectReason;
import io.varve.replication.protocol.EpochPage;
import io.varve.replication.protocol.FollowerPosition;
import io.varve.replication.protocol.NackCode;
import io.varve.replication.protocol.PeerStream;
import io.varve.replication.protocol.ReplicaMessage;
import io.varve.storage.Chunk;
import io.varve.storage.Durability;
import io.varve.storage.EpochEntry;
import java.util.List;
import org.junit.jupiter.api.Test;

class FollowerSessionTest extends LeaderFixture {

    @Test
    void shouldHoldTheNormalConversation() {
        stage.lead(List.of(1, 2, 3)).links(2, 3);
        stage.state(2, 0, 0).state(3, 0, 0).ack(2, 0).ack(3, 0);
        stage.append(5);
        stage.ack(2, 5).ack(3, 5, 0).written(5).ack(3, 5);
        stage.append(1); // which says what is committed
        stage.pass(SECOND);
        stage.ack(2, 6).ack(3, 6).written(6).pass(99 * MILLIS);
        assertThat(stage.said).noneMatch(line -> line.contains("Commit"));
        stage.pass(MILLIS); // none came since
        assertThat(String.join("\n", stage.said)).isEqualTo("""
            2 DATA Open 1 to 20
            3 DATA Open 2 to 30
            2 DATA Truncate 1 to 0
            3 DATA Truncate 2 to 0
            2 DATA Append 1 [0, 5) after epoch 0 hw 0
            3 DATA Append 2 [0, 5) after epoch 0 hw 0
            hw 5
            2 DATA Append 1 [5, 6) after epoch 3 hw 5
            3 DATA Append 2 [5, 6) after epoch 3 hw 5
            hw 6
            2 CONTROL Commit 1 hw 6
            3 CONTROL Commit 2 hw 6\
            """);
        assertThat(stage.answers).containsExactly("1 appended at 0", "2 appended at 5");
    }

    @Test
    void shouldSendTheHighWatermarkAtOnceOnlyToAFollowerWithConsumers() { // P56
        stage.followerWithConsumers = 3;
        stage.lead(List.of(1, 2, 3)).links(2, 3).streams(2, 0).streams(3, 0);
        stage.append(5).ack(2, 5).ack(3, 5).written(5);
        assertThat(stage.said).filteredOn(line -> line.contains("Commit")).containsExactly("3 CONTROL Commit 2 hw 5");
    }

    @Test
    void shouldCutAFollowerWhereItsLogLeavesTheLeaders() {
        stage.log.preload(1, 4, 4);
        stage.log.preload(2, 2);
        stage.lead(List.of(1, 2, 3)).links(2);
        stage.state(2, 12, 6, new EpochEntry(1, 0));
        assertThat(stage.said).containsExactly("2 DATA Open 1 to 20", "2 DATA Truncate 1 to 8");
    }

    @Test
    void shouldTruncateAlsoWhenNothingIsToBeCut() {
        stage.log.preload(1, 4);
        stage.lead(List.of(1, 2, 3)).links(2).state(2, 4, 4, new EpochEntry(1, 0));
        assertThat(stage.said).contains("2 DATA Truncate 1 to 4");
    }

    @Test
    void shouldAskForOlderEpochsWhenAPageDoesNotTell() {
        stage.log.preload(1, 4, 4);
        stage.lead(List.of(1, 2, 3)).links(2);
        stage.answer(
                2,
                new ReplicaMessage.State(
                        LeaderStage.ID, EPOCH, 1, 20, 0, 9, 0, new EpochPage(List.of(new EpochEntry(2, 6)), 9, false)));
        assertThat(stage.said).containsExactly("2 DATA Open 1 to 20", "2 DATA Open 2 to 20 below 2");
        stage.state(2, 6, 0, new EpochEntry(1, 0));
        assertThat(stage.said).contains("2 DATA Truncate 2 to 6");
    }

    @Test
    void shouldHaveAnEmptyLogBeginAnewWhereTheLeadersStartHasMovedMeanwhile() {
        stage.log.preload(1, 4, 4);
        stage.lead(EPOCH, List.of(1), 1).links(2);
        stage.log.start = 4;
        stage.emptyAt(2, 4);
        stage.log.start = 8; // while the producers for it are looked up, which are as of there then
        stage.completeRead();
        assertThat(stage.said).contains("2 DATA Reset 1 to 8");
    }

    @Test
    void shouldCountNothingBeforeTheTruncationIsAcknowledged() {
        stage.log.preload(1, 4);
        stage.lead(List.of(1, 2)).links(2);
        stage.ack(2, 4);
        stage.state(2, 4, 0, new EpochEntry(1, 0));
        assertThat(stage.leader.highWatermark()).isZero();
        assertThat(stage.view(2).state()).isEqualTo(FollowerView.State.TRUNCATING);
        stage.ack(2, 4);
        assertThat(stage.leader.highWatermark()).isEqualTo(4);
    }

    @Test
    void shouldBeginAnewWhenAFollowerIsLongerThanItWasTold() {
        stage.log.preload(1, 4, 4);
        stage.lead(List.of(1, 2)).links(2);
        stage.state(2, 4, 0, new EpochEntry(1, 0)).ack(2, 8);
        assertThat(stage.view(2).state()).isEqualTo(FollowerView.State.PROBE);
        assertThat(stage.leader.highWatermark()).isZero();
    }

    @Test
    void shouldCountNothingOfAnEarlierSession() {
        stage.log.preload(1, 4);
        stage.lead(List.of(1, 2)).links(2).streams(2, 0);
        long older = stage.session(2);
        stage.links(2).streams(2, 0);
        stage.answer(2, stage.ackOf(2, older, 4, 4));
        assertThat(stage.view(2).match().writtenEndOffset()).isZero();
    }

    @Test
    void shouldCountNothingOfAnotherIncarnation() {
        stage.log.preload(1, 4);
        stage.lead(List.of(1, 2)).links(2).streams(2, 0);
        stage.answer(2, new ReplicaMessage.Ack(LeaderStage.ID, EPOCH, stage.session(2), 19, 4, 4));
        assertThat(stage.view(2).match().writtenEndOffset()).isZero();
    }

    @Test
    void shouldCountNothingOfAnOlderEpoch() {
        stage.log.preload(1, 4);
        stage.lead(List.of(1, 2)).links(2).streams(2, 4);
        stage.lead(EPOCH + 1, List.of(1, 2), 2).streams(2, 0);
        stage.answer(2, new ReplicaMessage.Ack(LeaderStage.ID, EPOCH, stage.session(2), 20, 4, 4));
        assertThat(stage.view(2).match().writtenEndOffset()).isZero(); // P4
    }

    @Test
    void shouldForgetWhatWasAcknowledgedWhenAnEpochBegins() {
        stage.log.preload(1, 4);
        stage.lead(1 + EPOCH, List.of(1), 2).links(2).streams(2, 4);
        stage.lead(2 + EPOCH, List.of(1, 2), 2);
        assertThat(stage.leader.highWatermark()).isZero();
    }

    @Test
    void shouldNotGoOnWithAnAnswerOfAnEarlierSession() {
        stage.lead(List.of(1, 2)).links(2).links(2);
        stage.answer(
                2, new ReplicaMessage.State(LeaderStage.ID, EPOCH, 1, 20, 0, 0, 0, new EpochPage(List.of(), 0, true)));
        assertThat(stage.said).noneMatch(line -> line.contains("Truncate"));
    }

    @Test
    void shouldOpenAnewForAnotherIncarnationOfTheFollower() {
        stage.log.preload(1, 4);
        stage.lead(List.of(1, 2)).links(2).streams(2, 4);
        stage.nodes.brokerEpochs.put(2, 21L);
        stage.membersChanged();
        assertThat(stage.view(2).match().writtenEndOffset()).isZero();
        assertThat(stage.said).contains("2 DATA Open 2 to 21");
    }

    @Test
    void shouldWaitForAFollowerThatIsNotRegistered() {
        stage.nodes.brokerEpochs.remove(2);
        stage.lead(List.of(1)).links(2);
        assertThat(stage.said).isEmpty();
        stage.nodes.brokerEpochs.put(2, 22L);
        stage.membersChanged();
        assertThat(stage.said).containsExactly("2 DATA Open 1 to 22");
    }

    @Test
    void shouldRepeatAnUnansweredOpenInANewSessionLessAndLessOften() {
        stage.lead(List.of(1, 2)).links(2);
        stage.pass(499 * MILLIS);
        assertThat(stage.said).hasSize(1);
        stage.pass(MILLIS);
        assertThat(stage.said).hasSize(2).contains("2 DATA Open 2 to 20");
        stage.pass(999 * MILLIS);
        assertThat(stage.said).hasSize(2);
        stage.pass(MILLIS);
        assertThat(stage.said).hasSize(3);
    }

    @Test
    void shouldWaitLongerEachTimeAFollowerIsBusyAndOpenAtOnceAfterAGap() {
        stage.lead(List.of(1)).links(2).streams(2, 0);
        stage.nack(2, NackCode.GAP);
        assertThat(stage.said).contains("2 DATA Open 2 to 20");
        int opened = stage.said.size();
        stage.nack(2, NackCode.BUSY).pass(19 * MILLIS);
        assertThat(stage.said).hasSize(opened);
        stage.pass(MILLIS);
        assertThat(stage.said).hasSize(opened + 1);
        stage.nack(2, NackCode.UNKNOWN_REPLICA).pass(20 * MILLIS);
        assertThat(stage.said).hasSize(opened + 1);
        stage.pass(20 * MILLIS);
        assertThat(stage.said).hasSize(opened + 2);
    }

    @Test
    void shouldWantAFollowerOutThatSaysItCannotFollowThoughNothingIsAppended() {
        stage.lead(List.of(1, 2, 3)).links(2, 3).streams(2, 0).streams(3, 0);
        stage.nack(2, NackCode.STORAGE_ERROR);
        assertThat(stage.lastProposed()).containsExactly(1, 3);
    }

    @Test
    void shouldWaitASecondForTheDeletionOfATopicBeforeItRemovesAFollowerWithoutAReplica() {
        stage.lead(List.of(1, 2, 3)).links(2, 3).streams(2, 0).streams(3, 0);
        for (int i = 0; i < 4; i++) {
            stage.nack(2, NackCode.UNKNOWN_REPLICA).pass(250 * MILLIS);
        }
        assertThat(stage.proposals).isEmpty();

        stage.nack(2, NackCode.UNKNOWN_REPLICA);

        assertThat(stage.lastProposed()).containsExactly(1, 3);
    }

    @Test
    void shouldWaitForAFollowerThatHasNotHeardOfItsReplicaYet() {
        stage.lead(List.of(1, 2, 3)).links(2, 3);
        stage.nack(2, NackCode.UNKNOWN_REPLICA);
        assertThat(stage.proposals).isEmpty();
    }

    @Test
    void shouldIgnoreThatASessionOfAnOlderEpochIsFenced() {
        stage.lead(List.of(1, 2)).links(2).streams(2, 0);
        stage.answer(
                2,
                new ReplicaMessage.Nack(
                        LeaderStage.ID, EPOCH - 1, 0, 20, NackCode.FENCED, new FollowerPosition(EPOCH, 0, 0), "late"));
        assertThat(stage.view(2).state()).isEqualTo(FollowerView.State.STREAM);
    }

    @Test
    void shouldTellAFollowerThatBeginsAnewOfTheProducersBefore() { // P41
        stage.log.preload(1, 4, 4);
        stage.log.start = 4;
        stage.lead.followed(4);
        stage.lead(List.of(1, 2)).links(2).state(2, 2, 0, new EpochEntry(1, 0));
        assertThat(stage.said).noneMatch(line -> line.contains("Reset"));
        stage.completeRead();
        assertThat(stage.said.subList(stage.said.size() - 2, stage.said.size()))
                .satisfiesExactly(
                        line -> assertThat(line).contains("Producers").contains("part 0"),
                        line -> assertThat(line).contains("Reset").contains("to 4"));
    }

    @Test
    void shouldNotReplaceTheProducersOfAnEmptyFollowerWithAnIncompleteState() { // P34, P41
        stage.log.preload(1, 4, 4);
        stage.log.start = 4;
        stage.log.startSnapshotDamaged = true;
        stage.lead.followed(4);
        stage.lead(List.of(1, 2)).links(2).emptyAt(2, 4, new EpochEntry(1, 0));
        stage.completeRead();
        assertThat(stage.said).noneMatch(line -> line.contains("Producers"));
        assertThat(stage.said).last().asString().contains("Truncate", "to 4");
    }

    @Test
    void shouldSendAnIncompleteStateToAFollowerThatIsReset() { // P34, P41
        stage.log.preload(1, 4, 4);
        stage.log.start = 4;
        stage.log.startSnapshotDamaged = true;
        stage.lead.followed(4);
        stage.lead(List.of(1, 2)).links(2).state(2, 2, 0, new EpochEntry(1, 0));
        stage.completeRead();
        assertThat(stage.said).anyMatch(line -> line.contains("Producers"));
    }

    @Test
    void shouldReadItsOwnCopyWhenAFollowerCallsItDamaged() {
        stage.log.preload(1, 4);
        stage.lead(List.of(1, 2)).links(2).streams(2, 4);
        stage.log.tailStart = stage.log.stagedEndOffset();
        stage.nack(2, NackCode.CORRUPT);
        stage.log.damaged = true;
        stage.log.completions.remove().run();
        assertThat(stage.log.failedReads).isEqualTo(1);
    }

    @Test
    void shouldPushNoMoreThanTheWindowAndGoOnWhenThereIsRoom() {
        limit(1, 1, DEFAULT.uncommittedBytesMax());
        stage.lead(List.of(1, 2)).links(2).streams(2, 0);
        stage.append(1).append(1).append(1);
        assertThat(stage.said).filteredOn(line -> line.contains("Append")).hasSize(1);
        stage.ack(2, 1, 0);
        assertThat(stage.said).filteredOn(line -> line.contains("Append")).hasSize(2);
        stage.ack(2, 2, 0);
        assertThat(stage.said).filteredOn(line -> line.contains("Append")).hasSize(3);
    }

    @Test
    void shouldPushMoreOverALongLink() { // P58
        limit(100, 1, DEFAULT.uncommittedBytesMax());
        stage.push().progress(3, 0).windowFactor = 4;
        stage.lead(List.of(1, 2, 3)).links(2, 3).streams(2, 0).streams(3, 0);

        for (int i = 0; i < 20; i++) {
            stage.append(1);
        }

        assertThat(stage.view(2).inFlightBytes()).isBetween(100L, 199L);
        assertThat(stage.view(3).inFlightBytes()).isBetween(400L, 499L);
    }

    @Test
    void shouldRefuseAppendsWhileTooMuchIsNotCommitted() {
        limit(DEFAULT.windowBytes(), DEFAULT.appendBytesMax(), 100);
        stage.lead(List.of(1, 2)).links(2).streams(2, 0);
        stage.appendDurably(2).appendDurably(2).appendDurably(2);
        assertThat(stage.answers).isNotEmpty().containsOnly("3 rejected THROTTLING_QUOTA_EXCEEDED");
        stage.ack(2, stage.log.stagedEndOffset());
        stage.appendDurably(2);
        assertThat(stage.answers).hasSize(3).contains("1 appended at 0", "2 appended at 2");
    }

    @Test
    void shouldSendSeveralBatchesInOneAppend() {
        stage.lead(List.of(1, 2)).links(2);
        stage.append(1).append(2).append(3);
        stage.streams(2, 0);
        assertThat(stage.said).contains("2 DATA Append 1 [0, 6) after epoch 0 hw 0");
    }

    @Test
    void shouldCatchUpFromDiskOnItsOwnStreamAndComeBack() {
        stage.log.preload(1, 4, 4);
        stage.nodes.ineligible.add(2);
        stage.lead(EPOCH, List.of(1), 1).links(2);
        stage.appendDurably(2);
        stage.streams(2, 0);
        assertThat(stage.said).contains("2 CATCH_UP Open 2 to 20");
        stage.streams(2, 0);
        stage.completeRead();
        assertThat(stage.said).contains("2 CATCH_UP Append 2 [0, 10) after epoch 0 hw 10");
        stage.ack(2, 10);
        assertThat(stage.said).contains("2 DATA Open 3 to 20");
        stage.streams(2, 10).append(1);
        assertThat(stage.said).contains("2 DATA Append 3 [10, 11) after epoch 3 hw 10");
        assertThat(stage.view(2).stream()).isEqualTo(PeerStream.DATA);
    }

    @Test
    void shouldReadForWhatAMoveAddsNoFasterThanItSays() {
        limit(DEFAULT.windowBytes(), 1, DEFAULT.uncommittedBytesMax());
        stage.log.preload(1, 4, 4);
        stage.nodes.ineligible.add(2);
        stage.lead(EPOCH, List.of(1), 1).links(2).adds(2, 10);
        stage.appendDurably(2);
        stage.streams(2, 0).streams(2, 0);
        stage.completeRead().ack(2, 4);
        assertThat(stage.said).contains("2 CATCH_UP Append 2 [0, 4) after epoch 0 hw 10");
        stage.pass(SECOND);
        assertThat(stage.log.completions).isEmpty();
        // when somebody raises the limit
        stage.adds(2, 1_000_000);
        assertThat(stage.log.completions).hasSize(1);
        stage.completeRead();
        assertThat(stage.view(2).catchUp()).isNotNull();
    }

    @Test
    void shouldGiveBackWhatAReadBringsTooLate() {
        stage.log.preload(1, 4, 4);
        stage.lead(List.of(1)).links(2).streams(2, 0).streams(2, 0);
        stage.unplug(2);
        stage.log.completions.remove().run();
        stage.log.close();
        assertThat(Chunk.openCount()).isZero();
    }

    @Test
    void shouldTellTheHighWatermarkAgainWhenTheFollowerHasMoreOfIt() {
        stage.nodes.ineligible.add(2);
        stage.lead(EPOCH, List.of(1), 1).links(2).streams(2, 0);
        stage.append(4).written(4);
        assertThat(stage.leader.highWatermark()).isEqualTo(4);
        assertThat(stage.said).noneMatch(line -> line.contains("Commit"));
        stage.ack(2, 4, 0);
        stage.pass(100 * MILLIS);
        assertThat(stage.said).contains("2 CONTROL Commit 1 hw 4");
        stage.ack(2, 4, 4).pass(SECOND);
        assertThat(stage.said).filteredOn(line -> line.contains("Commit")).hasSize(1);
    }

    @Test
    void shouldSendACommitAtTheSameTimeAsOtherPartitionsWheneverItBecameDue() {
        stage.lead(List.of(1, 2)).links(2).streams(2, 0).append(1).pass(90 * MILLIS);

        stage.ack(2, 1).written(1).pass(9 * MILLIS);
        assertThat(stage.said).noneMatch(line -> line.contains("Commit"));

        stage.pass(MILLIS);
        assertThat(stage.said).contains("2 CONTROL Commit 1 hw 1");
    }

    @Test
    void shouldEndItsSessionsWhenAWriteFails() {
        stage.lead(List.of(1, 2)).links(2).streams(2, 0).append(3);
        stage.log.fail();
        stage.leader.logFailed(RejectReason.KAFKA_STORAGE_ERROR, "EIO", 0, 0);
        assertThat(stage.leader.followers()).isEmpty();
    }

    @Test
    void shouldCostNothingWhileNobodyIsBehind() {
        stage.lead(List.of(1, 2, 3)).links(2, 3);
        assertThat(stage.leader.isWaiting()).isTrue();
        stage.streams(2, 0).streams(3, 0);
        assertThat(stage.leader.isWaiting()).isFalse();
        stage.append(1);
        assertThat(stage.leader.isWaiting()).isTrue();
        stage.ack(2, 1).ack(3, 1).written(1);
        assertThat(stage.leader.isWaiting()).isTrue(); // to tell them that it is committed
        stage.pass(100 * MILLIS);
        assertThat(stage.leader.isWaiting()).isFalse();
    }

    private void limit(int windowBytes, int appendBytesMax, long uncommittedBytesMax) {
        replaceStage(
                Durability.FLUSHED,
                LeaderStage.limits(windowBytes, appendBytesMax, uncommittedBytesMax, DEFAULT.lagNanosMax()));
    }
}
