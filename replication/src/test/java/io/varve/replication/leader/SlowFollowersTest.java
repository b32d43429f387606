// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import static io.varve.replication.leader.LeaderStage.EPOCH;
import static io.varve.replication.leader.LeaderStage.MILLIS;
import static io.varve.replication.leader.LeaderStage.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.storage.Durability;
import java.util.List;
import org.junit.jupiter.api.Test;

class SlowFollowersTest extends LeaderFixture {

    private void begin(List<Integer> isr, int minIsr, Integer... slow) {
        stage.nodes.slow.addAll(List.of(slow));
        stage.lead(EPOCH, isr, minIsr).links(2, 3).streams(2, 0).streams(3, 0);
    }

    @Test
    void shouldKeepASlowFollowerOutUntilItsMarkEnds() {
        begin(List.of(1, 2, 3), 2, 3);
        assertThat(stage.lastProposed()).containsExactly(1, 2);
        stage.lead(List.of(1, 2)).passAlive(600 * SECOND, 2, 3);
        assertThat(stage.proposals).hasSize(1);

        stage.nodes.slow.clear();
        assertThat(stage.membersChanged().lastProposed()).containsExactly(1, 2, 3);
    }

    @Test
    void shouldKeepASlowFollowerThatTheMinimumNeeds() {
        begin(List.of(1, 2, 3), 3, 3);
        assertThat(stage.proposals).isEmpty();
    }

    @Test
    void shouldKeepTwoSlowFollowersRatherThanLeadAlone() {
        begin(List.of(1, 2, 3), 1, 2, 3);
        assertThat(stage.proposals).isEmpty();
    }

    @Test
    void shouldTakeASlowFollowerBackAtOnceWhenAMemberDies() {
        begin(List.of(1, 2), 2, 3);
        stage.nodes.ineligible.add(2);
        assertThat(stage.lead(List.of(1)).lastProposed()).containsExactly(1, 3);
    }

    @Test
    void shouldLetASlowFollowerFinishAReassignment() {
        begin(List.of(1, 2), 2, 3);
        assertThat(stage.adds(3, 0).lastProposed()).containsExactly(1, 2, 3);
    }

    @Test
    void shouldRemoveASlowFollowerOfAWrittenPartitionOnlyWhenItAnswersLate() {
        replaceStage(Durability.WRITTEN, LeaderSettings.DEFAULT);
        begin(List.of(1, 2, 3), 2, 3);
        stage.appendDurably(1).ack(2, 1).pass(MILLIS).ack(3, 1, 0);
        assertThat(stage.proposals).isEmpty();

        stage.appendDurably(1).ack(2, 2).pass(100 * MILLIS).ack(3, 2, 0);
        assertThat(stage.lastProposed()).containsExactly(1, 2);
    }

    /** Appends a record every 100 ms, which node 3 acknowledges only after node 2 has acknowledged the next. */
    private void trail(int records) {
        for (int i = 0; i < records; i++) {
            long end = stage.appendDurably(1).log.stagedEndOffset();
            stage.ack(2, end).ack(3, end - 1).pass(100 * MILLIS);
        }
    }

    private void beginTrailing() {
        begin(List.of(1, 2), 2, 3);
        trail(50);
        assertThat(stage.leader.highWatermark()).isEqualTo(50);
        assertThat(stage.proposals).isEmpty();
    }

    @Test
    void shouldAdmitAFollowerThatIsAlwaysJustBehindTheHighWatermark() {
        beginTrailing();
        stage.nodes.slow.clear();
        stage.membersChanged();
        trail(25);
        assertThat(stage.leader.maximalIsr()).containsExactly(1, 2, 3);
    }

    @Test
    void shouldRecallASlowFollowerUnderTrafficWhenAMemberIsDrained() {
        beginTrailing();
        stage.nodes.drained.add(2);
        stage.membersChanged();
        trail(1);
        assertThat(stage.lastProposed()).containsExactly(1, 2, 3);
    }

    @Test
    void shouldWaitOnlyASecondForAJoiningFollowerThatFallsSilent() {
        beginTrailing();
        stage.nodes.slow.clear();
        stage.membersChanged();
        trail(20);
        stage.appendDurably(1).ack(2, 71);
        assertThat(stage.leader.highWatermark()).isEqualTo(70);

        stage.pass(SECOND);
        assertThat(stage.leader.highWatermark()).isEqualTo(71);
        assertThat(stage.proposals).isEmpty();
    }

