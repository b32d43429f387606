// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.core;

import io.varve.loop.Ages;
import io.varve.proto.tiering.v1.ManifestOrBuilder;
import io.varve.proto.tiering.v1.ObjectEntry;
import io.varve.replication.LocalLog;
import io.varve.replication.RetentionHold;
import io.varve.replication.WriteMode;
import io.varve.storage.LogSettings;

/**
 * Total retention across both tiers, as of one maintenance of the local log (O7, O8). <i>Immutable.</i>
 *
 * @param localExpiredOffset what total retention would delete of the local log alone, under {@code settings}
 */
record Expiry(Ages ages, long localExpiredOffset, LogSettings settings) {
    /** Nothing expires by time before the first maintenance. */
    static Expiry none(LocalLog local) {
        return new Expiry(Ages.UNKNOWN, 0, local.settings());
    }

    /** Returns the log start that the current settings call for. It accepts a manifest or its summary. */
    long start(ManifestOrBuilder manifest, LocalLog local) {
        return start(manifest, local, local.hold().offset());
    }

    /** As {@link #start(ManifestOrBuilder, LocalLog)}, if no queue held any record. */
    long startWithoutHold(ManifestOrBuilder manifest, LocalLog local) {
        return start(manifest, local, RetentionHold.NONE);
    }

    private long start(ManifestOrBuilder manifest, LocalLog local, long heldOffset) {
        LogSettings current = local.settings();
        long start = manifest.getLogStartOffset();
        if (local.mode() == WriteMode.MIRROR || current.compaction().enabled()) { // O20, O16
            return start;
        }
        long remainingBytes = Manifests.sizeBytes(manifest.getEntriesList()) + bytesAbove(manifest, local);
        for (ObjectEntry entry : manifest.getEntriesList()) {
            remainingBytes -= entry.getSizeBytes();
            boolean isBeyondSize =
                    current.retentionBytes() != LogSettings.UNLIMITED && remainingBytes >= current.retentionBytes();
            boolean isBeyondAge = current.retentionMillis() != LogSettings.UNLIMITED
                    && entry.getEndOffset() <= heldOffset // Q30
                    && Manifests.newestMillis(entry) < ages.cutoff(current.retentionMillis());
            if (!isBeyondSize && !isBeyondAge) {
                return start;
            }
            start = Math.max(start, entry.getEndOffset());
        }
        return current.equals(settings) ? Math.max(start, localExpiredOffset) : start; // O8
    }

    /**
     * O7: the local bytes below the remote end are in the manifest too, and count once. Those above it need a lower bound, because an estimate could
     * expire records early. After a gap, the question is only whether retention explains what a leader has already deleted (O8).
     */
    private static long bytesAbove(ManifestOrBuilder manifest, LocalLog local) {
        long localStart = local.startOffset();
        long end = manifest.getEndOffset();
        return localStart > end ? local.bytesFrom(localStart) : local.minBytesFrom(end);
    }

    /** Whether records may have expired that {@link #start} cannot know of yet. */
    boolean lacksTime(LocalLog local) {
        return !ages.isKnown()
                && local.mode() != WriteMode.MIRROR
                && local.settings().retentionMillis() != LogSettings.UNLIMITED;
    }

    /** Whether all remote records are past retention, even if a queue holds some. */
    boolean coversAll(ManifestOrBuilder manifest, LocalLog local) {
        return startWithoutHold(manifest, local) >= manifest.getEndOffset();
    }
}
