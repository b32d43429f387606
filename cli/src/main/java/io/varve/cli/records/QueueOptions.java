// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import static io.varve.proto.v1.QueueServiceGrpc.getDescribeQueuesMethod;

import io.varve.cli.CommandFailure;
import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.Units;
import io.varve.client.QueueConsumerBuilder;
import io.varve.client.VarveClient;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.proto.AclWords;
import io.varve.proto.v1.DescribeQueuesRequest;
import io.varve.proto.v1.QueueDescription;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that make {@code consume} a worker of a queue. Confined to the thread of the command. */
final class QueueOptions {
    private static final int MAX_CONCURRENCY = 1_000;

    /** A lock is renewed for as long as a command runs or a slow reader blocks the output. This is the most that the client allows. */
    private static final Duration RENEWAL = Duration.ofDays(365);

    private static final List<String> EXEC_OPTIONS = List.of("--concurrency", "--job-timeout", "--grace-period");

    @Option(
            names = "--queue",
            paramLabel = "QUEUE",
            description = "Work as a worker of this queue, and accept each record once it is printed. Without -F, the"
                    + " command stops when the queue has no record ready.")
    private @Nullable String queue;

    @Option(
            names = "--exec",
            paramLabel = "COMMAND",
            description = "With --queue, run this shell command for each record instead of printing it. Exit code 0"
                    + " accepts the record, " + QueueExec.REJECTING_EXIT_CODE
                    + " rejects it, and any other releases it for a retry.")
    private @Nullable String exec;

    @Option(
            names = "--concurrency",
            paramLabel = "N",
            description = "With --exec, run up to N commands at the same time (default: 1).")
    private @Nullable Integer concurrency;

    @Option(
            names = "--job-timeout",
            paramLabel = "TIME",
            converter = Units.Time.class,
            description =
                    "With --exec, end a command that runs for longer, and release its record (default: no limit).")
    private @Nullable Duration jobTimeout;

    @Option(
            names = "--grace-period",
            paramLabel = "TIME",
            converter = Units.Time.class,
            description =
                    "With --exec, how long running commands may continue after Ctrl-C or SIGTERM. They are then ended, and"
                            + " their records return to the queue without counting as failed (default: 10s).")
    private Duration grace = Duration.ofSeconds(10);

    /** The other options of the command that apply to a worker. */
    record Request(List<String> topics, long limit, boolean follow) {}

    Optional<String> name() {
        return Optional.ofNullable(queue);
    }

    /** @param given the longest names of all options on the command line */
    void check(List<String> given, @Nullable String format) throws InterruptedException {
        if (exec != null && queue == null) {
            throw CommandFailure.usage("--exec needs a queue, which retries the records that fail", "add --queue NAME");
        }
        for (String option : EXEC_OPTIONS) {
            if (exec == null && given.contains(option)) {
                throw CommandFailure.usage(option + " applies only to --exec", "add --exec COMMAND, or omit it");
            }
        }
        if (jobTimeout != null && (jobTimeout.isZero() || jobTimeout.compareTo(RENEWAL) > 0)) {
            throw CommandFailure.usage("--job-timeout must be above 0 and at most 365d", "omit it for no limit");
        }
        if (grace.compareTo(RENEWAL) > 0) {
            throw CommandFailure.usage("--grace-period must be at most 365d", "check its unit");
        }
        if (queue == null) {
            return;
        }
        if (queue.isEmpty() || (exec != null && exec.isBlank())) {
            throw CommandFailure.usage((queue.isEmpty() ? "--queue" : "--exec") + " is empty", "give it a value");
        }
        if (concurrency != null && (concurrency < 1 || concurrency > MAX_CONCURRENCY)) {
            throw CommandFailure.usage(
                    "--concurrency must be from 1 to " + MAX_CONCURRENCY + ", not " + concurrency,
                    "start more workers to run more commands");
        }
        given.forEach(option -> refuseUnsuitable(option, AclWords.shell(Objects.requireNonNull(queue))));
        if (format != null && format.replace("%%", "").matches("(?s).*%[\\[\\]|].*")) {
            throw CommandFailure.usage(
                    "the format fields %[ %] and %| cannot be combined with --queue",
                    "varve queue describe shows the offsets of a queue");
        }
        if (exec != null) {
            new RecordProcess(exec).check();
        }
    }

    private void refuseUnsuitable(String option, String name) {
        switch (option) {
            case "--group" ->
                throw CommandFailure.usage(
                        "--group cannot be combined with --queue, because a worker is not in a consumer group",
                        "omit one of them");
            case "--from", "--to", "--tail", "--partitions", "--resume" ->
                throw CommandFailure.usage(
                        option + " cannot be combined with --queue, because the queue chooses the records",
                        "omit it; to move the queue, use varve queue reset " + name + " --to POSITION");
            case "--rack" ->
                throw CommandFailure.usage(
                        "--rack cannot be combined with --queue, because only leaders deliver a queue's records",
                        "omit --rack");
            case "--isolation-level" ->
                throw CommandFailure.usage(
                        "--isolation cannot be combined with --queue, because all workers share the queue's isolation",
                        "omit it; to change it, use varve queue alter " + name + " --set share.isolation.level=LEVEL");
            default -> {}
        }
    }

    void run(
            Console console,
            ConnectionOptions connection,
            VarveClient client,
            Request request,
            RecordPrinter printer,
            RecordProcess.Input input)
            throws InterruptedException {
        String name = Objects.requireNonNull(queue);
        List<String> topics = request.topics();
        topics.forEach(topic -> TopicLookup.describe(client, topic));
        BooleanSupplier isFinished = request.follow()
                ? () -> false
                : new QueueEnd(
                        console, topics, () -> describe(client, name), connection.timeout(console), System::nanoTime);
        QueueWork work = new QueueWork(console, name, request.limit(), isFinished);
        QueueConsumerBuilder<byte[], byte[]> worker =
                client.queueConsumer().group(name).maxProcessingTime(RENEWAL);
        if (exec != null || request.limit() < Long.MAX_VALUE) {
            worker.prefetchRecords(0);
        }
        if (exec == null || request.limit() == 0) {
            new QueuePrinting(console, printer, work).run(worker.topics(topics).build());
        } else {
            new QueueExec(
                            console,
                            new RecordProcess(exec, input, jobTimeout),
                            work,
                            concurrency == null ? 1 : concurrency,
                            grace)
                    .run((threads, handler) -> worker.concurrency(threads).listen(topics, handler));
        }
    }

    private static QueueDescription describe(VarveClient client, String name) {
        DescribeQueuesRequest request = DescribeQueuesRequest.newBuilder()
                .addQueues(name)
                .setSkipAge(true)
                .build();
        return AdminMessages.of(client)
                .call(getDescribeQueuesMethod(), request)
                .join()
                .getQueues(0);
    }
}
