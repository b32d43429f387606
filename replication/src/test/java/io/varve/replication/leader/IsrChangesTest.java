// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import static io.varve.replication.leader.LeaderStage.EPOCH;
import static io.varve.replication.leader.LeaderStage.MILLIS;
import static io.varve.replication.leader.LeaderStage.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.replication.port.ReplicationCounters.Removal;
import io.varve.replication.protocol.InSyncAnswer;
import io.varve.replication.protocol.InSyncAnswer.Verdict;
import io.varve.replication.protocol.NackCode;
import java.util.List;
import org.junit.jupiter.api.Test;

class IsrChangesTest extends LeaderFixture {

    /** Nodes 1 and 2 in sync, with two records committed; node 3 knows nothing. */
    private LeaderStage committed() {
        stage.lead(List.of(1, 2)).links(2, 3).streams(2, 0);
        stage.append(2).ack(2, 2).written(2);
        assertThat(stage.leader.highWatermark()).isEqualTo(2);
        return stage;
    }

    @Test
    void shouldAskForAFollowerOnceItHasEverythingCommitted() {
        committed().streams(3, 0);
        assertThat(stage.proposals).isEmpty();
        stage.ack(3, 2, 1);
        assertThat(stage.proposals).isEmpty();
        stage.ack(3, 2, 2);
        assertThat(stage.said).contains("propose [1@10, 2@20, 3@30] at 1");
        assertThat(stage.leader.isr()).containsExactly(1, 2);
        assertThat(stage.leader.maximalIsr()).containsExactly(1, 2, 3);
    }

    @Test
    void shouldNotAskForWhomTheMetadataDoesNotAllow() {
        stage.nodes.ineligible.add(3);
        committed().streams(3, 2);
        assertThat(stage.proposals).isEmpty();
        stage.nodes.ineligible.clear();
        stage.membersChanged();
        assertThat(stage.lastProposed()).containsExactly(1, 2, 3);
    }

    @Test
    void shouldNotAskForAFollowerBelowTheStartOfTheEpoch() {
        stage.log.preload(1, 4);
        stage.lead(List.of(1)).links(2).streams(2, 0).streams(2, 0);
        assertThat(stage.view(2).state()).isEqualTo(FollowerView.State.STREAM);
        assertThat(stage.proposals).isEmpty(); // hw is 0, the epoch starts at 4
    }

    @Test
    void shouldCountTheOneToBeAddedFromTheMomentOfAsking() {
        committed().streams(3, 2).append(1).ack(2, 3).written(3);
        assertThat(stage.leader.highWatermark()).isEqualTo(2); // P22
        stage.ack(3, 3);
        assertThat(stage.leader.highWatermark()).isEqualTo(3);
    }

    @Test
    void shouldCountTheOneToBeRemovedUntilThatIsCommitted() {
        threeInSync().append(1).ack(2, 1).written(1);
        laggingThird();
        assertThat(stage.lastProposed()).containsExactly(1, 2);
        assertThat(stage.leader.highWatermark()).isZero();
        stage.answered(Verdict.ACCEPTED);
        assertThat(stage.leader.highWatermark()).isZero();
        stage.lead(List.of(1, 2));
        assertThat(stage.leader.highWatermark()).isEqualTo(1);
    }

    private LeaderStage threeInSync() {
        return stage.lead(List.of(1, 2, 3)).links(2, 3).streams(2, 0).streams(3, 0);
    }

    private void laggingThird() {
        stage.pass(10 * SECOND);
        assertThat(stage.proposals).isEmpty();
        stage.pass(MILLIS);
    }

    @Test
    void shouldNeverTakeBackAProposalThatNobodyAnswered() {
        committed().streams(3, 2);
        stage.pass(SECOND).pass(SECOND);
        assertThat(stage.proposals).hasSize(3);
        assertThat(stage.proposals).containsOnly(stage.lastProposal()); // P22: the same
        for (Verdict verdict : List.of(Verdict.UNKNOWN, Verdict.OUTDATED, Verdict.INVALID, Verdict.INELIGIBLE)) {
            stage.answered(verdict);
            assertThat(stage.leader.maximalIsr()).containsExactly(1, 2, 3);
        }
        stage.lead(List.of(1, 2));
        assertThat(stage.leader.maximalIsr()).containsExactly(1, 2);
    }

