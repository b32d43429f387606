// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.quota;

import io.varve.broker.quota.QuotaTable.Limit;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/** Remembers which clients this node has recently throttled, for metrics and diagnostics. <i>Thread-safe.</i> */
public final class ThrottledClients {

    /** A row keeps its place until it has been idle for this long, so changing client ids cannot create series faster. */
    static final Duration REMEMBERED = Duration.ofMinutes(10);

    static final int ROWS_MAX = 100;
    static final int ROWS_PER_USER_MAX = 20;

    /** Stands for the client ids of a user who has too many rows. */
    public static final String OTHER_CLIENTS = "(other)";

    private static final long SWEEP_NANOS = Duration.ofSeconds(1).toNanos();

    /**
     * A client that has exceeded a quota.
     *
     * @param clientId untrusted text
     * @param limit the quota that applied most recently
     * @param seconds the time for which its usage has throttled the clients that share the quota
     * @param sinceFirst how long ago it first exceeded the quota
     * @param sinceLast how long ago it last did
     */
    public record Throttled(
            String principal, String clientId, Limit limit, double seconds, Duration sinceFirst, Duration sinceLast) {}

    private record Key(QuotaType type, String principal, String clientId) {}

    private record Row(Limit limit, double seconds, long firstNanos, long lastNanos) {}

    private final LongSupplier nanos;

    // All guarded by this.
    private final double[] totalSeconds = new double[QuotaType.values().length];
    private final Map<Key, Row> rows = new HashMap<>();
    private long sweptNanos;

    ThrottledClients(LongSupplier nanos) {
        this.nanos = nanos;
        this.sweptNanos = nanos.getAsLong();
    }

    synchronized void add(Limit limit, String principal, String clientId, double seconds) {
        long now = nanos.getAsLong();
        totalSeconds[limit.type().ordinal()] += seconds;
        dropIdle(now);
        Key key = new Key(limit.type(), principal, RateLimiter.shortened(clientId));
        if (!rows.containsKey(key) && rowsOf(principal) >= ROWS_PER_USER_MAX) {
            key = new Key(limit.type(), principal, OTHER_CLIENTS);
        }
        Row before = rows.get(key);
        if (before != null) {
            rows.put(key, new Row(limit, before.seconds() + seconds, before.firstNanos(), now));
        } else if (rows.size() < ROWS_MAX) {
            rows.put(key, new Row(limit, seconds, now, now));
        }
    }

    private long rowsOf(String principal) {
        return rows.keySet().stream()
                .filter(key -> key.principal().equals(principal))
                .count();
    }

    private void dropIdle(long now) {
        if (now - sweptNanos >= SWEEP_NANOS) {
            sweptNanos = now;
            rows.values().removeIf(row -> now - row.lastNanos() >= REMEMBERED.toNanos());
        }
    }

    /** The throttle time of all clients since the node started, including those that have no row. */
    public synchronized double totalSeconds(QuotaType type) {
        return totalSeconds[type.ordinal()];
    }

    /** Returns the clients that are remembered, with the longest throttle time first. */
    public synchronized List<Throttled> recent() {
        long now = nanos.getAsLong();
        dropIdle(now);
        return rows.entrySet().stream()
                .map(entry -> new Throttled(
                        entry.getKey().principal(),
                        entry.getKey().clientId(),
                        entry.getValue().limit(),
                        entry.getValue().seconds(),
                        Duration.ofNanos(now - entry.getValue().firstNanos()),
                        Duration.ofNanos(now - entry.getValue().lastNanos())))
                .sorted(Comparator.comparingDouble(Throttled::seconds).reversed())
                .toList();
    }
}
