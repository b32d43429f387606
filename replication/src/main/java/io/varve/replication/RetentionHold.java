// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import io.varve.loop.Ages;
import io.varve.storage.LogException;
import io.varve.storage.LogSettings;
import io.varve.storage.PartitionLog;

/** The offset at which retention by time stops in one partition, because a queue needs the records from there on (Q30). <i>Thread-safe.</i> */
public final class RetentionHold {
    /** The offset of a partition that no queue holds. */
    public static final long NONE = Long.MAX_VALUE;

    // volatile: written by the periodic maintenance, read by any thread
    private volatile long offset = NONE;
    private volatile long localExpiredOffset;
    private volatile long remoteExpiredOffset;

    public long offset() {
        return offset;
    }

    /** Sets the offset for the next {@link Partition#maintain}. */
    public void moveTo(long heldOffset) {
        offset = heldOffset;
    }

    /** Returns where the latest retention of this leader would have started the local log without the hold. */
    public long localExpiredOffset() {
        return localExpiredOffset;
    }

    /** As {@link #localExpiredOffset}, for both tiers. */
    public long expiredOffset() {
        return Math.max(localExpiredOffset, remoteExpiredOffset);
    }

    /** Returns whether the latest retention has kept expired records for a queue. */
    public boolean keepsExpired() {
        return expiredOffset() > offset;
    }

    public void remoteExpired(long expiredOffset) {
        remoteExpiredOffset = expiredOffset;
    }

    /** Returns the start offset that total retention calls for in the local log. Only the size limit passes the hold. It blocks on file I/O. */
    long retentionStart(PartitionLog log, Ages ages, long highWatermark) throws LogException {
        long held = offset;
        long expired = log.retentionStart(ages, highWatermark);
        localExpiredOffset = expired;
        if (expired <= held) {
            return expired;
        }
        return Math.max(
                held, log.retentionStart(ages, highWatermark, log.settings().retentionBytes(), LogSettings.UNLIMITED));
    }
}
