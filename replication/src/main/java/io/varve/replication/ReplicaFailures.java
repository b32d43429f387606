// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.replication.port.Resignation;
import io.varve.storage.PartitionLog;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports that a replica has stopped or resigned. It logs the reason, notifies the node, and marks a damaged log on disk.
 * <i>Confined to the partition loop.</i>
 */
final class ReplicaFailures {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaFailures.class);

    private final Partition partition;
    private final PartitionLog log;
    private final PartitionEvents events;

    ReplicaFailures(Partition partition, PartitionLog log, PartitionEvents events) {
        this.partition = partition;
        this.log = log;
        this.events = events;
    }

    void resigned(Resignation resignation) {
        LOG.warn(
                "partition {} epoch {}: the leader resigns: {}, {}",
                partition.name(),
                resignation.leaderEpoch(),
                resignation.reason(),
                resignation.detail());
        events.onResigned(partition, resignation);
    }

    void stopped(int leaderEpoch, InvariantException cause) {
        if (cause instanceof DamageException) {
            LOG.error(
                    "partition {} epoch {}: the replica is stopped until it can continue with its intact records, or is"
                            + " rebuilt from the leader: {}; run varve why on the partition if it stays stopped",
                    partition.name(),
                    leaderEpoch,
                    cause.getMessage());
            // The log is marked first, so that the report to the controller still holds after a crash.
            var unused = log.markDamaged(String.valueOf(cause.getMessage()))
                    .whenComplete((marked, failure) -> events.onFailed(partition, cause));
        } else {
            LOG.error(
                    "partition {} epoch {}: the replica is stopped and serves no reads or writes until the node restarts",
                    partition.name(),
                    leaderEpoch,
                    cause);
            events.onFailed(partition, cause);
        }
    }

    /** Has the node repair the log's holes, if it has any. */
    void reportHoles() {
        if (!log.holes().isEmpty()) {
            events.onHoles(partition);
        }
    }
}
