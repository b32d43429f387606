// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.cli.Console;
import io.varve.cli.Interruption;
import io.varve.client.Delivery;
import io.varve.client.QueueConsumer;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/** Prints the records of a queue, and accepts each one after it has been written out. Confined to one thread. */
final class QueuePrinting {
    private static final Duration POLL = Duration.ofMillis(250);
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(5);
    private static final int RECORDS_PER_POLL = 500;

    private final Console console;
    private final RecordPrinter printer;
    private final QueueWork work;
    private long printed;

    QueuePrinting(Console console, RecordPrinter printer, QueueWork work) {
        this.console = console;
        this.printer = printer;
        this.work = work;
    }

    /** Closes the consumer, which returns whatever was not printed to the queue. */
    void run(QueueConsumer<byte[], byte[]> consumer) throws InterruptedException {
        AtomicBoolean interrupted = new AtomicBoolean();
        try (Interruption interruption = Interruption.stopsBy(() -> interrupted.set(true), SHUTDOWN_TIMEOUT)) {
            try (consumer) {
                while (!interrupted.get() && printed < work.limit()) {
                    List<Delivery<byte[], byte[]>> deliveries =
                            consumer.receive((int) Math.min(RECORDS_PER_POLL, work.limit() - printed), POLL);
                    if (deliveries.isEmpty() && work.isFinished()) {
                        break;
                    }
                    print(deliveries);
                    deliveries.forEach(delivery -> work.track(delivery, QueueWork.Decision.ACCEPTED, delivery.ack()));
                }
                printer.end();
                console.out().flush();
            } catch (IOException e) {
                work.report(); // A reader that has closed the pipe may have dropped accepted records.
                throw new Console.OutputClosed(e);
            }
            printer.notice().ifPresent(console::note);
            work.report();
        }
    }

    private void print(List<Delivery<byte[], byte[]>> deliveries) throws IOException {
        printer.expect(deliveries.stream().map(Delivery::record).toList());
        for (Delivery<byte[], byte[]> delivery : deliveries) {
            printer.print(ReadRecord.of(delivery, printed++));
        }
        console.out().flush();
    }
}
