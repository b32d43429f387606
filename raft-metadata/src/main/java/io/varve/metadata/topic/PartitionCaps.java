// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.topic;

import io.varve.metadata.image.DeadLetterTopics;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.ErrorReason;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Limits the partitions of all topics whose names begin with a prefix. A cap is the entity config {@link #MAX_PARTITIONS} of its prefix. The
 * metadata machine enforces it, so a change of its meaning needs a feature level.
 *
 * <p>An instance serves one command, and counts the topics of each prefix only once. <i>Confined to one thread.</i>
 */
public final class PartitionCaps {
    public static final String MAX_PARTITIONS = "max.partitions";

    /** The highest cap. */
    public static final int LIMIT = 999_999_999;

    private static final Pattern NUMBER = Pattern.compile("[0-9]{1,9}");

    private final Map<String, Integer> partitionsByPrefix = new HashMap<>();

    /** What counts towards a cap. */
    public record Use(int topics, int partitions) {}

    /** Returns the cap of exactly this prefix; empty if it has none. */
    public static OptionalInt cap(MetadataImage image, String prefix) {
        String value = image.entityConfigs().of(EntityType.TOPIC_PREFIX, prefix).get(MAX_PARTITIONS);
        return value != null && NUMBER.matcher(value).matches()
                ? OptionalInt.of(Integer.parseInt(value))
                : OptionalInt.empty();
    }

    /** Counts the topics under a prefix, except internal ones, and the dead-letter topics whose first source is under it (Q25). */
    public static Use use(MetadataImage image, String prefix) {
        Stream<TopicImage> deadLetters = under(image, DeadLetterTopics.PREFIX)
                .filter(topic -> !topic.name().startsWith(prefix)
                        && DeadLetterTopics.sources(topic).stream()
                                .limit(1)
                                .anyMatch(source -> source.startsWith(prefix)));
        IntSummaryStatistics sizes = Stream.concat(under(image, prefix), deadLetters)
                .mapToInt(topic -> topic.partitions().size())
                .summaryStatistics();
        return new Use((int) sizes.getCount(), (int) sizes.getSum());
    }

    private static Stream<TopicImage> under(MetadataImage image, String prefix) {
        var names = image.topics().names();
        return Stream.iterate(
                        names.ceilingKey(prefix), name -> name != null && name.startsWith(prefix), names::higherKey)
                .map(name -> image.topic(name).orElseThrow())
                .filter(topic -> !topic.internal());
    }

    /** Returns why a topic cannot gain this many partitions; empty if every cap that covers it has room for them. */
    public Optional<MetadataError> refusal(MetadataImage image, String topic, int added) {
        if (image.entityConfigs().all(EntityType.TOPIC_PREFIX).isEmpty() || TopicNames.isReserved(topic)) {
            return Optional.empty();
        }
        for (int length = 1; length <= topic.length(); length++) {
            String prefix = topic.substring(0, length);
            OptionalInt cap = cap(image, prefix);
            if (cap.isPresent()) {
                int total = added
                        + partitionsByPrefix.computeIfAbsent(
                                prefix, same -> use(image, prefix).partitions());
                if (total > cap.getAsInt()) {
                    return Optional.of(MetadataError.of(
                            ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                            "topic " + topic + ": the number of partitions under the prefix " + prefix + " would be "
                                    + total + ", but its cap is " + cap.getAsInt(),
                            "ask for fewer partitions, delete a topic, or raise the cap with varve quota prefix set"));
                }
            }
        }
        return Optional.empty();
    }

    /** Counts the partitions that the command has created, for its later topics. */
    public void created(String topic, int partitions) {
        if (!TopicNames.isReserved(topic)) {
            partitionsByPrefix.replaceAll((prefix, used) -> topic.startsWith(prefix) ? used + partitions : used);
        }
    }
}
