// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import static io.varve.proto.v1.ClusterServiceGrpc.getDescribeQuorumMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.ExitStatus;
import io.varve.cli.Failures;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.cli.WatchOptions;
import io.varve.proto.v1.DescribeQuorumResponse;
import io.varve.proto.v1.QuorumMember;
import io.varve.proto.v1.QuorumRole;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "status",
        description = {
            "Show the metadata quorum's leader and the lag of each voter.",
            "The exit code is 10 if the quorum has no leader, or if its leader does not respond."
        },
        footer = {"  varve quorum status"})
final class QuorumStatus extends ReportCommand {
    @Mixin
    private WatchOptions watch = new WatchOptions();

    @Override
    protected int run() {
        AdminCalls calls = connect();
        return watch.run(console(), () -> show(calls.call(getDescribeQuorumMethod())));
    }

    /** Prints the quorum's known state. The exit code is UNHEALTHY if there is no leader or it could not be queried. */
    private int show(DescribeQuorumResponse quorum) {
        print(quorum, () -> render(quorum));
        if (quorum.hasError() && !output.json()) {
            Failures.print(Failures.of(quorum.getError()), false, console());
        }
        if (quorum.getLeader() == 0 && !output.json()) {
            printlnToErr(
                    "The quorum has no leader. `varve cluster health` probes the voters and names those to start.");
        }
        return (quorum.getLeader() == 0 || quorum.hasError() ? ExitStatus.UNHEALTHY : ExitStatus.OK).code();
    }

    static String render(DescribeQuorumResponse quorum) {
        String head = "LEADER %s   TERM %d   COMMIT %d   SNAPSHOT %s%n"
                .formatted(
                        HealthReport.idOrNone(quorum.getLeader()),
                        quorum.getTerm(),
                        quorum.getCommitIndex(),
                        quorum.getSnapshotIndex() == 0 ? "-" : quorum.getSnapshotIndex());
        Table table = new Table(">BROKER", "ROLE", "ADDRESS", ">MATCH", ">LAG", ">LAST-CONTACT", "STATE");
        for (QuorumMember member : quorum.getMembersList()) {
            table.row(
                    member.getNodeId(),
                    Table.word(member.getRole(), "QUORUM_ROLE_"),
                    member.getAddress().isEmpty() ? "-" : member.getAddress(),
                    Table.orDash(member.getMatchIndex()),
                    Table.orDash(member.getLag()),
                    member.getRole() == QuorumRole.QUORUM_ROLE_LEADER || member.getLastContactMs() < 0
                            ? "-"
                            : Units.span(member.getLastContactMs()),
                    state(member));
        }
        return head + table.render();
    }

    private static String state(QuorumMember member) {
        return switch (member.getState()) {
            case QUORUM_MEMBER_STATE_REACHABLE ->
                member.getRole() == QuorumRole.QUORUM_ROLE_OBSERVER ? "following" : "voting";
            case QUORUM_MEMBER_STATE_UNREACHABLE -> "unreachable";
            case QUORUM_MEMBER_STATE_UNSPECIFIED, UNRECOGNIZED -> "unknown";
        };
    }
}
