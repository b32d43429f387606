// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.cli.CommandFailure;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.cli.Failures;
import io.varve.cli.Interruption;
import io.varve.cli.Progress;
import io.varve.cli.Throughput;
import io.varve.cli.Units;
import io.varve.client.Acks;
import io.varve.client.Producer;
import io.varve.client.ProducerRecord;
import io.varve.client.RecordMetadata;
import io.varve.client.VarveException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Sends records asynchronously, stops at the first failure, and reports how many were acknowledged. One thread sends the records, and the
 * producer's thread counts the acknowledgements.
 */
final class BulkProduce {
    /** Smaller input is sent too quickly to need a progress bar. */
    private static final long PROGRESS_BAR_MIN_BYTES = 16 << 20;

    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(3);

    private final Console console;
    private final Producer<byte[], byte[]> producer;
    private final RecordTemplate template;
    private final Acks acks;
    private final @Nullable RecordEncoder encoder;

    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicLong acknowledgedBytes = new AtomicLong();
    private final AtomicReference<@Nullable CommandFailure> failure = new AtomicReference<>();
    private final AtomicBoolean summaryPrinted = new AtomicBoolean();
    private final long startNanos = System.nanoTime();
    // volatile: written by the signal handler, and read by the sending thread
    private volatile boolean stopped;
    // volatile: written by the sending thread, and read by the producer's
    private volatile String unit = "record ";

    BulkProduce(
            Console console,
            Producer<byte[], byte[]> producer,
            RecordTemplate template,
            Acks acks,
            @Nullable RecordEncoder encoder) {
        this.encoder = encoder;
        this.console = console;
        this.producer = producer;
        this.template = template;
        this.acks = acks;
    }

    /** Returns when every record is acknowledged, or after a signal. Throws the first failure otherwise. */
    void run(RecordSource source, RecordInput input) throws IOException {
        long bar = input.sizeBytes() >= PROGRESS_BAR_MIN_BYTES ? input.sizeBytes() : 0;
        try (Interruption interruption = Interruption.stopsBy(this::interrupt, Duration.ZERO);
                Progress progress = bar > 0 ? Progress.of(console, template.topic(), bar) : Progress.none()) {
            CommandFailure unreadable = sendRest(sendAll(source, input, progress));
            if (stopped) {
                // The signal handler prints the summary.
                return;
            }
            producer.flush();
            progress.close();
            printSummary();
            CommandFailure first = failure.get() != null ? failure.get() : unreadable;
            if (first != null) {
                throw first;
            }
        }
    }

    private @Nullable CommandFailure sendAll(RecordSource source, RecordInput input, Progress progress)
            throws IOException {
        long number = 0;
        long sentBytes = 0;
        try {
            for (RecordSource.InputRecord next = source.next();
                    next != null && !stopped && failure.get() == null;
                    next = source.next()) {
                unit = next.line() > 0 ? "line " : "record ";
                number = next.line() > 0 ? next.line() : number + 1;
                long size = Reading.length(next.key()) + Reading.length(next.value());
                send(template.of(next), number, size, input.name());
                sentBytes += size + 1;
                progress.stepTo(sentBytes);
            }
        } catch (RecordSource.InvalidInputException e) {
            // The records before the invalid one are still sent and counted.
            return new CommandFailure(
                    ExitStatus.USAGE, "INVALID_INPUT", input.name() + ": " + e.getMessage(), e.hint());
        } catch (CommandFailure | CompletionException e) {
            return Failures.of(e);
        } catch (IllegalStateException e) {
            if (!stopped) {
                throw e;
            }
        } catch (IllegalArgumentException e) {
            return new CommandFailure(
                    ExitStatus.USAGE,
                    "INVALID_RECORD",
                    unit + number + " of " + input.name() + ": " + e.getMessage(),
                    "");
        }
        return null;
    }

    /** Sends what the encoder still holds, and returns the failure that comes first in the input. */
    private @Nullable CommandFailure sendRest(@Nullable CommandFailure later) {
        try {
            if (encoder != null && !stopped && failure.get() == null) {
                encoder.flush();
            }
            return later;
        } catch (CommandFailure | CompletionException | IllegalStateException e) {
            return Failures.of(e);
        }
    }

    private void send(ProducerRecord<byte[], byte[]> record, long number, long size, String source) {
        if (encoder == null) {
            sendNow(record, number, size, source);
        } else {
            encoder.add(
                    record,
                    number,
                    source,
                    encoded -> sendNow(
                            encoded, number, Reading.length(encoded.key()) + Reading.length(encoded.value()), source));
        }
    }

    private void sendNow(ProducerRecord<byte[], byte[]> record, long number, long size, String source) {
        producer.send(record, (stored, error) -> completed(stored, error, number, size, source));
    }

    private void completed(
            @Nullable RecordMetadata stored, @Nullable VarveException error, long number, long size, String source) {
        if (error != null) {
            // Report the record that made its batch fail. The others have its error as their cause.
            if (!(error.getCause() instanceof VarveException)) {
                failure.compareAndSet(null, ProduceCommand.failureOf(unit + number, error, source));
            }
        } else if (stored != null) {
            acknowledged.incrementAndGet();
            acknowledgedBytes.addAndGet(size);
        }
    }

    /** Handles Ctrl-C. It prints the summary itself, because the sending thread may be blocked in a read. */
    private void interrupt() {
        stopped = true;
        producer.close(SHUTDOWN_TIMEOUT);
        printSummary();
    }

    private void printSummary() {
        if (summaryPrinted.compareAndSet(false, true)) {
            Throughput throughput = Throughput.since(startNanos, acknowledged.get(), acknowledgedBytes.get());
            console.err()
                    .println(template.topic() + ": " + Units.counted(acknowledged.get(), "record") + " "
                            + (acks == Acks.NONE ? "sent" : "acknowledged") + ", " + throughput);
        }
    }
}
