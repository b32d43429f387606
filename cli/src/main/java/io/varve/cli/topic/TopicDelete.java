// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.topic;

import static io.varve.proto.v1.TopicServiceGrpc.getDeleteTopicsMethod;

import io.varve.cli.Confirmation;
import io.varve.cli.ItemFailures;
import io.varve.cli.ReportCommand;
import io.varve.proto.v1.DeleteTopicResult;
import io.varve.proto.v1.DeleteTopicsRequest;
import io.varve.proto.v1.DeleteTopicsResponse;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "delete",
        aliases = "rm",
        description = "Delete topics and all their records.",
        footer = {"  varve topic delete orders"})
final class TopicDelete extends ReportCommand {
    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Parameters(paramLabel = "TOPIC", arity = "1..*", description = "The topic names.")
    private List<String> names = List.of();

    @Override
    protected int run() throws IOException {
        String plan = "This deletes " + (names.size() == 1 ? "the topic " : "the topics ") + String.join(", ", names)
                + " with all records.";
        if (!confirmation.given(console(), plan)) {
            return declined();
        }
        var request = DeleteTopicsRequest.newBuilder().addAllNames(names);
        DeleteTopicsResponse answer = connect().call(getDeleteTopicsMethod(), request.build());
        ItemFailures failures = new ItemFailures();
        StringBuilder text = new StringBuilder();
        for (DeleteTopicResult result : answer.getResultsList()) {
            if (failures.noteWithOutcome(result.hasError(), result.getError())) {
                text.append("deleted " + result.getName() + "\n");
            }
            if (!result.getWarning().isEmpty()) {
                console().note(result.getWarning());
            }
        }
        return finish(failures, answer, text);
    }
}