    /** Node 3 is recalled when it is 3 s behind, and the high watermark has waited for it for 2 s. */
    private void recallFromFarBehind() {
        beginTrailing();
        stage.passAlive(3 * SECOND, 2, 3);
        stage.nodes.drained.add(2);
        stage.membersChanged().appendDurably(1).ack(2, 51).passAlive(2 * SECOND, 2, 3);
        assertThat(stage.leader.highWatermark()).isEqualTo(50);
    }

    @Test
    void shouldRecallAFollowerWhoseFlushesTakeSeconds() {
        recallFromFarBehind();

        assertThat(stage.ack(3, 50).lastProposed()).containsExactly(1, 2, 3);
    }

    @Test
    void shouldStopWaitingForARecalledFollowerThatIsFenced() {
        recallFromFarBehind();

        stage.nodes.ineligible.add(3);
        stage.membersChanged().pass(MILLIS);

        assertThat(stage.leader.highWatermark()).isEqualTo(51);
    }

    @Test
    void shouldStopWaitingForARecalledFollowerAtTheLagLimit() {
        recallFromFarBehind();

        stage.passAlive(6 * SECOND, 2, 3);

        assertThat(stage.leader.highWatermark()).isEqualTo(51);
    }

    @Test
    void shouldKeepASlowFollowerOutOfAReassignmentThatDoesNotNeedIt() {
        begin(List.of(1, 2), 2, 3);

        assertThat(stage.adds(2, 0).proposals).isEmpty();
    }

    @Test
    void shouldNotWaitForARecalledFollowerThatANewLeaderHasNotSeenKeepUp() {
        beginTrailing();
        stage.passAlive(60 * SECOND, 2, 3);
        stage.nodes.drained.add(2);

        stage.lead(EPOCH + 1, List.of(1, 2), 2)
                .streams(2, 50)
                .streams(3, 49)
                .appendDurably(1)
                .ack(2, 51);

        assertThat(stage.leader.highWatermark()).isEqualTo(51);
    }

    @Test
    void shouldRemoveADrainedSlowFollowerThatStalls() {
        stage.nodes.drained.add(3);
        begin(List.of(1, 2, 3), 2, 2, 3);

        stage.appendDurably(1).ack(2, 1).passAlive(2 * SECOND, 2, 3);

        assertThat(stage.lastProposed()).containsExactly(1, 2);
    }

    @Test
    void shouldNotWaitForAStalledFollowerWhenAMemberIsDrained() {
        stage.nodes.stalled.add(3);
        beginTrailing();
        stage.nodes.drained.add(2);
        stage.membersChanged().appendDurably(1).ack(2, 51);
        assertThat(stage.leader.highWatermark()).isEqualTo(51);
        assertThat(stage.ack(3, 51).proposals).isEmpty();
    }

    @Test
    void shouldAdmitAStalledFollowerOnlyBelowTheMinimum() {
        stage.nodes.stalled.add(3);
        begin(List.of(1, 2), 2, 3);
        assertThat(stage.adds(3, 0).proposals).isEmpty();

        stage.nodes.ineligible.add(2);
        assertThat(stage.lead(List.of(1)).lastProposed()).containsExactly(1, 3);
    }

    @Test
    void shouldEndTheWaitOfARemovedFollowerWhenAMemberStalls() {
        begin(List.of(1, 2, 3), 2);
        stage.appendDurably(1).ack(3, 1).passAlive(2 * SECOND, 2, 3);
        assertThat(stage.lastProposed()).containsExactly(1, 3);
        assertThat(stage.lead(List.of(1, 3)).ack(2, 1).lastProposed()).containsExactly(1, 3);

        stage.nodes.slow.add(3);
        stage.nodes.stalled.add(3);
        assertThat(stage.membersChanged().lastProposed()).containsExactlyInAnyOrder(1, 2, 3);
        assertThat(stage.lead(List.of(1, 2, 3)).lastProposed()).containsExactly(1, 2);
    }

    @Test
    void shouldLeadAloneRatherThanWithAStalledFollower() {
        stage.nodes.stalled.add(3);
        stage.nodes.ineligible.add(2);
        begin(List.of(1), 1, 3);
        assertThat(stage.passAlive(60 * SECOND, 3).proposals).isEmpty();
    }
}
