// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.partition;

import io.varve.cli.ClientCommand;
import io.varve.cli.PartitionName;
import io.varve.cli.reassign.Moves;
import io.varve.cli.reassign.ThrottleOption;
import io.varve.client.TopicPartition;
import io.varve.proto.v1.PartitionReassignment;
import java.util.List;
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
        footer = {
            "  varve partition move orders:0 --to 2,3,4 --wait",
            "  varve partition move orders:0 orders:1 --to 4,1,2 --throttle 50MB/s"
        })
final class PartitionMove extends ClientCommand {
    @Mixin
    private ThrottleOption throttle = new ThrottleOption();

    @Parameters(paramLabel = "TOPIC:PARTITION", arity = "1..*", description = "The partitions, such as orders:0.")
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

    @Override
    protected int run() {
        List<PartitionReassignment> wanted =
                names.stream().map(PartitionName::single).map(this::move).toList();
        return new Moves(connect()).run(wanted, throttle.bytesPerSecond(), wait);
    }

    private PartitionReassignment move(TopicPartition partition) {
        return PartitionReassignment.newBuilder()
                .setTopic(partition.topic())
                .setPartition(partition.partition())
                .addAllReplicas(nodes)
                .build();
    }
}
