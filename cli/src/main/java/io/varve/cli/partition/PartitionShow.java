// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.partition;

import static io.varve.proto.v1.ClusterServiceGrpc.getDescribePartitionMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.Failures;
import io.varve.cli.ItemFailures;
import io.varve.cli.PartitionName;
import io.varve.cli.ProtoJson;
import io.varve.cli.ReportCommand;
import io.varve.cli.StaleMetadataWarning;
import io.varve.cli.WatchOptions;
import io.varve.client.TopicPartition;
import io.varve.client.internal.messages.Pages;
import io.varve.client.internal.messages.Requests;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribePartitionResponse;
import io.varve.proto.v1.ListPartitionsRequest;
import io.varve.proto.v1.ListPartitionsResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "state",
        description = {
            "Show the replication state of partitions.",
            "The leader reports the high watermark (HW), and each replica's log end offset (LEO),"
                    + " flushed offset and lag.",
            StaleMetadataWarning.HELP
        },
        footer = {"  varve partition state orders:0", "  varve partition state orders --watch"})
final class PartitionShow extends ReportCommand {
    @Mixin
    private WatchOptions watch = new WatchOptions();

    @Parameters(paramLabel = "TOPIC[:PARTITION]", description = "A partition, or a topic for all of its partitions.")
    private PartitionName name = new PartitionName("", java.util.OptionalInt.empty());

    @Override
    protected int run() {
        AdminCalls calls = connect();
        return watch.run(console(), () -> show(calls));
    }

    private int show(AdminCalls calls) {
        List<CompletableFuture<DescribePartitionResponse>> responses = partitions(calls).stream()
                .map(partition ->
                        calls.messages().call(getDescribePartitionMethod(), Requests.describePartition(partition)))
                .toList();
        ItemFailures failures = new ItemFailures();
        ClusterProblem stale = ClusterProblem.getDefaultInstance();
        List<String> reports = new ArrayList<>();
        for (CompletableFuture<DescribePartitionResponse> future : responses) {
            DescribePartitionResponse answer = calls.await(future::join);
            if (answer.hasStaleMetadata()) {
                stale = answer.getStaleMetadata();
            }
            failures.note(answer.hasError(), answer.getError());
            if (output.json()) {
                reports.add(ProtoJson.of(answer));
            } else if (answer.hasMetadata()) {
                reports.add(StateReport.render(answer));
            }
        }
        if (!output.json()) {
            console().print(String.join("\n", reports));
        } else if (name.partition().isEmpty()) {
            println("[" + String.join(", ", reports) + "]");
        } else if (failures.isEmpty()) {
            println(reports.get(0));
        }
        return StaleMetadataWarning.finish(stale, failures.finish(output.json(), console()), console());
    }

    private List<TopicPartition> partitions(AdminCalls calls) {
        if (name.partition().isPresent()) {
            return List.of(name.single());
        }
        ListPartitionsRequest request =
                ListPartitionsRequest.newBuilder().addTopics(name.topic()).build();
        ListPartitionsResponse all = calls.fetch(admin -> Pages.partitions(admin, request));
        if (all.getErrorsCount() > 0) {
            throw Failures.of(all.getErrors(0));
        }
        return all.getPartitionsList().stream()
                .map(partition -> TopicPartition.of(partition.getTopic(), partition.getPartition()))
                .toList();
    }
}
