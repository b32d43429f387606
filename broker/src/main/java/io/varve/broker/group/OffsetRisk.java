// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.group;

import io.varve.group.GroupSettings;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupOffset;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The ways in which a committed offset makes its group miss records. The names are the reasons of their notices. */
public enum OffsetRisk {
    /** As after an unclean election or a restore. The group would skip the records that are written up to its offset. */
    OFFSET_BEYOND_END,
    GROUP_RECORDS_DELETED,
    GROUP_RETENTION_NEAR;

    private static final double RETENTION_SHARE = 0.8;

    /**
     * One group's offsets with the same risk in one topic.
     *
     * @param first the lowest of those partitions
     * @param partitions how many there are
     */
    public record Finding(OffsetRisk risk, String group, GroupOffset first, int partitions) {}

    /** A topic config that limits retention. */
    public record Limit(String config, long value) {
        public boolean isTime() {
            return config.equals(TopicConfigCatalog.RETENTION_MS);
        }
    }

    /** @param group must include the lag of its offsets */
    public static List<Finding> find(GroupDescription group, MetadataImage image) {
        Map<String, Finding> found = new LinkedHashMap<>();
        for (GroupOffset offset : group.getOffsetsList()) {
            OffsetRisk risk = of(offset, image);
            if (risk == OFFSET_BEYOND_END || (risk != null && !GroupSettings.isRedriveProgress(group.getGroup()))) {
                found.merge(
                        risk + " " + offset.getTopic(),
                        new Finding(
                                risk,
                                group.getGroup(),
                                offset.toBuilder().clearMetadata().build(),
                                1),
                        (first, next) -> new Finding(risk, first.group, first.first, first.partitions + 1));
            }
        }
        return List.copyOf(found.values());
    }

    private static @Nullable OffsetRisk of(GroupOffset at, MetadataImage image) {
        if (at.getCommitted() < 0 || at.getEndOffset() < 0) {
            return null;
        } else if (at.getCommitted() > at.getEndOffset()) {
            return OFFSET_BEYOND_END;
        } else if (at.getCommitted() < at.getStartOffset()) {
            return GROUP_RECORDS_DELETED;
        }
        return nearLimit(image, at.getTopic(), ageMillis(at), at.getLagBytes()).isPresent()
                ? GROUP_RETENTION_NEAR
                : null;
    }

    /** Returns the age of the next record as retention counts it (K11). */
    public static long ageMillis(GroupOffset at) {
        return at.getLagMs() - at.getArrivalDelayMs();
    }

    /** Returns the limit that a backlog of this age and size in one partition has nearly reached. */
    public static Optional<Limit> nearLimit(MetadataImage image, String topic, long ageMillis, long bytes) {
        return image.topic(topic).filter(TopicConfigCatalog::hasDeletePolicy).stream()
                .flatMap(found -> Stream.of(TopicConfigCatalog.RETENTION_MS, TopicConfigCatalog.RETENTION_BYTES)
                        .map(config -> new Limit(config, TopicConfigCatalog.number(found, config))))
                .filter(limit ->
                        limit.value > 0 && (limit.isTime() ? ageMillis : bytes) >= limit.value * RETENTION_SHARE)
                .findFirst();
    }
}
