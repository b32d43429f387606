// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import java.util.List;

/**
 * What an unclean election loses, as far as the reports of the available replicas show (P31). There is no upper limit, because no
 * available replica is known to have every committed record. <i>Immutable.</i>
 *
 * @param firstOffsetAtRisk acknowledged records below this offset are kept
 * @param logEndOffset where the elected replica continues
 * @param knownLostRecords committed records beyond that end
 */
public record LossEstimate(long firstOffsetAtRisk, long logEndOffset, long knownLostRecords) {

    /** Estimates the loss if this node leads a partition that has no leader. A node without a report counts as empty. */
    public static LossEstimate of(PartitionImage partition, int node, List<NodeReport> reports) {
        ReplicaReport own = reports.stream()
                .filter(report -> report.nodeId() == node)
                .map(NodeReport::report)
                .findFirst()
                .orElse(new ReplicaReport(0, 0, 0));
        long committed = reports.stream()
                .mapToLong(report -> committed(partition, report.report()))
                .max()
                .orElse(0);
        long end = own.logEndOffset();
        // The loss of the last leader raised the epoch by one. A log that ends in an earlier epoch than that leader's
        // may have an
        // uncommitted tail, at whose offsets a later leader acknowledged other records.
        boolean mayDiverge = partition.replicas().size() > 1 && own.lastEpoch() < partition.leaderEpoch() - 1;
        return new LossEstimate(
                mayDiverge ? Math.min(end, committed(partition, own)) : end, end, Math.max(0, committed - end));
    }

    /** A log that ends before the last unclean election may describe records that this election has already given up. */
    private static long committed(PartitionImage partition, ReplicaReport report) {
        boolean outdated = report.lastEpoch() > 0 && report.lastEpoch() < partition.lastUncleanEpoch();
        return outdated ? 0 : report.highWatermarkCheckpoint();
    }

    /** Returns the estimate for this election and a later one together. */
    LossEstimate plus(LossEstimate later) {
        return new LossEstimate(
                Math.min(firstOffsetAtRisk, later.firstOffsetAtRisk),
                later.logEndOffset,
                knownLostRecords + later.knownLostRecords);
    }
}
