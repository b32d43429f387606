// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.partition;

import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.proto.v1.RecoveryPlan;
import io.varve.proto.v1.RecoveryReplica;
import io.varve.proto.v1.RecoveryReplicaState;
import io.varve.proto.v1.RecoveryResult;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;

/** The text of {@code varve partition recover}. Stateless. */
final class RecoveryReport {
    private RecoveryReport() {}

    /** Describes every replica of one partition, and what is unknown about the loss. */
    static String replicas(RecoveryPlan plan) {
        Table table = new Table(">NODE", "STATE", ">LAST-EPOCH", ">LOG-END", ">COMMITTED", "IF-IT-LEADS");
        for (RecoveryReplica replica : plan.getReplicasList()) {
            if (isAvailable(replica)) {
                table.row(
                        replica.getNodeId(),
                        "alive",
                        replica.getLastEpoch() == 0 ? "-" : replica.getLastEpoch(),
                        replica.getLogEndOffset(),
                        replica.getHighWatermark(),
                        loss(replica));
            } else {
                table.row(
                        replica.getNodeId(),
                        state(replica),
                        "?",
                        "?",
                        "?",
                        replica.getComplete() ? "nothing is lost, but it must be started first" : "unknown");
            }
        }
        return name(plan) + " has no leader.\n\n" + table.render() + "\n" + caveats(List.of(plan));
    }

    static String recommendation(RecoveryPlan plan, boolean withCommand) {
        int node = plan.getRecommendedNodeId();
        if (node != 0) {
            return "Of the live replicas, node " + node
                    + " is recommended: it has the latest epoch, then the longest log.\n"
                    + (withCommand
                            ? "To elect it, run `varve partition recover %s --from %d`.\n".formatted(name(plan), node)
                            : "");
        }
        String damaged = nodes(
                List.of(plan), replica -> replica.getState() == RecoveryReplicaState.RECOVERY_REPLICA_STATE_DAMAGED);
        if (!damaged.isEmpty() && plan.getReplicasList().stream().anyMatch(RecoveryReport::isAvailable)) {
            return "No replica is recommended while the log on " + damaged
                    + " is damaged, because it may have the most records.\n"
                    + "Run this command again in a few seconds. To give that log up, elect another replica with --from.\n";
        }
        String silent = nodes(
                List.of(plan), replica -> replica.getState() == RecoveryReplicaState.RECOVERY_REPLICA_STATE_SILENT);
        return silent.isEmpty()
                ? "No replica can be elected. Start a node that has one, with an empty disk if its own is lost.\n"
                : "No replica is recommended while " + silent
                        + " is not fenced but does not respond. Run this command again.\n";
    }

    /** Returns one row for each partition, with the replica that would be elected. */
    static String overview(List<RecoveryPlan> plans, ToIntFunction<RecoveryPlan> chosen) {
        Table table = new Table("PARTITION", ">NODE", ">LOG-END", "UNREAD", "IF-IT-LEADS");
        for (RecoveryPlan plan : plans) {
            String unread = plan.getReplicasList().stream()
                    .filter(replica -> !isAvailable(replica))
                    .map(replica -> replica.getNodeId() + " " + state(replica))
                    .collect(Collectors.joining(", "));
            available(plan, chosen.applyAsInt(plan))
                    .ifPresentOrElse(
                            replica -> table.row(
                                    name(plan),
                                    replica.getNodeId(),
                                    replica.getLogEndOffset(),
                                    Table.orDash(unread),
                                    loss(replica)),
                            () -> table.row(
                                    name(plan), "-", "-", Table.orDash(unread), "no replica can be chosen now"));
        }
        return table.render() + "\n" + caveats(plans);
    }

    private static String caveats(List<RecoveryPlan> plans) {
        String unread = nodes(plans, replica -> !isAvailable(replica));
        String complete = nodes(plans, RecoveryReplica::getComplete);
        String unknown = unread.isEmpty()
                ? "The full loss is unknown, because no replica is known to have kept every committed record.\n"
                : "The full loss is unknown, because the logs on " + unread + " cannot be read.\n";
        if (complete.isEmpty()) {
            return unknown;
        }
        long count = plans.stream()
                .filter(plan -> plan.getReplicasList().stream().anyMatch(RecoveryReplica::getComplete))
                .count();
        return unknown
                + "Every committed record%s is on %s. If you can start such a node with its disk, do that instead: nothing is lost then.\n"
                        .formatted(plans.size() == 1 ? "" : " of " + partitions(count), complete);
    }

    static String outcome(List<RecoveryResult> results) {
        List<RecoveryResult> elected =
                results.stream().filter(result -> !result.hasError()).toList();
        if (elected.isEmpty()) {
            return "";
        }
        RecoveryResult first = elected.get(0);
        long lost = elected.stream()
                .mapToLong(result -> result.getLeader().getKnownLostRecords())
                .sum();
        String what = results.size() == 1
                ? "Node %d leads %s:%d in epoch %d: %s"
                        .formatted(
                                first.getLeader().getNodeId(),
                                first.getTopic(),
                                first.getPartition(),
                                first.getLeaderEpoch(),
                                loss(first.getLeader()))
                : "Recovered " + partitions(elected.size()) + ": " + (lost == 0 ? "records may be lost" : lost(lost));
        return "\n" + what
                + ".\nWrites with acks=all resume when min.insync.replicas replicas are in sync. `varve cluster health` shows what is left to do.\n";
    }

    private static String loss(RecoveryReplica replica) {
        long end = replica.getLogEndOffset();
        long lost = replica.getKnownLostRecords();
        String atRisk = "records from offset " + replica.getFirstOffsetAtRisk() + " on may be lost";
        return lost == 0
                ? atRisk
                : "%s (offsets %d to %d); other %s".formatted(lost(lost), end, end + lost - 1, atRisk);
    }

    private static String lost(long records) {
        return "at least " + Units.grouped(records) + (records == 1 ? " record is lost" : " records are lost");
    }

    static Optional<RecoveryReplica> available(RecoveryPlan plan, int node) {
        return plan.getReplicasList().stream()
                .filter(replica -> replica.getNodeId() == node && isAvailable(replica))
                .findFirst();
    }

    static String name(RecoveryPlan plan) {
        return plan.getTopic() + ":" + plan.getPartition();
    }

    static String partitions(long count) {
        return Units.counted(count, "partition");
    }

    private static boolean isAvailable(RecoveryReplica replica) {
        return replica.getState() == RecoveryReplicaState.RECOVERY_REPLICA_STATE_AVAILABLE;
    }

    private static String state(RecoveryReplica replica) {
        return switch (replica.getState()) {
            case RECOVERY_REPLICA_STATE_DOWN -> "down";
            case RECOVERY_REPLICA_STATE_SILENT -> "no answer";
            case RECOVERY_REPLICA_STATE_DAMAGED -> "damaged";
            default -> "unknown";
        };
    }

    /** Returns "node 1" or "nodes 1, 2", or an empty string if no replica matches. */
    private static String nodes(List<RecoveryPlan> plans, Predicate<RecoveryReplica> matches) {
        List<String> ids = plans.stream()
                .flatMap(plan -> plan.getReplicasList().stream())
                .filter(matches)
                .map(RecoveryReplica::getNodeId)
                .distinct()
                .sorted()
                .map(String::valueOf)
                .toList();
        return ids.isEmpty() ? "" : (ids.size() == 1 ? "node " : "nodes ") + String.join(", ", ids);
    }
}
