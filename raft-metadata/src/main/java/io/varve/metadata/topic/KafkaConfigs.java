// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.topic;

import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.topic.TopicConfigKey.OneOf;
import io.varve.metadata.topic.TopicConfigKey.ReplicaList;
import io.varve.metadata.topic.TopicConfigKey.WholeNumber;
import io.varve.storage.Durability;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Topic configs that Kafka has and Varve's storage does not need. From {@link FeatureRange#KAFKA_TOPICS} on they are validated with
 * Kafka's bounds, stored and shown. The flush configs require {@code durability=flushed}, and the throttled replicas select a throttle.
 * {@link TieringConfigs} replaces those of tiered storage at its feature level.
 */
public final class KafkaConfigs {

    private static final String FLUSH_MESSAGES = "flush.messages";
    private static final String FLUSH_MS = "flush.ms";
    private static final String FIXED_LEVEL = "the leader recompresses at the codec's default level";
    private static final String NO_TIERS = "tiered storage needs feature level 11";
    private static final String NO_LAG =
            "uploads follow the node setting remote.upload.interval.ms. It needs feature level 15";

    /** The configs that Kafka 4.4 has added, which need feature level 15. */
    static final List<TopicConfigKey> COPY_LAGS = List.of(
            number("remote.copy.lag.bytes", -1, Long.MAX_VALUE, -1, NO_LAG),
            number("remote.copy.lag.ms", -1, Long.MAX_VALUE, 0, NO_LAG));

    private static final SortedMap<String, TopicConfigKey> KEYS = keys();

    private KafkaConfigs() {}

    private static SortedMap<String, TopicConfigKey> keys() {
        var keys = new TreeMap<String, TopicConfigKey>();
        Stream.of(
                        flush(FLUSH_MESSAGES, 1, "records"),
                        flush(FLUSH_MS, 0, "milliseconds"),
                        number("compression.gzip.level", -1, 9, -1, FIXED_LEVEL),
                        number("compression.lz4.level", 1, 17, 9, FIXED_LEVEL),
                        number("compression.zstd.level", -131_072, 22, 3, FIXED_LEVEL),
                        number(
                                "file.delete.delay.ms",
                                0,
                                Long.MAX_VALUE,
                                60_000,
                                "segments are deleted without a delay"),
                        throttled("follower"),
                        throttled("leader"),
                        number("local.retention.bytes", -2, Long.MAX_VALUE, -2, NO_TIERS),
                        number("local.retention.ms", -2, Long.MAX_VALUE, -2, NO_TIERS),
                        flag("message.downconversion.enable", true, "batches are never converted to an older format"),
                        flag("preallocate", false, "segments grow as they are written"),
                        flag("remote.log.copy.disable", false, NO_TIERS),
                        flag("remote.log.delete.on.disable", false, NO_TIERS),
                        // A Kafka broker without tiered storage refuses true as well.
                        unused("remote.storage.enable", new OneOf(List.of("false")), "false", NO_TIERS),
                        number(
                                "segment.index.bytes",
                                4,
                                Integer.MAX_VALUE,
                                10 << 20,
                                "an index grows with its segment"),
                        number("segment.jitter.ms", 0, Long.MAX_VALUE, 0, "segments roll at segment.ms"))
                .forEach(key -> keys.put(key.name(), key));
        COPY_LAGS.forEach(key -> keys.put(key.name(), key));
        return Collections.unmodifiableSortedMap(keys);
    }

    private static TopicConfigKey flush(String name, long min, String unit) {
        String meaning = "The maximum number of " + unit
                + " between two flushes to disk. It requires durability=flushed, which flushes"
                + " every batch before it is acknowledged and so satisfies any value.";
        return new TopicConfigKey(
                name, new WholeNumber(min, Long.MAX_VALUE), Long.toString(Long.MAX_VALUE), false, meaning);
    }

    private static TopicConfigKey throttled(String side) {
        String meaning = "The replicas to which the cluster config " + side + ".replication.throttled.rate applies,"
                + " when a Kafka client submits a reassignment.";
        return new TopicConfigKey(side + ".replication.throttled.replicas", new ReplicaList(), "", false, meaning);
    }

    private static TopicConfigKey number(String name, long min, long max, long defaultValue, String why) {
        return unused(name, new WholeNumber(min, max), Long.toString(defaultValue), why);
    }

    private static TopicConfigKey flag(String name, boolean defaultValue, String why) {
        return unused(name, new OneOf(List.of("false", "true")), Boolean.toString(defaultValue), why);
    }

    private static TopicConfigKey unused(String name, TopicConfigKey.Kind kind, String defaultValue, String why) {
        return new TopicConfigKey(
                name,
                kind,
                defaultValue,
                false,
                "Accepted for compatibility with Kafka. It has no effect: " + why + ".");
    }

    /** Returns the configs by name. */
    public static SortedMap<String, TopicConfigKey> all() {
        return KEYS;
    }

    /** Returns the name of a config among these that limits how much may remain unflushed; empty if none does. */
    public static Optional<String> flushLimit(Map<String, String> configs) {
        String never = Long.toString(Long.MAX_VALUE);
        return Stream.of(FLUSH_MESSAGES, FLUSH_MS)
                .filter(name -> !configs.getOrDefault(name, never).equals(never))
                .findFirst();
    }

    /** Returns why a topic of this durability cannot honour these configs, as a sentence; empty if it can. */
    public static Optional<String> flushProblem(Map<String, String> configs, Durability durability) {
        return flushLimit(configs)
                .filter(name -> durability == Durability.WRITTEN)
                .map(name -> name + " = " + configs.get(name) + " cannot be honoured with durability=written, which is"
                        + " chosen at creation: leave it out, or create a topic with durability=flushed");
    }

    /** Returns when a change takes effect, as the end of a sentence. */
    static String takesEffect(String name) {
        if (name.endsWith(".throttled.replicas")) {
            return "for reassignments that are submitted afterwards";
        }
        return name.equals(FLUSH_MESSAGES) || name.equals(FLUSH_MS)
                ? "at once"
                : "never: it is stored but has no effect";
    }
}
