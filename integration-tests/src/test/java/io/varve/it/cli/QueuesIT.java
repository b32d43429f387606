// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The commands of the guide to queues, on a real node. */
@Tag("release")
class QueuesIT {
    @RegisterExtension
    static final LocalCluster CLUSTER = new LocalCluster();

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final Varve varve = CLUSTER.varve();
    private final Varve inProcess = varve.inProcess();

    @Test
    void shouldDeadLetterWhatACommandRejectsAndRedriveIt() throws IOException {
        prepare("topic create mails");
        assertThat(text("queue create mailers mails")).contains("created dead-letter topic dlq.mailers");
        prepare("produce mails ann@example.org");
        prepare("produce mails nobody");

        Varve.Ended worker = varve.run("consume", "mails", "--queue", "mailers", "--exec", "grep @ || exit 65");

        assertThat(worker.text()).isEqualTo("ann@example.org\n");
        assertThat(worker.err()).contains("1 accepted, 1 rejected");
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(text("queue dead mailers")).contains("exited with code 65", "nobody"));
        assertThat(text("queue redrive mailers")).startsWith("would redrive 1 dead letter");
        assertThat(text("queue redrive mailers --execute")).startsWith("redrove 1 dead letter");
        assertThat(text("queue dead mailers")).contains("no dead letters to redrive");
        assertThat(text("consume mails --queue mailers")).isEqualTo("nobody\n");
    }

    @Test
    void shouldKeepTheDeadLettersOfAQueueThatAWorkerCreatedUntilTheirRemovalIsConfirmed() throws IOException {
        prepare("topic create bills");
        prepare("produce bills first");
        text("consume bills --queue billers");
        assertThat(text("queue dead billers")).contains("no dead letters");
        prepare("produce bills second");
        varve.run("consume", "bills", "--queue", "billers", "--exec", "exit 65");
        await().atMost(TIMEOUT).until(() -> text("queue dead billers").contains("second"));

        assertThat(varve.run("queue", "remove-dead", "billers").exitCode()).isEqualTo(2);
        assertThat(text("queue remove-dead billers -y")).isEqualTo("removed 1 dead letter from dlq.billers\n");
        assertThat(text("queue dead billers --all")).contains("no dead letters");
    }

    @Test
    void shouldLeaveWhatItDoesNotPrintAndReplayAfterAReset() throws IOException {
        prepare("topic create jobs");
        inProcess.feed("a\nb\nc\n".getBytes(StandardCharsets.UTF_8), "produce", "jobs");

        assertThat(text("consume jobs --queue workers -n 1")).isEqualTo("a\n");
        assertThat(text("queue describe workers")).contains("BACKLOG 2");
        assertThat(text("consume jobs --queue workers -f %v%c")).isEqualTo("b1c1");

        text("queue reset workers --to beginning");
        assertThat(text("consume jobs --queue workers")).isEmpty();
        text("queue reset workers --to 2 --execute");
        assertThat(text("consume jobs --queue workers")).isEqualTo("c\n");

        assertThat(text("queue list")).contains("workers");
        text("queue delete workers -y");
        assertThat(varve.run("queue", "describe", "workers").exitCode()).isEqualTo(3);
    }

    @Test
    void shouldDelayRecordsOnlyOnATopicWithDelays() throws IOException {
        prepare("topic create reminders");
        Varve.Ended refused = varve.run("produce", "reminders", "--delay", "1h", "later");
        assertThat(refused.exitCode()).isEqualTo(2);
        assertThat(refused.err()).contains("delayed.delivery");

        text("topic alter reminders --set delayed.delivery=true");
        assertThat(varve.run("produce", "reminders", "--delay", "8d", "never").err())
                .contains("retention.ms");
        text("produce reminders --delay 1h later");
        text("produce reminders --deliver-at 2020-01-31 overdue");
        Varve.Ended worker = varve.run("consume", "reminders", "--queue", "reminding");

        assertThat(worker.text()).isEqualTo("overdue\n");
        assertThat(worker.err()).contains("1 record is delayed");
    }

    private void prepare(String line) throws IOException {
        inProcess.ok(line.split(" "));
    }

    private String text(String line) throws IOException {
        return varve.text(line.split(" "));
    }
}
