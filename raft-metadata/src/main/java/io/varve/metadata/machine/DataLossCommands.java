// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.command.CommandBody.AbandonRange;
import io.varve.metadata.command.CommandBody.AcknowledgeDataLoss;
import io.varve.metadata.image.AbandonedRange;
import io.varve.metadata.image.CommandResult;
import io.varve.metadata.image.DataLoss;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.LossEstimate;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord.AbandonedRangeRecord;
import io.varve.metadata.image.MetadataRecord.DataLossRecord;
import io.varve.metadata.image.MetadataRecord.DataLossRemovedRecord;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.ReplicaId;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Keeps one data-loss notice per partition, from its first unclean election (P31) or abandoned range (H13) until an operator acknowledges it. */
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

    static CommandResult abandon(Draft draft, AbandonRange command) {
        AbandonedRange range = command.range();
        var topic = draft.image().topic(range.topicId());
        var partition = topic.flatMap(found -> found.partition(range.partition()));
        if (partition.isEmpty()) {
            return new CommandResult.Rejected(CommandErrors.unknownTopic(range.topicId()));
        }
        List<AbandonedRange> earlier = topic.orElseThrow().abandoned(range.partition());
        if (earlier.contains(range)) {
            return new CommandResult.Done();
        }
        var refusal = refusal(draft.image(), partition.get(), earlier, range);
        if (refusal.isPresent()) {
            return new CommandResult.Rejected(refusal.get());
        }
        draft.emit(new AbandonedRangeRecord(range));
        var loss = new LossEstimate(range.baseOffset(), range.endOffset(), 0);
        int epoch = partition.get().lastUncleanEpoch();
        long offsets = range.endOffset() - range.baseOffset();
        note(draft, range.topicId(), new DataLoss(range.partition(), draft.nowMillis(), 0, epoch, 0, loss, offsets));
        return new CommandResult.Done();
    }

    private static Optional<MetadataError> refusal(
            MetadataImage image, PartitionImage partition, List<AbandonedRange> earlier, AbandonedRange range) {
        String name = "the range from offset " + range.baseOffset() + " to " + (range.endOffset() - 1);
        if (range.baseOffset() < 0 || range.endOffset() <= range.baseOffset()) {
            return Optional.of(MetadataError.of(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST, name + " is not valid", "preview the loss again"));
        }
        long room = Math.min(AbandonedRange.MARKERS_MAX, range.endOffset() - range.baseOffset());
        if (range.markers().size() > room) {
            return Optional.of(MetadataError.of(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    name + " can end at most " + room + " of its transactions, not "
                            + range.markers().size(),
                    "let the others continue"));
        }
        if (earlier.stream()
                .anyMatch(one -> one.leaderEpoch() == range.leaderEpoch()
                        && one.overlaps(range.baseOffset(), range.endOffset()))) {
            return Optional.of(MetadataError.of(
                    ErrorReason.ERROR_REASON_INVALID_UPDATE_VERSION,
                    name + " overlaps one that is already abandoned",
                    "preview the loss again"));
        }
        // A replica that is down may not have applied the oldest range, which this one would replace.
        return partition.replicas().stream()
                .filter(node -> earlier.size() >= AbandonedRange.PER_PARTITION_MAX && !image.isEligible(node))
                .findFirst()
                .map(node -> MetadataError.of(
                        ErrorReason.ERROR_REASON_INVALID_REQUEST,
                        "the partition has " + earlier.size()
                                + " abandoned ranges, which is the limit while its replica on node " + node
                                + " is down",
                        "start that node, or move the replica"));
    }

    private static Optional<DataLoss> find(Draft draft, UUID topicId, int partition) {
        return draft.image().topic(topicId).map(topic -> topic.dataLoss().get(partition));
    }
}
