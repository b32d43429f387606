// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.leader;

import static io.varve.proto.v1.ErrorReason.ERROR_REASON_FENCED_LEADER_EPOCH;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_FENCED_STATE_EPOCH;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_NON_EMPTY_GROUP;
import static io.varve.proto.v1.ErrorReason.ERROR_REASON_NOT_LEADER_OR_FOLLOWER;
import static io.varve.queue.core.Ack.Action.ACCEPT;
import static io.varve.queue.core.Ack.Action.RELEASE;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.coordinator.ManualLoop;
import io.varve.coordinator.core.Reply;
import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.queue.core.PendingBudget;
import io.varve.queue.core.QueueCore.Departure;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LeaderCoresTest {
    private static final Error NOT_LEADER = ErrorReasons.error(ERROR_REASON_NOT_LEADER_OR_FOLLOWER, "node 2 leads");

    private final TestLeader leader = new TestLeader(new LeaderCores.Limits(2, 3));
    private final TestLeader.Log log = leader.log(0);

    @AfterEach
    void checkThatAllIsReleased() {
        leader.run(() -> leader.cores.closeAll(NOT_LEADER));
        assertThat(leader.references).isZero();
        assertThat(leader.pool.usedBytes()).isZero();
        assertThat(log.open).isEmpty();
        assertThat(leader.failures).isEmpty();
    }

    private void pass(int seconds) {
        for (int i = 0; i < seconds; i++) {
            leader.loop.advance(1_000);
        }
    }

    @Test
    void shouldOpenOneCoreForAllWorkersAndCloseItAfterTheLast() {
        TestClient first = new TestClient(leader, 0);
        TestClient second = new TestClient(leader, 0);
        leader.run(() -> first.session.close(Departure.RETURNED));
        pass(12);
        assertThat(log.opens).isEqualTo(1);
        assertThat(log.open).hasSize(1);

        leader.run(() -> second.session.close(Departure.RETURNED));
        pass(12);

        assertThat(log.open).isEmpty();
        assertThat(leader.cores.statuses(any -> true)).isEmpty();
    }

    @Test
    void shouldWakeACoreWhenALockExpires() {
        leader.settings = TestLeader.settings(1_500, false);
        leader.append(0, 1);
        TestClient worker = new TestClient(leader, 0).credit(2);

        leader.loop.advance(1_499);
        assertThat(worker.grants).containsExactly("0:0-0#1");
        leader.loop.advance(1);
        assertThat(worker.grants).containsExactly("0:0-0#1", "0:0-0#2");
    }

    @Test
    void shouldReplaceAFencedCoreAndKeepItsWorkers() {
        leader.append(0, 1);
        TestClient worker = new TestClient(leader, 0).credit(2);
        log.writeFailure = ErrorReasons.error(ERROR_REASON_FENCED_STATE_EPOCH, "the queue was reset");

        assertThat(worker.acknowledge(0, 0, ACCEPT, false)).isCompletedWithValue("FENCED_STATE_EPOCH");

        assertThat(log.opens).isEqualTo(2);
        assertThat(worker.grants).containsExactly("0:0-0#1", "0:0-0#1");
        assertThat(worker.detached).isEmpty();
    }

    @Test
    void shouldReplaceACoreForANewLeaderEpochOrModeButNotForOtherConfigs() {
        TestClient worker = new TestClient(leader, 0).credit(1);
        leader.settings = TestLeader.settings(5_000, false);
        leader.run(leader.cores::recheck);
        leader.append(0, 1);
        assertThat(worker.lockMillis).isEqualTo(5_000);
        assertThat(log.opens).isEqualTo(1);

        log.leaderEpoch++;
        leader.run(leader.cores::recheck);
        leader.settings = TestLeader.settings(5_000, true);
        leader.run(leader.cores::recheck);

        assertThat(log.opens).isEqualTo(3);
        assertThat(worker.credit(1).grants).containsExactly("0:0-0#1", "0:0-0#1");
        assertThat(worker.detached).isEmpty();
    }

    @Test
    void shouldDetachWorkersAndAnswerAcknowledgementsWhenLeadershipEnds() {
        leader.append(0, 2);
        TestClient worker = new TestClient(leader, 0, 1).credit(1);
        leader.holdsWrites = true;
        CompletableFuture<String> unstored = worker.acknowledge(0, 0, ACCEPT, false);

        log.refusal = NOT_LEADER;
        leader.run(leader.cores::recheck);

        assertThat(unstored).isCompleted().isNotCompletedExceptionally();
        assertThat(unstored.join()).isNotEqualTo("ok");
        assertThat(worker.detached).containsExactly("0 NOT_LEADER_OR_FOLLOWER");
        assertThat(worker.session.partitions()).containsExactly(leader.log(1).key);
        assertThat(worker.acknowledge(0, 0, ACCEPT, true)).isCompletedWithValue("NOT_LEADER_OR_FOLLOWER");
        assertThat(new TestClient(leader, 0).detached).containsExactly("0 NOT_LEADER_OR_FOLLOWER");
    }

    @Test
    void shouldNotOpenAgainWhenTheCoordinatorKnowsALaterLeader() {
        log.openFailure = ErrorReasons.error(ERROR_REASON_FENCED_LEADER_EPOCH, "epoch 2 has opened the state");

        TestClient worker = new TestClient(leader, 0);
        pass(2);

        assertThat(worker.detached).containsExactly("0 NOT_LEADER_OR_FOLLOWER");
        assertThat(log.opens).isEqualTo(1);
    }

    @Test
    void shouldCloseOnlyTheCoreThatThrows() {
        leader.append(0, 3);
        TestClient worker = new TestClient(leader, 0, 1).credit(1);
        log.isBroken = true;

        pass(1);
        leader.append(1, 1);

        assertThat(leader.failures).containsExactly("running queue mailers, mails-0: the log is broken");
        assertThat(worker.detached).containsExactly("0 NOT_LEADER_OR_FOLLOWER");
        assertThat(worker.credit(1).grants).containsExactly("0:0-0#1", "1:0-0#1");
        leader.failures.clear();
    }

    @Test
    void shouldRefuseCoresAndAttachmentsAboveTheNodesLimits() {
        TestClient first = new TestClient(leader, 0, 1, 2);
        TestClient second = new TestClient(leader, 0, 1);
        assertThat(first.detached).containsExactly("2 THROTTLING_QUOTA_EXCEEDED");
        assertThat(second.detached).containsExactly("1 THROTTLING_QUOTA_EXCEEDED");

        leader.run(() -> first.session.close(Departure.RETURNED));

        assertThat(new TestClient(leader, 0, 1).detached).isEmpty();
    }

    @Test
    void shouldCountTheCoresOfAllLoopsTowardsTheNodesLimit() {
        var unused = new TestClient(leader, 0, 1);
        List<ErrorReason> refusals = new ArrayList<>();

        leader.cores
                .forAnotherLoop(new ManualLoop())
                .redrive(
                        leader.log(2).key, List.of(0L), Reply.of(gone -> {}, error -> refusals.add(error.getReason())));

        assertThat(refusals).containsExactly(ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED);
    }

    @Test
    void shouldChargeCoresAndRefuseWorkersOnlyWhenTheOverdraftIsUsedUp() {
        StateMemory.Account others = leader.pool.open(StateShare.QUEUES, "other queues");
        others.set(leader.pool.freeBytes(StateShare.QUEUES));
        leader.append(0, 1);
        TestClient first = new TestClient(leader, 0).credit(1);
        assertThat(first.grants).hasSize(1);
        assertThat(leader.pool.freeBytes(StateShare.QUEUES))
                .isEqualTo(-LeaderCores.CORE_BYTES - LeaderCores.ATTACHMENT_BYTES - PendingBudget.RUN_BYTES);

        others.set(2 * leader.pool.limitBytes());
        assertThat(new TestClient(leader, 1).detached).containsExactly("1 THROTTLING_QUOTA_EXCEEDED");
        assertThat(first.detached).isEmpty();

        others.close();
        assertThat(new TestClient(leader, 1).detached).isEmpty();
    }

    @Test
    void shouldCloseNoCoreForAResetWhileOneHasAWorker() {
        TestClient worker = new TestClient(leader, 0, 1);
        leader.run(() -> worker.session.detach(log.key, Departure.RETURNED));

        assertThat(leader.cores.closeUnused(any -> true))
                .extracting(Error::getReason)
                .isEqualTo(ERROR_REASON_NON_EMPTY_GROUP);
        assertThat(log.open).hasSize(1);
        assertThat(leader.cores.closeUnused(log.key::equals)).isNull();
        assertThat(leader.cores.statuses(any -> true)).containsOnlyKeys(leader.log(1).key);
    }

    @Test
    void shouldCloseNoCoreForAResetUntilTheLocksOfDetachedWorkersHaveExpired() {
        leader.settings = TestLeader.settings(1_500, false);
        leader.append(0, 1);
        TestClient worker = new TestClient(leader, 0).credit(1);
        leader.run(() -> worker.session.close(Departure.KEEP_LOCKS));

        assertThat(leader.cores.closeUnused(any -> true)).isNotNull().satisfies(refusal -> {
            assertThat(refusal.getReason()).isEqualTo(ERROR_REASON_NON_EMPTY_GROUP);
            assertThat(refusal.getMessage()).contains("locked records is 1", "expires in 2 s");
        });
        assertThat(log.open).hasSize(1);

        pass(2);

        assertThat(leader.cores.closeUnused(any -> true)).isNull();
    }

    @Test
    void shouldOpenACoreForALateAcceptAndForARedrive() {
        leader.append(0, 1);
        TestClient worker = new TestClient(leader, 0).credit(1);
        assertThat(worker.acknowledge(0, 0, RELEASE, false)).isCompletedWithValue("ok");
        leader.run(() -> worker.session.close(Departure.KEEP_LOCKS));
        pass(12);

        assertThat(worker.acknowledge(0, 0, ACCEPT, false)).isCompletedWithValue("ok");
        pass(12);
        List<Object> answers = new ArrayList<>();
        leader.run(() -> leader.cores.redrive(log.key, List.of(0L), Reply.of(answers::add, answers::add)));

        assertThat(answers).containsExactly(List.of());
        assertThat(log.opens).isEqualTo(3);
        assertThat(new TestClient(leader, 0).credit(1).grants).containsExactly("0:0-0#1");
    }

    @Test
    void shouldOpenNothingAfterTheNodeBeganToShutDown() {
        leader.run(() -> leader.cores.closeAll(NOT_LEADER));

        assertThat(new TestClient(leader, 0).detached).containsExactly("0 NOT_LEADER_OR_FOLLOWER");
        assertThat(log.opens).isZero();
    }
}
