// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.topic;

import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigKey.OneOf;
import io.varve.metadata.topic.TopicConfigKey.WholeNumber;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The topic configs of tiered storage. Earlier releases stored most of them unchecked, so they have no effect, and are not compared with
 * one another, until {@link #ENABLE} is true. The metadata machine uses this class, so a change of its checks needs a new feature level.
 */
public final class TieringConfigs {

    public static final String ENABLE = "remote.storage.enable";
    public static final String LOCAL_RETENTION_BYTES = "local.retention.bytes";
    public static final String LOCAL_RETENTION_MS = "local.retention.ms";
    public static final String COPY_DISABLE = "remote.log.copy.disable";
    public static final String DELETE_ON_DISABLE = "remote.log.delete.on.disable";
    public static final String RETENTION_HOLD = "remote.retention.hold";

    public static final long NO_LIMIT = -1;

    private static final long AS_TOTAL = -2;
    private static final String TRUE = "true";

    /** The keys from feature level 11 on. */
    public static final List<TopicConfigKey> KEYS = List.of(
            flag(
                    ENABLE,
                    "Whether leaders upload the topic's records to the remote store (node setting remote.url). Without"
                            + " a local retention, the uploads are only a backup. A tiered topic cannot switch compaction on"
                            + " or off. It needs feature level 11."),
            local(
                    LOCAL_RETENTION_BYTES,
                    "The size that each replica of a tiered topic keeps on disk",
                    TopicConfigCatalog.RETENTION_BYTES),
            local(
                    LOCAL_RETENTION_MS,
                    "How long the replicas of a tiered topic keep records on disk",
                    TopicConfigCatalog.RETENTION_MS),
            flag(
                    COPY_DISABLE,
                    "Whether a tiered topic stops uploading. Its remote records stay readable until they expire."
                            + " Each local retention must then be -2 or equal to the total retention."),
            flag(
                    DELETE_ON_DISABLE,
                    "Whether tiering may be disabled. Records that are only in the remote store then leave the topic,"
                            + " and are deleted after the node setting remote.delete.delay.ms."),
            flag(
                    RETENTION_HOLD,
                    "Whether retention.ms and retention.bytes are suspended for a tiered topic. A restore and a quorum"
                            + " recovery set it, so that you can check the retention before it deletes records. Kafka has no"
                            + " such config."));

    private TieringConfigs() {}

    private static TopicConfigKey flag(String name, String meaning) {
        return new TopicConfigKey(name, new OneOf(List.of("false", TRUE)), "false", false, meaning);
    }

    private static TopicConfigKey local(String name, String subject, String total) {
        String meaning = subject + ". Records are deleted from disk only after their upload. It cannot exceed " + total
                + "; the value -2 means the same as that, and -1 no limit. Compacted topics ignore it.";
        return new TopicConfigKey(
                name, new WholeNumber(AS_TOTAL, Long.MAX_VALUE), Long.toString(AS_TOTAL), false, meaning);
    }

    public static boolean isEnabled(Map<String, String> configs) {
        return TRUE.equals(configs.get(ENABLE));
    }

    public static boolean allowsDisabling(Map<String, String> configs) {
        return TRUE.equals(configs.get(DELETE_ON_DISABLE));
    }

    /** Returns whether the topic is tiered and its total retention is suspended. */
    public static boolean isHeld(TopicImage topic) {
        return topic.isTiered() && TRUE.equals(topic.configs().get(RETENTION_HOLD));
    }

    /** Returns whether the topic is tiered but uploads nothing. */
    public static boolean isCopyDisabled(TopicImage topic) {
        return topic.isTiered() && TRUE.equals(topic.configs().get(COPY_DISABLE));
    }

    /** Returns the age at which uploaded records leave the disks (O6), or {@link #NO_LIMIT} if only total retention removes them. */
    public static long localRetentionMillis(TopicImage topic) {
        return localRetention(topic, LOCAL_RETENTION_MS);
    }

    /** Returns the size above which uploaded records leave the disks (O6), or {@link #NO_LIMIT} if only total retention removes them. */
    public static long localRetentionBytes(TopicImage topic) {
        return localRetention(topic, LOCAL_RETENTION_BYTES);
    }

    private static long localRetention(TopicImage topic, String name) {
        boolean applies = topic.isTiered() && !isCopyDisabled(topic) && !TopicConfigCatalog.isCompacted(topic); // O16
        return applies ? Math.max(NO_LIMIT, TopicConfigCatalog.number(topic, name)) : NO_LIMIT;
    }

    /** Applies Kafka's checks to a tiered topic's configs, and returns one sentence for each problem. Each value must be valid by itself. */
    public static List<String> problems(TopicImage topic) {
        var problems = new ArrayList<String>();
        check(topic, LOCAL_RETENTION_BYTES, TopicConfigCatalog.RETENTION_BYTES, problems);
        check(topic, LOCAL_RETENTION_MS, TopicConfigCatalog.RETENTION_MS, problems);
        return problems;
    }

    private static void check(TopicImage topic, String localName, String totalName, List<String> problems) {
        long local = TopicConfigCatalog.number(topic, localName);
        long total = TopicConfigCatalog.number(topic, totalName);
        if (local == AS_TOTAL || local == total) {
            return;
        }
        String both = localName + " = " + local + (local == NO_LIMIT ? " (no limit)" : "") + " must %s " + totalName
                + " = " + total;
        if (total != NO_LIMIT && (local == NO_LIMIT || local > total)) {
            problems.add(both.formatted("not exceed") + ", so lower or unset it, or raise " + totalName);
        } else if (isCopyDisabled(topic)) {
            problems.add(both.formatted("equal") + " while " + COPY_DISABLE + " is true, so unset it");
        }
    }
}
