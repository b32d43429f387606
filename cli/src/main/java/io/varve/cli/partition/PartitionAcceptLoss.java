// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.partition;

import static io.varve.proto.v1.LostTransactionOutcome.LOST_TRANSACTION_OUTCOME_ABORT;
import static io.varve.proto.v1.LostTransactionOutcome.LOST_TRANSACTION_OUTCOME_COMMIT;
import static io.varve.proto.v1.LostTransactionOutcome.LOST_TRANSACTION_OUTCOME_CONTINUE;
import static io.varve.proto.v1.LostTransactionOutcome.LOST_TRANSACTION_OUTCOME_UNSPECIFIED;
import static io.varve.proto.v1.RecoveryServiceGrpc.getAcceptLossMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.CommandFailure;
import io.varve.cli.Confirmation;
import io.varve.cli.ExitStatus;
import io.varve.cli.PartitionName;
import io.varve.cli.ProtoJson;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.proto.v1.AcceptLossRequest;
import io.varve.proto.v1.AcceptLossResponse;
import io.varve.proto.v1.LostRange;
import io.varve.proto.v1.LostTransaction;
import io.varve.proto.v1.LostTransactionOutcome;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "accept-loss",
        description = {
            "Give up the damaged offsets of which no replica has a usable copy.",
            "Their records are lost permanently, even if a replica with a copy returns. The command shows each range and asks before it"
                    + " abandons it. Consumers then skip the range."
        },
        footer = {
            "  varve partition accept-loss orders:0 --dry-run",
            "  varve partition accept-loss orders:0",
            "  # The range may have held the markers of two producers' transactions.",
            "  varve partition accept-loss orders:0 --commit 4001 --abort 4007"
        })
final class PartitionAcceptLoss extends ReportCommand {
    private static final int POLLS_MAX = 60;
    private static final long POLL_MILLIS = 500;

    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Parameters(paramLabel = "TOPIC:PARTITION", description = "The partition.")
    private PartitionName name = PartitionName.parse("");

    @Option(names = "--dry-run", description = "Only show what would be lost.")
    private boolean dryRun;

    @Option(
            names = "--commit",
            paramLabel = "PRODUCER",
            split = ",",
            description = "Commit this producer id's transaction in the first range.")
    private List<Long> commit = List.of();

    @Option(
            names = "--abort",
            paramLabel = "PRODUCER",
            split = ",",
            description = "Abort this producer id's transaction in the first range.")
    private List<Long> abort = List.of();

    @Option(
            names = "--continue",
            paramLabel = "PRODUCER",
            split = ",",
            description = "Leave this producer id's transaction to its next marker after the first range.")
    private List<Long> resume = List.of();

    @Override
    protected int run() throws IOException, InterruptedException {
        needs.cluster("alter");
        var question = AcceptLossRequest.newBuilder()
                .setTopic(name.topic())
                .setPartition(name.single().partition())
                .build();
        Map<Long, LostTransactionOutcome> decisions = decisions();
        AdminCalls calls = connect();
        AcceptLossResponse preview = call(calls, question);
        if (dryRun || !preview.hasRange()) {
            println(output.json() ? ProtoJson.of(preview) : report(preview));
            return ExitStatus.OK.code();
        }
        while (preview.hasRange()) {
            say(report(preview));
            AcceptLossRequest request = request(question, preview, decisions);
            String range = offsets(preview.getRange()) + " of " + name;
            if (!confirmation.given(console(), "This abandons " + range + " permanently.")) {
                printlnToErr("the range was not abandoned");
                return ExitStatus.OK.code();
            }
            AcceptLossResponse accepted = call(calls, request);
            println(output.json() ? ProtoJson.of(accepted) : "Abandoned " + range + ".");
            if (output.json()) { // One document describes one range.
                return ExitStatus.OK.code();
            }
            decisions.clear(); // In the next range, the same producer has another transaction.
            preview = awaitFill(calls, question);
        }
        say(preview.getPendingHoles() == 0 ? "The replicas that answered have no hole left." : report(preview));
        return ExitStatus.OK.code();
    }

    private AcceptLossResponse awaitFill(AdminCalls calls, AcceptLossRequest question) throws InterruptedException {
        printlnToErr("waiting for the replicas to fill the range");
        for (int poll = 1; ; poll++) {
            Thread.sleep(POLL_MILLIS);
            AcceptLossResponse preview = call(calls, question);
            if (preview.getPendingHoles() == 0 || poll == POLLS_MAX) {
                return preview;
            }
        }
    }

