// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.metadata.topic.TopicConfigKey;
import io.varve.metadata.topic.TopicConfigKey.OneOf;
import io.varve.metadata.topic.TopicConfigKey.Text;
import io.varve.metadata.topic.TopicConfigKey.WholeNumber;
import io.varve.metadata.topic.TopicNames;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The configs that a queue may have. The names are Kafka's, except those that begin with {@code queue.}. Every voter must accept the
 * same values, so a new config or a wider range needs a new feature level.
 */
public final class GroupConfigCatalog {

    public static final String ASSIGNMENT_INTERVAL_MS = "share.assignment.interval.ms";
    public static final String ASSIGNOR_OFFLOAD_ENABLE = "share.assignor.offload.enable";
    public static final String AUTO_OFFSET_RESET = "share.auto.offset.reset";
    public static final String BACKOFF_MAX_MS = "queue.backoff.max.ms";
    public static final String BACKOFF_MS = "queue.backoff.ms";
    public static final String DEAD_LETTERS = "queue.dead.letters";
    public static final String DEAD_LETTER_COPY_RECORD = "errors.deadletterqueue.copy.record.enable";
    public static final String DEAD_LETTER_TOPIC = "errors.deadletterqueue.topic.name";
    public static final String DELIVERY_COUNT_LIMIT = "share.delivery.count.limit";
    public static final String HEARTBEAT_INTERVAL_MS = "share.heartbeat.interval.ms";
    public static final String HOLDS_RETENTION = "queue.holds.retention";
    public static final String ISOLATION_LEVEL = "share.isolation.level";
    public static final String LOCKS = "queue.locks";
    public static final String LOCK_DURATION_MS = "share.record.lock.duration.ms";
    public static final String MAX_PENDING = "queue.max.pending";
    public static final String MAX_RECORD_LOCKS = "share.partition.max.record.locks";
    public static final String ORDER = "queue.order";
    public static final String RENEW_ENABLE = "share.renew.acknowledge.enable";
    public static final String SESSION_TIMEOUT_MS = "share.session.timeout.ms";

    /** The most groups that may have configs (Q1). */
    public static final int MAX_GROUPS = 10_000;

    public static final int MAX_GROUP_ID_LENGTH = 255;

    public static final String DISCARD = "discard";

    static final String EARLIEST = "earliest";
    private static final String LATEST = "latest";
    private static final String BY_DURATION = "by_duration:";
    private static final int RESET_LENGTH_MAX = 64;
    private static final Duration LOOK_BACK_MAX = Duration.ofDays(100 * 365);
    private static final SortedMap<String, TopicConfigKey> KEYS = keys();

    private static final Set<String> FROM_SAFE_DEFAULTS = Set.of(DEAD_LETTERS, HOLDS_RETENTION);

    private GroupConfigCatalog() {}

    private static SortedMap<String, TopicConfigKey> keys() {
        var keys = new TreeMap<String, TopicConfigKey>();
        Stream.of(readKeys(), deliveryKeys(), failureKeys(), memberKeys())
                .flatMap(List::stream)
                .forEach(key -> keys.put(key.name(), key));
        return Collections.unmodifiableSortedMap(keys);
    }

    private static List<TopicConfigKey> readKeys() {
        var reset = new Text(
                "latest, earliest, or by_duration: with an ISO 8601 duration such as PT1H",
                value -> value.equals(LATEST)
                        || value.equals(EARLIEST)
                        || lookBack(value).isPresent());
        return List.of(
                new TopicConfigKey(
                        AUTO_OFFSET_RESET,
                        reset,
                        LATEST,
                        false,
                        "Where the queue starts in a topic that it has not read before: at the end (latest), at the"
                                + " start (earliest), or at the first record that is younger than a duration"
                                + " (by_duration:PT1H). Partitions that are added later are read from their start."),
                words(
                        HOLDS_RETENTION,
                        List.of("true", "false"),
                        "Whether retention by time waits for the records that the queue has not finished. With"
                                + " 'false', it deletes them, and they are reported as lost. It needs feature level 15."),
                words(
                        ISOLATION_LEVEL,
                        List.of("read_committed", "read_uncommitted"),
                        "Which transactional records are delivered. With 'read_committed', the queue waits for the end"
                                + " of a transaction and skips the records of aborted ones."));
    }

