// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.coordinator.v1.QueueHead;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** What is stored, and what the next leader makes of it (Q3 to Q5, Q8, Q16 to Q19). */
class QueueStorageTest extends CoreFixture {
    @Test
    void shouldConfirmOnlyWhatIsStoredAndRepeatAFailedWrite() {
        var worker = start();
        queue.append(3);
        worker.take(3);
        queue.refusesWrites = true;
        var answer = worker.ack(1, 1, Ack.Action.ACCEPT);
        queue.advance(1_000);
        assertThat(answer.errors).isNull();

        queue.refusesWrites = false;
        queue.advance(100);

        assertThat(answer.errors).isEmpty();
        assertThat(queue.writes).extracting(QueueHead::getSequence).isSorted().doesNotHaveDuplicates();
        var next = failOver();
        assertThat(next.take(9)).containsExactly(0L, 2L);
        assertThat(next.last().ranges()).extracting(Grant.Range::deliveryCount).containsOnly(1);
    }

    @Test
    void shouldReportAnUnknownOutcomeAfterFiveSecondsAndConfirmTheRepetition() {
        var worker = start();
        queue.append(1);
        worker.take(1);
        queue.refusesWrites = true;
        var answer = worker.ack(0, 0, Ack.Action.ACCEPT);
        queue.advance(5_000);
        assertThat(answer.errors.get(0).getOutcome()).isEqualTo(io.varve.proto.v1.Outcome.OUTCOME_INDETERMINATE);

        var repeated = worker.ack(0, 0, Ack.Action.ACCEPT);
        assertThat(repeated.errors).isNull();
        queue.refusesWrites = false;
        queue.advance(100);
        assertThat(repeated.errors).isEmpty();
    }

    @Test
    void shouldCloseWhenAnotherCoreHasOpenedTheState() {
        var worker = start();
        queue.append(1);
        worker.take(1);
        queue.head = queue.head.toBuilder().setStateEpoch(9).build();

        assertThat(reason(worker.ack(0, 0, Ack.Action.ACCEPT))).isEqualTo(ErrorReason.ERROR_REASON_FENCED_STATE_EPOCH);
        assertThat(queue.core.whyClosed().getReason()).isEqualTo(ErrorReason.ERROR_REASON_FENCED_STATE_EPOCH);
    }

    @Test
    void shouldNotStoreAnEndOffsetBeyondAPageThatIsNotStoredYet() {
        mode = new QueueSettings.Mode(false, true, false, false);
        var worker = start();
        for (int i = 0; i < 50; i++) {
            queue.appendDelayed(LongStream.range(1_000, 2_000).toArray());
        }
        worker.take(1);
        queue.afterWrite = () -> queue.refusesWrites = true;
        queue.advance(10);
        assertThat(queue.head.getEndOffset()).isBetween(1L, 49_999L);

        queue.refusesWrites = false;
        queue.afterWrite = () -> {};
        failOver().take(1);

        assertThat(queue.core.status().records().delayed()).isEqualTo(50_000);
    }

    @Test
    void shouldKeepStoredLocksForOneLockDurationAfterALeaderChange() {
        mode = new QueueSettings.Mode(false, false, false, true);
        var worker = start();
        queue.append(2);
        worker.take(2);

        var next = failOver();
        assertThat(next.take(2)).isEmpty();
        assertThat(worker.ack(0, 0, Ack.Action.ACCEPT).errors).isEmpty();
        queue.advance(CoreHarness.LOCK_MILLIS);

        assertThat(next.take(2)).containsExactly(1L);
        assertThat(next.last().ranges()).containsExactly(new Grant.Range(1, 1, 1));
    }

    @Test
    void shouldExpireWhatRetentionHasDeleted() {
        maxPending = 1;
        var worker = start();
        queue.append(2);
        queue.append(2);
        queue.append(2);
        worker.take(1);

        queue.logStartOffset = 4;
        queue.advance(1_000);

        assertThat(worker.ack(0, 0, Ack.Action.ACCEPT).errors).isEmpty();
        assertThat(worker.take(9)).containsExactly(4L, 5L);
        assertThat(queue.head.getExpired()).isEqualTo(4);
    }

