// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.reassign;

import static io.varve.proto.v1.PlacementServiceGrpc.getListReassignmentsMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.ExitStatus;
import io.varve.cli.NodeIds;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.cli.WatchOptions;
import io.varve.client.internal.messages.Requests;
import io.varve.proto.v1.ListReassignmentsResponse;
import io.varve.proto.v1.PinnedPartitions;
import io.varve.proto.v1.ReassignmentListing;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "status",
        description = {
            "Show the reassignments that are in progress.",
            "Each one is shown with its progress, its rate and what it is waiting for. varve cluster health shows why healing waits."
        },
        footer = {
            "  varve reassign status",
            "  varve reassign status orders --watch",
            "  varve reassign status --pinned"
        })
final class ReassignStatus extends ReportCommand {
    @Mixin
    private WatchOptions watch = new WatchOptions();

    @Parameters(paramLabel = "TOPIC", arity = "0..*", description = "The topic names (default: all topics).")
    private List<String> topics = List.of();

    @Option(
            names = "--pinned",
            description = "List the pinned partitions, which healing never moves, instead of the reassignments.")
    private boolean pinned;

    @Override
    protected int run() {
        AdminCalls calls = connect();
        Moves moves = new Moves(calls);
        return watch.run(console(), () -> {
            if (pinned) {
                List<PinnedPartitions> pins = calls.call(
                                getListReassignmentsMethod(), Requests.listReassignmentsAndPins(topics))
                        .getPinnedList();
                print(ListReassignmentsResponse.newBuilder().addAllPinned(pins), () -> Pins.render(pins));
                return ExitStatus.OK.code();
            }
            List<ReassignmentListing> found = moves.list(topics);
            print(ListReassignmentsResponse.newBuilder().addAllReassignments(found), () -> render(found));
            return ExitStatus.OK.code();
        });
    }

    static String render(List<ReassignmentListing> moves) {
        if (moves.isEmpty()) {
            return "no replica is on its way\n";
        }
        Table table = new Table(
                "TOPIC", ">PARTITION", "FROM", "TO", ">DONE", ">LEFT", ">RATE", ">LIMIT", ">TIME LEFT", "WAITS FOR");
        for (ReassignmentListing move : moves) {
            double total = Moves.total(move);
            long rate = move.getTargetsList().stream()
                    .mapToLong(target -> Math.max(0, target.getBytesPerSecond()))
                    .sum();
            table.row(
                    move.getTopic(),
                    move.getPartition(),
                    NodeIds.text(move.getFromList()),
                    NodeIds.text(move.getToList()),
                    total == 0 ? "-" : (long) (100 * (1 - Moves.left(move) / total)) + "%",
                    Units.humanBytes(Moves.left(move)),
                    rate == 0 ? "-" : Units.humanBytes(rate) + "/s",
                    move.getBytesPerSecond() == 0 ? "-" : Units.humanBytes(move.getBytesPerSecond()) + "/s",
                    Moves.timeLeft(move),
                    move.getWaitsFor());
        }
        long automatic =
                moves.stream().filter(ReassignmentListing::getAutomatic).count();
        return table.render() + (automatic == 0 ? "" : "healing started " + automatic + " of these reassignments\n");
    }
}
