// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MetadataRecord;
import io.varve.metadata.image.MetadataRecord.LinkRecord;
import io.varve.metadata.image.MetadataRecord.LinkRemovedRecord;
import io.varve.metadata.image.MetadataRecord.TopicModeRecord;
import io.varve.metadata.image.MirrorLink;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicMode;
import java.util.Optional;

/** The part of {@link ImageInvariants} that concerns mirror links and topic modes. */
final class MirrorInvariants {

    private MirrorInvariants() {}

    static Optional<String> violation(MetadataImage image) {
        if (image.links().size() > (image.featureLevel() < FeatureRange.MIRRORING ? 0 : MirrorLink.MAX_LINKS)) {
            return Optional.of(
                    "there are " + image.links().size() + " mirror links at feature level " + image.featureLevel());
        }
        for (MirrorLink link : image.links().values()) {
            if (link.promotedGroups().size() > MirrorLink.MAX_GROUPS
                    || link.partitions(image) > MirrorLink.MAX_PARTITIONS) {
                return Optional.of("mirror link " + link.name() + " has too many groups or partitions");
            }
        }
        return image.topics().all().stream()
                .flatMap(topic -> violation(image, topic).stream())
                .findFirst();
    }

    /** Returns what is wrong with the change that one record of this draft makes. */
    static Optional<String> violation(Draft draft, MetadataRecord record) {
        if (record instanceof TopicModeRecord mode) {
            return draft.image()
                    .topic(mode.topicId())
                    .flatMap(topic -> violation(draft.image(), topic).or(() -> keptEpoch(draft.before(), topic)));
        }
        return record instanceof LinkRecord || record instanceof LinkRemovedRecord
                ? violation(draft.image())
                : Optional.empty();
    }

    private static Optional<String> violation(MetadataImage image, TopicImage topic) {
        TopicMode mode = topic.mode();
        if (mode.isWritable()) {
            return Optional.empty();
        }
        boolean valid = image.featureLevel() >= FeatureRange.MIRRORING
                && !topic.internal()
                && (mode.link().isEmpty()
                        || image.link(mode.link())
                                .filter(link -> mode.isMirror()
                                        && !link.promotedTopics().containsKey(topic.name()))
                                .isPresent());
        return valid ? Optional.empty() : Optional.of("topic " + topic.name() + " cannot have the mode " + mode);
    }

    /** X4: the entry that changes who may append raises every leader epoch. */
    private static Optional<String> keptEpoch(MetadataImage before, TopicImage topic) {
        TopicImage was = before.topic(topic.id()).orElse(topic);
        if (was.mode().kind() != topic.mode().kind()) {
            for (PartitionImage p : was.partitions()) {
                if (topic.partitions().get(p.partition()).leaderEpoch() <= p.leaderEpoch()) {
                    return Optional.of("partition " + topic.name() + "-" + p.partition()
                            + " changed its mode within leader epoch " + p.leaderEpoch());
                }
            }
        }
        return Optional.empty();
    }
}
