// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import io.varve.mqttcoordinator.route.DataPartition;
import java.util.Map;
import java.util.TreeMap;

/**
 * Decides which matches of QoS 0 a session gets from its scans. A subscriber that keeps reading gets all of them. One that stays blocked skips
 * them, so that it does not fall behind without limit. Nothing here is stored, so no such message is replayed (M9).
 */
final class QosZeroBacklog {
    /** How long a subscriber may be blocked before it loses messages. */
    static final long BLOCKED_MILLIS_MAX = 10_000;

    private static final long NEVER = Long.MAX_VALUE;

    private static final class Position {
        long firstOffset;
        long deferred;
    }

    private final Map<DataPartition, Position> positions = new TreeMap<>();
    private long blockedSinceMillis = NEVER;
    private long dropped;

    /** Returns the offset below which a scan finds no message of QoS 0. */
    long firstOffset(DataPartition partition) {
        Position position = positions.get(partition);
        return position == null ? 0 : position.firstOffset;
    }

    /** Returns how many messages the session has lost. */
    long dropped() {
        return dropped;
    }

    /** Leaves a match to the scan, and returns how many matches are dropped instead. */
    long defer(Ref ref, long nowMillis) {
        Position position = positions.computeIfAbsent(ref.partition(), unused -> new Position());
        position.deferred++;
        if (nowMillis - BLOCKED_MILLIS_MAX < blockedSinceMillis) {
            return 0;
        }
        long lost = position.deferred;
        dropped += lost;
        skipTo(ref.partition(), ref.offset() + 1);
        return lost;
    }

    /** Notes that a scan has found a match. A scan that is ahead of the feed also finds matches that were not deferred. */
    void found(DataPartition partition) {
        Position position = positions.get(partition);
        if (position != null && position.deferred > 0) {
            position.deferred--;
        }
    }

    void skipTo(DataPartition partition, long offset) {
        Position position = positions.computeIfAbsent(partition, unused -> new Position());
        position.firstOffset = offset;
        position.deferred = 0;
    }

    void scanEnded(DataPartition partition) {
        positions.remove(partition);
    }

    void blocked(long nowMillis) {
        blockedSinceMillis = Math.min(blockedSinceMillis, nowMillis);
    }

    void unblocked() {
        blockedSinceMillis = NEVER;
    }

    void clear() {
        positions.clear();
        unblocked();
    }
}
