// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.cli.Console;
import io.varve.cli.Failures;
import io.varve.cli.Interruption;
import io.varve.cli.Throughput;
import io.varve.cli.Units;
import io.varve.client.Consumer;
import io.varve.client.ConsumerRecord;
import io.varve.client.ConsumerRecords;
import io.varve.client.OffsetAndMetadata;
import io.varve.client.OutOfRange;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.client.errors.CorruptRecordException;
import io.varve.client.errors.OffsetOutOfRangeException;
import io.varve.client.errors.UnknownMemberIdException;
import io.varve.client.errors.WakeupException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Prints records as a member of a consumer group, and commits their offsets. Without {@code --follow}, it stops when the group has reached the
 * end offsets that the partitions had at the start. Confined to one thread.
 */
final class GroupReading {
    private static final Duration POLL = Duration.ofMillis(500);
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(5);
    private static final int RECORDS_PER_POLL = 5_000;

    /**
     * The options from the command line.
     *
     * @param from where to start in a partition without a committed offset
     */
    record Request(
            String group,
            List<String> topics,
            Start from,
            boolean follow,
            boolean skipsDeleted,
            long limit,
            LogBounds.View view) {}

    private final Console console;
    private final RecordPrinter printer;
    private final Request request;
    private final ResumeHint resume;
    private final Map<TopicPartition, Long> ends = new HashMap<>();
    private final Map<TopicPartition, ReadRecord.Log> logs = new HashMap<>();
    private final long startNanos = System.nanoTime();
    private long printed;
    private long printedBytes;

    GroupReading(Console console, RecordPrinter printer, Request request, ResumeHint resume) {
        this.console = console;
        this.printer = printer;
        this.request = request;
        this.resume = resume;
    }

    void run(VarveClient client) throws IOException {
        plan(client);
        AtomicBoolean interrupted = new AtomicBoolean();
        Consumer<byte[], byte[]> consumer = client.consumer()
                .group(request.group())
                .startFrom(request.from())
                .autoCommit(true) // It moves the group past markers and aborted records, which no printed record stands
                // for.
                .isolation(request.view().isolation())
                .onOutOfRange(request.skipsDeleted() ? OutOfRange.NEAREST_AND_REPORT : OutOfRange.FAIL_IF_DELETED)
                .maxPollRecords((int) Math.min(RECORDS_PER_POLL, request.limit()))
                .build();
        Runnable stop = () -> {
            interrupted.set(true);
            consumer.wakeup();
        };
        // This block encloses the consumer's, so that the member can leave its group before a signal ends the process.
        try (Interruption interruption = Interruption.stopsBy(stop, SHUTDOWN_TIMEOUT)) {
            try (consumer) {
                consumer.subscribe(request.topics());
                read(client, consumer, interrupted);
            }
            finish();
        }
    }

    private void finish() throws IOException {
        Reading.end(printer, console);
        console.err()
                .println(Units.counted(printed, "record") + ", " + Throughput.since(startNanos, printed, printedBytes)
                        + ", committed in group " + request.group());
    }

    /** Looks up the end offsets. A mistyped topic fails here, before the consumer joins the group. */
    private void plan(VarveClient client) {
        List<TopicPartition> partitions = new ArrayList<>();
        for (String topic : request.topics()) {
            int count = TopicLookup.describe(client, topic).partitions().size();
            for (int partition = 0; partition < count; partition++) {
                partitions.add(TopicPartition.of(topic, partition));
            }
        }
        Set<String> notices = new LinkedHashSet<>();
        LogBounds bounds = LogBounds.forReading(client.admin(), partitions, request.view(), notices);
        for (TopicPartition partition : partitions) {
            logs.put(partition, bounds.log(partition));
            ends.put(partition, bounds.end(partition));
            if (!request.follow()) {
                bounds.openTransaction(partition).ifPresent(notices::add);
            }
        }
        notices.forEach(console::note);
    }

    private void read(VarveClient client, Consumer<byte[], byte[]> consumer, AtomicBoolean interrupted) {
        try {
            while (!interrupted.get() && printed < request.limit()) {
                ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL);
                Reading.noteWarnings(console, consumer);
                if (!records.isEmpty()) {
                    Map<TopicPartition, OffsetAndMetadata> done = print(records);
                    commit(() -> consumer.commit(done));
                } else if (!request.follow()) {
                    commit(consumer::commit);
                    if (isFinished(client, consumer.assignment())) {
                        return;
                    }
                }
            }
        } catch (CorruptRecordException e) {
            MalformedBatch batch = MalformedBatch.of(e);
            Reading.end(printer, console);
            throw Failures.of(e).withHint(resume.inGroup(request.group(), batch, printed));
        } catch (OffsetOutOfRangeException e) {
            Reading.end(printer, console);
            throw Failures.of(e).withHint("to skip deleted records without a reset, add --skip-deleted");
        } catch (WakeupException e) {
            // Ctrl-C.
        }
    }

    /** Commits the offsets. If the group has evicted this member, the records may be delivered again, and the member rejoins. */
    private void commit(Runnable commit) {
        try {
            commit.run();
        } catch (UnknownMemberIdException e) {
            console.note("some records may be printed again: " + e.getMessage());
        }
    }

    /** Returns whether the group has reached the planned ends. Another member may be a Kafka client, which commits nothing until it has read a record. */
    private boolean isFinished(VarveClient client, Set<TopicPartition> own) {
        Map<TopicPartition, OffsetAndMetadata> offsets =
                client.admin().groups().listOffsets(request.group()).join();
        boolean fromEnd = request.from().equals(Start.LATEST);
        return ends.entrySet().stream().allMatch(end -> {
            OffsetAndMetadata position = offsets.get(end.getKey());
            boolean isEmpty = end.getValue()
                    <= Objects.requireNonNull(logs.get(end.getKey())).startOffset();
            boolean isOfOtherMember = !own.isEmpty() && !own.contains(end.getKey());
            return position == null ? isOfOtherMember && (fromEnd || isEmpty) : position.offset() >= end.getValue();
        });
    }

    /** Prints the records, and returns the offsets to commit. */
    private Map<TopicPartition, OffsetAndMetadata> print(ConsumerRecords<byte[], byte[]> records) {
        // Iterating over the poll itself would let a close commit records that are not printed yet.
        List<ConsumerRecord<byte[], byte[]>> copy = new ArrayList<>();
        records.partitions().forEach(partition -> copy.addAll(records.records(partition)));
        List<ConsumerRecord<byte[], byte[]>> wanted =
                copy.subList(0, (int) Math.min(copy.size(), request.limit() - printed));
        printer.expect(wanted);
        Map<TopicPartition, OffsetAndMetadata> done = new HashMap<>();
        try {
            for (ConsumerRecord<byte[], byte[]> each : wanted) {
                TopicPartition partition = each.topicPartition();
                printer.print(new ReadRecord(
                        each,
                        logs.getOrDefault(partition, new ReadRecord.Log(0, each.offset() + 1, each.offset() + 1)),
                        printed));
                printed++;
                printedBytes += Reading.length(each.key()) + Reading.length(each.value());
                done.put(partition, OffsetAndMetadata.after(each));
            }
            console.out().flush();
        } catch (IOException e) {
            throw new Console.OutputClosed(e);
        }
        return done;
    }
}
