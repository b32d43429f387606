// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import java.util.List;

/** A replica's report, with the registration of the node that sent it. <i>Immutable.</i> */
public record NodeReport(int nodeId, long brokerEpoch, ReplicaReport report) {

    /**
     * Prepares reports for an election (P31). A log that was reset to its leader's log start offset has no epoch until its
     * first append, but all offsets below its end were committed. It therefore takes the latest epoch of the logs that end
     * earlier, and outranks them. It never outranks records from after the last unclean election, which it may have missed.
     */
    public static List<NodeReport> comparable(PartitionImage partition, List<NodeReport> reports) {
        return reports.stream()
                .map(one -> one.report.lastEpoch() == 0 ? one.withEpochOfShorterLogs(partition, reports) : one)
                .toList();
    }

    private NodeReport withEpochOfShorterLogs(PartitionImage partition, List<NodeReport> reports) {
        int unclean = partition.lastUncleanEpoch();
        int epoch = reports.stream()
                .map(NodeReport::report)
                .filter(other -> other.logEndOffset() < report.logEndOffset())
                .mapToInt(ReplicaReport::lastEpoch)
                .filter(other -> unclean == 0 || other < unclean)
                .max()
                .orElse(0);
        return new NodeReport(
                nodeId, brokerEpoch, new ReplicaReport(epoch, report.logEndOffset(), report.highWatermarkCheckpoint()));
    }
}
