// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.queue;

import static io.varve.proto.v1.QueueServiceGrpc.getCreateQueueMethod;
import static io.varve.proto.v1.QueueServiceGrpc.getDescribeQueuesMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.Failures;
import io.varve.cli.ProtoJson;
import io.varve.cli.ReportCommand;
import io.varve.cli.config.Differences;
import io.varve.proto.AclWords;
import io.varve.proto.v1.CreateQueueRequest;
import io.varve.proto.v1.CreateQueueResponse;
import io.varve.proto.v1.DescribeQueuesRequest;
import io.varve.proto.v1.QueueDescription;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "create",
        description = {
            "Create a queue on existing topics, with a dead-letter topic.",
            "By default, the queue starts at the beginning of its topics and locks a record for 30s. It retries a"
                    + " failed record after 1s, and doubles that delay up to 5m. After 5 failures, it copies the"
                    + " record to the topic dlq.QUEUE, which this command creates."
        },
        footer = {
            "  varve queue create mailers mails",
            "  varve queue create payouts payments --order key --lock 2m --max-deliveries 10"
        })
final class QueueCreate extends ReportCommand {
    @Parameters(index = "0", paramLabel = "QUEUE", description = "The name of the queue.")
    private String name = "";

    @Parameters(index = "1..*", arity = "1..*", paramLabel = "TOPIC", description = "The topics that it reads.")
    private List<String> topics = List.of();

    @Option(
            names = "--from",
            paramLabel = "beginning|end",
            description = "Whether the queue delivers the records that the topics already have (default: beginning).")
    private @Nullable String from;

    @Mixin
    private QueueConfigOptions options = new QueueConfigOptions();

    @Option(
            names = "--no-dead-letter-topic",
            description = "Discard dead records (queue.dead.letters=discard). Failed records are then"
                    + " retried without limit unless you set --max-deliveries.")
    private boolean noDeadLetterTopic;

    @Option(
            names = {"-c", "--config"},
            paramLabel = "KEY=VALUE",
            description = "Set any config of the queue. May be repeated.")
    private List<String> configs = List.of();

    @Option(
            names = "--if-not-exists",
            description = "Do not fail if the queue already exists, but say how it differs from these options.")
    private boolean ifNotExists;

    @Override
    protected int run() {
        CreateQueueRequest request = request();
        needs.group("alter-configs", name);
        needs.group("read", name);
        needs.topics("read", topics);
        String deadLetters = request.getConfigsMap().get(QueueConfigOptions.DEAD_LETTER_TOPIC);
        if (deadLetters == null && !noDeadLetterTopic) {
            needs.topic("write", "dlq." + name);
            needs.topic("create", "dlq." + name);
        } else if (deadLetters != null && !deadLetters.isEmpty()) {
            needs.topic("write", deadLetters);
        }
        AdminCalls calls = connect();
        CreateQueueResponse answer;
        try {
            answer = calls.call(getCreateQueueMethod(), request);
        } catch (RuntimeException e) {
            if (ifNotExists && Failures.of(e).reason().equals("DUPLICATE_RESOURCE")) {
                return compare(calls, request);
            }
            throw e;
        }
        if (output.json()) {
            println(ProtoJson.of(answer));
            return ExitStatus.OK.code();
        }
        println("created queue " + AclWords.shell(name) + " on " + String.join(", ", request.getTopicsList()));
        if (!answer.getDeadLetterTopic().isEmpty()) {
            println((answer.getDeadLetterTopicCreated() ? "created" : "using") + " dead-letter topic "
                    + answer.getDeadLetterTopic());
        }
        return ExitStatus.OK.code();
    }

    private int compare(AdminCalls calls, CreateQueueRequest wanted) {
        var request = DescribeQueuesRequest.newBuilder().addQueues(name).setSkipAge(true);
        QueueDescription queue =
                calls.call(getDescribeQueuesMethod(), request.build()).getQueues(0);
        if (queue.hasError()) {
            throw Failures.of(queue.getError());
        }
        Set<String> read = new TreeSet<>();
        queue.getPartitionsList().forEach(partition -> read.add(partition.getTopic()));
        boolean differs = new Differences()
                .of("the topics", read, new TreeSet<>(topics))
                .of(
                        "the dead-letter topic",
                        queue.getDeadLetterTopic().isEmpty() ? "none" : queue.getDeadLetterTopic(),
                        noDeadLetterTopic ? "none" : null)
                .ofConfigs(queue.getConfigsList(), wanted.getConfigsMap())
                .note(console(), "queue " + name, "see varve queue alter --help");
        var existing = CreateQueueResponse.newBuilder()
                .addAllConfigs(queue.getConfigsList())
                .setDeadLetterTopic(queue.getDeadLetterTopic());
        println(
                output.json()
                        ? ProtoJson.of(existing)
                        : "queue " + AclWords.shell(name) + " exists" + (differs ? ", and differs" : ""));
        return ExitStatus.OK.code();
    }

    CreateQueueRequest request() {
        List<String> assignments = new ArrayList<>(configs);
        if (from != null) {
            assignments.add("share.auto.offset.reset=" + resetPolicy(from));
        }
        Map<String, String> all = options.with(assignments);
        if (noDeadLetterTopic && all.containsKey(QueueConfigOptions.DEAD_LETTER_TOPIC)) {
            throw CommandFailure.usage(
                    "--no-dead-letter-topic cannot be combined with the name of a dead-letter topic",
                    "omit one of them");
        }
        return CreateQueueRequest.newBuilder()
                .setQueue(name)
                .addAllTopics(topics.stream().distinct().toList())
                .putAllConfigs(all)
                .setNoDeadLetterTopic(noDeadLetterTopic)
                .build();
    }

    private String resetPolicy(String position) {
        return switch (position.toLowerCase(Locale.ROOT)) {
            case "beginning", "start", "earliest" -> "earliest";
            case "end", "latest" -> "latest";
            default ->
                throw CommandFailure.usage(
                        "--from must be beginning or end, not '" + position + "'",
                        "create the queue, and move it with varve queue reset " + AclWords.shell(name)
                                + " --to POSITION");
        };
    }
}
