// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.reassign;

import io.varve.cli.NodeIds;
import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.NodeShare;
import io.varve.proto.v1.PlanReassignmentsResponse;
import io.varve.proto.v1.PlannedReassignment;
import io.varve.proto.v1.Share;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Formats a reassignment plan. Stateless. */
final class PlanReport {
    private static final int MAX_MOVES = 50;
    private static final int MAX_WARNINGS = 3;

    private PlanReport() {}

    static String render(PlanReassignmentsResponse plan) {
        StringBuilder text = new StringBuilder();
        if (plan.getReassignmentsCount() > 0) {
            Table moves = new Table("TOPIC", ">PARTITION", "FROM", "TO", ">COPY");
            plan.getReassignmentsList().stream()
                    .limit(MAX_MOVES)
                    .forEach(move -> moves.row(
                            move.getTopic(),
                            move.getPartition(),
                            NodeIds.text(move.getFromList()),
                            NodeIds.text(move.getToList()),
                            move.getBytes() == 0 ? "-" : Units.humanBytes(move.getBytes())));
            text.append(moves.render());
            int more = plan.getReassignmentsCount() - MAX_MOVES;
            text.append(more > 0 ? "... and " + more + " more; -o json lists all of them\n" : "")
                    .append('\n');
        }
        Table shares = new Table(">BROKER", "RACK", "REPLICAS", "LEADERS", "SIZE");
        for (NodeShare node : plan.getNodesList()) {
            Share before = node.getBefore();
            Share after = node.getAfter();
            shares.row(
                    node.getNodeId(),
                    Table.orDash(node.getRack()),
                    change(String.valueOf(before.getReplicas()), String.valueOf(after.getReplicas())),
                    change(String.valueOf(before.getPreferredLeaders()), String.valueOf(after.getPreferredLeaders())),
                    change(Units.humanBytes(before.getBytes()), Units.humanBytes(after.getBytes())));
        }
        text.append(shares.render());
        for (Error problem : plan.getProblemsList()) {
            text.append("note: ").append(problem.getMessage()).append('\n');
        }
        text.append(warnings(plan.getReassignmentsList().stream().map(PlannedReassignment::getWarning)));
        return text.append(summary(plan)).append('\n').toString();
    }

    /** Returns a line for each of the first warnings, and one that counts the rest. Empty texts are ignored. */
    static String warnings(Stream<String> texts) {
        List<String> all = texts.filter(text -> !text.isEmpty()).toList();
        return all.stream()
                        .limit(MAX_WARNINGS)
                        .map(text -> "warning: " + text + "\n")
                        .collect(Collectors.joining())
                + (all.size() > MAX_WARNINGS
                        ? "warning: the same applies to " + (all.size() - MAX_WARNINGS) + " more\n"
                        : "");
    }

    static String summary(PlanReassignmentsResponse plan) {
        int count = plan.getReassignmentsCount();
        long bytes = plan.getReassignmentsList().stream()
                .mapToLong(PlannedReassignment::getBytes)
                .sum();
        return count == 0
                ? plan.getProblemsCount() == 0
                        ? "no replicas need to be moved"
                        : "no replicas can be moved now; see the notes above"
                : (count == 1 ? "1 partition changes" : count + " partitions change") + ", " + Units.humanBytes(bytes)
                        + " to copy";
    }

    private static String change(String before, String after) {
        return before.equals(after) ? before : before + " -> " + after;
    }
}
