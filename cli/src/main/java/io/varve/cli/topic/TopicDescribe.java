// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.topic;

import io.varve.cli.ItemFailures;
import io.varve.cli.NodeIds;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.client.PartitionDescription;
import io.varve.client.TopicDescription;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "describe",
        aliases = "get",
        description = "Show the configs, partitions and offsets of topics.",
        footer = {"  varve topic describe orders", "  varve topic describe orders --configs"})
final class TopicDescribe extends ReportCommand {
    @Parameters(paramLabel = "TOPIC", arity = "1..*", description = "The topic names.")
    private List<String> names = List.of();

    @Option(names = "--configs", description = "Also show the configs that have their default values.")
    private boolean allConfigs;

    @Override
    protected int run() {
        List<TopicDescription> topics = connect().admin(admin -> admin.describeTopics(names));
        ItemFailures failures = new ItemFailures();
        List<String> reports = new ArrayList<>();
        for (TopicDescription topic : topics) {
            if (failures.note(topic.error())) {
                reports.add(render(topic));
            }
        }
        return finish(failures, TopicAnswers.describe(topics), String.join("\n", reports));
    }

    private String render(TopicDescription topic) {
        long records = 0;
        long bytes = 0;
        Table table = new Table(
                ">PARTITION",
                ">LEADER",
                ">EPOCH",
                "REPLICAS",
                "ISR",
                ">START",
                ">HW",
                ">LEO",
                ">FLUSHED",
                ">SIZE",
                "STATUS");
        for (PartitionDescription partition : topic.partitions()) {
            records += partition.offsets().highWatermark() - partition.offsets().logStartOffset();
            bytes += partition.sizeBytes();
            table.row(
                    partition.partition(),
                    partition.leader() == 0 ? "none" : partition.leader(),
                    partition.leaderEpoch(),
                    NodeIds.text(partition.replicaSets().replicas()),
                    NodeIds.text(partition.replicaSets().isr()),
                    partition.offsets().logStartOffset(),
                    partition.offsets().highWatermark(),
                    partition.offsets().logEndOffset(),
                    partition.offsets().flushedEndOffset(),
                    Units.humanBytes(partition.sizeBytes()),
                    status(partition));
        }
        String head = "TOPIC %s   ID %s   PARTITIONS %d   RF %d   MIN-ISR %d   DURABILITY %s%n"
                .formatted(
                        topic.name(),
                        topic.topicId(),
                        topic.partitions().size(),
                        topic.replicationFactor(),
                        topic.minInsyncReplicas(),
                        topic.durability());
        String totals = "RECORDS %s   SIZE %s%n".formatted(Units.grouped(records), Units.humanBytes(bytes));
        String configs = topic.configs().stream()
                .filter(config -> allConfigs || !config.isDefault())
                .map(config -> "CONFIG %s=%s%s%n"
                        .formatted(config.name(), config.value(), config.isDefault() ? "   (default)" : ""))
                .collect(Collectors.joining());
        return head + totals + configs + table.render();
    }

    /** What the leader says of itself, unless that is well and a follower is not. */
    private static String status(PartitionDescription partition) {
        List<Integer> missing = new ArrayList<>(partition.replicaSets().replicas());
        missing.removeAll(partition.replicaSets().isr());
        return partition.status().equals("ok") && !missing.isEmpty()
                ? "under-replicated (" + NodeIds.text(missing) + ")"
                : partition.status();
    }
}
