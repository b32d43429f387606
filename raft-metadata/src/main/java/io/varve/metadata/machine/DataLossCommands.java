// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.command.CommandBody.AcknowledgeDataLoss;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.DataLoss;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataRecord.DataLossRecord;
import io.varve.metadata.image.MetadataRecord.DataLossRemovedRecord;
import io.varve.metadata.image.ReplicaId;
import java.util.Optional;
import java.util.UUID;

/** Keeps one data-loss notice per partition, from its first unclean election until an operator acknowledges it (P31). */
final class DataLossCommands {

    private DataLossCommands() {}

    /** Does nothing below the feature level, where voters of the previous release must arrive at the same image. */
    static void note(Draft draft, UUID topicId, DataLoss notice) {
        if (draft.image().featureLevel() >= FeatureRange.DATA_LOSS_NOTICES) {
            var merged = find(draft, topicId, notice.partition()).map(earlier -> earlier.plus(notice));
            draft.emit(new DataLossRecord(topicId, merged.orElse(notice)));
        }
    }

    static CommandResult acknowledge(Draft draft, AcknowledgeDataLoss command) {
        for (var seen : command.notices()) {
            find(draft, seen.topicId(), seen.partition())
                    .filter(notice -> notice.leaderEpoch() == seen.leaderEpoch())
                    .ifPresent(notice ->
                            draft.emit(new DataLossRemovedRecord(new ReplicaId(seen.topicId(), seen.partition()))));
        }
        return new CommandResult.Done();
    }

    private static Optional<DataLoss> find(Draft draft, UUID topicId, int partition) {
        return draft.image().topic(topicId).map(topic -> topic.dataLoss().get(partition));
    }
}
