// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.cli.CommandFailure;
import io.varve.cli.Console;
import io.varve.cli.Failures;
import io.varve.cli.Interruption;
import io.varve.cli.Table;
import io.varve.cli.Throughput;
import io.varve.cli.Units;
import io.varve.cli.WaitIndicator;
import io.varve.client.Consumer;
import io.varve.client.ConsumerRecord;
import io.varve.client.ConsumerRecords;
import io.varve.client.Isolation;
import io.varve.client.OutOfRange;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.client.errors.CorruptRecordException;
import io.varve.client.errors.WakeupException;
import io.varve.client.internal.messages.AbortMarkers;
import io.varve.client.internal.messages.Warnings;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Prints the records of a plan up to its end offsets, or until Ctrl-C. Confined to one thread. */
final class Reading {
    private static final Duration POLL = Duration.ofMillis(500);
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(5);
    private static final int RECORDS_PER_POLL = 5_000;

    private final Console console;
    private final RecordPrinter printer;
    private final ReadPlan plan;
    private final long limit;
    private final Supplier<WaitIndicator> waitIndicators;

    private final @Nullable ResumeHint resume;
    // The partitions that have not been read to their end yet.
    private final Map<TopicPartition, ReadPlan.Range> open;
    private final long startNanos = System.nanoTime();
    private long printed;
    private long printedBytes;
    private boolean notedWaiting;
    private boolean notedAborted;

    /**
     * @param waitIndicators creates an indicator for each wait for records
     * @param resume null to skip a malformed batch with a note, instead of failing
     */
    Reading(
            Console console,
            ReadPlan plan,
            RecordPrinter printer,
            long limit,
            Supplier<WaitIndicator> waitIndicators,
            @Nullable ResumeHint resume) {
        this.console = console;
        this.plan = plan;
        this.printer = printer;
        this.limit = limit;
        this.waitIndicators = waitIndicators;
        this.resume = resume;
        this.open = new LinkedHashMap<>(plan.ranges());
    }

    void run(VarveClient client) throws IOException {
        AtomicBoolean interrupted = new AtomicBoolean();
        if (!open.isEmpty() && limit > 0) {
            try (Consumer<byte[], byte[]> consumer = client.consumer()
                            .isolation(plan.isolation())
                            .maxPollRecords(RECORDS_PER_POLL)
                            .onOutOfRange(OutOfRange.FAIL)
                            .build();
                    Interruption interruption =
                            Interruption.stopsBy(() -> stop(interrupted, consumer), SHUTDOWN_TIMEOUT)) {
                read(consumer, interrupted);
                finish(interrupted.get());
            }
        } else {
            finish(false);
        }
    }

    /** Completes the output, such as a JSON array. */
    static void end(RecordPrinter printer, Console console) {
        try {
            printer.end();
            console.out().flush();
        } catch (IOException e) {
            throw new Console.OutputClosed(e);
        }
        printer.notice().ifPresent(console::note);
    }

    private void finish(boolean interrupted) throws IOException {
        end(printer, console);
        if (interrupted || plan.follow()) {
            console.err()
                    .println(Units.counted(printed, "record") + ", "
                            + Throughput.since(startNanos, printed, printedBytes));
        }
    }

    private static void stop(AtomicBoolean interrupted, Consumer<byte[], byte[]> consumer) {
        interrupted.set(true);
        consumer.wakeup();
    }

    private void read(Consumer<byte[], byte[]> consumer, AtomicBoolean interrupted) {
        consumer.assign(open.keySet());
        open.forEach((partition, range) -> consumer.seek(partition, range.begin()));
        WaitIndicator indicator = waitIndicators.get();
        try {
            while (!interrupted.get() && printed < limit && !open.isEmpty()) {
                long before = positions(consumer);
                ConsumerRecords<byte[], byte[]> records = poll(consumer);
                noteWarnings(console, consumer);
                if (records.isEmpty() && positions(consumer) == before) {
                    checkTimeout(consumer, indicator);
                } else {
                    indicator.close();
                    print(records);
                    indicator = waitIndicators.get();
                }
                noteAborted(consumer);
                closeFinished(consumer);
            }
        } catch (WakeupException e) {
            // Ctrl-C.
        } finally {
            indicator.close();
        }
    }

