// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.reassign;

import static io.varve.proto.v1.PlacementServiceGrpc.getListReassignmentsMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.ClientCommand;
import io.varve.cli.Confirmation;
import io.varve.cli.ExitStatus;
import io.varve.cli.PartitionName;
import io.varve.client.internal.messages.Requests;
import io.varve.proto.v1.PinnedPartitions;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "unpin",
        description = {
            "Let healing move partitions that an operator placed.",
            "A partition is pinned when it is created with explicit replicas, when you reassign it or cancel its reassignment, and by varve reassign pin."
        },
        footer = {"  varve reassign unpin orders:0", "  varve reassign unpin --all"})
final class ReassignUnpin extends ClientCommand {
    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Parameters(
            paramLabel = "TOPIC[:PARTITION]",
            arity = "0..*",
            description = "The partitions. A topic name selects all of its partitions. Required unless --all is given.")
    private List<PartitionName> names = List.of();

    @Option(names = "--all", description = "Remove every pin, after a confirmation.")
    private boolean all;

    @Override
    protected int run() throws IOException {
        needs.cluster("alter");
        PartitionName.requireEither(
                names, all, "unpin", "list the pinned partitions with varve reassign status --pinned");
        AdminCalls calls = connect();
        List<PinnedPartitions> topics = all
                ? calls.call(getListReassignmentsMethod(), Requests.listReassignmentsAndPins(List.of()))
                        .getPinnedList()
                : Pins.of(names);
        if (all) {
            console().print(Pins.render(topics));
            if (topics.isEmpty()) {
                return ExitStatus.OK.code();
            }
            if (!confirmation.given(console(), "This lets healing move the partitions shown above.")) {
                return declined();
            }
        }
        println(Pins.set(calls, topics, false));
        return ExitStatus.OK.code();
    }
}
