// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

/**
 * The long timers of one log, which a restart must not reset (H22). <i>Immutable.</i>
 *
 * @param activeBaseOffset the base offset of the active segment that {@code activeSeenMillis} belongs to, or -1
 * @param activeSeenMillis the cluster time when that segment was first found to have records
 * @param markersDueMillis when a compaction pass is due in order to remove markers, or {@link Long#MAX_VALUE}
 */
public record LogTimers(long activeBaseOffset, long activeSeenMillis, long markersDueMillis) {
    public static final LogTimers NONE = new LogTimers(-1, 0, Long.MAX_VALUE);
}
