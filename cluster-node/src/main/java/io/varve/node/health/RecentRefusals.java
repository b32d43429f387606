// SPDX-License-Identifier: Apache-2.0
package io.varve.node.health;

import io.varve.broker.security.ClientText;
import io.varve.proto.HealthReason;
import io.varve.proto.v1.ClusterProblem;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Remembers what the node has refused at its limits, because many clients do not report that. Each kind is logged at a bounded rate, and is a
 * notice of the health check until it has not occurred for a while. <i>Thread-safe.</i>
 */
public final class RecentRefusals {
    static final Duration REMEMBERED = Duration.ofMinutes(10);
    static final Duration LOG_INTERVAL = Duration.ofSeconds(10);

    private static final int TEXT_CHARS_MAX = 500;

    public enum Kind {
        BATCH_TOO_LARGE(HealthReason.BATCH_TOO_LARGE, "record batches"),
        CONNECTIONS_PER_ADDRESS(HealthReason.CONNECTIONS_PER_ADDRESS, "connections"),
        OPEN_FILE_LIMIT(HealthReason.OPEN_FILE_LIMIT, "connections"),
        MQTT_PACKET_TOO_LARGE(HealthReason.MQTT_PACKET_TOO_LARGE, "MQTT packets"),
        MQTT_CONNECTION_REFUSED(HealthReason.MQTT_CONNECTION_REFUSED, "MQTT connections"),
        MQTT_SUBSCRIPTION_REFUSED(HealthReason.MQTT_SUBSCRIPTION_REFUSED, "MQTT subscriptions"),
        MQTT_PUBLISH_REFUSED(HealthReason.MQTT_PUBLISH_REFUSED, "MQTT publishes"),
        MQTT_RETAINED_LIMIT(HealthReason.MQTT_RETAINED_LIMIT, "retained MQTT messages");

        private final HealthReason reason;
        private final String things;

        Kind(HealthReason reason, String things) {
            this.reason = reason;
            this.things = things;
        }
    }

    /** The refusals of one kind since its last long pause. */
    private static final class Series {
        long count;
        long firstNanos;
        long lastNanos;
        long nextLogNanos;
        String latest = "";
    }

    private final int nodeId;
    private final LongSupplier nanoTime;
    private final Consumer<String> log;
    private final Map<Kind, Series> byKind = new EnumMap<>(Kind.class); // guarded by this

    public RecentRefusals(int nodeId, LongSupplier nanoTime, Consumer<String> log) {
        this.nodeId = nodeId;
        this.nanoTime = nanoTime;
        this.log = log;
    }

    /** Remembers and logs refusals. The description may contain a client's text. */
    public synchronized void report(Kind kind, long count, String description) {
        Series series = add(kind, count, description);
        if (series.lastNanos - series.nextLogNanos >= 0) {
            series.nextLogNanos = series.lastNanos + LOG_INTERVAL.toNanos();
            log.accept(message(kind, series) + "; " + kind.reason.advice(nodeId));
        }
    }

    /** Remembers refusals that have been logged elsewhere. */
    public synchronized void remember(Kind kind, long count, String description) {
        add(kind, count, description);
    }

    /** Returns a task that remembers by how much a counter has risen since the task last ran. */
    public Runnable follower(Kind kind, LongSupplier counter, String description) {
        AtomicLong seen = new AtomicLong();
        return () -> {
            long total = counter.getAsLong();
            long added = total - seen.getAndSet(total);
            if (added > 0) {
                remember(kind, added, description);
            }
        };
    }

    public synchronized List<ClusterProblem> notices() {
        long now = nanoTime.getAsLong();
        byKind.values().removeIf(series -> isOver(series, now));
        List<ClusterProblem> notices = new ArrayList<>();
        byKind.forEach((kind, series) -> notices.add(kind.reason.finding(
                "broker=" + nodeId,
                message(kind, series),
                Duration.ofNanos(now - series.firstNanos).toMillis(),
                0,
                kind.reason.advice(nodeId))));
        return notices;
    }

    private Series add(Kind kind, long count, String description) {
        long now = nanoTime.getAsLong();
        Series series = byKind.get(kind);
        if (series == null || isOver(series, now)) {
            series = new Series();
            series.firstNanos = now;
            series.nextLogNanos = now;
            byKind.put(kind, series);
        }
        series.count += count;
        series.lastNanos = now;
        series.latest = description;
        return series;
    }

    private static boolean isOver(Series series, long now) {
        return now - series.lastNanos >= REMEMBERED.toNanos();
    }

    private String message(Kind kind, Series series) {
        return "node %d has refused %s (%d so far), most recently %s"
                .formatted(nodeId, kind.things, series.count, ClientText.escaped(series.latest, TEXT_CHARS_MAX));
    }
}
