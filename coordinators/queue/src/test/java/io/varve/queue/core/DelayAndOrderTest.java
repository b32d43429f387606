// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Delayed delivery, order per key, and the bounds of waiting records (Q9, Q14, Q15). */
class DelayAndOrderTest extends CoreFixture {
    private static final QueueSettings.Mode DELAYS = new QueueSettings.Mode(false, true, false, false);

    @Test
    void shouldDeliverEachRecordWhenItIsDueAlsoAfterALeaderChange() {
        mode = DELAYS;
        var worker = start();
        queue.appendDelayed(20_000, -5, 10_000);
        assertThat(worker.take(9)).containsExactly(1L);
        worker.ack(1, 1, Ack.Action.ACCEPT);

        var next = failOver();
        queue.advance(9_999);
        assertThat(next.take(9)).isEmpty();
        queue.advance(1);
        assertThat(next.take(9)).containsExactly(2L);
        queue.advance(10_000);
        assertThat(next.take(9)).containsExactly(0L);
    }

    @Test
    void shouldReadTheDueRecordsAheadBeforeItReturnsToLowerOffsets() {
        mode = DELAYS;
        var worker = start();
        for (long firstDelayMillis : List.of(11_000L, 10_000L, 10_000L, 10_000L)) {
            // A batch of this size takes a read of its own.
            queue.appendDelayed(LongStream.range(0, 200)
                    .map(i -> i == 0 ? firstDelayMillis : 60_000)
                    .toArray());
        }
        assertThat(worker.take(1)).isEmpty();
        queue.advance(10_000);
        assertThat(worker.take(1)).containsExactly(200L);

        queue.advance(1_000);

        assertThat(worker.take(3)).containsExactly(400L, 600L, 0L);
    }

    @Test
    void shouldStopReadingAtThePendingLimitAndForgetNothing() {
        mode = DELAYS;
        maxPending = 2;
        var worker = start();
        queue.appendDelayed(100, 200, 300, 0);
        assertThat(worker.take(9)).isEmpty();
        assertThat(queue.core.status().stall().cause()).isEqualTo(QueueStatus.Cause.PENDING_LIMIT);

        queue.advance(300);
        assertThat(worker.take(9)).containsExactly(0L, 1L);
        worker.ack(0, 1, Ack.Action.ACCEPT);

        assertThat(worker.take(9)).containsExactly(2L, 3L);
    }

    @Test
    void shouldStopReadingAtTheNodesBudget() {
        mode = DELAYS;
        start();
        queue.budget = new PendingBudget(1_500L * PendingBudget.RUN_BYTES, StateMemory.unbounded());
        queue.appendDelayed(LongStream.range(1_000, 3_000).toArray());

        failOver().take(1);

        assertThat(queue.core.status().endOffset()).isEqualTo(1_500);
        assertThat(queue.core.status().stall().cause()).isEqualTo(QueueStatus.Cause.NODE_LIMIT);
    }

    @Test
    void shouldCountTheRunsOfOtherLoopsTowardsTheNodesBudget() {
        mode = DELAYS;
        start();
        PendingBudget other = new PendingBudget(1_500L * PendingBudget.RUN_BYTES, StateMemory.unbounded());
        queue.budget = other.forAnotherLoop();
        other.add(300);
        other.refresh();
        queue.appendDelayed(LongStream.range(1_000, 3_000).toArray());

        failOver().take(1);

        assertThat(queue.core.status().endOffset()).isEqualTo(1_200);
        other.add(-300);
        other.refresh();
    }

    @Test
    void shouldStopReadingWhileOtherStateFillsTheNodesMemory() {
        mode = DELAYS;
        start();
        StateMemory pool = new StateMemory(32 * 1_500L * PendingBudget.RUN_BYTES);
        StateMemory.Account groups = pool.open(StateShare.GROUPS, "groups");
        groups.set(pool.limitBytes());
        queue.budget = new PendingBudget(1 << 30, pool);
        queue.appendDelayed(LongStream.range(1_000, 3_000).toArray());

        var worker = failOver();
        worker.take(1);
        assertThat(queue.core.status().endOffset()).isEqualTo(1_500);
        assertThat(queue.core.status().stall().cause()).isEqualTo(QueueStatus.Cause.NODE_LIMIT);
        assertThat(pool.usage(StateShare.QUEUES).refusals()).isEqualTo(1);

        groups.close();
        queue.budget.refresh();
        worker.take(1);
        assertThat(queue.core.status().endOffset()).isEqualTo(2_000);
    }

    @Test
    void shouldKeepAFewRunsForEachCoreWhenTheOverdraftIsUsedUp() {
        mode = DELAYS;
        start();
        StateMemory pool = new StateMemory(1 << 20);
        pool.open(StateShare.QUEUES, "other queues").set(2 << 20);
        queue.budget = new PendingBudget(1 << 30, pool);
        queue.appendDelayed(LongStream.range(1_000, 3_000).toArray());

        failOver().take(1);

        assertThat(queue.core.status().endOffset()).isEqualTo(PendingBudget.OVERDRAWN_RUNS);
    }

    @Test
    void shouldHoldBackOnlyTheKeyOfAnUnfinishedRecord() {
        mode = ORDERED;
        backoff = new QueueSettings.Backoff(1_000, 1_000);
        var worker = start();
        queue.appendKeys(7, 7, 8, 0, 0, 8);
        assertThat(worker.take(9)).containsExactly(0L, 2L, 3L, 4L);

        worker.ack(0, 0, Ack.Action.RELEASE);
        worker.ack(2, 2, Ack.Action.ACCEPT);
        assertThat(worker.take(9)).containsExactly(5L);

        queue.advance(1_000);
        assertThat(worker.take(9)).containsExactly(0L);
        worker.ack(0, 0, Ack.Action.ACCEPT);
        assertThat(worker.take(9)).containsExactly(1L);
    }

    @Test
    void shouldKeepTheOrderOfKeysAcrossALeaderChange() {
        mode = ORDERED;
        var worker = start();
        queue.appendKeys(7, 7, 8, 8);
        worker.take(1);
        queue.appendKeys(7, 9);

        var next = failOver();

        assertThat(next.take(9)).containsExactly(2L, 5L);
        worker.ack(0, 0, Ack.Action.ACCEPT);
        assertThat(next.take(9)).containsExactly(1L);
    }

    @Test
    void shouldHoldBackAKeyUntilItsDeadRecordIsCopied() {
        mode = ORDERED;
        deadLetterTopic = "dlq";
        var worker = start();
        queue.appendKeys(7, 7);
        worker.take(9);
        queue.refusesCopies = true;
        worker.ack(0, 0, Ack.Action.REJECT);
        queue.advance(100);
        assertThat(worker.take(9)).isEmpty();

        queue.refusesCopies = false;
        queue.advance(1_000);

        assertThat(worker.take(9)).containsExactly(1L);
    }

    @Test
    void shouldNameTheKeyThatFillsThePendingLimit() {
        mode = ORDERED;
        maxPending = 5;
        var worker = start();
        queue.appendKeys(8, 7, 8, 7, 7, 9);

        assertThat(worker.take(9)).containsExactly(0L, 1L);
        assertThat(queue.core.status().stall()).isEqualTo(new QueueStatus.Stall(QueueStatus.Cause.PENDING_LIMIT, 1));
    }
}
