// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord;
import io.varve.metadata.image.MetadataRecord.RemoteStoreRecord;
import io.varve.metadata.image.MetadataRecord.TopicRecord;
import io.varve.metadata.image.MetadataRecord.TopicRemoteRecord;
import io.varve.metadata.image.MetadataRecord.TopicRemovedRecord;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.RemovedPrefix;
import io.varve.metadata.image.TopicImage;
import java.util.Optional;
import java.util.UUID;

/** The part of {@link ImageInvariants} that concerns the remote store. */
final class TieringInvariants {

    private TieringInvariants() {}

    static boolean hasPrefixes(MetadataImage image) {
        return !image.removedPrefixes().isEmpty()
                || image.topics().all().stream().anyMatch(TopicImage::usesRemotePrefix);
    }

    static Optional<String> violation(MetadataImage image) {
        boolean hasStore = image.remoteStoreId().isPresent();
        if (hasStore != hasPrefixes(image) // O1
                || (hasStore && image.featureLevel() < FeatureRange.TIERING)
                || image.removedPrefixes().size() > RemovedPrefix.MAX) {
            return Optional.of("the store id " + image.remoteStoreId() + " does not fit the prefixes, of which "
                    + image.removedPrefixes().size() + " are removed, at feature level " + image.featureLevel());
        }
        return image.topics().all().stream()
                .flatMap(topic -> violation(image, topic).stream())
                .findFirst();
    }

    /** Returns what is wrong with the change that one record of this draft makes. */
    static Optional<String> violation(Draft draft, MetadataRecord record) {
        if (record instanceof TopicRecord topic) {
            return transitionViolation(draft, topic.id());
        } else if (record instanceof TopicRemoteRecord topic) {
            return transitionViolation(draft, topic.prefix().topicId());
        } else if (record instanceof TopicRemovedRecord topic) {
            return transitionViolation(draft, topic.id());
        }
        return record instanceof RemoteStoreRecord ? violation(draft.image()) : Optional.empty();
    }

    private static Optional<String> violation(MetadataImage image, TopicImage topic) {
        boolean valid = !image.removedPrefixes().containsKey(topic.remotePrefix()) // O14
                && (!topic.usesRemotePrefix() || (image.remoteStoreId().isPresent() && !topic.internal()))
                && (!topic.isRestoring()
                        || (topic.usesRemotePrefix() && topic.mode().isMirrorOf("")));
        return valid
                ? Optional.empty()
                : Optional.of("topic " + topic.name() + " cannot have the prefix " + topic.remotePrefix()
                        + " and the restore " + topic.restore());
    }

    private static Optional<String> transitionViolation(Draft draft, UUID topicId) {
        TopicImage was = draft.before().topic(topicId).orElse(null);
        TopicImage now = draft.image().topic(topicId).orElse(null);
        if (was != null && was.usesRemotePrefix()) {
            boolean isKept =
                    now != null && now.usesRemotePrefix() && now.remotePrefix().equals(was.remotePrefix());
            if (!isKept && !draft.image().removedPrefixes().containsKey(was.remotePrefix())) { // O14
                return Optional.of("topic " + was.name() + " left its prefix without recording the removal");
            }
        }
        if (was != null && now != null && was.isTiered() != now.isTiered()) { // O1
            for (PartitionImage p : was.partitions()) {
                if (now.partitions().get(p.partition()).leaderEpoch() <= p.leaderEpoch()) {
                    return Optional.of("partition " + was.name() + "-" + p.partition()
                            + " changed its tiering within leader epoch " + p.leaderEpoch());
                }
            }
        }
        return now == null ? Optional.empty() : violation(draft.image(), now);
    }
}