    private AcceptLossResponse call(AdminCalls calls, AcceptLossRequest request) {
        return calls.longCall("examining the replicas of " + name, getAcceptLossMethod(), request);
    }

    private void say(String text) {
        if (output.json()) {
            console().err().println(text);
        } else {
            println(text);
        }
    }

    private Map<Long, LostTransactionOutcome> decisions() {
        Map<Long, LostTransactionOutcome> all = new TreeMap<>();
        commit.forEach(id -> all.put(id, LOST_TRANSACTION_OUTCOME_COMMIT));
        abort.forEach(id -> all.put(id, LOST_TRANSACTION_OUTCOME_ABORT));
        resume.forEach(id -> all.put(id, LOST_TRANSACTION_OUTCOME_CONTINUE));
        if (all.size() < commit.size() + abort.size() + resume.size()) {
            throw CommandFailure.usage("a producer id is given twice", "give each producer one outcome");
        }
        return all;
    }

    private static AcceptLossRequest request(
            AcceptLossRequest question, AcceptLossResponse preview, Map<Long, LostTransactionOutcome> decisions) {
        for (LostTransaction one : preview.getTransactionsList()) {
            if (one.getKnownOutcome() == LOST_TRANSACTION_OUTCOME_UNSPECIFIED
                    && !decisions.containsKey(one.getProducerId())) {
                throw CommandFailure.usage(
                        "the transaction of producer " + one.getProducerId()
                                + " may have had its marker in the range, and needs an outcome",
                        "check it in the transaction's other partitions, then add --commit, --abort or --continue with each undecided producer id");
            }
        }
        var request = question.toBuilder().setRange(preview.getRange());
        decisions.forEach(
                (id, outcome) -> request.addDecisionsBuilder().setProducerId(id).setOutcome(outcome));
        return request.build();
    }

    private String report(AcceptLossResponse preview) {
        StringBuilder text = new StringBuilder(
                preview.hasRange()
                        ? "No reachable replica of " + name + " has a usable copy of " + offsets(preview.getRange())
                                + "."
                        : name + " has no known range without a copy; `varve cluster scrub --topic " + name.topic()
                                + "` looks for damage.");
        if (preview.getFurtherRangesCount() > 0) {
            text.append("\nLater ranges without a copy: ")
                    .append(preview.getFurtherRangesList().stream()
                            .map(PartitionAcceptLoss::offsets)
                            .collect(Collectors.joining(", ")))
                    .append('.');
        }
        if (preview.getPendingHoles() > 0) {
            text.append("\nThe replicas are still repairing " + Units.counted(preview.getPendingHoles(), "hole")
                    + "; see `varve why " + name + "`.");
        }
        for (int node : preview.getUnreachableNodesList()) {
            text.append("\nThe replica on node " + node + " did not answer"
                    + (preview.hasRange()
                            ? " or could not read the remote store, and may have a copy. If that can be corrected, wait for it."
                            : "."));
        }
        for (int node : preview.getUnusableCopyNodesList()) {
            text.append("\nNode " + node
                    + " can read the range, but its copy cannot repair a compacted log, and is lost too."
                    + " To keep its records, first run `varve debug dump-records` there.");
        }
        if (preview.hasRange() && preview.getCompacted()) {
            text.append(
                    "\nThe topic is compacted: if the range held tombstones or updates, deleted keys and older values can reappear.");
        }
        if (preview.getTransactionsCount() > 0) {
            Table table = new Table(">PRODUCER", ">FIRST-OFFSET", ">NEXT-BATCH", "NEXT-MARKER", "OUTCOME");
            preview.getTransactionsList()
                    .forEach(one -> table.row(
                            one.getProducerId(),
                            one.getFirstOffset(),
                            one.hasNextOffset() ? one.getNextOffset() : "-",
                            word(one.getNextMarker(), "-"),
                            word(one.getKnownOutcome(), "undecided")));
            text.append("\nThese transactions were open at the start of the range:\n")
                    .append(table.render().stripTrailing());
        }
        return text.toString();
    }

    private static String word(LostTransactionOutcome outcome, String ifUnset) {
        return switch (outcome) {
            case LOST_TRANSACTION_OUTCOME_COMMIT -> "commit";
            case LOST_TRANSACTION_OUTCOME_ABORT -> "abort";
            case LOST_TRANSACTION_OUTCOME_CONTINUE -> "continue";
            default -> ifUnset;
        };
    }

    private static String offsets(LostRange range) {
        long last = range.getEndOffset() - 1;
        return last == range.getBaseOffset() ? "offset " + last : "offsets " + range.getBaseOffset() + " to " + last;
    }
}
