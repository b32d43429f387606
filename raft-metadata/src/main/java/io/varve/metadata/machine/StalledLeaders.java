// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataRecord.BrokerRecord;
import io.varve.metadata.image.MetadataRecord.PartitionRecord;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.ReplicaId;
import java.util.List;

/** P66: a stalled node leads only what no working replica can lead, whichever command elected it or made a successor available. */
final class StalledLeaders {
    private StalledLeaders() {}

    /** Checks the partitions that the command has changed, and those of the nodes that it has changed. */
    static void replace(Draft draft) {
        if (draft.image().brokers().values().stream().noneMatch(BrokerImage::isStalled)) {
            return;
        }
        for (var record : List.copyOf(draft.records())) {
            if (record instanceof BrokerRecord changed) {
                draft.eachReplica(changed.broker().id(), (id, p) -> replaced(draft, id, p));
            } else if (record instanceof PartitionRecord changed) {
                var id = new ReplicaId(changed.topicId(), changed.partition().partition());
                draft.image().topics().find(id).ifPresent(p -> draft.emit(id.topicId(), replaced(draft, id, p)));
            }
        }
    }

    private static PartitionImage replaced(Draft draft, ReplicaId id, PartitionImage p) {
        var image = draft.image();
        if (image.broker(p.leader()).filter(BrokerImage::isStalled).isEmpty()) {
            return p;
        }
        // A leader that has just resigned would only resign again.
        int previous = draft.before().topics().find(id).orElse(p).leader();
        return IsrTransitions.bypass(p, p.leader(), node -> node != previous && image.isWorking(node));
    }
}
