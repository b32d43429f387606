// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.topic;

import io.varve.metadata.image.DeadLetterTopics;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigKey.OneOf;
import io.varve.metadata.topic.TopicConfigKey.Ratio;
import io.varve.metadata.topic.TopicConfigKey.WholeNumber;
import io.varve.metadata.topic.TopicConfigKey.WordList;
import io.varve.storage.Durability;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The configs that a topic can have. Names and meanings are Kafka's wherever Kafka has the same concept. */
public final class TopicConfigCatalog {

    public static final String CLEANUP_POLICY = "cleanup.policy";
    public static final String COMPRESSION_TYPE = "compression.type";
    public static final String DEAD_LETTERS_ENABLE = "errors.deadletterqueue.group.enable";
    public static final String DELAYED_DELIVERY = "delayed.delivery";
    public static final String DELETE_RETENTION_MS = "delete.retention.ms";
    public static final String DELETION_PROTECTION = "deletion.protection";
    public static final String DURABILITY = "durability";
    public static final String INDEX_INTERVAL_BYTES = "index.interval.bytes";
    public static final String KEY_CONDITIONS = "key.conditions";
    public static final String MAX_COMPACTION_LAG_MS = "max.compaction.lag.ms";
    public static final String MAX_DECOMPRESSED_BYTES = "max.decompressed.message.bytes";
    public static final String MAX_MESSAGE_BYTES = "max.message.bytes";
    public static final String MESSAGE_TIMESTAMP_AFTER_MAX_MS = "message.timestamp.after.max.ms";
    public static final String MESSAGE_TIMESTAMP_BEFORE_MAX_MS = "message.timestamp.before.max.ms";
    public static final String MESSAGE_TIMESTAMP_TYPE = "message.timestamp.type";
    public static final String MIN_CLEANABLE_DIRTY_RATIO = "min.cleanable.dirty.ratio";
    public static final String MIN_COMPACTION_LAG_MS = "min.compaction.lag.ms";
    public static final String MIN_INSYNC_REPLICAS = "min.insync.replicas";
    public static final String RECORD_VALIDATION = "record.validation";
    public static final String RETENTION_BYTES = "retention.bytes";
    public static final String RETENTION_MS = "retention.ms";
    public static final String SCHEMA_REGISTRY = "schema.registry";
    public static final String SEGMENT_BYTES = "segment.bytes";
    public static final String SEGMENT_MS = "segment.ms";
    public static final String UNCLEAN_RECOVERY = "unclean.recovery";

    /** The value of {@link #UNCLEAN_RECOVERY} that elects the most complete log once the last known ELR has reported (P31). */
    public static final String BALANCED = "balanced";

    /** The default of {@link #UNCLEAN_RECOVERY}. It is {@link #BALANCED}, but a flushed topic waits for every replica. */
    public static final String CAUTIOUS = "cautious";

    /** The value of {@link #UNCLEAN_RECOVERY} that leaves the election to an operator. */
    public static final String MANUAL = "manual";

    /** The largest batch that any topic may allow: also the bound on a request's payload. */
    public static final int MAX_MESSAGE_BYTES_LIMIT = 64 * 1024 * 1024;

    private static final long NO_LIMIT = -1;
    private static final long HOUR_MILLIS = 60L * 60 * 1000;
    private static final long DAY_MILLIS = 24L * 60 * 60 * 1000;
    private static final long WEEK_MILLIS = 7L * 24 * 60 * 60 * 1000;
    private static final SortedMap<String, TopicConfigKey> KEYS = keys();
    private static final NavigableMap<Integer, SortedMap<String, TopicConfigKey>> BY_LEVEL = byLevel();
    private static final SortedMap<String, TopicConfigKey> ACCEPTED =
            BY_LEVEL.lastEntry().getValue();

    private TopicConfigCatalog() {}

    private static SortedMap<String, TopicConfigKey> keys() {
        var keys = new TreeMap<String, TopicConfigKey>();
        Stream.of(writeKeys(), logKeys(), compactionKeys())
                .flatMap(List::stream)
                .forEach(key -> keys.put(key.name(), key));
        return Collections.unmodifiableSortedMap(keys);
    }

