// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import io.varve.cli.CommandFailure;
import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.cli.Failures;
import io.varve.cli.OutputOptions;
import io.varve.cli.ProtoJson;
import io.varve.cli.WaitIndicator;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.client.internal.messages.ClusterMessages;
import io.varve.proto.v1.ChangeVotersRequest;
import io.varve.proto.v1.ChangeVotersResponse;
import io.varve.proto.v1.DescribeQuorumResponse;
import io.varve.proto.v1.QuorumMember;
import io.varve.proto.v1.QuorumRole;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/** What the commands have in common that change who votes. Stateless. */
final class VoterChange {
    private static final String WAY_OUT =
            "start the voters that still have their disks; if a majority of the disks is lost,"
                    + " stop all nodes and run varve node recover-quorum on one surviving voter (docs/operations/recovery.md)";
    /** How long a quorum with a majority may take to elect a leader. */
    private static final Duration ELECTION = Duration.ofSeconds(15);

    private static final long POLL_NANOS = 300_000_000;

    private VoterChange() {}

    /**
     * Returns when it is done; until then it says on standard error what is waited for. Interrupted, the change may go on: the same
     * command again tells, or finishes it.
     *
     * @param remove node id, 0 for none
     * @param add node id, 0 for none
     */
    static int run(Console console, ConnectionOptions connection, OutputOptions output, int remove, int add) {
        try (VarveClient client = connection.client(console)) {
            ClusterMessages messages = AdminMessages.of(client).clusterMessages();
            requireQuorum(console, connection, messages);
            ChangeVotersRequest request = ChangeVotersRequest.newBuilder()
                    .setRemove(remove)
                    .setAdd(add)
                    .build();
            String told = "";
            while (true) {
                ChangeVotersRequest question = request;
                ChangeVotersResponse answer = connection.ask(
                        console, () -> messages.changeVoters(question).join());
                if (answer.getDone()) {
                    console.println(output.json() ? ProtoJson.of(answer) : answer.getMessage());
                    return ExitStatus.OK.code();
                }
                if (!answer.getMessage().equals(told) && !output.json()) {
                    console.err().println(answer.getMessage() + " ...");
                }
                told = answer.getMessage();
                request = request.toBuilder().setAgain(true).build();
            }
        } catch (CompletionException | VarveException e) {
            throw withWayOut(Failures.of(e));
        }
    }

    /** Without a leader the change would go from node to node until one drops the connection or the timeout ends. */
    private static void requireQuorum(Console console, ConnectionOptions connection, ClusterMessages messages) {
        try (WaitIndicator wait = connection.waitFor("a leader of the metadata quorum", console)) {
            Duration limit = Collections.min(List.of(ELECTION, wait.limit()));
            while (true) {
                DescribeQuorumResponse quorum = wait.join(messages.describeQuorum());
                if (quorum.getLeader() != 0) {
                    return;
                }
                if (wait.elapsed().compareTo(limit) >= 0) {
                    throw noQuorum(quorum);
                }
                wait.tick();
                LockSupport.parkNanos(POLL_NANOS);
            }
        }
    }

    static CommandFailure noQuorum(DescribeQuorumResponse quorum) {
        List<QuorumMember> voters = quorum.getMembersList().stream()
                .filter(member -> member.getRole() != QuorumRole.QUORUM_ROLE_OBSERVER)
                .toList();
        return new CommandFailure(
                ExitStatus.UNAVAILABLE,
                "QUORUM_UNAVAILABLE",
                "the metadata quorum has no leader, and a change of voters needs %d of the %d current voters (nodes %s)"
                        .formatted(
                                voters.size() / 2 + 1,
                                voters.size(),
                                voters.stream()
                                        .map(voter -> Integer.toString(voter.getNodeId()))
                                        .collect(Collectors.joining(", "))),
                WAY_OUT);
    }

    static CommandFailure withWayOut(CommandFailure failure) {
        return switch (failure.reason()) {
            case "QUORUM_UNAVAILABLE" -> failure.withHint(WAY_OUT);
            case "NETWORK_EXCEPTION" ->
                failure.withHint(
                        "check varve cluster health first; a starting node accepts no clients while the metadata quorum has no leader, and if that is the cause, "
                                + WAY_OUT);
            default -> failure;
        };
    }
}
