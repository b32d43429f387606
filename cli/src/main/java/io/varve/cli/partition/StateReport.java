// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.partition;

import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.proto.v1.DescribePartitionResponse;
import io.varve.proto.v1.LeaderView;
import io.varve.proto.v1.PartitionListing;
import io.varve.proto.v1.PartitionTiers;
import io.varve.proto.v1.ReplicaSession;
import io.varve.proto.v1.ReplicaState;
import java.util.stream.Collectors;

/** Formats the replication state of one partition. Stateless. */
final class StateReport {
    private StateReport() {}

    static String render(DescribePartitionResponse partition) {
        return head(partition) + replicas(partition) + epochs(partition.getLeaderView());
    }

    private static String head(DescribePartitionResponse partition) {
        PartitionListing metadata = partition.getMetadata();
        String ends = "";
        if (partition.hasLeaderView()) {
            LeaderView view = partition.getLeaderView();
            ends = "   START %d   HW %d   LEO %d   FLUSHED %d   SIZE %s"
                    .formatted(
                            view.getLogStartOffset(),
                            view.getHighWatermark(),
                            view.getLogEndOffset(),
                            view.getFlushedEndOffset(),
                            size(view));
        }
        return "%s:%d   LEADER %s   EPOCH %d%s   MIN-ISR %d   STATUS %s%n"
                .formatted(
                        metadata.getTopic(),
                        metadata.getPartition(),
                        metadata.getLeader() == 0 ? "none" : metadata.getLeader(),
                        metadata.getLeaderEpoch(),
                        ends,
                        metadata.getMinInsyncReplicas(),
                        status(partition));
    }

    private static String size(LeaderView view) {
        String local = Units.humanBytes(view.getSizeBytes());
        if (!view.hasTiers()) {
            return local;
        }
        PartitionTiers tiers = view.getTiers();
        return (tiers.hasTotalSizeBytes() ? Units.humanBytes(tiers.getTotalSizeBytes()) : "unknown") + "   LOCAL SIZE "
                + local;
    }

    /** Returns the leader's status if it reports a problem, and otherwise the status from the metadata. */
    private static String status(DescribePartitionResponse partition) {
        String leaderStatus = partition.getLeaderView().getStatus();
        return leaderStatus.isEmpty() || leaderStatus.equals("ok")
                ? partition.getMetadata().getStatus()
                : leaderStatus;
    }

    private static String replicas(DescribePartitionResponse partition) {
        Table table = new Table(
                ">REPLICA",
                "ROLE",
                "ISR",
                ">LEO",
                ">FLUSHED",
                ">LAG-REC",
                ">LAG-BYTES",
                ">LAG-TIME",
                ">CAUGHT-UP",
                ">INFLIGHT",
                "SESSION");
        for (ReplicaState replica : partition.getReplicasList()) {
            boolean leads = replica.getNodeId() == partition.getMetadata().getLeader();
            table.row(
                    replica.getNodeId(),
                    leads ? "leader" : "follower",
                    replica.getInSync() ? "yes" : replica.getEligible() ? "eligible" : "no",
                    Table.orDash(replica.getLogEndOffset()),
                    Table.orDash(replica.getFlushedEndOffset()),
                    Table.orDash(replica.getLagRecords()),
                    replica.getLagBytes() < 0 ? "-" : Units.humanBytes(replica.getLagBytes()),
                    leads || replica.getLagMs() < 0 ? "-" : Units.span(replica.getLagMs()),
                    leads || replica.getCaughtUpMs() < 0 ? "-" : Units.span(replica.getCaughtUpMs()) + " ago",
                    leads || !partition.hasLeaderView() ? "-" : Units.humanBytes(replica.getInFlightBytes()),
                    session(replica));
        }
        return table.render();
    }

    private static String session(ReplicaState replica) {
        if (replica.getFenced()) {
            return "broker-down";
        }
        return replica.getSession() == ReplicaSession.REPLICA_SESSION_UNSPECIFIED
                        || replica.getSession() == ReplicaSession.REPLICA_SESSION_LEADER
                ? "-"
                : Table.word(replica.getSession(), "REPLICA_SESSION_");
    }

    private static String epochs(LeaderView view) {
        return view.getEpochsCount() == 0
                ? ""
                : "EPOCH HISTORY  "
                        + view.getEpochsList().stream()
                                .map(epoch -> epoch.getLeaderEpoch() + "@" + epoch.getStartOffset())
                                .collect(Collectors.joining("  "))
                        + "\n";
    }
}