    /** Adds Kafka's other configs, and the values that Kafka allows beyond those of the earlier feature levels. */
    private static SortedMap<String, TopicConfigKey> withWhatKafkaAccepts() {
        var keys = new TreeMap<>(KEYS);
        keys.putAll(KafkaConfigs.all());
        keys.values().removeAll(KafkaConfigs.COPY_LAGS);
        Map.of(
                        CLEANUP_POLICY,
                        new WordList(List.of("compact", "delete")),
                        COMPRESSION_TYPE,
                        new OneOf(List.of("producer", "uncompressed", "gzip", "snappy", "lz4", "zstd")),
                        INDEX_INTERVAL_BYTES,
                        new WholeNumber(0, 1 << 30))
                .forEach((name, kind) -> keys.computeIfPresent(
                        name, (same, key) -> new TopicConfigKey(name, kind, key.defaultValue(), false, key.meaning())));
        return Collections.unmodifiableSortedMap(keys);
    }

    /** A new config goes here, at an unreleased level, because the voters of earlier releases refuse it. */
    private static NavigableMap<Integer, SortedMap<String, TopicConfigKey>> byLevel() {
        var levels = new TreeMap<Integer, SortedMap<String, TopicConfigKey>>();
        levels.put(FeatureRange.KAFKA_TOPICS, withWhatKafkaAccepts());
        add(
                levels,
                FeatureRange.QUEUES, // Q23
                words(
                        DELAYED_DELIVERY,
                        List.of("false", "true"),
                        "Whether queues hold a record back until the time in its header varve.deliver.at."
                                + " Consumer groups see the record at once. It needs feature level 6."),
                words(
                        DEAD_LETTERS_ENABLE,
                        List.of("false", "true"),
                        "Whether a queue may name this topic as its dead-letter topic. Its retention.ms then deletes only"
                                + " dead letters that were redriven or removed. It needs feature level 6."));
        add(
                levels,
                FeatureRange.ENTITY_CONFIGS,
                words(
                        DELETION_PROTECTION,
                        List.of("false", "true"),
                        "Whether requests to delete the topic are refused with POLICY_VIOLATION, even those of super users."
                                + " Retention, compaction and requests to delete records still apply. Kafka has no such config."));
        add(levels, FeatureRange.TIERING, TieringConfigs.KEYS.toArray(TopicConfigKey[]::new));
        add(levels, FeatureRange.SCHEMAS, SchemaConfigs.KEYS.toArray(TopicConfigKey[]::new));
        add(
                levels,
                FeatureRange.RECORD_CHECKS,
                words(
                        RECORD_VALIDATION,
                        List.of("structure", "strict", "none"),
                        "How the leader checks the records in a producer's batch. With 'structure', a batch that"
                                + " consumers could not decompress or parse is refused with INVALID_RECORD. With 'strict', a"
                                + " compacted topic also refuses records without a key, as Kafka does. With 'none', only the"
                                + " batch's header and checksum are checked, which saves CPU time but lets a faulty producer"
                                + " block consumers. Kafka has no such config."));
        add(levels, FeatureRange.SAFE_DEFAULTS, PartitionIncrease.KEY);
        add(levels, FeatureRange.SAFE_DEFAULTS, DeadLetterTopics.SOURCES);
        add(levels, FeatureRange.SAFE_DEFAULTS, uncleanRecovery(CAUTIOUS, BALANCED, MANUAL));
        add(
                levels,
                FeatureRange.KEY_CONDITIONS,
                words(
                        KEY_CONDITIONS,
                        List.of("false", "true"),
                        "Whether a writer can store a record only if its key has not changed. Every record must then have a key and be in"
                                + " the partition of its murmur2 hash, and the topic cannot gain partitions. A new topic with this config has"
                                + " no retention limit, unless its request sets one. Kafka has no such config."));
        add(
                levels,
                FeatureRange.DECOMPRESSED_LIMIT,
                number(
                        MAX_DECOMPRESSED_BYTES,
                        1,
                        Integer.MAX_VALUE,
                        Integer.MAX_VALUE - 8,
                        "The maximum size of one record in a producer's compressed batch, once it is decompressed. A batch with a"
                                + " larger record is refused with INVALID_RECORD, unless record.validation is 'none'. The node's own"
                                + " limits also apply. Unlike in Kafka, stored records are not affected."));
        add(levels, FeatureRange.DECOMPRESSED_LIMIT, KafkaConfigs.COPY_LAGS.toArray(TopicConfigKey[]::new));
        return Collections.unmodifiableNavigableMap(levels);
    }

