// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import io.varve.metadata.topic.TopicConfigKey;
import io.varve.metadata.topic.TopicNames;
import java.util.List;
import java.util.Optional;

/** Which topic takes the dead letters of a queue (Q11), and whose records such a topic holds (Q25). */
public final class DeadLetterTopics {
    public static final String PREFIX = "dlq.";

    public static final TopicConfigKey SOURCES = new TopicConfigKey(
            "dead.letter.sources",
            new TopicConfigKey.Text(
                    "a list of topic names",
                    list -> list.length() <= Short.MAX_VALUE // Kafka's protocol carries no longer string.
                            && TopicConfigKey.items(list).stream()
                                    .allMatch(name ->
                                            TopicNames.problem(name, false).isEmpty())),
            "",
            false,
            "The topics whose dead letters this topic holds. A queue adds its topics before it writes one. To read this"
                    + " topic or change its configs, a principal also needs READ on each of them. Kafka has no such config.");

    private static final int NAME_PART_MAX = 230;

    private DeadLetterTopics() {}

    /** Returns the queue's dead-letter topic, which may not exist yet; empty if the queue discards dead records. */
    public static Optional<String> of(MetadataImage image, String queue) {
        GroupConfig config = image.groupConfig(queue);
        boolean keeps = image.featureLevel() >= FeatureRange.SAFE_DEFAULTS && !config.discardsDeadRecords();
        return config.deadLetterTopic().or(() -> keeps ? Optional.of(defaultName(queue)) : Optional.empty());
    }

    /** A queue's name can be any text. One that a topic's name cannot contain is replaced, and gets its hash as a suffix. */
    public static String defaultName(String queue) {
        if (TopicNames.problem(PREFIX + queue, false).isEmpty()) {
            return PREFIX + queue;
        }
        String part = queue.substring(0, Math.min(queue.length(), NAME_PART_MAX));
        return PREFIX + part.replaceAll("[^A-Za-z0-9._-]", "_") + "-" + Integer.toHexString(queue.hashCode());
    }

    public static List<String> sources(TopicImage topic) {
        return TopicConfigKey.items(topic.configs().getOrDefault(SOURCES.name(), ""));
    }
}