    private static List<TopicConfigKey> deliveryKeys() {
        return List.of(
                number(
                        LOCK_DURATION_MS,
                        new WholeNumber(1000, Duration.ofHours(12).toMillis()),
                        30_000,
                        "How long a worker holds a record before the queue delivers it again, unless the worker renews"
                                + " the lock."),
                words(RENEW_ENABLE, List.of("true", "false"), "Whether workers may renew their locks."),
                number(
                        MAX_RECORD_LOCKS,
                        new WholeNumber(1, 1_000_000),
                        2000,
                        "The maximum number of records of one partition that workers hold at the same time."),
                number(
                        MAX_PENDING,
                        new WholeNumber(1, 10_000_000),
                        100_000,
                        "The maximum number of runs of unfinished records in one partition. A run is a range of"
                                + " consecutive records in the same state. At the limit, the queue reads no new records."),
                words(
                        ORDER,
                        List.of("none", "key"),
                        "The order of delivery. With 'key', a record is delivered only after all earlier records with"
                                + " the same key are done, and locks are stored."),
                words(
                        LOCKS,
                        List.of("memory", "stored"),
                        "Where locks are kept. With 'memory', a leader change ends all locks. With 'stored', locks"
                                + " survive a leader change, and every delivery waits for a replicated write."));
    }

    private static List<TopicConfigKey> failureKeys() {
        var delays = new WholeNumber(0, Duration.ofDays(7).toMillis());
        var topic = new Text(
                "empty or the name of a topic that is not internal",
                name -> name.isEmpty() || TopicNames.problem(name, false).isEmpty());
        return List.of(
                number(
                        DELIVERY_COUNT_LIMIT,
                        new WholeNumber(0, Short.MAX_VALUE),
                        5,
                        "The number of failed deliveries after which a record is dead. The value 0 means no limit."),
                words(
                        DEAD_LETTERS,
                        List.of("keep", DISCARD),
                        "What becomes of the records that were rejected or have reached the delivery limit. With 'keep', they"
                                + " are copied to the dead-letter topic. It needs feature level 15."),
                number(
                        BACKOFF_MS,
                        delays,
                        1000,
                        "The delay before a record is delivered again after its first failure. The delay doubles with"
                                + " each further failure, up to queue.backoff.max.ms."),
                number(
                        BACKOFF_MAX_MS,
                        delays,
                        300_000,
                        "The longest delay between two deliveries of a record. If it is below queue.backoff.ms, every"
                                + " delay is queue.backoff.ms."),
                new TopicConfigKey(
                        DEAD_LETTER_TOPIC,
                        topic,
                        "",
                        false,
                        "The topic that receives the records that were rejected or have reached the delivery limit. It"
                                + " must enable the topic config errors.deadletterqueue.group.enable. If the name is empty,"
                                + " it is dlq.QUEUE, which is created for the first dead record."),
                words(
                        DEAD_LETTER_COPY_RECORD,
                        List.of("true", "false"),
                        "Whether a dead letter contains the key, value and headers of the original record. If false, it"
                                + " has only the headers that identify the original."));
    }

    private static List<TopicConfigKey> memberKeys() {
        return List.of(
                number(
                        SESSION_TIMEOUT_MS,
                        new WholeNumber(2000, Duration.ofMinutes(30).toMillis()),
                        15_000,
                        "How long the coordinator waits for a heartbeat of a Kafka share consumer before it removes the"
                                + " consumer from the group. If the queue sets none of the three timing configs"
                                + " (session, heartbeat and assignment), the node's settings for consumer groups apply."),
                number(
                        HEARTBEAT_INTERVAL_MS,
                        new WholeNumber(100, 60_000),
                        1000,
                        "How often a Kafka share consumer sends a heartbeat. It must be below share.session.timeout.ms."),
                number(
                        ASSIGNMENT_INTERVAL_MS,
                        new WholeNumber(0, 15_000),
                        0,
                        "The minimum time between two assignments of partitions to Kafka share consumers."),
                words(
                        ASSIGNOR_OFFLOAD_ENABLE,
                        List.of("false", "true"),
                        "Accepted for compatibility with Kafka. It has no effect: the coordinator computes assignments"
                                + " on its own thread."));
    }

