// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.reassign;

import io.varve.cli.ClientCommand;
import io.varve.cli.ItemFailures;
import io.varve.cli.PartitionName;
import io.varve.proto.v1.PartitionReassignment;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "cancel",
        description = {
            "Cancel reassignments that are in progress.",
            "Each partition returns to the replicas that it had before, and is pinned, so that healing does not move it again."
        },
        footer = {"  varve reassign cancel orders:0", "  varve reassign cancel --all"})
final class ReassignCancel extends ClientCommand {
    @Parameters(
            paramLabel = "TOPIC[:PARTITION]",
            arity = "0..*",
            description =
                    "The partitions. A topic name selects all of its reassignments. Required unless --all is given.")
    private List<PartitionName> names = List.of();

    @Option(names = "--all", description = "Cancel every reassignment that is in progress.")
    private boolean all;

    @Override
    protected int run() {
        needs.cluster("alter");
        PartitionName.requireEither(
                names, all, "cancel", "list the reassignments in progress with varve reassign status");
        Moves moves = new Moves(connect());
        List<PartitionReassignment> given = names.stream()
                .filter(name -> name.partition().isPresent())
                .map(name -> cancellation(name.topic(), name.partition().getAsInt()))
                .toList();
        List<String> topics = names.stream()
                .filter(name -> name.partition().isEmpty())
                .map(PartitionName::topic)
                .toList();
        List<PartitionReassignment> moving = all || !topics.isEmpty()
                ? moves.list(topics).stream()
                        .map(move -> cancellation(move.getTopic(), move.getPartition()))
                        .toList()
                : List.of();
        List<PartitionReassignment> wanted = java.util.stream.Stream.concat(given.stream(), moving.stream())
                .distinct()
                .toList();
        ItemFailures failures = new ItemFailures();
        MoveOutcome outcome = new MoveOutcome(wanted, moves.begin(wanted, 0, failures));
        int code = failures.finish(false, console());
        println(outcome.afterCancel());
        return code;
    }

    private static PartitionReassignment cancellation(String topic, int partition) {
        return PartitionReassignment.newBuilder()
                .setTopic(topic)
                .setPartition(partition)
                .build();
    }
}
