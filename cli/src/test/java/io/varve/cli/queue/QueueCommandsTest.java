// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.cli.CommandFailure;
import io.varve.cli.Console;
import io.varve.cli.Consoles;
import io.varve.cli.ExitStatus;
import io.varve.proto.v1.CreateQueueRequest;
import io.varve.proto.v1.QueueDescription;
import io.varve.proto.v1.QueueListing;
import io.varve.proto.v1.QueuePartitionDescription;
import io.varve.proto.v1.QueueStall;
import io.varve.proto.v1.RedrivePosition;
import io.varve.proto.v1.RedriveRequest;
import io.varve.proto.v1.RedriveResponse;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class QueueCommandsTest {
    private final Console console = Consoles.silent();

    @Test
    void shouldTranslateTheOptionsOfCreateIntoConfigs() {
        String line = "mailers mails mails --from end --lock 2m --max-deliveries 9 --backoff 5s --max-backoff 1h"
                + " --order KEY --dead-letter-topic failed -c queue.max.pending=7";

        CreateQueueRequest request =
                CommandLine.populateCommand(new QueueCreate(), line.split(" ")).request();

        assertThat(request.getTopicsList()).containsExactly("mails");
        assertThat(request.getConfigsMap())
                .isEqualTo(Map.of(
                        "share.auto.offset.reset", "latest",
                        "share.record.lock.duration.ms", "120000",
                        "share.delivery.count.limit", "9",
                        "queue.backoff.ms", "5000",
                        "queue.backoff.max.ms", "3600000",
                        "queue.order", "key",
                        "errors.deadletterqueue.topic.name", "failed",
                        "queue.max.pending", "7"));
    }

    @Test
    void shouldDescribeTheBacklogTheLocksAndTheStall() {
        QueueDescription.Builder queue = QueueDescription.newBuilder().setQueue("mailers");
        QueuePartitionDescription.Builder busy = queue.addPartitionsBuilder()
                .setTopic("mails")
                .setLag(1_500)
                .setWorkers(4)
                .setOldestAgeMs(90_000)
                .setStall(QueueStall.QUEUE_STALL_PENDING_LIMIT)
                .setStallKeyOffset(17);
        busy.getRecordsBuilder().setAcquired(3).setDelayed(20).setBlocked(400).setDead(1);
        busy.getTotalsBuilder().setDiscarded(2);
        busy.addOldestLocksBuilder()
                .setFirstOffset(17)
                .setLastOffset(19)
                .setDeliveryCount(2)
                .setRemainingMs(12_000);
        queue.addPartitionsBuilder().setTopic("mails").setPartition(1).setOldestAgeMs(-1);

        assertThat(QueueReport.describe(queue.build())).isEqualTo("""
                QUEUE mailers   BACKLOG 1,500   WORKERS 4   DEAD-LETTER-TOPIC -

                PARTITION  BACKLOG  READY  LOCKED  DELAYED  BLOCKED  DEAD  OLDEST  WORKERS
                mails:0       1500   1076       3       20      400     1   1m30s        4
                mails:1          0      0       0        0        0     0       -        0

                LOCKED-IN  OFFSETS  DELIVERY  EXPIRES-IN
                mails:0    17-19           2         12s

                mails:0 is stalled: its unfinished records have reached queue.max.pending, and most wait for the key of offset 17.
                Dead records discarded: 2
                """);

        busy.setLag(-1);
        assertThat(QueueReport.describe(queue.build())).contains("BACKLOG unknown");
    }

    @Test
    void shouldNotLetTheNameOfAQueueControlTheTerminal() {
        String name = "q\u001b[2J";
        QueueDescription.Builder failing = QueueDescription.newBuilder().setQueue(name);
        failing.addPartitionsBuilder().getErrorBuilder().setMessage("queue " + name + " cannot store its state");

        assertThat(List.of(
                        QueueReport.list(
                                List.of(QueueListing.newBuilder().setQueue(name).build())),
                        QueueReport.describe(failing.build())))
                .allSatisfy(text -> assertThat(text).contains("$'q\\u001b[2J'").doesNotContain("\u001b"));
    }

    @Test
    void shouldRedriveUntilNothingRemainsAndAddUpTheCounts() {
        RedriveRequest request = RedriveRequest.newBuilder().setDryRun(true).build();

        RedriveResponse total = QueueRedrive.all(console, request, QueueCommandsTest::tenOfThirty);

        assertThat(QueueRedrive.report(total, request)).isEqualTo("""
                would redrive 21 dead letters from dlq.mailers
                would skip 6 dead letters without an original record; add --to TOPIC to produce the copies
                would skip 3 dead letters of other queues
                """);
    }

    @Test
    void shouldFailARedriveThatSkippedItsOwnDeadLetters() {
        var execute = RedriveRequest.getDefaultInstance();
        var others = RedriveResponse.newBuilder().setSkipped(1).build();

        assertThat(QueueRedrive.status(others, execute)).isEqualTo(ExitStatus.OK);
        assertThat(QueueRedrive.status(others.toBuilder().setGone(1).build(), execute))
                .isEqualTo(ExitStatus.PARTIAL);
        assertThat(QueueRedrive.status(others.toBuilder().setUnreadable(1).build(), execute))
                .isEqualTo(ExitStatus.PARTIAL);
    }

    @Test
    void shouldSayHowFarAFailedRedriveGot() {
        CommandFailure failure = new CommandFailure(ExitStatus.UNAVAILABLE, "REQUEST_TIMED_OUT", "no answer", "");

        assertThatThrownBy(() -> QueueRedrive.all(console, RedriveRequest.getDefaultInstance(), step -> {
                    if (step.getPositionsCount() > 0) {
                        throw new CompletionException(failure);
                    }
                    return tenOfThirty(step);
                }))
                .hasMessage("the redrive stopped after 7 dead letters, and can be repeated: no answer");
    }

    @Test
    void shouldReadSinceAsADurationOrADate() {
        Instant before = Instant.now();

        assertThat(List.of("1h", "-1h", "@-60m"))
                .allSatisfy(text -> assertThat(new SinceOption().convert(text).plusSeconds(3_600))
                        .isBetween(before, Instant.now()));
        assertThat(new SinceOption().convert("2026-01-31")).isEqualTo("2026-01-31T00:00:00Z");
    }

    private static RedriveResponse tenOfThirty(RedriveRequest request) {
        long next = 10
                + (request.getPositionsCount() == 0
                        ? 0
                        : request.getPositions(0).getOffset());
        return RedriveResponse.newBuilder()
                .setDeadLetterTopic("dlq.mailers")
                .setRedriven(7)
                .setGone(2)
                .setSkipped(1)
                .setRemaining(30 - next)
                .addNext(RedrivePosition.newBuilder().setOffset(next).setEndOffset(30))
                .build();
    }
}
