// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.cli.CommandFailure;
import io.varve.cli.Console;
import io.varve.cli.Consoles;
import io.varve.cli.ExitStatus;
import io.varve.client.Delivery;
import io.varve.client.QueueConsumer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class QueuePrintingTest {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private final Deque<FakeDelivery> queue = new ArrayDeque<>();

    @Test
    void shouldTakeNoMoreRecordsThanItPrints() throws InterruptedException {
        List<FakeDelivery> all = FakeDelivery.of("a", "b", "c", "d");

        print(all, 3, out);

        assertThat(out.toString(StandardCharsets.UTF_8)).isEqualTo("a 3\nb 3\nc 3\n");
        assertThat(FakeDelivery.decisions(all)).containsExactly("accept", "accept", "accept", "none");
        assertThat(queue).containsExactly(all.get(3));
        assertThat(err.toString(StandardCharsets.UTF_8)).isEqualTo("queue mailers: 3 accepted\n");
    }

    @Test
    void shouldAcceptNothingThatCouldNotBeWritten() {
        List<FakeDelivery> all = FakeDelivery.of("a", "b");
        OutputStream full = new ByteArrayOutputStream() {
            @Override
            public void flush() throws IOException {
                throw new IOException("No space left on device");
            }
        };

        assertThatThrownBy(() -> print(all, Long.MAX_VALUE, full)).isInstanceOf(Console.OutputClosed.class);

        assertThat(FakeDelivery.decisions(all)).containsOnly("none");
        assertThat(err.toString(StandardCharsets.UTF_8)).isEqualTo("queue mailers: 0 accepted\n");
    }

    @Test
    void shouldWaitForAConfirmationAndFailWithoutIt() {
        CompletableFuture<Void> confirmation = new CompletableFuture<>();
        FakeDelivery delivery = new FakeDelivery(7, null, "a", confirmation);
        CommandFailure lost = new CommandFailure(ExitStatus.CONFLICT, "INVALID_RECORD_STATE", "the lock expired", "");
        var unused = delivery.decision.thenRunAsync(() -> confirmation.completeExceptionally(lost));

        assertThatThrownBy(() -> print(List.of(delivery), 1, out))
                .isInstanceOfSatisfying(
                        CommandFailure.class,
                        failure -> assertThat(failure.status()).isEqualTo(ExitStatus.CONFLICT))
                .hasMessage("1 acknowledgement was not confirmed: the lock expired");
        assertThat(err.toString(StandardCharsets.UTF_8))
                .contains("offset 7 of mails:2 may be delivered again", "0 accepted");
    }

    private void print(List<FakeDelivery> deliveries, long limit, OutputStream to) throws InterruptedException {
        queue.addAll(deliveries);
        Console console = Consoles.writingTo(to, err);
        QueueWork work = new QueueWork(console, "mailers", limit, queue::isEmpty);
        new QueuePrinting(console, RecordPrinter.formatted(RecordFormat.parse("%v %c\\n"), to), work)
                .run(new QueueConsumer<>() {
                    @Override
                    public List<Delivery<byte[], byte[]>> receive(int max, Duration wait) {
                        List<Delivery<byte[], byte[]>> taken = new ArrayList<>();
                        while (taken.size() < Math.min(2, max) && !queue.isEmpty()) {
                            taken.add(queue.remove());
                        }
                        return taken;
                    }

                    @Override
                    public void close() {}
                });
    }
}