    @Test
    void shouldSendAgainAfterAPauseWhenTheAnswerSaysNothing() {
        committed().streams(3, 2).answered(Verdict.UNKNOWN);
        assertThat(stage.proposals).hasSize(1);
        stage.pass(SECOND);
        assertThat(stage.proposals).hasSize(2);
        stage.answered(Verdict.OUTDATED).pass(10 * SECOND);
        assertThat(stage.proposals).hasSize(2); // the metadata will tell
    }

    @Test
    void shouldIgnoreAnswersToAnotherProposal() {
        committed().streams(3, 2);
        stage.leader.onProposalAnswered(new InSyncAnswer(EPOCH - 1, 1, Verdict.INELIGIBLE), stage.now);
        stage.leader.onProposalAnswered(new InSyncAnswer(EPOCH, 0, Verdict.INELIGIBLE), stage.now);
        stage.lead(List.of(1, 2));
        assertThat(stage.proposals).hasSize(2); // nobody was refused
    }

    @Test
    void shouldAskLessAndLessOftenForAMemberThatWasRefused() {
        committed().streams(3, 2);
        long pauseNanos = 500 * MILLIS;
        for (int refusals = 1; refusals <= 3; refusals++) {
            stage.answered(Verdict.INELIGIBLE).lead(List.of(1, 2));
            assertThat(stage.proposals).hasSize(refusals);
            stage.pass(pauseNanos - 1);
            assertThat(stage.proposals).hasSize(refusals);
            stage.pass(1);
            assertThat(stage.proposals).hasSize(refusals + 1);
            pauseNanos *= 2;
        }
    }

    @Test
    void shouldAskAtOnceWhenARefusedMemberWasUnfencedOrOpenedANewSession() {
        committed().streams(3, 2).answered(Verdict.INELIGIBLE);
        stage.nodes.ineligible.add(3);
        stage.lead(List.of(1, 2)).pass(100 * MILLIS);
        assertThat(stage.proposals).hasSize(1);
        stage.nodes.ineligible.clear();
        stage.membersChanged();
        assertThat(stage.proposals).hasSize(2);
        stage.answered(Verdict.INELIGIBLE).lead(List.of(1, 2)).pass(100 * MILLIS);
        assertThat(stage.proposals).hasSize(2);
        stage.links(3).streams(3, 2);
        assertThat(stage.proposals).hasSize(3);
    }

    @Test
    void shouldPauseARefusedMemberAlsoWhenTheMetadataWasFaster() {
        committed().streams(3, 2);
        stage.nodes.ineligible.add(3);
        stage.lead(List.of(1, 2));
        stage.nodes.ineligible.clear();
        stage.leader.onProposalAnswered(new InSyncAnswer(EPOCH, 1, Verdict.INELIGIBLE), stage.now);
        stage.pass(499 * MILLIS);
        assertThat(stage.proposals).hasSize(1);
        stage.pass(MILLIS);
        assertThat(stage.proposals).hasSize(2);
    }

    @Test
    void shouldPauseARefusedMemberWhenEveryAnswerArrivesAfterTheNextProposal() {
        committed().streams(3, 2).lead(List.of(1, 2));
        assertThat(stage.proposals).hasSize(2);
        stage.leader.onProposalAnswered(new InSyncAnswer(EPOCH, 1, Verdict.INELIGIBLE), stage.now);
        stage.lead(List.of(1, 2)).pass(499 * MILLIS);
        assertThat(stage.proposals).hasSize(2);
    }

    @Test
    void shouldKeepAFollowerThatIsBehindButAlwaysCatchesUpWithSomethingRecent() {
        threeInSync();
        for (int i = 1; i <= 30; i++) { // always one behind
            stage.append(1).ack(2, i).written(i);
            stage.ack(3, i - 1).passAlive(SECOND, 2, 3);
        }
        assertThat(stage.proposals).isEmpty();
    }

