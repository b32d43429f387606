// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.varve.coordinator.core.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Records that become due in an order unrelated to their offsets: the bitmaps of Q1, and the waves of Q10. */
class ManyDelayedRecordsTest extends CoreFixture {

    @BeforeEach
    void allowDelays() {
        mode = new QueueSettings.Mode(false, true, false, false);
    }

    /** Fills one page with records of which one is due every 100 ms, and accepts the first two. */
    private CoreHarness.TestWorker startAndAcceptTwo() {
        var worker = start();
        queue.appendDelayed(LongStream.rangeClosed(1, 1_000).map(n -> 100 * n).toArray());
        worker.take(1);
        queue.advance(200);
        queue.writtenPageBytes = 0;
        assertThat(worker.take(9)).containsExactly(0L, 1L);
        worker.ack(0, 0, Ack.Action.ACCEPT);
        worker.ack(1, 1, Ack.Action.ACCEPT);
        return worker;
    }

    @Test
    void shouldStoreABitmapInsteadOfThePageWhenARecordIsDone() {
        startAndAcceptTwo();

        assertThat(queue.writtenPageBytes).isLessThan(20);
        assertThat(queue.pages).containsOnlyKeys(-1L, 0L);
        var next = failOver();
        queue.advance(200);
        assertThat(next.take(9)).containsExactly(2L, 3L);
    }

    @Test
    void shouldKeepARedrivenRecordThatABitmapHadMarkedAsDone() {
        startAndAcceptTwo();

        queue.core.redrive(List.of(1L), Reply.of(expired -> {}, error -> fail(error.getMessage())));
        queue.advance(50);

        assertThat(failOver().take(9)).containsExactly(1L);
    }

    @Test
    void shouldRepeatTheWholePageIfItsWriteHasFailed() {
        var worker = start();
        queue.refusesWrites = true;
        queue.appendDelayed(LongStream.rangeClosed(1, 100).map(n -> 100 * n).toArray());
        worker.take(1);
        queue.advance(150);
        assertThat(worker.take(9)).containsExactly(0L);
        worker.ack(0, 0, Ack.Action.ACCEPT);

        queue.refusesWrites = false;
        queue.advance(200);

        assertThat(failOver().take(9)).containsExactly(1L, 2L);
    }

    @Test
    void shouldLeaveNothingStoredWhenAllRecordsAreDone() {
        var worker = startAndAcceptTwo();
        queue.advance(100_000);

        for (long offset : worker.take(1_000)) {
            worker.ack(offset, offset, Ack.Action.ACCEPT);
        }

        assertThat(queue.pages).isEmpty();
    }

    @Test
    void shouldSplitAStoredRunAroundTheRecordsThatAreDone() {
        var worker = start();
        queue.appendDelayed(
                LongStream.range(0, 100).map(n -> n < 5 ? 100 : 100_000 + n).toArray());
        worker.take(1);
        queue.advance(100);
        worker.take(9);

        worker.ack(1, 1, Ack.Action.ACCEPT);
        worker.ack(3, 3, Ack.Action.ACCEPT);

        assertThat(queue.pages).containsKey(-1L);
        assertThat(failOver().take(9)).containsExactly(0L, 2L, 4L);
    }

    /** Appends 200 batches of 200 records. The first record of every fourth batch is due after 10 s. */
    private List<Long> appendScattered(CoreHarness.TestWorker worker) {
        List<Long> due = new ArrayList<>();
        for (int batch = 0; batch < 200; batch++) {
            long[] delays = LongStream.generate(() -> 1_000_000).limit(200).toArray();
            if (batch % 4 == 0) {
                delays[0] = 10_000;
                due.add(200L * batch);
            }
            queue.appendDelayed(delays);
        }
        worker.take(1);
        queue.advance(10_000);
        return due;
    }

    @Test
    void shouldReadScatteredRecordsConcurrentlyAndEachBatchOnce() {
        var worker = start();
        List<Long> due = appendScattered(worker);

        assertThat(worker.take(1_000)).containsExactlyInAnyOrderElementsOf(due);

        assertThat(queue.reads).isLessThanOrEqualTo(due.size());
        assertThat(queue.mostReadsInFlight).isGreaterThan(8);
    }

    @Test
    void shouldReadALowRecordWhileHigherOnesKeepBecomingDue() {
        maxLocks = 100_000;
        var worker = start();
        queue.appendDelayed(10_500);
        for (int batch = 0; batch < 500; batch++) {
            long millis = 10_000 + 2L * batch;
            queue.appendDelayed(LongStream.generate(() -> millis).limit(200).toArray());
        }
        worker.take(1);
        queue.advance(9_000);

        List<Long> delivered = worker.takeFor(1_600);

        assertThat(delivered).contains(0L).hasSizeGreaterThan(10_000);
    }

    @Test
    void shouldDeliverTheOtherRecordsOfAWaveInWhichOneReadFails() {
        var worker = start();
        List<Long> due = appendScattered(worker);
        queue.damagedOffset = due.remove(40);

        assertThat(worker.takeFor(500)).containsExactlyInAnyOrderElementsOf(due);

        queue.damagedOffset = -1;
        queue.advance(100);
        assertThat(worker.take(1_000)).containsExactly(200L * 4 * 40);
    }
}
