// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.replication.protocol.ReplicaMessage.Append;
import org.junit.jupiter.api.Test;

/** P43 by hand: replicas that move, where that hardly ever goes wrong by chance. See {@link ScriptedSchedulesTest}. */
class MovingReplicasTest extends ScriptFixture {

    /** Everybody hears the news, and what follows from it happens. */
    private void settle(int... nodes) {
        for (int round = 0; round < 3; round++) {
            script.learn(nodes);
            script.deliver(nodes);
            script.decide();
        }
    }

    /** It left, its files went, and it is back before its leader has heard of any of that: what the old copy had acknowledged counts for nothing. */
    @Test
    void shouldNotCountWhatACopyAcknowledgedThatIsGone() {
        append(1, 3);
        script.deliverAll();
        script.move(1, 2);
        script.emptyReplica(3);
        script.move(1, 2, 3);
        script.learn(1);
        script.decide();
        settle(1, 2, 3);
        assertThat(script.partition().isr()).containsExactly(1, 2, 3);
    }

    /** The old replica was out of sync when the new ones committed something without it: the move cannot be given up. */
    @Test
    void shouldNotGoBackToAReplicaThatLacksRecords() {
        script.move(1);
        script.emptyReplica(2);
        script.emptyReplica(3);
        script.move(2, 3);
        script.learn(1, 2);
        script.deliver(1, 2);
        script.decide();
        assertThat(script.partition().isr()).containsExactly(1, 2);
        script.fence(1);
        script.learn(2);
        append(2, 1);
        script.deliver(2);
        assertThat(script.node(2).replica.highWatermark()).isEqualTo(1);
        script.move(); // is given up
        assertThat(script.partition().isr())
                .as("I4: whoever may lead has everything that is committed")
                .containsExactly(2);
        script.unfence(1);
        settle(1, 2, 3);
    }

    /** Of those that stay one alone is in sync: the others leave when one lost machine cannot take everything with it any more. */
    @Test
    void shouldNotLetReplicasLeaveBeforeEnoughOfTheOthersAreInSync() {
        append(1, 1);
        script.deliverAll();
        script.fence(3);
        script.learn(1, 2);
        append(1, 1);
        script.deliver(1, 2);
        script.move(3, 2);
        settle(1, 2);
        script.losePower(2, 1);
        assertThat(script.partition().hasLeader())
                .as("I1: with a minimum of 2, one lost machine loses nothing that is committed")
                .isTrue();
        script.unfence(3);
        settle(1, 2, 3);
    }

    /** A damaged copy left, and an empty one came back in its place. */
    @Test
    void shouldTakeInACopyWhoseDamagedPredecessorLeft() {
        append(1, 2);
        script.deliverAll();
        script.damage(3);
        script.learn(1, 2);
        script.move(1, 2);
        script.emptyReplica(3);
        script.learn(1, 2);
        script.move(1, 2, 3);
        script.deliverWithout(Append.class);
        settle(1, 2, 3);
        assertThat(script.partition().isr())
                .as("L2: node 3 lives and has everything")
                .containsExactly(1, 2, 3);
    }
}
