// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.compaction;

import io.varve.record.BatchHeader;
import io.varve.record.TransactionMarker;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decides during one pass which markers are removed (T20). The pass that finds or leaves a transaction without records gives its marker a delete
 * horizon, and a later pass removes the marker after that time. So a reader that has seen a record has {@code delete.retention.ms} to reach the marker.
 *
 * <p>A marker is retained whole or not at all: an empty control batch would tell neither a consumer nor a replay anything.
 *
 * <p><i>Confined to one thread.</i>
 */
final class MarkerExpiry {
    private final long compactedEndOffset;
    private final long retentionMillis;
    private final long expiryMillis;

    /** For each producer whose current transaction had records before this pass, whether any of them remain. */
    private final Map<Long, Boolean> recordsRemain = new HashMap<>();

    private long latestHorizonMillis = TransactionMarker.NO_DELETE_HORIZON;

    /**
     * @param compactedEndOffset how far the finished passes of this replica have reached
     * @param expiryMillis the time that is compared with the horizons
     */
    MarkerExpiry(long compactedEndOffset, long retentionMillis, long expiryMillis) {
        this.expiryMillis = expiryMillis;
        this.compactedEndOffset = compactedEndOffset;
        this.retentionMillis = retentionMillis;
    }

    /** Returns an independent copy, with which a segment can be tried out. */
    MarkerExpiry copy() {
        MarkerExpiry copy = new MarkerExpiry(compactedEndOffset, retentionMillis, expiryMillis);
        copy.recordsRemain.putAll(recordsRemain);
        copy.latestHorizonMillis = latestHorizonMillis;
        return copy;
    }

    /** Takes, in offset order, each data batch that had records before this pass. */
    void noteData(ByteBuffer header, int at, boolean hasRecordsLeft) {
        if (BatchHeader.isTransactional(header, at)) {
            recordsRemain.merge(BatchHeader.producerId(header, at), hasRecordsLeft, Boolean::logicalOr);
        }
    }

    /**
     * Returns the batch that takes the marker's place, from index 0, or null if the marker is removed.
     *
     * @param mayRemove false if the marker must wait for a pass that reaches further, whatever the time
     */
    @Nullable
    ByteBuffer rewrite(ByteBuffer batch, int at, boolean lastOfProducer, boolean mayRemove, long nowMillis) {
        ByteBuffer unchanged = batch.slice(at, BatchHeader.sizeInBytes(batch, at));
        Boolean remain = recordsRemain.remove(BatchHeader.producerId(batch, at));
        if (lastOfProducer || Boolean.TRUE.equals(remain)) {
            return unchanged;
        }
        long horizonMillis = TransactionMarker.deleteHorizonMillis(batch, at);
        // A horizon that was copied from the leader says nothing about records that this replica still had.
        if (horizonMillis == TransactionMarker.NO_DELETE_HORIZON || remain != null) {
            horizonMillis = nowMillis + Math.min(retentionMillis, Long.MAX_VALUE - nowMillis);
            latestHorizonMillis = Math.max(latestHorizonMillis, horizonMillis);
            return TransactionMarker.withDeleteHorizon(batch, at, horizonMillis);
        }
        // A replay relies on the second condition: it ignores the open transactions of a snapshot below that offset.
        if (expiryMillis >= horizonMillis && BatchHeader.baseOffset(batch, at) < compactedEndOffset) {
            return mayRemove ? null : unchanged;
        }
        latestHorizonMillis = Math.max(latestHorizonMillis, horizonMillis);
        return unchanged;
    }

    /** Returns the time at which all markers that wait for their horizon can be removed, or {@link Long#MAX_VALUE} if none waits. */
    long dueMillis() {
        return latestHorizonMillis == TransactionMarker.NO_DELETE_HORIZON ? Long.MAX_VALUE : latestHorizonMillis;
    }
}