    @Test
    void shouldKeepAnIdlePartitionsFollowersInSync() {
        threeInSync().passAlive(60 * SECOND, 2, 3);
        stage.append(1).pass(9 * SECOND);
        assertThat(stage.proposals).isEmpty(); // behind for nine seconds only
    }

    @Test
    void shouldRemoveAFollowerWhoseLinkIsDownForTooLong() {
        threeInSync().passAlive(60 * SECOND, 2, 3);
        stage.unplug(3);
        stage.passAlive(10 * SECOND, 2);
        assertThat(stage.proposals).isEmpty();
        stage.passAlive(SECOND, 2);
        assertThat(stage.lastProposed()).containsExactly(1, 2);
    }

    @Test
    void shouldRemoveAFollowerAtOnceWhoseDiskFails() {
        threeInSync().nack(3, NackCode.STORAGE_ERROR);
        assertThat(stage.lastProposed()).containsExactly(1, 2);
    }

    @Test
    void shouldRemoveAFollowerThatDoesNotFlushAndTakeItBackWhenItWasPromptForLong() {
        threeInSync().append(1).ack(2, 1).ack(3, 1, 0).written(1);
        stage.passAlive(SECOND, 2, 3);
        assertThat(stage.proposals).isEmpty();
        stage.passAlive(MILLIS, 2, 3);
        assertThat(stage.lastProposed()).containsExactly(1, 2);
        stage.answered(Verdict.ACCEPTED).lead(List.of(1, 2));
        assertThat(stage.leader.highWatermark()).isEqualTo(1);
        stage.ack(3, 1).passAlive(29 * SECOND, 2, 3);
        assertThat(stage.leader.rejoinWaits(stage.now)).containsExactly(new RejoinWait(3, false, SECOND));
        assertThat(stage.proposals).hasSize(1);
        stage.passAlive(2 * SECOND, 2, 3);
        assertThat(stage.lastProposed()).containsExactly(1, 2, 3);
    }

    /** Node 3 is silent until the controller has fenced it, and comes back with everything. */
    private void freeze(int minIsr, Integer... others) {
        stage.unplug(3);
        stage.nodes.ineligible.add(3);
        stage.lead(EPOCH, List.of(others), minIsr).passAlive(9 * SECOND, 2);
        stage.nodes.ineligible.remove(3);
        stage.membersChanged().links(3).streams(3, stage.log.stagedEndOffset()).pass(100 * MILLIS);
    }

    private boolean isAsked() {
        return !stage.proposals.isEmpty() && stage.lastProposed().contains(3);
    }

    private void back() {
        stage.answered(Verdict.ACCEPTED).lead(List.of(1, 2, 3));
        stage.proposals.clear();
    }

    @Test
    void shouldTakeBackAFrozenFollowerAtOnceAndFromTheSecondTimeOnWhenItWasSteadyForLongerAndLonger() {
        threeInSync();
        freeze(2, 1, 2);
        assertThat(isAsked()).isTrue();
        back();
        for (int seconds : new int[] {30, 60, 120, 240, 240}) {
            freeze(2, 1, 2);
            stage.passAlive((seconds - 1) * SECOND, 2, 3);
            assertThat(isAsked()).as("%d s", seconds).isFalse();
            assertThat(stage.leader.rejoinWaits(stage.now))
                    .singleElement()
                    .matches(wait -> wait.repeated() && wait.leftNanos() <= SECOND);
            stage.passAlive(2 * SECOND, 2, 3);
            assertThat(isAsked()).as("%d s", seconds).isTrue();
            back();
        }
        stage.passAlive(600 * SECOND, 2, 3); // forgotten
        freeze(2, 1, 2);
        assertThat(isAsked()).isTrue();
    }

    @Test
    void shouldTakeBackAFrozenFollowerAtOnceWhenTheSetIsTooSmallOrItsLeaderAlone() {
        threeInSync();
        freeze(2, 1, 2);
        back();
        stage.nodes.ineligible.add(2);
        freeze(2, 1);
        assertThat(isAsked()).isTrue();
        back();
        stage.nodes.ineligible.add(2);
        freeze(1, 1);
        assertThat(isAsked()).isTrue();
    }

