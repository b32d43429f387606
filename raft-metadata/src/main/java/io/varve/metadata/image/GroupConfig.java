// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The configs of one queue; {@link GroupConfigCatalog} describes them. <i>Immutable.</i> The getters parse text, so a caller that
 * needs a value for every batch keeps the result.
 *
 * @param values only the configs that are set, as they are stored
 */
public record GroupConfig(SortedMap<String, String> values) {

    /** The configs of a group that has set none. */
    public static final GroupConfig DEFAULT = of(Map.of());

    /** The configs of a queue that a native worker creates. Some repeat the defaults, because nodes below level 15 may have others. */
    public static final GroupConfig NATIVE_DEFAULTS = of(Map.of(
            GroupConfigCatalog.AUTO_OFFSET_RESET, GroupConfigCatalog.EARLIEST,
            GroupConfigCatalog.DELIVERY_COUNT_LIMIT, "0",
            GroupConfigCatalog.MAX_RECORD_LOCKS, "10000",
            GroupConfigCatalog.ISOLATION_LEVEL, "read_committed",
            GroupConfigCatalog.DEAD_LETTER_COPY_RECORD, "true",
            GroupConfigCatalog.BACKOFF_MS, "1000",
            GroupConfigCatalog.BACKOFF_MAX_MS, "300000"));

    /** Kafka's defaults, where they differ. Releases below level 15 had them too. */
    public static final Map<String, String> KAFKA_DEFAULTS = Map.of(
            GroupConfigCatalog.ISOLATION_LEVEL, "read_uncommitted",
            GroupConfigCatalog.DEAD_LETTER_COPY_RECORD, "false",
            GroupConfigCatalog.BACKOFF_MS, "0",
            GroupConfigCatalog.BACKOFF_MAX_MS, "0");

    public GroupConfig {
        values = Collections.unmodifiableSortedMap(new TreeMap<>(values));
    }

    public static GroupConfig of(Map<String, String> values) {
        return new GroupConfig(new TreeMap<>(values));
    }

    /** Returns the native defaults with these configs on top. A queue with a dead-letter topic has the default delivery limit. */
    public static GroupConfig nativeWith(Map<String, String> chosen) {
        var values = new TreeMap<>(NATIVE_DEFAULTS.values());
        if (of(chosen).deadLetterTopic().isPresent()) {
            values.remove(GroupConfigCatalog.DELIVERY_COUNT_LIMIT);
        }
        values.putAll(chosen);
        return new GroupConfig(values);
    }

    /**
     * Returns the configs to restore from a checkpoint, which lists every config. One that was written below level 15 does not say which were chosen,
     * but only a queue with Kafka's defaults has no longest back-off.
     */
    public static SortedMap<String, String> restored(Map<String, String> saved) {
        var values = new TreeMap<>(saved);
        if (!saved.containsKey(GroupConfigCatalog.DEAD_LETTERS)
                && "0".equals(saved.get(GroupConfigCatalog.BACKOFF_MAX_MS))) {
            KAFKA_DEFAULTS.forEach(values::remove);
        }
        return values;
    }

    /** Returns these configs, and the cluster's defaults for those that are not set. */
    public GroupConfig withDefaultsOf(MetadataImage image) {
        var all = new TreeMap<>(ClusterConfigs.of(image).defaults(ClusterConfigCatalog.QUEUE_DEFAULT));
        all.putAll(values);
        return new GroupConfig(all);
    }

    /** Returns the value that is set, or else the default. */
    public String value(String name) {
        return GroupConfigCatalog.value(values, name);
    }

    /** Returns whether the queue begins a new topic at its start. Otherwise it begins at {@link #lookBack}, or at the end. */
    public boolean startsAtEarliest() {
        return value(GroupConfigCatalog.AUTO_OFFSET_RESET).equals(GroupConfigCatalog.EARLIEST);
    }

    /** Returns the age of the oldest record with which the queue begins a new topic; present only for {@code by_duration}. */
    public Optional<Duration> lookBack() {
        return GroupConfigCatalog.lookBack(value(GroupConfigCatalog.AUTO_OFFSET_RESET));
    }

    public boolean readsCommitted() {
        return value(GroupConfigCatalog.ISOLATION_LEVEL).equals("read_committed");
    }

    /** Returns whether retention by time waits for the queue's unfinished records (Q30). */
    public boolean holdsRetention() {
        return !"false".equals(values.get(GroupConfigCatalog.HOLDS_RETENTION));
    }

    public int lockMillis() {
        return number(GroupConfigCatalog.LOCK_DURATION_MS);
    }

    public boolean allowsRenewal() {
        return Boolean.parseBoolean(value(GroupConfigCatalog.RENEW_ENABLE));
    }

    /** Returns the number of failures after which a record is dead; 0 for no limit. */
    public int deliveryLimit() {
        return number(GroupConfigCatalog.DELIVERY_COUNT_LIMIT);
    }

    public int maxLocks() {
        return number(GroupConfigCatalog.MAX_RECORD_LOCKS);
    }

    public int maxPending() {
        return number(GroupConfigCatalog.MAX_PENDING);
    }

    public long backoffMillis() {
        return number(GroupConfigCatalog.BACKOFF_MS);
    }

    /** Returns the longest back-off, which is never below {@link #backoffMillis}. */
    public long backoffMaxMillis() {
        return Math.max(backoffMillis(), number(GroupConfigCatalog.BACKOFF_MAX_MS));
    }

    public boolean isOrdered() {
        return value(GroupConfigCatalog.ORDER).equals("key");
    }

    /** Returns whether locks are stored, which order per key implies (Q15). */
    public boolean storesLocks() {
        return isOrdered() || value(GroupConfigCatalog.LOCKS).equals("stored");
    }

    public boolean discardsDeadRecords() {
        return value(GroupConfigCatalog.DEAD_LETTERS).equals(GroupConfigCatalog.DISCARD);
    }

    /** Returns the dead-letter topic that was named. {@link DeadLetterTopics#of} returns the one in effect. */
    public Optional<String> deadLetterTopic() {
        return Optional.of(value(GroupConfigCatalog.DEAD_LETTER_TOPIC)).filter(name -> !name.isEmpty());
    }

    /** Returns whether a dead letter has the key, value and headers of the original. */
    public boolean copiesDeadRecords() {
        return Boolean.parseBoolean(value(GroupConfigCatalog.DEAD_LETTER_COPY_RECORD));
    }

    public int sessionTimeoutMillis() {
        return number(GroupConfigCatalog.SESSION_TIMEOUT_MS);
    }

    public int heartbeatIntervalMillis() {
        return number(GroupConfigCatalog.HEARTBEAT_INTERVAL_MS);
    }

    public int assignmentIntervalMillis() {
        return number(GroupConfigCatalog.ASSIGNMENT_INTERVAL_MS);
    }

    private int number(String name) {
        return Integer.parseInt(value(name));
    }
}
