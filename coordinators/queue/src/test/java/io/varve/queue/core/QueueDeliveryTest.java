// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.ErrorReason;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Locks, failures and the window (Q6 to Q9). */
class QueueDeliveryTest extends CoreFixture {
    @Test
    void shouldGiveEachRecordToOneWorkerWithoutAWrite() {
        var first = start();
        var second = queue.worker();
        queue.append(5);

        assertThat(first.take(2)).containsExactly(0L, 1L);
        assertThat(second.take(9)).containsExactly(2L, 3L, 4L);
        queue.advance(1_000);
        assertThat(queue.writes).isEmpty();
    }

    @Test
    void shouldDeliverARetryBeforeNewRecords() {
        var worker = start();
        queue.append(2);
        queue.append(2);
        worker.take(1);

        worker.ack(0, 0, Ack.Action.RELEASE);

        assertThat(worker.take(2)).containsExactly(0L, 1L);
        assertThat(worker.last().ranges()).containsExactly(new Grant.Range(0, 0, 2), new Grant.Range(1, 1, 1));
    }

    @Test
    void shouldCountExpiredLocksAndLostConnectionsButNotReturns() {
        var worker = start();
        queue.append(1);
        worker.take(1);
        worker.ack(0, 0, Ack.Action.RETURN);
        worker.take(1);
        queue.core.leave(worker, QueueCore.Departure.RETURNED);
        worker = queue.worker();
        worker.take(1);
        assertThat(worker.last().ranges()).containsExactly(new Grant.Range(0, 0, 1));

        queue.advance(CoreHarness.LOCK_MILLIS);
        worker.take(1);
        queue.core.leave(worker, QueueCore.Departure.LOST);
        worker = queue.worker();
        worker.take(1);

        assertThat(worker.last().ranges()).containsExactly(new Grant.Range(0, 0, 3));
    }

    @Test
    void shouldKeepARenewedLock() {
        var worker = start();
        var other = queue.worker();
        queue.append(2);
        worker.take(2);
        queue.advance(CoreHarness.LOCK_MILLIS - 1);

        assertThat(worker.ack(1, 1, Ack.Action.RENEW).errors).isEmpty();
        queue.advance(CoreHarness.LOCK_MILLIS - 1);

        assertThat(other.take(2)).containsExactly(0L);
    }

    @Test
    void shouldDoubleTheBackoffUpToItsMaximum() {
        backoff = new QueueSettings.Backoff(1_000, 3_000);
        var worker = start();
        queue.append(1);
        worker.take(1);

        for (long millis : List.of(1_000L, 2_000L, 3_000L, 3_000L)) {
            worker.ack(0, 0, Ack.Action.RELEASE);
            queue.advance(millis - 1);
            assertThat(worker.take(1)).isEmpty();
            queue.advance(Math.min(millis / 4, 3_000 - millis) + 1);
            assertThat(worker.take(1)).containsExactly(0L);
        }
    }

    @Test
    void shouldStoreAFailureBeforeTheNextDelivery() {
        var worker = start();
        queue.append(1);
        worker.take(1);
        queue.refusesWrites = true;
        worker.ack(0, 0, Ack.Action.RELEASE);

        assertThat(worker.take(1)).isEmpty();
        queue.refusesWrites = false;
        queue.advance(100);
        assertThat(worker.take(0)).containsExactly(0L);
    }

    @Test
    void shouldSendARecordAloneAfterTwoFailures() {
        var worker = start();
        queue.append(2);
        for (int i = 0; i < 2; i++) {
            worker.take(2);
            worker.ack(0, 1, Ack.Action.RELEASE);
        }
        queue.append(1);

        assertThat(worker.take(3)).containsExactly(0L, 1L, 2L);
        assertThat(worker.grants).extracting(Grant::recordCount).containsExactly(2, 2, 1, 1, 1);
    }

    @ParameterizedTest
    @CsvSource({"5, 2, 32", "0, 2, 32", "4, 2, 1", "5, 3, 1"})
    void shouldGroupSuspectsForAShareConsumerUnlessOnlyTwoDeliveriesAreLeft(int limit, int failures, int grouped) {
        deliveryLimit = limit;
        var worker = start();
        worker.finishesBatch = true;
        queue.append(20);
        queue.append(20);
        for (int i = 0; i < failures; i++) {
            worker.take(40);
            queue.send(worker, Ack.of(0, 39, Ack.Action.RELEASE, null));
        }
        queue.append(1);
        int earlier = worker.grants.size();

        assertThat(worker.take(41)).hasSize(41);
        assertThat(worker.grants.get(earlier).recordCount()).isEqualTo(grouped);
        assertThat(worker.last().recordCount()).isEqualTo(1);
    }

    @Test
    void shouldNotGroupAbandonedSuspectsWithReleasedOnes() {
        var worker = start();
        worker.finishesBatch = true;
        queue.append(4);
        for (int i = 0; i < 2; i++) {
            worker.take(4);
            queue.send(worker, Ack.of(0, 1, Ack.Action.RELEASE, null));
            queue.advance(CoreHarness.LOCK_MILLIS);
        }

        worker.take(4);

        assertThat(worker.grants).extracting(Grant::recordCount).containsExactly(4, 4, 2, 2);
    }

    @Test
    void shouldDeliverNewRecordsInsteadOfRereadingSuspectsThatTheWorkerMayNotTake() {
        var worker = startWithMoreSuspectsThanTheCacheHolds();
        assertThat(worker.takeFor(1_000)).containsExactly(0L);

        queue.append(1);
        assertThat(worker.takeFor(1_000)).containsExactly(80_000L);

        worker.ack(0, 0, Ack.Action.ACCEPT);
        assertThat(worker.take(2)).containsExactly(1L);
    }

