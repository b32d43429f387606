// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.replication.RejectReason;
import io.varve.replication.StartMoved;
import io.varve.replication.port.ReplicaLog;
import io.varve.replication.protocol.ReplicaMessage.Commit;
import io.varve.storage.LogException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A trim is acknowledged only when no clean election can undo it (P45, I45). */
class ScriptedTrimsTest extends ScriptFixture {
    private final List<String> answers = new ArrayList<>();

    @BeforeEach
    void commitThreeRecords() {
        append(1, 3);
        script.deliverAll();
    }

    private void trim(int leader, long offset) {
        script.node(leader)
                .event(replica -> replica.trim(offset, new StartMoved() {
                    @Override
                    public void moved(long logStartOffset) {
                        answers.add("starts at " + logStartOffset);
                    }

                    @Override
                    public void refused(RejectReason reason, String sentence) {
                        answers.add(reason + ": " + sentence);
                    }
                }));
    }

    private void fence(int node) {
        script.fence(node);
        script.learn(1, 2, 3);
    }

    @Test
    void shouldAcknowledgeATrimOnlyWhenEveryMemberOfTheIsrHasItOnDisk() {
        trim(1, 2);
        script.deliver(1, 2);
        assertThat(answers)
                .as("I45: node 3 is in sync and has not heard of the trim")
                .isEmpty();

        script.hold(1, 3, Commit.class).arrive().run();
        script.node(3).log.complete();
        script.node(3).event(replica -> {});
        script.wire.stream()
                .filter(parcel -> parcel.from() == 3)
                .toList()
                .forEach(parcel -> parcel.arrive().run());
        assertThat(script.node(3).log.start).isEqualTo(2);
        assertThat(answers).as("I45: node 3 has the trim only in memory").isEmpty();

        script.deliverAll();

        assertThat(answers).containsExactly("starts at 2");
        assertThat(List.of(1, 2, 3)).allMatch(node -> script.node(node).log.durableStart == 2);
    }

    @Test
    void shouldAcknowledgeATrimOnceASilentFollowerHasLeftTheIsr() {
        trim(1, 2);
        script.deliver(1, 2);

        fence(3);

        assertThat(answers).containsExactly("starts at 2");
    }

    @Test
    void shouldNotLetAReplicaJoinTheIsrOfALaterLeaderBeforeItHasTheTrimOnDisk() {
        fence(3);
        trim(1, 2);
        script.deliver(1, 2);
        assertThat(answers).containsExactly("starts at 2");
        script.transfer(2);
        script.unfence(3);
        script.learn(1, 2, 3);

        script.deliverWithout(Commit.class);
        script.decide();
        assertThat(script.partition().isr())
                .as("I45: node 3 has every record but not the trim")
                .doesNotContain(3);

        script.deliverAll();
        script.decide();
        assertThat(script.partition().isr()).contains(3);
        assertThat(script.node(3).log.durableStart).isEqualTo(2);
    }

    @Test
    void shouldNotAcknowledgeATrimThatAnOfflineMemberOfTheElrLacks() {
        fence(3);
        fence(2);
        assertThat(script.partition().elr()).containsExactly(2);

        trim(1, 2);
        script.deliver(1);

        assertThat(answers)
                .singleElement()
                .asString()
                .as("I45: node 2 may be elected and lacks the trim")
                .startsWith("NOT_ENOUGH_REPLICAS_AFTER_APPEND")
                .contains("before offset 2", "nodes [2]");
        assertThat(script.node(1).log.durableStart)
                .as("the leader frees its disk all the same")
                .isEqualTo(2);
    }

    @Test
    void shouldFailAWaitingTrimWhenTheEpochEndsAndReplicateItWhenItIsRepeated() {
        trim(1, 2);
        script.deliverWithout(Commit.class);
        script.wire.clear();
        script.transfer(2);
        script.learn(1, 2, 3);
        assertThat(answers).singleElement().asString().startsWith("NOT_LEADER_OR_FOLLOWER");
        script.deliverAll();

        trim(2, 2);
        script.deliverAll();

        assertThat(answers).last().isEqualTo("starts at 2");
        assertThat(List.of(1, 2, 3)).allMatch(node -> script.node(node).log.durableStart == 2);
    }

    @Test
    void shouldAskAgainAndThenNameTheReplicaThatDoesNotConfirmATrim() {
        trim(1, 2);
        script.deliver(1, 2);
        script.hold(1, 3, Commit.class);

        script.pass(1_000);
        assertThat(((Commit) script.hold(1, 3, Commit.class).message()).trimOffset())
                .isEqualTo(2);
        assertThat(answers).isEmpty();

        script.pass(14_000);
        assertThat(answers)
                .singleElement()
                .asString()
                .startsWith("REQUEST_TIMED_OUT")
                .contains("nodes [3]");
    }

    @Test
    void shouldNotTrimToTheOutdatedHighWatermarkOfANewLeader() {
        script.transfer(2);
        script.learn(1, 2, 3);
        script.deliver(2);
        assertThat(script.node(2).replica.highWatermark()).isLessThan(3);

        trim(2, -1);
        assertThat(answers).singleElement().asString().startsWith("LEADER_NOT_AVAILABLE");

        script.deliverAll();
        trim(2, -1);
        script.deliverAll();
        assertThat(answers).last().isEqualTo("starts at 3");
    }

    @Test
    void shouldNotCheckpointAFollowerForRetentionAlone() {
        script.node(1).log.moveStart(2, 3, false, new ReplicaLog.Done() {
            @Override
            public void done(long offset) {}

            @Override
            public void failed(LogException.Kind kind, String detail) {}
        });
        script.deliverAll();

        assertThat(script.node(2).log.start).isEqualTo(2);
        assertThat(script.node(2).log.durableStart).isZero();
    }
}
