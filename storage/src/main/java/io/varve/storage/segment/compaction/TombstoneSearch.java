// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.compaction;

import io.varve.record.BatchCheck;
import io.varve.record.BatchHeader;
import io.varve.record.CodecMissingException;
import io.varve.record.InvalidBatchException;
import io.varve.record.KeyCursor;
import io.varve.storage.segment.BatchCursor;
import io.varve.storage.segment.LogState;
import io.varve.storage.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Looks for a tombstone in the uncompacted segments of a log, and reads each of them at most once. A pass reads the whole log, which a log
 * without deletions is spared in this way.
 *
 * <p><i>Thread-safe.</i>
 */
final class TombstoneSearch {
    /** The reads are not paced, so each compaction check does only this much. */
    private static final long STEP_BYTES = 32 << 20;

    private final Map<Segment, BatchCursor> cursors = new HashMap<>(); // guarded by this
    private volatile List<Segment> wanted = List.of(); // volatile: set without waiting for a step
    private volatile @Nullable Segment found; // volatile: read without waiting for a step

    /** Returns whether one of these segments is known to have a tombstone, and makes them the input of the next step. It reads no file. */
    boolean isInAny(List<Segment> segments) {
        wanted = segments;
        return hasFoundIn(segments);
    }

    private boolean hasFoundIn(List<Segment> segments) {
        Segment known = found;
        return known != null && segments.contains(known);
    }

    /** Continues the search. Blocks on files. */
    synchronized void step(LogState state) {
        List<Segment> segments = wanted;
        cursors.keySet().retainAll(Set.copyOf(segments));
        if (hasFoundIn(segments)) {
            return;
        }
        found = null;
        long left = STEP_BYTES;
        for (int i = 0; i < segments.size() && found == null; i++) {
            Segment segment = segments.get(i);
            try {
                left -= cursors.computeIfAbsent(segment, first -> new BatchCursor(state, List.of(first)))
                        .advance(left, (batch, at) -> {
                            found = hasTombstone(batch, at) ? segment : null;
                            return found == null;
                        });
            } catch (IOException | CodecMissingException unknown) { // The pass reports the cause.
                found = segment;
            }
        }
        if (found != null) {
            cursors.clear();
        }
    }

    private static boolean hasTombstone(ByteBuffer batch, int at) {
        try {
            KeyCursor records = KeyCursor.of(batch, at, BatchCheck.READABLE_BYTES);
            while (!BatchHeader.isControl(batch, at) && records.next()) {
                if (records.isTombstone() && records.keyLength() != KeyCursor.NO_KEY) {
                    return true;
                }
            }
            return false;
        } catch (InvalidBatchException unreadable) { // A pass ignores such a batch too.
            return false;
        }
    }
}