    private ConsumerRecords<byte[], byte[]> poll(Consumer<byte[], byte[]> consumer) {
        try {
            return consumer.poll(POLL);
        } catch (CorruptRecordException e) {
            MalformedBatch batch = MalformedBatch.of(e);
            consumer.seek(batch.partition(), batch.endOffset());
            if (resume == null) {
                console.note(e.getMessage() + "; continuing at offset " + batch.endOffset());
                return new ConsumerRecords<>(Map.of());
            }
            Map<TopicPartition, Long> positions = new LinkedHashMap<>();
            open.keySet().forEach(partition -> positions.put(partition, consumer.position(partition)));
            end(printer, console);
            throw Failures.of(e).withHint(resume.at(positions, printed));
        }
    }

    static void noteWarnings(Console console, Consumer<byte[], byte[]> consumer) {
        if (consumer instanceof Warnings warnings) {
            warnings.takeWarnings().forEach(message -> console.note(Table.printable(message)));
        }
    }

    /** Warns once about aborted records, because producing the output again would turn them into committed ones. */
    private void noteAborted(Consumer<byte[], byte[]> consumer) {
        if (!notedAborted
                && plan.isolation() == Isolation.READ_UNCOMMITTED
                && consumer instanceof AbortMarkers markers
                && markers.hasPassedAbortMarker()) {
            notedAborted = true;
            console.note(
                    "the output includes the records of aborted transactions; add --isolation read_committed to leave them out");
        }
    }

    /** Returns the sum of the consumer's positions, which also grows while it skips markers and aborted records. */
    private long positions(Consumer<byte[], byte[]> consumer) {
        return open.keySet().stream().mapToLong(consumer::position).sum();
    }

    private void print(ConsumerRecords<byte[], byte[]> records) {
        printer.expect(records);
        try {
            for (TopicPartition partition : records.partitions()) {
                ReadPlan.Range range = open.get(partition);
                for (ConsumerRecord<byte[], byte[]> each : records.records(partition)) {
                    if (printed == limit || range == null || each.offset() >= range.end()) {
                        break;
                    }
                    if (!plan.times().contains(each.timestampMs()) || !printer.wants(each)) {
                        continue;
                    }
                    printer.print(new ReadRecord(each, range.log(), printed));
                    printed++;
                    printedBytes += length(each.key()) + length(each.value());
                }
            }
            console.out().flush();
        } catch (IOException e) {
            throw new Console.OutputClosed(e);
        }
    }

    /** Pauses the finished partitions. The consumer's position decides, because a range may end in a control batch or a compaction gap. */
    private void closeFinished(Consumer<byte[], byte[]> consumer) {
        if (plan.follow()) {
            noteWaiting(consumer);
            return;
        }
        List<TopicPartition> finished = open.entrySet().stream()
                .filter(entry ->
                        consumer.position(entry.getKey()) >= entry.getValue().end())
                .map(Map.Entry::getKey)
                .toList();
        if (!finished.isEmpty()) {
            consumer.pause(finished);
            finished.forEach(open::remove);
        }
    }

    /** Prints a note, once, when all records that existed at the start have been read. */
    private void noteWaiting(Consumer<byte[], byte[]> consumer) {
        if (!notedWaiting
                && open.entrySet().stream()
                        .allMatch(entry -> consumer.position(entry.getKey())
                                >= entry.getValue().endSoFar())) {
            notedWaiting = true;
            console.note("reached the end, waiting for more records; press Ctrl-C to stop");
        }
    }

    /** Fails after a timeout without progress, unless following: a healthy cluster can deliver every record below the high watermark. */
    private void checkTimeout(Consumer<byte[], byte[]> consumer, WaitIndicator indicator) {
        if (plan.follow()) {
            return;
        }
        indicator.tick();
        if (indicator.elapsed().compareTo(indicator.limit()) < 0) {
            return;
        }
        Map.Entry<TopicPartition, ReadPlan.Range> first =
                open.entrySet().iterator().next();
        TopicPartition waiting = first.getKey();
        throw timeoutFailure(
                waiting, consumer.position(waiting), first.getValue().end(), indicator.limit());
    }

    static CommandFailure timeoutFailure(TopicPartition waiting, long position, long end, Duration timeout) {
        return CommandFailure.timedOut(
                "received no record from " + waiting + " for " + Units.span(timeout.toMillis()) + ", at offset "
                        + position + " of " + end,
                "check the partition's leader with varve partition list " + waiting.topic()
                        + "; to wait longer, raise --timeout or VARVE_TIMEOUT");
    }

    static long length(byte @Nullable [] content) {
        return content == null ? 0 : content.length;
    }
}
