// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.topic;

import io.varve.cli.Confirmation;
import io.varve.cli.ItemFailures;
import io.varve.cli.ReportCommand;
import io.varve.client.DeleteTopicResult;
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
        List<DeleteTopicResult> results = connect().admin(admin -> admin.deleteTopics(names));
        ItemFailures failures = new ItemFailures();
        StringBuilder text = new StringBuilder();
        for (DeleteTopicResult result : results) {
            if (failures.note(result.error())) {
                text.append("deleted " + result.name() + "\n");
            }
        }
        return finish(failures, TopicAnswers.delete(results), text);
    }
}
