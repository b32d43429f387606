// SPDX-License-Identifier: Apache-2.0
package io.varve.node.partition;

import io.varve.metadata.controller.ReplicaAnswer;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.image.ReplicaReport;
import io.varve.replication.Role;
import io.varve.storage.DataDirectory;
import io.varve.storage.EpochEntry;
import io.varve.storage.LogId;
import io.varve.storage.PartitionLog;
import java.util.function.LongSupplier;

/**
 * Describes this node's logs for the election of a partition that has no leader (P31). <i>Thread-safe.</i>
 *
 * @param brokerEpoch the epoch of this process's current registration
 */
public record ReplicaReports(DataDirectory directory, PartitionTable table, LongSupplier brokerEpoch) {

    /** Returns Unreachable if this process has another node epoch, or if the replica's log is not available yet. */
    public ReplicaAnswer report(long askedEpoch, ReplicaId replica) {
        PartitionLog log = directory.logs().get(new LogId(replica.topicId(), replica.partition()));
        if (askedEpoch != brokerEpoch.getAsLong() || log == null) {
            return new ReplicaAnswer.Unreachable();
        }
        if (log.damage().isPresent()) {
            return new ReplicaAnswer.Unusable("its log is damaged");
        }
        boolean stopped = table.find(replica.topicId(), replica.partition())
                .map(hosted -> hosted.partition().status().state() == Role.FAILED)
                .orElse(false);
        if (stopped) {
            return new ReplicaAnswer.Unusable("the replica has failed");
        }
        if (log.failure().isPresent()) {
            return new ReplicaAnswer.Unreachable(); // The log is being reopened, or its directory is offline.
        }
        long end = log.writtenEndOffset();
        int lastEpoch = 0;
        for (EpochEntry entry : log.epochChain()) {
            if (entry.startOffset() < end) {
                lastEpoch = entry.leaderEpoch();
            }
        }
        return new ReplicaAnswer.Report(new ReplicaReport(lastEpoch, end, log.highWatermarkCheckpoint()));
    }
}
