// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.partition;

import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.PartitionName;
import io.varve.cli.reassign.Moves;
import io.varve.cli.reassign.ThrottleOption;
import io.varve.client.TopicPartition;
import io.varve.client.VarveClient;
import io.varve.proto.v1.PartitionReassignment;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "move",
        description = {
            "Reassign partitions to the given nodes.",
            "The number of nodes becomes the replication factor. The partitions stay available"
                    + " during the reassignment."
        },
        footerHeading = "%nExamples:%n",
        footer = {
            "  varve partition move orders:0 --to 2,3,4 --wait",
            "  varve partition move orders:0 orders:1 --to 4,1,2 --throttle 50MB/s"
        })
final class PartitionMove implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Mixin
    private ThrottleOption throttle = new ThrottleOption();

    @Parameters(
            paramLabel = "TOPIC:PARTITION",
            arity = "1..*",
            converter = PartitionName.Converter.class,
            description = "The partitions, such as orders:0.")
    private List<PartitionName> names = List.of();

    @Option(
            names = "--to",
            paramLabel = "ID[,...]",
            split = ",",
            required = true,
            description = "The node ids of the new replicas, with the preferred leader first.")
    private List<Integer> nodes = List.of();

    @Option(names = "--wait", description = "Wait until the reassignments have completed.")
    private boolean wait;

    PartitionMove(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        List<PartitionReassignment> wanted =
                names.stream().map(PartitionName::single).map(this::move).toList();
        try (VarveClient client = connection.client(console)) {
            return new Moves(console, connection, client).run(wanted, throttle.bytesPerSecond(), wait);
        }
    }

    private PartitionReassignment move(TopicPartition partition) {
        return PartitionReassignment.newBuilder()
                .setTopic(partition.topic())
                .setPartition(partition.partition())
                .addAllReplicas(nodes)
                .build();
    }
}