    private static TopicConfigKey words(String name, List<String> words, String meaning) {
        return new TopicConfigKey(name, new OneOf(words), words.get(0), false, meaning);
    }

    private static TopicConfigKey number(String name, WholeNumber range, long defaultValue, String meaning) {
        return new TopicConfigKey(name, range, Long.toString(defaultValue), false, meaning);
    }

    /** Returns the configs, by name. */
    public static SortedMap<String, TopicConfigKey> all() {
        return KEYS;
    }

    /** Returns the names of the configs that a cluster at this feature level accepts. */
    public static List<String> namesAt(int featureLevel) {
        return KEYS.keySet().stream()
                .filter(name -> featureLevel >= FeatureRange.SAFE_DEFAULTS || !FROM_SAFE_DEFAULTS.contains(name))
                .toList();
    }

    /** Returns the value as it is stored: a time as milliseconds, and a word in lower case. An invalid value remains invalid. */
    public static String plain(String name, String value) {
        var key = KEYS.get(name);
        if (key == null) {
            return value;
        }
        String plain = key.plain(value);
        if (!name.equals(AUTO_OFFSET_RESET)) {
            return plain;
        }
        int wordEnd = plain.indexOf(':') < 0 ? plain.length() : plain.indexOf(':');
        return plain.substring(0, wordEnd).toLowerCase(Locale.ROOT) + plain.substring(wordEnd);
    }

    /** Returns what is wrong with these configs of one group, one sentence each. */
    public static List<String> problems(int featureLevel, Map<String, String> configs) {
        var problems = new ArrayList<String>();
        new TreeMap<>(configs).forEach((name, value) -> {
            var key = namesAt(featureLevel).contains(name) ? KEYS.get(name) : null;
            (key == null ? Optional.of(unknown(featureLevel, name)) : key.problem(value)).ifPresent(problems::add);
        });
        if (problems.isEmpty()) {
            long heartbeat = Long.parseLong(value(configs, HEARTBEAT_INTERVAL_MS));
            long session = Long.parseLong(value(configs, SESSION_TIMEOUT_MS));
            if (heartbeat >= session) {
                problems.add(HEARTBEAT_INTERVAL_MS + " = " + heartbeat + " must be below " + SESSION_TIMEOUT_MS + " = "
                        + session);
            }
            if (DISCARD.equals(configs.get(DEAD_LETTERS))
                    && !value(configs, DEAD_LETTER_TOPIC).isEmpty()) {
                problems.add(DEAD_LETTERS + " = " + DISCARD + " cannot be combined with " + DEAD_LETTER_TOPIC
                        + ", so unset one of them");
            }
        }
        return problems;
    }

    /** Returns the message for an unknown config, which suggests the most similar name. */
    public static String unknown(int featureLevel, String name) {
        if (ConsumerGroupConfigs.covers(name)) {
            return "group config \"" + name + "\" is for consumer groups, not for queues";
        }
        return "unknown group config \"" + name + "\", the nearest is \""
                + TopicConfigCatalog.nearest(namesAt(featureLevel), name) + "\"";
    }

    static String value(Map<String, String> configs, String name) {
        var key = KEYS.get(name);
        if (key == null) {
            throw new IllegalArgumentException(unknown(FeatureRange.SUPPORTED.max(), name));
        }
        return configs.getOrDefault(name, key.defaultValue());
    }

    /** Returns the duration of a valid {@code by_duration:} policy; empty for any other value. */
    static Optional<Duration> lookBack(String reset) {
        if (!reset.startsWith(BY_DURATION) || reset.length() > RESET_LENGTH_MAX) {
            return Optional.empty();
        }
        try {
            return Optional.of(Duration.parse(reset.substring(BY_DURATION.length())))
                    .filter(duration -> !duration.isNegative() && duration.compareTo(LOOK_BACK_MAX) <= 0);
        } catch (DateTimeParseException e) {
            return Optional.empty();
        }
    }
}
