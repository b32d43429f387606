// SPDX-License-Identifier: Apache-2.0
package io.varve.node.partition;

import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TieringConfigs;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.node.config.DiskConfig;
import io.varve.replication.ReplicaSettings;
import io.varve.replication.TierSettings;
import io.varve.replication.TimestampBounds;
import io.varve.storage.CompactionSettings;
import io.varve.storage.LogSettings;
import java.time.Duration;
import java.util.Objects;
import java.util.SortedMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The log and replica settings derived from a topic's configs. The topic's replicas share them. <i>Immutable.</i> */
public record TopicSettings(UUID topicId, SortedMap<String, String> configs, LogSettings log, ReplicaSettings replica) {
    private static final long LOCAL_SEGMENT_BYTES_MIN = 8 << 20;
    private static final long LOCAL_SEGMENT_MILLIS_MIN = 60_000;
    private static final long COMPACTED_SEGMENT_BYTES_MIN = 1 << 20;

    public static TopicSettings of(TopicImage topic, int nodeId) {
        return new TopicSettings(topic.id(), topic.configs(), log(topic), replica(topic, nodeId));
    }

    /** H16: returns these settings with segments that compaction can rewrite within the reserve of a full disk, if the disk has a reserve. */
    public TopicSettings within(DiskConfig disk) {
        long limitBytes = Math.max(COMPACTED_SEGMENT_BYTES_MIN, disk.hardFreeBytes() / 4);
        return log.compaction().enabled() && disk.hardFreeBytes() > 0 && limitBytes < log.segmentSizeBytes()
                ? new TopicSettings(topicId, configs, log.withSegmentSizeBytes((int) limitBytes), replica)
                : this;
    }

    /** Returns whether these settings are current for the topic. Configs are compared by identity, because a change creates a new map. */
    boolean isOf(TopicImage topic) {
        return topicId.equals(topic.id())
                && configs == topic.configs()
                && Objects.equals(replica.tiering(), tiering(topic));
    }

    private static LogSettings log(TopicImage topic) {
        CompactionSettings compaction = compaction(topic);
        boolean deleted = TopicConfigCatalog.hasDeletePolicy(topic) && !TieringConfigs.isHeld(topic); // O15
        long segmentBytes = rollAt(
                TopicConfigCatalog.number(topic, TopicConfigCatalog.SEGMENT_BYTES),
                TieringConfigs.localRetentionBytes(topic),
                LOCAL_SEGMENT_BYTES_MIN);
        long segmentMillis = rollAt(
                TopicConfigCatalog.number(topic, TopicConfigCatalog.SEGMENT_MS),
                TieringConfigs.localRetentionMillis(topic),
                LOCAL_SEGMENT_MILLIS_MIN);
        return new LogSettings(
                topic.durability(),
                (int) segmentBytes,
                // only sealed segments are compacted
                Duration.ofMillis(
                        compaction.enabled() ? Math.min(segmentMillis, compaction.maxLagMillis()) : segmentMillis),
                (int) TopicConfigCatalog.number(topic, TopicConfigCatalog.INDEX_INTERVAL_BYTES),
                LogSettings.DEFAULT.maxBatchBytes(),
                deleted ? TopicConfigCatalog.number(topic, TopicConfigCatalog.RETENTION_BYTES) : LogSettings.UNLIMITED,
                deleted ? TopicConfigCatalog.number(topic, TopicConfigCatalog.RETENTION_MS) : LogSettings.UNLIMITED,
                compaction);
    }

    /** O6: only whole segments free disk space, so a segment is no larger or older than local retention, unless that is tiny. */
    private static long rollAt(long segmentLimit, long localRetention, long min) {
        return localRetention < 0 ? segmentLimit : Math.min(segmentLimit, Math.max(localRetention, min));
    }

    private static @Nullable TierSettings tiering(TopicImage topic) {
        return topic.isTiered()
                ? new TierSettings(
                        topic.remotePrefix().number(),
                        topic.isTieredSinceCreation(),
                        TieringConfigs.localRetentionBytes(topic),
                        TieringConfigs.localRetentionMillis(topic),
                        TieringConfigs.isCopyDisabled(topic),
                        topic.isRestoring())
                : null;
    }

    private static CompactionSettings compaction(TopicImage topic) {
        return new CompactionSettings(
                TopicConfigCatalog.isCompacted(topic),
                Double.parseDouble(TopicConfigCatalog.value(topic, TopicConfigCatalog.MIN_CLEANABLE_DIRTY_RATIO)),
                TopicConfigCatalog.number(topic, TopicConfigCatalog.MIN_COMPACTION_LAG_MS),
                TopicConfigCatalog.number(topic, TopicConfigCatalog.MAX_COMPACTION_LAG_MS),
                TopicConfigCatalog.number(topic, TopicConfigCatalog.DELETE_RETENTION_MS));
    }

    private static ReplicaSettings replica(TopicImage topic, int nodeId) {
        return new ReplicaSettings(
                nodeId,
                topic.durability(),
                TopicConfigCatalog.value(topic, TopicConfigCatalog.MESSAGE_TIMESTAMP_TYPE)
                        .equals("LogAppendTime"),
                new TimestampBounds(
                        TopicConfigCatalog.number(topic, TopicConfigCatalog.MESSAGE_TIMESTAMP_BEFORE_MAX_MS),
                        TopicConfigCatalog.number(topic, TopicConfigCatalog.MESSAGE_TIMESTAMP_AFTER_MAX_MS)),
                (int) TopicConfigCatalog.number(topic, TopicConfigCatalog.MAX_MESSAGE_BYTES),
                ReplicaSettings.DEFAULT_STAGED_BYTES_MAX,
                tiering(topic),
                topic.internal(),
                TopicConfigCatalog.isCompacted(topic));
    }
}
