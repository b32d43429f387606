// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.worker;

import static io.varve.client.internal.worker.WorkerSimulation.MS;
import static io.varve.client.internal.worker.WorkerSimulation.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.AckAction;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class WorkerCoreTest {
    private static final Error TIMED_OUT = ErrorReasons.error(ErrorReason.ERROR_REASON_REQUEST_TIMED_OUT, "too slow");

    @Test
    void shouldDrainOneLeadersBacklogAtTheHandlersSpeedWhileOtherLeadersAreIdle() {
        WorkerSimulation sim = new WorkerSimulation(1, 3, 1);
        sim.produce(1, 10_000);

        sim.run(150 * MS); // The handler alone needs 100 ms.

        assertThat(sim.unfinished()).isZero();
        assertThat(sim.started).hasSize(10_000);
        assertThat(sim.requests).isLessThan(400);
    }

    @Test
    void shouldGiveASlowHandlerOneRecordAtATimeFromTheLeadersInTurn() {
        WorkerSimulation sim = new WorkerSimulation(1, 3, 1);
        sim.durations = job -> 5 * SECOND;
        IntStream.range(0, 3).forEach(p -> sim.produce(p, 100));

        for (int i = 0; i < 10; i++) {
            sim.run(i == 0 ? 200 * MS : 5 * SECOND);
            assertThat(sim.locked()).isOne();
        }

        assertThat(sim.acks(AckAction.ACK_ACTION_RETURN))
                .as("the surplus of the start")
                .isEqualTo(2);
        assertThat(sim.started.subList(1, 10).stream().map(Job::partition).sorted())
                .containsExactly(0, 0, 0, 1, 1, 1, 2, 2, 2);
    }

    @Test
    void shouldWithdrawTheCreditOfIdleLeadersWhileItIsBusy() {
        WorkerSimulation sim = new WorkerSimulation(1, 3, 1);
        sim.durations = job -> 5 * SECOND;
        sim.run(SECOND);
        assertThat(sim.queue.sessions()).extracting(session -> session.credit).containsExactly(1, 1, 1);

        sim.produce(2, 1);
        sim.run(50 * MS);
        sim.produce(0, 1);

        assertThat(sim.locked()).isOne();
        sim.run(5 * SECOND);
        assertThat(sim.started).hasSize(2);
    }

    @Test
    void shouldSendNothingWhileThereIsNothingToDo() {
        WorkerSimulation sim = new WorkerSimulation(1, 3, 8);
        sim.produce(0, 500);
        sim.run(11 * SECOND);

        assertThat(sim.core.flush(sim.now)).isEqualTo(WorkerCore.NEVER);
        assertThat(sim.queue.sessions())
                .allSatisfy(session -> assertThat(session.credit).isBetween(1, 16));
    }

    @Test
    void shouldNotWakeToAdjustAPrefetchThatIsTurnedOff() {
        WorkerSimulation sim = new WorkerSimulation(1, 1, 1, 0);
        sim.produce(0, 1);
        sim.run(100 * MS);

        assertThat(sim.unfinished()).isZero();
        assertThat(sim.core.flush(sim.now)).isGreaterThan(sim.now + Credits.PERIOD_NANOS);
    }

    @Test
    void shouldReturnPrefetchedRecordsWithoutAFailureWhenTheHandlerBecomesSlow() {
        WorkerSimulation sim = new WorkerSimulation(1, 1, 1);
        sim.durations = job -> job.offset() == 1_000 ? 20 * SECOND : MS / 100;
        sim.produce(0, 3_000);
        sim.run(100 * MS);
        assertThat(sim.locked()).isGreaterThan(500);

        sim.run(SECOND);

        assertThat(sim.locked()).isOne();
        assertThat(sim.queue.count(entry -> entry.failures > 0)).isZero();
    }

    @Test
    void shouldBoundPrefetchedRecordsByTheirBytes() {
        WorkerSimulation sim = new WorkerSimulation(1, 3, 1);
        sim.recordBytes = 128 << 10;
        sim.durations = job -> MS;
        IntStream.range(0, 3).forEach(p -> sim.produce(p, 200));

        sim.run(SECOND);

        assertThat(sim.unfinished()).isZero();
        assertThat(sim.mostUnstarted).isBetween(4, 8);
    }

    @Test
    void shouldRenewALockWhileTheHandlerRunsButNotBeyondTheLimit() {
        WorkerSimulation sim = new WorkerSimulation(1, 1, 1);
        sim.durations = job -> 1_000 * SECOND;
        sim.produce(0, 1);

        sim.run(900 * SECOND);
        assertThat(sim.acks(AckAction.ACK_ACTION_RENEW)).isEqualTo(89);
        assertThat(sim.queue.expiredLocks).isZero();

        sim.run(40 * SECOND);
        sim.queue.advanceTo(sim.now / MS);
        assertThat(sim.queue.expiredLocks).isOne();
    }

    @Test
    void shouldNotLetALostLockFailTheAcceptOfARenewedNeighbour() {
        WorkerSimulation sim = new WorkerSimulation(1, 1, 2);
        sim.durations = job -> 1_000 * SECOND;
        sim.produce(0, 2);
        sim.run(SECOND);
        sim.core.decide(decision(sim.started.get(0), AckAction.ACK_ACTION_RENEW), true, sim.now);
        sim.run(SECOND);
        sim.core.pause(true);
        sim.queue.entries(WorkerSimulation.name(0)).get(1).acquisition++; // It has passed to another worker.

        List<Decision> accepts = sim.started.stream()
                .map(job -> decision(job, AckAction.ACK_ACTION_ACCEPT))
                .toList();
        accepts.forEach(accept -> sim.core.decide(accept, true, sim.now));
        sim.run(SECOND);

        assertThat(accepts).map(accept -> sim.outcomes.get(accept).isEmpty()).containsExactly(true, false);
    }

    private static Decision decision(Job job, AckAction action) {
        return new Decision(job, action, Decision.BACK_OFF, "", null);
    }

    @Test
    void shouldRepeatAnAcceptWhoseOutcomeIsUnknown() {
        WorkerSimulation sim = new WorkerSimulation(1, 1, 1);
        sim.queue.answers = range -> sim.queue.acks.size() < 3 ? TIMED_OUT : null;
        sim.produce(0, 1);

        sim.run(SECOND);

        assertThat(sim.acks(AckAction.ACK_ACTION_ACCEPT)).isEqualTo(3);
        assertThat(sim.outcomes.values()).containsExactly(Optional.empty());
    }

    @Test
    void shouldFailAnAcceptThatIsNeverConfirmedWithTheLastCause() {
        WorkerSimulation sim = new WorkerSimulation(1, 1, 1);
        sim.queue.answers = range -> TIMED_OUT;
        sim.produce(0, 1);

        sim.run(11 * SECOND);

        ErrorDetails error = sim.outcomes.get(sim.decisions.get(0)).orElseThrow();
        assertThat(error.outcome()).isEqualTo(Outcome.INDETERMINATE);
        assertThat(error.message())
                .isEqualTo("queue q, t-0: the acknowledgement of offset 0 was not confirmed within 10000 ms: too slow");
        assertThat(sim.core.unconfirmed()).isZero();
    }

    @Test
    void shouldNotStartRecordsWhoseLocksEndedWithTheLeader() {
        WorkerSimulation sim = new WorkerSimulation(1, 1, 1);
        sim.durations = job -> job.offset() == 100 ? 50 * MS : MS / 100;
        sim.produce(0, 150);
        sim.run(30 * MS);
        assertThat(sim.core.unstarted()).isEqualTo(49);

        sim.silentNodes.add(1);
        sim.elect(0, 2, 0);
        long electedAt = sim.now;
        sim.run(SECOND);

        assertThat(sim.started.subList(101, sim.started.size()))
                .isNotEmpty()
                .allSatisfy(job -> assertThat((long) job.payload()).isGreaterThan(electedAt));
        assertThat(sim.unfinished()).isZero();
    }

    @Test
    void shouldTakeRecordsFromANewPartition() {
        WorkerSimulation sim = new WorkerSimulation(1, 1, 1);
        sim.run(SECOND);

        sim.addPartition();
        sim.produce(1, 3);
        sim.run(100 * MS);

        assertThat(sim.started).extracting(Job::partition).containsExactly(1, 1, 1);
    }

    @Test
    void shouldFailWhenTheTopicStaysMissing() {
        WorkerSimulation sim = new WorkerSimulation(1, 1, 1);
        sim.topicExists = false;

        sim.run(1_900 * MS);
        assertThat(sim.core.failure()).isNull();
        sim.run(1_200 * MS);

        assertThat(sim.core.failure().message()).isEqualTo("no topic t");
    }

    @Test
    void shouldFinishEveryRecordAndAnswerEveryDecisionOnceUnderFaults() {
        for (long seed = 1; seed <= Long.getLong("varve.seeds", 40); seed++) {
            try {
                runWithFaults(seed);
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed + " failed", e);
            }
        }
    }

    private static void runWithFaults(long seed) {
        WorkerSimulation sim =
                new WorkerSimulation(seed, 1 + (int) (seed % 5), 1 + (int) (seed % 7), seed % 4 == 0 ? 0 : 10_000);
        Random random = sim.random;
        sim.queue.lockMs = 1_000;
        sim.durations = job -> random.nextInt(100) == 0 ? random.nextInt(3_000) * MS : random.nextInt((int) MS);
        sim.actions = job -> random.nextInt(10) == 0 ? AckAction.ACK_ACTION_RELEASE : AckAction.ACK_ACTION_ACCEPT;
        sim.queue.answers = range -> random.nextInt(10) == 0 ? TIMED_OUT : null;
        for (int step = 0; step < 30; step++) {
            int partition = random.nextInt(sim.leaders.size());
            int node = 1 + random.nextInt(3);
            switch (random.nextInt(10)) {
                case 0, 1 -> sim.elect(partition, random.nextInt(4), random.nextInt(300) * MS);
                case 2 -> sim.breakStreams(node);
                case 3 -> sim.silentNodes.add(node);
                case 4 -> sim.core.pause(random.nextBoolean());
                case 5 -> sim.addPartition();
                default -> sim.produce(partition, 1 + random.nextInt(40));
            }
            sim.run(random.nextInt(random.nextInt(10) == 0 ? 12_000 : 100) * MS);
        }
        sim.silentNodes.forEach(sim::breakStreams);
        sim.silentNodes.clear();
        sim.core.pause(false);
        for (int p = 0; p < sim.leaders.size(); p++) {
            if (sim.leaders.get(p).node() == 0) {
                sim.elect(p, 1, 0);
            }
        }
        sim.run(120 * SECOND);

        assertThat(sim.unfinished()).isZero();
        assertThat(sim.core.unconfirmed()).isZero();
        assertThat(sim.decisions).allMatch(sim.outcomes::containsKey);
        assertThat(sim.core.flush(sim.now)).isEqualTo(WorkerCore.NEVER);
        sim.core.close(sim.now);
        sim.run(SECOND);
        assertThat(sim.queue.sessions()).isEmpty();
    }
}