    @Test
    void shouldNotDeliverWhatWasReadAheadOnceATrimHasReturned() { // Q16
        var worker = start();
        queue.append(5);
        worker.take(1);

        queue.logStartOffset = 4;

        assertThat(worker.take(9)).containsExactly(4L);
    }

    @Test
    void shouldDeliverOnlyRecordsThatTheLogHas() {
        var worker = start();
        queue.append(1, BatchContents.Whole.NONE);
        var batch = queue.append(4, new BatchContents.Scanned(new int[] {0, 2}, new long[2], new long[2]));
        assertThat(worker.take(9)).containsExactly(1L, 3L);

        batch.contents = new BatchContents.Scanned(new int[] {2}, new long[1], new long[1]);
        queue.core.leave(worker, QueueCore.Departure.LOST);

        assertThat(queue.worker().take(9)).containsExactly(3L);
        assertThat(queue.core.status().firstUnfinishedOffset()).isEqualTo(3);
    }

    @Test
    void shouldKeepItsStateAcrossTheFillersOfAMirror() { // X9
        long gap = 3L * (Integer.MAX_VALUE - 1);
        var worker = start();
        queue.append(2);
        for (int i = 0; i < 3; i++) {
            queue.append(Integer.MAX_VALUE - 1, BatchContents.Whole.NONE);
        }
        queue.append(2);
        assertThat(worker.take(9)).containsExactly(0L, 1L, gap + 2, gap + 3);

        assertThat(worker.ack(1, 1, Ack.Action.ACCEPT).errors).isEmpty();
        assertThat(worker.ack(gap + 2, gap + 2, Ack.Action.ACCEPT).errors).isEmpty();

        assertThat(failOver().take(9)).containsExactlyInAnyOrder(0L, gap + 3);
    }

    @Test
    void shouldDeliverNewRecordsAtTruncatedOffsetsAndRefuseOldReceipts() {
        var worker = start();
        queue.append(2);
        queue.append(2);
        worker.take(4);
        worker.ack(1, 2, Ack.Action.ACCEPT);

        queue.truncatedTo = 2;
        var next = failOver();

        assertThat(reason(worker.ack(0, 0, Ack.Action.ACCEPT)))
                .isEqualTo(ErrorReason.ERROR_REASON_INVALID_RECORD_STATE);
        assertThat(next.take(9)).containsExactlyInAnyOrder(0L, 2L, 3L);
    }

    @Test
    void shouldRefuseAnEarlierLeadersReceiptAboveTheStoredEndOffset() {
        var worker = start();
        queue.append(2);
        worker.take(2);

        failOver().take(1);

        assertThat(reason(worker.ack(1, 1, Ack.Action.ACCEPT)))
                .isEqualTo(ErrorReason.ERROR_REASON_INVALID_RECORD_STATE);
    }

    @Test
    void shouldConfirmAHighPageWhileLowerOnesKeepChanging() {
        var worker = start();
        int pages = 300;
        queue.append(pages * Pages.OFFSETS);
        queue.core.configure(new QueueSettings(1_000, 0, 1 << 20, maxPending, backoff, null, mode));
        worker.take(pages * Pages.OFFSETS);
        Receipt receipt = worker.last().receipt();
        int[] writes = {0};
        boolean[] isConfirmed = {false};
        queue.afterWrite = () -> {
            for (long page = 0; page < pages - 1 && !isConfirmed[0] && writes[0] < 10; page++) {
                long offset = page * Pages.OFFSETS + writes[0];
                Ack accept = Ack.of(offset, offset, Ack.Action.ACCEPT, receipt);
                queue.core.acknowledge(new AckRequest(List.of(accept), null, true, errors -> {}));
            }
            writes[0] += isConfirmed[0] ? 0 : 1;
        };
        long last = pages * Pages.OFFSETS - 1L;

        Ack accept = Ack.of(last, last, Ack.Action.ACCEPT, receipt);
        queue.core.acknowledge(new AckRequest(List.of(accept), null, true, errors -> isConfirmed[0] = true));
        queue.run();

        assertThat(isConfirmed[0]).isTrue();
        assertThat(writes[0]).isEqualTo(2);
    }
}