    /** Levels must be added in ascending order. */
    private static void add(
            NavigableMap<Integer, SortedMap<String, TopicConfigKey>> levels, int level, TopicConfigKey... added) {
        var keys = new TreeMap<>(levels.lastEntry().getValue());
        Stream.of(added).forEach(key -> keys.put(key.name(), key));
        levels.put(level, Collections.unmodifiableSortedMap(keys));
    }

    private static List<TopicConfigKey> writeKeys() {
        return List.of(
                words(
                        COMPRESSION_TYPE,
                        List.of("producer"),
                        "The compression codec in which batches are stored. The value 'producer' stores each batch"
                                + " as it arrives. With any other value, the leader recompresses batches that use a"
                                + " different codec."),
                durability(),
                number(
                        MAX_MESSAGE_BYTES,
                        128,
                        MAX_MESSAGE_BYTES_LIMIT,
                        1024 * 1024,
                        "The maximum size of a record batch, after compression. A larger batch is refused with"
                                + " MESSAGE_TOO_LARGE. The value cannot exceed the smallest max.batch.bytes among the"
                                + " nodes, whose default follows their memory."),
                number(
                        MESSAGE_TIMESTAMP_AFTER_MAX_MS,
                        0,
                        Long.MAX_VALUE,
                        HOUR_MILLIS,
                        "How far a record's timestamp may be ahead of the leader's clock when"
                                + " message.timestamp.type is CreateTime. A batch that exceeds the limit is refused with"
                                + " INVALID_TIMESTAMP."),
                number(
                        MESSAGE_TIMESTAMP_BEFORE_MAX_MS,
                        0,
                        Long.MAX_VALUE,
                        Long.MAX_VALUE,
                        "How far a record's timestamp may be behind the leader's clock when"
                                + " message.timestamp.type is CreateTime. A batch that exceeds the limit is refused with"
                                + " INVALID_TIMESTAMP."),
                words(
                        MESSAGE_TIMESTAMP_TYPE,
                        List.of("CreateTime", "LogAppendTime"),
                        "The source of record timestamps. CreateTime keeps the timestamp that the producer set."
                                + " LogAppendTime replaces it with the time at which the leader appended the batch."),
                minInsyncReplicas(),
                uncleanRecovery(BALANCED, MANUAL));
    }

    private static TopicConfigKey uncleanRecovery(String... values) {
        return words(
                UNCLEAN_RECOVERY,
                List.of(values),
                "How an unclean leader election is decided when no replica is known to have every committed record."
                        + " With 'cautious', the controller elects the most complete log once every replica has reported,"
                        + " so a missing replica needs an operator. With 'balanced', it waits only for the replicas that"
                        + " were last in sync, and another one that returns later is truncated. A topic with"
                        + " durability=written treats 'cautious' as 'balanced'. With 'manual', the partition stays offline"
                        + " until an operator chooses a leader. Each such election can lose committed records.");
    }

