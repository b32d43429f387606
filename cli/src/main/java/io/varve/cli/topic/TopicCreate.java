// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.topic;

import io.varve.cli.CommandFailure;
import io.varve.cli.ItemFailures;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.client.CreateTopicResult;
import io.varve.client.NewTopic;
import io.varve.client.VarveException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "create",
        description = "Create topics.",
        footer = {
            "  varve topic create orders -p 6",
            "  varve topic create prices -p 3 -r 3 -c cleanup.policy=compact",
            "  varve topic create audit --assignment 1,2,3:2,3,1"
        })
final class TopicCreate extends ReportCommand {
    @Parameters(paramLabel = "TOPIC", arity = "1..*", description = "The topic names.")
    private List<String> names = List.of();

    @Option(
            names = {"-p", "--partitions"},
            paramLabel = "N",
            description = "The number of partitions of each topic (default: the cluster config num.partitions, or 1).")
    private @Nullable Integer partitions;

    @Option(
            names = {"-r", "--replicas", "--replication-factor"},
            paramLabel = "N",
            description = "The replication factor (default: the cluster config default.replication.factor, or the"
                    + " number of nodes, up to 3).")
    private @Nullable Integer replicas;

    @Option(
            names = "--assignment",
            paramLabel = "ID,ID[:ID,ID...]",
            converter = Assignment.class,
            description = "The node ids of each partition's replicas, with the preferred leader first, such as"
                    + " 1,2,3:2,3,1 for two partitions. Cannot be combined with -p or -r.")
    private List<List<Integer>> assignment = List.of();

    @Option(
            names = {"-c", "--config"},
            paramLabel = "KEY=VALUE",
            description = "Set a topic config, such as retention.ms=86400000 or durability=written. May be"
                    + " repeated. varve config explain lists the keys and their valid values.")
    private Map<String, String> configs = new LinkedHashMap<>();

    @Option(names = "--if-not-exists", description = "Do not fail if a topic already exists.")
    private boolean ifNotExists;

    @Option(names = "--dry-run", description = "Validate the request without creating the topics.")
    private boolean dryRun;

    private NewTopic topic(String name) {
        return assignment.isEmpty()
                ? new NewTopic(
                        name,
                        partitions == null ? NewTopic.DEFAULT_PARTITIONS : partitions,
                        replicas == null ? 0 : replicas,
                        configs)
                : new NewTopic(name, 0, 0, configs, assignment);
    }

    @Override
    protected int run() {
        if (!assignment.isEmpty() && (partitions != null || replicas != null)) {
            throw CommandFailure.usage(
                    "--assignment already sets the number of partitions and the replication factor", "omit -p and -r");
        }
        List<NewTopic> topics = names.stream().map(this::topic).toList();
        List<CreateTopicResult> results =
                connect().admin(admin -> dryRun ? admin.validateTopics(topics) : admin.createTopics(topics));
        ItemFailures failures = new ItemFailures();
        Table table = new Table("TOPIC", ">PARTITIONS", ">REPLICAS", "STATUS");
        for (CreateTopicResult result : results) {
            boolean existed = ifNotExists && exists(result.error());
            if (failures.note(existed ? Optional.empty() : result.error())) {
                String status = existed ? "exists" : dryRun ? "would be created" : "created";
                table.row(
                        result.name(),
                        existed ? "-" : result.partitions(),
                        existed ? "-" : result.replicationFactor(),
                        status);
            }
        }
        return finish(failures, TopicAnswers.create(results), table.render());
    }

    private static boolean exists(Optional<VarveException> error) {
        return error.isPresent() && error.get().reason().equals("TOPIC_ALREADY_EXISTS");
    }
}
