// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.topic;

import static io.varve.client.NewTopic.DEFAULT_PARTITIONS;
import static io.varve.proto.v1.TopicServiceGrpc.getCreateTopicsMethod;
import static io.varve.proto.v1.TopicServiceGrpc.getDescribeTopicsMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.CommandFailure;
import io.varve.cli.ItemFailures;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.cli.config.Differences;
import io.varve.cli.config.RetentionUnit;
import io.varve.proto.v1.CreateTopicResult;
import io.varve.proto.v1.CreateTopicsRequest;
import io.varve.proto.v1.CreateTopicsResponse;
import io.varve.proto.v1.DescribeTopicsRequest;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.NewTopic;
import io.varve.proto.v1.TopicDescription;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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

    @Option(
            names = "--if-not-exists",
            description = "Do not fail if a topic already exists, but say how it differs from these options.")
    private boolean ifNotExists;

    @Option(names = "--dry-run", description = "Validate the request without creating the topics.")
    private boolean dryRun;

    private NewTopic topic(String name) {
        NewTopic.Builder topic = NewTopic.newBuilder().setName(name).putAllConfigs(configs);
        assignment.forEach(nodes -> topic.addAssignmentsBuilder().addAllReplicas(nodes));
        if (partitions != null && partitions != DEFAULT_PARTITIONS) {
            topic.setPartitions(partitions);
        } else if (assignment.isEmpty()) {
            topic.setPartitions(1).setPreferClusterPartitions(true); // The 1 applies without num.partitions.
        }
        return topic.setReplicationFactor(replicas == null ? 0 : replicas).build();
    }

    @Override
    protected int run() {
        if (!assignment.isEmpty() && (partitions != null || replicas != null)) {
            throw CommandFailure.usage(
                    "--assignment already sets the number of partitions and the replication factor", "omit -p and -r");
        }
        RetentionUnit.require(configs);
        var request = CreateTopicsRequest.newBuilder().setValidateOnly(dryRun);
        names.forEach(name -> request.addTopics(topic(name)));
        AdminCalls calls = connect();
        CreateTopicsResponse answer = calls.call(getCreateTopicsMethod(), request.build());
        ItemFailures failures = new ItemFailures();
        Table table = new Table("TOPIC", ">PARTITIONS", ">REPLICAS", "STATUS");
        for (CreateTopicResult result : answer.getResultsList()) {
            boolean existed =
                    ifNotExists && result.getError().getReason() == ErrorReason.ERROR_REASON_TOPIC_ALREADY_EXISTS;
            if (failures.noteWithOutcome(result.hasError() && !existed, result.getError())) {
                String status = existed ? compare(calls, result.getName()) : dryRun ? "would be created" : "created";
                table.row(
                        result.getName(),
                        existed ? "-" : result.getPartitions(),
                        existed ? "-" : result.getReplicationFactor(),
                        status);
            }
            if (!result.getWarning().isEmpty()) {
                console().note(result.getWarning());
            }
        }
        return finish(failures, answer, table.render());
    }

    /** Returns the status of a topic that exists. */
    private String compare(AdminCalls calls, String name) {
        var request = DescribeTopicsRequest.newBuilder().addNames(name).build();
        TopicDescription topic = calls.join(
                "the response",
                calls.messages()
                        .call(getDescribeTopicsMethod(), request)
                        .handle((response, failure) ->
                                failure == null ? response.getTopics(0) : TopicDescription.getDefaultInstance()));
        if (topic.getPartitionsCount() == 0) { // Creating needs no permission to describe.
            return "exists, not compared";
        }
        NewTopic wanted = topic(name);
        boolean differs = new Differences()
                .of(
                        "the partition count",
                        topic.getPartitionsCount(),
                        wanted.getPreferClusterPartitions()
                                ? null
                                : Math.max(wanted.getPartitions(), assignment.size()))
                .of(
                        "the replication factor",
                        topic.getReplicationFactor(),
                        assignment.isEmpty()
                                ? (replicas == null || replicas < 1 ? null : replicas)
                                : (Integer) assignment.getFirst().size())
                .ofConfigs(topic.getConfigsList(), configs)
                .note(console(), "topic " + name, "see varve topic alter --help");
        return differs ? "exists, differs" : "exists";
    }
}