    private static List<TopicConfigKey> logKeys() {
        return List.of(
                number(
                        INDEX_INTERVAL_BYTES,
                        64,
                        1 << 30,
                        4096,
                        "The number of log bytes between two entries of a segment's index. A smaller value makes"
                                + " lookups faster and the index larger."),
                number(
                        RETENTION_BYTES,
                        NO_LIMIT,
                        Long.MAX_VALUE,
                        NO_LIMIT,
                        "The size to retain for each partition when cleanup.policy includes 'delete'. The oldest"
                                + " segments are deleted as long as at least this many bytes remain. The value -1 means no limit."),
                number(
                        RETENTION_MS,
                        NO_LIMIT,
                        Long.MAX_VALUE,
                        WEEK_MILLIS,
                        "How long records are retained when cleanup.policy includes 'delete'. Batches are deleted"
                                + " from the start of the log once both their newest timestamp and their arrival are older than"
                                + " this. The value -1 means no limit."),
                number(
                        SEGMENT_BYTES,
                        1024,
                        Integer.MAX_VALUE,
                        1 << 30,
                        "The size at which the log rolls to a new segment file. Size-based retention never touches the"
                                + " active segment, and compaction does only on a full disk. A compacted topic rolls at a quarter of disk.watermark.hard.bytes at the latest."),
                number(
                        SEGMENT_MS,
                        1,
                        Long.MAX_VALUE,
                        WEEK_MILLIS,
                        "How long after its first record a segment is rolled, even if it has not reached segment.bytes."));
    }

    private static List<TopicConfigKey> compactionKeys() {
        return List.of(
                words(
                        CLEANUP_POLICY,
                        List.of("delete", "compact", "compact,delete", "delete,compact"),
                        "How old records are removed. The policy 'delete' removes them by age and size"
                                + " (retention.ms, retention.bytes), and 'compact' keeps the latest record of each key. List"
                                + " both to apply both. An empty list keeps every record."),
                number(
                        DELETE_RETENTION_MS,
                        0,
                        Long.MAX_VALUE,
                        DAY_MILLIS,
                        "How long compaction keeps a tombstone (a record with a key and a null value) after it"
                                + " has removed the earlier records of that key. A consumer that lags by more than this"
                                + " can miss the deletion."),
                number(
                        MAX_COMPACTION_LAG_MS,
                        1,
                        Long.MAX_VALUE,
                        Long.MAX_VALUE,
                        "The age at which a segment is compacted even if min.cleanable.dirty.ratio has not been"
                                + " reached. The active segment of a compacted topic is also rolled at this age. Without"
                                + " it, a segment with a tombstone is still compacted within a day after it was rolled."),
                new TopicConfigKey(
                        MIN_CLEANABLE_DIRTY_RATIO,
                        new Ratio(),
                        "0.5",
                        false,
                        "The fraction of a log's compactable bytes that must be uncompacted before compaction"
                                + " starts. A lower value compacts more often, which saves disk space and costs more I/O."),
                number(
                        MIN_COMPACTION_LAG_MS,
                        0,
                        Long.MAX_VALUE,
                        0,
                        "The minimum age of a record before compaction may remove it. Segments that contain a"
                                + " younger record are not compacted."));
    }

    private static TopicConfigKey words(String name, List<String> words, String meaning) {
        return new TopicConfigKey(name, new OneOf(words), words.get(0), false, meaning);
    }

    private static TopicConfigKey number(String name, long min, long max, long defaultValue, String meaning) {
        return new TopicConfigKey(name, new WholeNumber(min, max), Long.toString(defaultValue), false, meaning);
    }

    private static TopicConfigKey durability() {
        var words = List.of(Durability.FLUSHED.word(), Durability.WRITTEN.word());
        var meaning = "When a replica counts a record as stored. With 'flushed', the record must be on disk"
                + " (fdatasync). With 'written', it only has to be in the page cache, so a power loss on all"
                + " in-sync replicas can lose acknowledged records.";
        return new TopicConfigKey(DURABILITY, new OneOf(words), words.get(0), true, meaning);
    }

    private static TopicConfigKey minInsyncReplicas() {
        var meaning = "The minimum number of in-sync replicas (ISR). With fewer, writes with acks=all are"
                + " refused with NOT_ENOUGH_REPLICAS and the high watermark does not advance. The default"
                + " is a majority of the replicas, and the maximum is the replication factor."
                + " A change clears the eligible leader replicas (ELR), so avoid it while nodes are down.";
        return new TopicConfigKey(MIN_INSYNC_REPLICAS, new WholeNumber(1, Short.MAX_VALUE), "", false, meaning);
    }

