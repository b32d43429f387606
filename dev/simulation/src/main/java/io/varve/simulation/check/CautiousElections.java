// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.check;

import io.varve.metadata.command.CommandBody.ElectLeaders;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.NodeReport;
import io.varve.metadata.image.PartitionImage;
import io.varve.storage.LogId;
import java.util.List;
import java.util.Objects;

/** Without an {@code unclean.recovery}, the controller elects for a flushed topic only with the report of every replica that can return. */
final class CautiousElections extends Invariant {
    CautiousElections(Evidence evidence) {
        super("P31", evidence);
    }

    @Override
    void changed(PartitionTruth partition, MetadataImage now) {
        PartitionImage image = Objects.requireNonNull(partition.image);
        PartitionImage before = partition.before;
        if (before == null
                || partition.isWritten()
                || image.lastUncleanEpoch() <= before.leaderEpoch()
                || now.topic(partition.id.topicId()).orElseThrow().configs().containsKey("unclean.recovery")
                || !(evidence.cluster.lastCommand() instanceof ElectLeaders elect)) {
            return;
        }
        List<Integer> reported = elect.partitions().stream()
                .filter(one -> new LogId(one.topicId(), one.partition()).equals(partition.id))
                .flatMap(one -> one.unclean().stream())
                .flatMap(choice -> choice.reports().stream())
                .map(NodeReport::nodeId)
                .toList();
        if (reported.isEmpty()) {
            return; // The operator has chosen.
        }
        evidence.count("cautious elections", 1);
        if (!before.replicas().stream()
                .allMatch(node -> reported.contains(node) || now.broker(node).isEmpty())) {
            fail(partition.id, "the controller elected with only the reports of nodes " + reported + ": " + before);
        }
    }
}