    @Test
    void shouldNotRereadSuspectsForAFetchThatAlreadyHasRecords() {
        var worker = startWithMoreSuspectsThanTheCacheHolds();
        worker.isAlone = false;

        assertThat(worker.takeFor(1_000)).isEmpty();

        worker.isAlone = true;
        assertThat(worker.take(1)).containsExactly(0L);
    }

    private CoreHarness.TestWorker startWithMoreSuspectsThanTheCacheHolds() {
        maxLocks = 100_000;
        var worker = start();
        for (int batch = 0; batch < 8; batch++) {
            queue.append(10_000);
        }
        for (int failure = 0; failure < 2; failure++) {
            assertThat(worker.take(80_000)).hasSize(80_000);
            queue.advance(CoreHarness.LOCK_MILLIS);
        }
        queue.readsMax = queue.reads + 8;
        return worker;
    }

    @Test
    void shouldNotLetOneSlowRecordStopTheWindow() {
        maxLocks = 3;
        var worker = start();
        queue.append(100);
        assertThat(worker.take(9)).containsExactly(0L, 1L, 2L);
        assertThat(queue.core.status().stall().cause()).isEqualTo(QueueStatus.Cause.LOCK_LIMIT);

        for (long offset = 1; offset < 97; offset += 2) {
            worker.ack(offset, offset + 1, Ack.Action.ACCEPT);
            assertThat(worker.take(9)).containsExactly(offset + 2, offset + 3);
        }
    }

    @Test
    void shouldStoreAnAcknowledgementAtOnceWhileTheWindowIsFull() {
        maxLocks = 2;
        var worker = start();
        queue.append(4);
        queue.areAcksUrgent = false;
        worker.take(2);

        worker.ack(0, 0, Ack.Action.ACCEPT);

        assertThat(worker.take(2)).containsExactly(2L);
    }

    @Test
    void shouldCountUnstoredAcknowledgementsInTheWindow() {
        maxLocks = 2;
        var worker = start();
        queue.append(4);
        worker.take(2);
        queue.refusesWrites = true;

        worker.ack(0, 1, Ack.Action.ACCEPT);

        assertThat(worker.take(2)).isEmpty();
    }

    @Test
    void shouldTakeALateAcceptOnlyWhileNoOtherWorkerHoldsTheRecord() {
        var slow = start();
        queue.append(2);
        slow.take(2);
        queue.advance(CoreHarness.LOCK_MILLIS);
        queue.worker().take(1);

        assertThat(slow.ack(0, 0, Ack.Action.ACCEPT).errors.get(0).getMessage())
                .isEqualTo("queue q, jobs-0: the acknowledgement of offset 0 came too late, because the lock has ended,"
                        + " and delivery 2 is in progress");
        assertThat(reason(slow.ack(1, 1, Ack.Action.RENEW))).isEqualTo(ErrorReason.ERROR_REASON_INVALID_RECORD_STATE);
        assertThat(slow.ack(1, 1, Ack.Action.ACCEPT).errors).isEmpty();
        assertThat(slow.take(2)).isEmpty();
    }

    @Test
    void shouldApplyAllAcknowledgementsOfAShareConsumerOrNone() {
        var worker = start();
        queue.append(3);
        worker.take(2);
        queue.worker().take(1);

        var answer = queue.send(worker, Ack.of(0, 1, Ack.Action.ACCEPT, null), Ack.of(2, 2, Ack.Action.ACCEPT, null));

        assertThat(answer.errors).containsOnlyKeys(0, 1);
        assertThat(queue.core.status().records().acquired()).isEqualTo(3);
        assertThat(queue.send(worker, Ack.of(0, 1, Ack.Action.ACCEPT, null)).errors)
                .isEmpty();
    }

    @Test
    void shouldCloseTenSecondsAfterTheLastWorkerAndLock() {
        var worker = start();
        queue.append(1);
        worker.take(1);
        queue.core.leave(worker, QueueCore.Departure.KEEP_LOCKS);

        queue.advance(CoreHarness.LOCK_MILLIS + 9_000);
        assertThat(queue.core.isClosed()).isFalse();
        queue.advance(3_000);
        assertThat(queue.core.whyClosed().getMessage()).endsWith("closed while idle");
    }

    @Test
    void shouldGiveAStreamOnlyOneRecordThatMayHaveCrashedAWorker() {
        var worker = start();
        queue.append(5);
        for (int i = 0; i < 2; i++) {
            worker.take(5);
            queue.core.leave(worker, QueueCore.Departure.LOST);
            worker = queue.worker();
        }
        assertThat(worker.take(9)).containsExactly(0L);

        queue.append(1);
        assertThat(worker.take(9)).containsExactly(5L);
        worker.ack(0, 0, Ack.Action.ACCEPT);
        assertThat(worker.take(9)).containsExactly(1L);
    }

    @Test
    void shouldReportARetryThatCannotBeReadAndDeliverTheOthers() {
        var worker = start();
        queue.append(1);
        queue.append(2);
        worker.take(3);
        worker.ack(1, 1, Ack.Action.ACCEPT);
        queue.damagedOffset = 0;

        var next = failOver();
        next.take(9);
        assertThat(queue.core.status().error()).isNotNull();
        queue.append(1);
        queue.advance(100);

        assertThat(next.take(9)).containsExactlyInAnyOrder(2L, 3L);
    }

    @Test
    void shouldBoundTheStateOfABatchThatClaimsBillionsOfRecords() {
        var worker = start();
        queue.append(Integer.MAX_VALUE);

        worker.take(1);

        assertThat(queue.core.status().endOffset()).isEqualTo(1 << 22);
    }
}
