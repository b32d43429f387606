// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.topic;

import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.client.TopicListing;
import java.util.List;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "list",
        aliases = "ls",
        description = "List topics.",
        footer = {"  varve topic list", "  varve topic list --regex '^orders-'"})
final class TopicList extends ReportCommand {
    @Option(
            names = {"-r", "--regex"},
            paramLabel = "REGEX",
            defaultValue = "",
            description = "List only topics whose name contains a match of this regular expression.")
    private String regex = "";

    @Option(names = "--internal", description = "Also list internal topics, such as __consumer_offsets.")
    private boolean internal;

    @Override
    protected int run() {
        Pattern pattern = pattern();
        List<TopicListing> topics = connect().admin(admin -> admin.listTopics(internal));
        List<TopicListing> chosen = topics.stream()
                .filter(topic -> pattern.matcher(topic.name()).find())
                .toList();
        Table table = new Table("TOPIC", ">PARTITIONS", ">REPLICAS", "DURABILITY");
        chosen.forEach(
                topic -> table.row(topic.name(), topic.partitions(), topic.replicationFactor(), topic.durability()));
        print(TopicAnswers.list(chosen), table::render);
        return ExitStatus.OK.code();
    }

    private Pattern pattern() {
        try {
            return Pattern.compile(regex);
        } catch (PatternSyntaxException e) {
            throw CommandFailure.usage(
                    "'" + regex + "' is not a regular expression: " + e.getDescription(),
                    "see varve topic list --help");
        }
    }
}
