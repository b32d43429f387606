// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.coordinator.core.Reply;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Dead letters and redrive (Q11 to Q13). */
class DeadLettersTest extends CoreFixture {
    private CoreHarness.TestWorker startWithRecords(int count) {
        deadLetterTopic = "dlq";
        var worker = start();
        queue.append(count);
        worker.take(count);
        return worker;
    }

    @Test
    void shouldCopyARecordThatReachesTheDeliveryLimit() {
        deliveryLimit = 2;
        var worker = startWithRecords(1);
        worker.ack(0, 0, Ack.Action.RELEASE);
        worker.take(1);

        queue.advance(CoreHarness.LOCK_MILLIS + 100);

        assertThat(queue.deadLetters)
                .containsExactly(new DeadRecord(0, 2, "delivery 2 of 2 failed: the lock expired after 30000 ms"));
        assertThat(queue.pages).isEmpty();
        assertThat(queue.head.hasDeadLetters()).isFalse();
    }

    @Test
    void shouldDiscardAndCountWithoutADeadLetterTopic() {
        var worker = start();
        queue.append(1);
        queue.append(2, BatchContents.Whole.UNREADABLE);
        worker.take(3);

        worker.ack(0, 0, Ack.Action.REJECT);

        assertThat(queue.head.getDiscarded()).isEqualTo(3);
        assertThat(queue.pages).isEmpty();
    }

    @Test
    void shouldCopyOnceWhenEveryLeaderDiesAfterAnAppend() {
        var worker = startWithRecords(1_200);
        int[] appends = {0};
        queue.afterCopy = () -> {
            if (appends[0]++ % 2 == 0) {
                failOver();
            }
        };

        worker.ack(0, 1_199, Ack.Action.REJECT);
        queue.advance(1_000);

        assertThat(appends[0]).isEqualTo(6);
        assertThat(queue.deadLetters)
                .extracting(DeadRecord::offset)
                .hasSize(1_200)
                .doesNotHaveDuplicates();
        assertThat(queue.pages).isEmpty();
    }

    @Test
    void shouldKeepDeadRecordsWhileTheTopicRefusesThemEvenIfRetentionDeletesThem() {
        var worker = startWithRecords(1);
        queue.refusesCopies = true;
        queue.send(null, new Ack(0, 0, Ack.Action.REJECT, worker.last().receipt(), 0, "é".repeat(500)));
        queue.logStartOffset = 1;
        queue.advance(60_000);
        assertThat(queue.core.status().records().dead()).isEqualTo(1);
        assertThat(queue.core.status().error()).isEqualTo(CoreHarness.UNAVAILABLE);

        queue.refusesCopies = false;
        queue.advance(1_100);

        assertThat(queue.deadLetters).containsExactly(new DeadRecord(0, 1, "é".repeat(100)));
    }

    @Test
    void shouldRedriveACopiedRecordWithoutFailuresAndNameThoseThatAreGone() {
        var worker = startWithRecords(2);
        worker.ack(0, 1, Ack.Action.RELEASE);
        worker.take(2);
        List<Object> replies = new ArrayList<>();
        worker.ack(0, 1, Ack.Action.REJECT);
        queue.core.redrive(List.of(1L), Reply.of(replies::add, error -> replies.add(error.getRetriable())));
        queue.advance(100);
        queue.logStartOffset = 1;

        queue.core.redrive(List.of(0L, 1L), Reply.of(replies::add, replies::add));
        queue.run();

        assertThat(replies).containsExactly(true, List.of(0L));
        var next = failOver();
        assertThat(next.take(2)).containsExactly(1L);
        assertThat(next.last().ranges()).containsExactly(new Grant.Range(1, 1, 1));
    }

    @Test
    void shouldRefuseARedriveAtThePendingLimit() {
        maxPending = 1;
        var worker = startWithRecords(2);
        worker.ack(0, 1, Ack.Action.REJECT);
        queue.advance(100);
        List<Object> replies = new ArrayList<>();

        for (long offset = 0; offset < 2; offset++) {
            queue.core.redrive(List.of(offset), Reply.of(replies::add, error -> replies.add(error.getMessage())));
            queue.run();
        }

        assertThat(replies)
                .containsExactly(
                        List.of(),
                        "queue q, jobs-0 has 1 runs of unfinished records, and queue.max.pending is 1, so let workers"
                                + " finish some before you repeat the redrive");
    }
}
