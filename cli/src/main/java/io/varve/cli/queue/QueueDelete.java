// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.queue;

import static io.varve.proto.v1.QueueServiceGrpc.getDeleteQueuesMethod;

import io.varve.cli.Confirmation;
import io.varve.cli.ReportCommand;
import io.varve.proto.AclWords;
import io.varve.proto.v1.DeleteQueueResult;
import io.varve.proto.v1.DeleteQueuesRequest;
import io.varve.proto.v1.DeleteQueuesResponse;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "delete",
        aliases = "rm",
        description = {
            "Delete queues with their configs and their progress.",
            "A queue that has workers cannot be deleted. Its topics and its dead letters are kept."
        },
        footer = {
            "  varve queue delete mailers",
            "  # Keep the queue, but remove a topic from it.",
            "  varve queue delete mailers -t newsletters"
        })
final class QueueDelete extends ReportCommand {
    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Parameters(paramLabel = "QUEUE", arity = "1..*", description = "The names of the queues.")
    private List<String> names = List.of();

    @Option(
            names = {"-t", "--topic"},
            paramLabel = "TOPIC",
            description = "Delete only the progress in this topic. May be repeated.")
    private List<String> topics = List.of();

    @Override
    protected int run() throws IOException {
        names.forEach(name -> needs.group("delete", name));
        needs.topics("read", topics);
        String part = topics.isEmpty() ? "" : "the progress in " + String.join(", ", topics) + " of ";
        String plan = "This deletes " + part + (names.size() == 1 ? "the queue " : "the queues ")
                + names.stream().map(AclWords::shell).collect(Collectors.joining(", "))
                + ", with all acknowledgements and pending retries.";
        if (!confirmation.given(console(), plan)) {
            return declined();
        }
        DeleteQueuesRequest request = DeleteQueuesRequest.newBuilder()
                .addAllQueues(names)
                .addAllTopics(topics)
                .build();
        DeleteQueuesResponse answer = connect().call(getDeleteQueuesMethod(), request);
        return printLines(
                answer,
                answer.getResultsList(),
                DeleteQueueResult::getError,
                one -> "deleted " + part + AclWords.shell(one.getQueue()));
    }
}
