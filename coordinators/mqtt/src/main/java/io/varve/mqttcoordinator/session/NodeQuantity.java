// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

/** What the limits of a node apply to, summed over all its shards (M11). */
public enum NodeQuantity {
    SESSIONS,
    SESSION_BYTES,
    PENDING_OFFSETS,
    APPEND_BYTES,
    INTENTS,
    RETAINED_NAMES,
    RETAINED_BYTES;

    public long of(Shard shard) {
        return switch (this) {
            case SESSIONS -> shard.sessions.size();
            case SESSION_BYTES -> shard.sessionBytes + shard.wills.heapBytes;
            case PENDING_OFFSETS -> shard.pendingOffsets;
            case APPEND_BYTES -> shard.appendBytes;
            case INTENTS -> shard.intents;
            case RETAINED_NAMES -> shard.retained.quota.names;
            case RETAINED_BYTES -> shard.retained.quota.bytes;
        };
    }
}
