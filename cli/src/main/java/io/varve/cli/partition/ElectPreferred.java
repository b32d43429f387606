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
        name = "elect-preferred",
        description = {
            "Run a preferred leader election.",
            "The first replica of each partition becomes its leader, if that replica is in the ISR."
        },
        footer = {"  varve partition elect-preferred --all", "  varve partition elect-preferred orders:0 orders:1"})
final class ElectPreferred extends ReportCommand {
    @Parameters(
            paramLabel = "TOPIC:PARTITION",
            arity = "0..*",
            description = "The partitions, such as orders:0. Required unless --all is given.")
    private List<PartitionName> names = List.of();

    @Option(names = "--all", description = "Select every partition that its preferred leader does not lead.")
    private boolean all;

    @Override
    protected int run() {
        PartitionName.requireEither(
                names, all, "elect-preferred", "list the candidates with varve partition list --not-preferred");
        ElectLeadersRequest.Builder request =
                ElectLeadersRequest.newBuilder().setType(ElectionType.ELECTION_TYPE_PREFERRED);
        for (PartitionName name : names) {
            TopicPartition partition = name.single();
            request.addPartitionsBuilder().setTopic(partition.topic()).setPartition(partition.partition());
        }
        ElectLeadersResponse answer = connect().call(getElectLeadersMethod(), request.build());
        if (answer.getResultsCount() == 0 && !output.json()) {
            println("every partition has its preferred leader, unless that replica is out of sync");
        }
        return ElectionReport.print(answer, output, console());
    }
}