    @Test
    void shouldRememberRelapsesWhenTheLeaderChangesAndForgetThemWhenTheNodeStartsAnew() {
        threeInSync();
        freeze(2, 1, 2);
        back();
        freeze(2, 1, 2);
        assertThat(isAsked()).isFalse();
        stage.lead(EPOCH + 1, List.of(1, 2), 2).streams(2, 0).streams(3, 0).pass(100 * MILLIS);
        assertThat(isAsked()).isFalse();
        stage.nodes.brokerEpochs.put(3, 31L);
        stage.membersChanged().streams(3, 0).pass(100 * MILLIS);
        assertThat(isAsked()).isTrue();
    }

    @Test
    void shouldKeepAFollowerThatDoesNotFlushWhenTheSetWouldBecomeTooSmall() {
        stage.lead(List.of(1, 2)).links(2).streams(2, 0).append(1).ack(2, 1, 0).written(1);
        stage.passAlive(5 * SECOND, 2);
        assertThat(stage.proposals).isEmpty();
    }

    @Test
    void shouldNotTakeABusyDiskThatFlushesOtherPartitionsForAStalledOne() {
        threeInSync().append(1).ack(2, 1).written(1);
        for (int i = 0; i < 10; i++) {
            stage.push().progress(3, stage.now).flushNanos = stage.now;
            stage.passAlive(500 * MILLIS, 2, 3);
        }
        assertThat(stage.proposals).isEmpty();
        stage.passAlive(SECOND, 2, 3);
        assertThat(stage.lastProposed()).containsExactly(1, 2);
    }

    @Test
    void shouldRemoveNoFollowerWhenAllDisksPauseTogether() {
        threeInSync().append(1).passAlive(3 * SECOND, 2, 3);
        stage.written(1).ack(2, 1).passAlive(500 * MILLIS, 2, 3).ack(3, 1);
        assertThat(stage.proposals).isEmpty();
    }

    @Test
    void shouldRemoveAStalledFollowerForWhichOtherPartitionsHoldAllCredit() { // P58
        threeInSync();
        stage.push().live().open(3, () -> {}).acquire(1L << 30, 1L << 30);
        stage.append(1).ack(2, 1).written(1).passAlive(1_500 * MILLIS, 2, 3);
        assertThat(stage.said).noneMatch(line -> line.startsWith("3 DATA Append"));
        assertThat(stage.lastProposed()).containsExactly(1, 2);
        assertThat(stage.push().counters().removals(Removal.FLUSH_STALLED)).isEqualTo(1);
        assertThat(stage.push().counters().takeRecentRemovals())
                .singleElement()
                .matches(removals -> removals.follower() == 3 && removals.reason() == Removal.FLUSH_STALLED);
    }

    @Test
    void shouldKeepAFollowerThatWaitsBehindPartitionsWhichItWritesWithoutFlushing() { // P58
        threeInSync();
        stage.push().live().open(3, () -> {}).acquire(1L << 30, 1L << 30);
        stage.append(1).ack(2, 1).written(1);
        for (int i = 0; i < 10; i++) {
            stage.push().progress(3, stage.now).writeNanos = stage.now;
            stage.passAlive(500 * MILLIS, 2, 3);
        }
        assertThat(stage.proposals).isEmpty();
    }

    @Test
    void shouldNotTakeASilentNodeForASlowDisk() {
        threeInSync().append(1).ack(2, 1).written(1);
        stage.passAlive(5 * SECOND, 2);
        assertThat(stage.proposals).isEmpty();
    }

    @Test
    void shouldCommitNothingAndRefuseWhileTheSetIsTooSmall() {
        stage.lead(List.of(1)).append(1);
        assertThat(stage.answers).containsExactly("1 rejected NOT_ENOUGH_REPLICAS"); // P26
        stage.lead(EPOCH + 1, List.of(1, 2), 2).append(1).lead(EPOCH + 1, List.of(1), 2);
        assertThat(stage.answers).contains("2 indeterminate NOT_ENOUGH_REPLICAS_AFTER_APPEND");
        stage.written(1);
        assertThat(stage.leader.highWatermark()).isZero(); // P15
    }
}
