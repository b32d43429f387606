// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import static io.varve.proto.v1.ClusterServiceGrpc.getDescribeQuorumMethod;
import static io.varve.proto.v1.QuorumServiceGrpc.getChangeVotersMethod;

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
import io.varve.proto.v1.ChangeVotersRequest;
import io.varve.proto.v1.ChangeVotersResponse;
import io.varve.proto.v1.DescribeQuorumResponse;
import io.varve.proto.v1.QuorumMember;
import io.varve.proto.v1.QuorumRole;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/** Implements the commands that add, remove and replace voters. Stateless. */
final class VoterChange {
    private static final String RECOVERY_HINT =
            "start the voters that still have their disks; if a majority of the disks is lost,"
                    + " stop all nodes and run varve node recover-quorum on one surviving voter (docs/operations/recovery.md)";
    private static final String NOT_STARTED =
            "if the nodes are still starting, repeat the command; a starting node accepts no clients until the metadata quorum has a"
                    + " leader, so if they stay unreachable, see their logs and docs/operations/recovery.md#restore-the-metadata-quorum";

    private static final long POLL_NANOS = 500_000_000;

    private VoterChange() {}

    /**
     * Returns when the change is done, and reports on standard error what it waits for. An interrupted change may continue; the same command then
     * reports or finishes it.
     *
     * @param remove node id, 0 for none
     * @param add node id, 0 for none
     */
    static int run(Console console, ConnectionOptions connection, OutputOptions output, int remove, int add) {
        var request = ChangeVotersRequest.newBuilder().setRemove(remove).setAdd(add);
        try (WaitIndicator wait = connection.waitFor("the nodes to start and to elect a leader", console)) {
            retryWhileStarting(() -> change(console, connection, output, request, wait), add != 0, () -> {
                wait.tick();
                LockSupport.parkNanos(POLL_NANOS);
                return wait.elapsed().compareTo(wait.limit()) < 0;
            });
        }
        return ExitStatus.OK.code();
    }

    /**
     * Runbooks change the voters directly after they have started the nodes.
     *
     * @param pause waits a moment, and returns whether there is time for another attempt
     */
    static void retryWhileStarting(Runnable attempt, boolean addsVoter, BooleanSupplier pause) {
        while (true) {
            try {
                attempt.run();
                return;
            } catch (CompletionException | VarveException | CommandFailure e) {
                CommandFailure failure = Failures.of(e);
                boolean mayBeStarting = switch (failure.reason()) {
                    case "NETWORK_EXCEPTION", "QUORUM_UNAVAILABLE" -> true;
                    case "VOTER_UNREACHABLE", "BROKER_ID_NOT_REGISTERED" -> addsVoter;
                    default -> false;
                };
                if (!mayBeStarting || !pause.getAsBoolean()) {
                    throw withRecoveryHint(failure);
                }
            }
        }
    }

    private static void change(
            Console console,
            ConnectionOptions connection,
            OutputOptions output,
            ChangeVotersRequest.Builder request,
            WaitIndicator wait) {
        try (VarveClient client = connection.client(console)) {
            AdminMessages messages = AdminMessages.of(client);
            DescribeQuorumResponse quorum = wait.join(messages.call(getDescribeQuorumMethod()));
            if (quorum.getLeader() == 0) { // The change would go from node to node until its timeout.
                throw noQuorum(quorum);
            }
            wait.clear();
            String reported = "";
            while (true) {
                ChangeVotersRequest current = request.build();
                request.setAgain(true); // The request may be applied even if its response is lost.
                ChangeVotersResponse answer = connection.ask(
                        console,
                        () -> messages.call(getChangeVotersMethod(), current).join());
                if (answer.getDone()) {
                    console.println(output.json() ? ProtoJson.of(answer) : answer.getMessage());
                    return;
                }
                if (!answer.getMessage().equals(reported) && !output.json()) {
                    console.err().println(answer.getMessage() + " ...");
                }
                reported = answer.getMessage();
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
                RECOVERY_HINT);
    }

    static CommandFailure withRecoveryHint(CommandFailure failure) {
        return switch (failure.reason()) {
            case "QUORUM_UNAVAILABLE" -> failure.withHint(RECOVERY_HINT);
            case "NETWORK_EXCEPTION" -> failure.withHint(NOT_STARTED);
            default -> failure;
        };
    }
}
