// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.partition;

import static io.varve.proto.v1.ClusterServiceGrpc.getElectLeadersMethod;

import io.varve.cli.PartitionName;
import io.varve.cli.ReportCommand;
import io.varve.client.TopicPartition;
import io.varve.proto.v1.ElectLeadersRequest;
import io.varve.proto.v1.ElectLeadersResponse;
import io.varve.proto.v1.ElectionType;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "transfer-leader",
        description = {"Transfer leadership to another in-sync replica.", "No records are lost."},
        footer = {"  varve partition transfer-leader orders:0 --to 2"})
final class TransferLeader extends ReportCommand {
    @Parameters(paramLabel = "TOPIC:PARTITION", arity = "1..*", description = "The partitions, such as orders:0.")
    private List<PartitionName> names = List.of();

    @Option(
            names = "--to",
            paramLabel = "ID",
            required = true,
            description = "The node id of the new leader, which must be in the ISR.")
    private int target;

    @Override
    protected int run() {
        ElectLeadersRequest.Builder request =
                ElectLeadersRequest.newBuilder().setType(ElectionType.ELECTION_TYPE_TRANSFER);
        for (PartitionName name : names) {
            TopicPartition partition = name.single();
            request.addPartitionsBuilder()
                    .setTopic(partition.topic())
                    .setPartition(partition.partition())
                    .setTarget(target);
        }
        ElectLeadersResponse answer = connect().call(getElectLeadersMethod(), request.build());
        return ElectionReport.print(answer, output, console());
    }
}