    /** Returns Varve's own configs, by name, with the values that every feature level accepts. */
    public static SortedMap<String, TopicConfigKey> all() {
        return KEYS;
    }

    /** Returns the configs of the highest feature level, which include {@link KafkaConfigs}. */
    public static SortedMap<String, TopicConfigKey> accepted() {
        return ACCEPTED;
    }

    /**
     * Returns the configs of a cluster at this feature level. Refusals become part of the metadata image, so those of a lower level must keep the
     * words of the earlier releases.
     */
    public static SortedMap<String, TopicConfigKey> acceptedAt(int featureLevel) {
        var level = BY_LEVEL.floorEntry(featureLevel);
        return level == null ? KEYS : level.getValue();
    }

    /** Returns the feature levels that add configs or values, in ascending order. */
    public static List<Integer> levels() {
        return List.copyOf(BY_LEVEL.keySet());
    }

    /** Returns the configs that describe a topic: those of every feature level, and the others that the topic sets. */
    public static List<TopicConfigKey> of(TopicImage topic) {
        return ACCEPTED.values().stream()
                .filter(key -> KEYS.containsKey(key.name()) || topic.configs().containsKey(key.name()))
                .toList();
    }

    /** Returns one sentence for each invalid config of a new topic. */
    public static List<String> problems(int featureLevel, Map<String, String> configs) {
        var problems = new ArrayList<String>();
        new TreeMap<>(configs)
                .forEach((name, value) -> problem(featureLevel, name, value).ifPresent(problems::add));
        return problems;
    }

    /** Returns why some feature level refuses this config, as a sentence; empty if all accept it. */
    public static Optional<String> problem(String name, String value) {
        return problem(FeatureRange.SUPPORTED.min(), name, value);
    }

    /** Returns why this feature level refuses this config, as a sentence; empty if it accepts it. */
    public static Optional<String> problem(int featureLevel, String name, String value) {
        var key = acceptedAt(featureLevel).get(name);
        return key == null ? Optional.of(unknown(featureLevel, name)) : key.problem(value);
    }

    /**
     * Returns the value as the metadata log stores it: for example, {@code 7d} becomes milliseconds. Callers convert a value before they submit it,
     * because the state machine accepts only plain numbers.
     */
    public static String plain(String name, String value) {
        var key = ACCEPTED.get(name);
        String plain = key == null ? value : key.plain(value);
        // Kafka treats every negative number as no limit.
        return name.equals(RETENTION_BYTES) && plain.matches("-[1-9][0-9]*") ? Long.toString(NO_LIMIT) : plain;
    }

    /** Returns the message for an unknown config, which suggests the most similar name. */
    public static String unknown(int featureLevel, String name) {
        return "unknown topic config \"" + name + "\", the nearest is \"" + nearest(featureLevel, name) + "\"";
    }

    /** Returns the value that the topic sets, or else the default. */
    public static String value(TopicImage topic, String name) {
        return Optional.ofNullable(topic.configs().get(name)).orElseGet(() -> defaultValue(topic, name));
    }

    /** Returns the {@link #value} of a config that is a whole number. The log of a dead-letter topic has no retention by time (Q26). */
    public static long number(TopicImage topic, String name) {
        return name.equals(RETENTION_MS) && topic.acceptsDeadLetters() ? NO_LIMIT : Long.parseLong(value(topic, name));
    }

    /** Returns whether the cleanup policy includes {@code delete}, so that retention removes records by age and size. */
    public static boolean hasDeletePolicy(TopicImage topic) {
        return value(topic, CLEANUP_POLICY).contains("delete");
    }

    /** Returns whether the topic cannot be deleted. */
    public static boolean isProtected(TopicImage topic) {
        return "true".equals(topic.configs().get(DELETION_PROTECTION));
    }

    public static boolean hasKeyConditions(Map<String, String> configs) {
        return "true".equals(configs.get(KEY_CONDITIONS));
    }

    /** Returns whether the cleanup policy includes {@code compact}. */
    public static boolean isCompacted(TopicImage topic) {
        return value(topic, CLEANUP_POLICY).contains("compact");
    }

    /**
     * Returns when a change takes effect, as the end of a sentence. No change needs a restart. The command line, including released
     * versions, recognizes a config that cannot be changed by the prefix {@code never}.
     */
    public static String takesEffect(String name) {
        return switch (name) {
            case DURABILITY -> "never: it can be set only when the topic is created";
            case INDEX_INTERVAL_BYTES -> "with the next segment";
            case COMPRESSION_TYPE,
                    KEY_CONDITIONS,
                    MAX_DECOMPRESSED_BYTES,
                    MAX_MESSAGE_BYTES,
                    MESSAGE_TIMESTAMP_AFTER_MAX_MS,
                    MESSAGE_TIMESTAMP_BEFORE_MAX_MS,
                    MESSAGE_TIMESTAMP_TYPE,
                    RECORD_VALIDATION,
                    SchemaConfigs.KEY_VALIDATION,
                    SchemaConfigs.VALUE_VALIDATION,
                    SEGMENT_BYTES -> "with the next batch";
            case CLEANUP_POLICY,
                    DELETE_RETENTION_MS,
                    MAX_COMPACTION_LAG_MS,
                    MIN_CLEANABLE_DIRTY_RATIO,
                    MIN_COMPACTION_LAG_MS -> "at the next compaction check (node setting compaction.check.interval.ms)";
            case TieringConfigs.ENABLE -> "at once, in a new leader epoch";
            case TieringConfigs.COPY_DISABLE, TieringConfigs.RETENTION_HOLD -> "at once, if the topic is tiered";
            case TieringConfigs.DELETE_ON_DISABLE -> "when tiering is disabled";
            case TieringConfigs.LOCAL_RETENTION_BYTES, TieringConfigs.LOCAL_RETENTION_MS ->
                "at the next retention check, if the topic is tiered";
            case RETENTION_BYTES, RETENTION_MS, SEGMENT_MS ->
                "at the next retention check (node setting retention.check.interval.ms)";
            case DELAYED_DELIVERY -> "for the records that a queue has not read yet";
            case UNCLEAN_RECOVERY -> "at the next election for a partition without a leader";
            default -> KafkaConfigs.all().containsKey(name) ? KafkaConfigs.takesEffect(name) : "at once";
        };
    }

    /** Returns the value that applies to this topic if it does not set the config. */
    public static String defaultValue(TopicImage topic, String name) {
        return defaultValue(name.equals(MIN_INSYNC_REPLICAS) ? topic.replicationFactor() : 0, name);
    }

    public static String defaultValue(int replicationFactor, String name) {
        return switch (name) {
            case MIN_INSYNC_REPLICAS -> Integer.toString(defaultMinIsr(replicationFactor));
            default -> {
                var key = ACCEPTED.get(name);
                if (key == null) {
                    throw new IllegalArgumentException(unknown(FeatureRange.SUPPORTED.max(), name));
                }
                yield key.defaultValue();
            }
        };
    }

    /** Returns a majority of the replicas. */
    public static int defaultMinIsr(int replicationFactor) {
        return replicationFactor / 2 + 1;
    }

    private static String nearest(int featureLevel, String name) {
        return nearest(acceptedAt(featureLevel).keySet(), name);
    }

    /** Returns the one of these names that is spelled most like the given one. */
    public static String nearest(Collection<String> names, String name) {
        return names.stream()
                .min(Comparator.comparingInt(k -> editDistance(name, k)))
                .orElseThrow();
    }

    private static int editDistance(String a, String b) {
        int[] row = new int[b.length() + 1];
        for (int j = 0; j <= b.length(); j++) {
            row[j] = j;
        }
        for (int i = 1; i <= a.length(); i++) {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= b.length(); j++) {
                int change = diagonal + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.min(change, 1 + Math.min(row[j], row[j - 1]));
            }
        }
        return row[b.length()];
    }
}
