// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.compaction;

import io.varve.record.BatchHeader;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongPredicate;

/**
 * The last data batch and the last marker of each producer that the replica still knows. Compaction retains the marker and at least the batch's header,
 * because a replay takes the producer's sequence and epochs from them (P41, T19). The replica's own producer state bounds the size.
 *
 * <p><i>Confined to one thread.</i>
 */
final class LastProducerBatches {
    private final LongPredicate isKnown;
    private final Map<Long, Ends> byProducer = new HashMap<>();

    /** Base offsets, or -1. */
    private static final class Ends {
        long dataOffset = -1;
        long markerOffset = -1;
    }

    LastProducerBatches(LongPredicate isKnown) {
        this.isKnown = isKnown;
    }

    /** Takes the headers below the high watermark in offset order. A batch above it may be truncated, and its predecessor is then the last one. */
    void note(ByteBuffer header, int at) {
        long producerId = BatchHeader.producerId(header, at);
        if (producerId < 0 || !isKnown.test(producerId)) {
            return;
        }
        Ends ends = byProducer.computeIfAbsent(producerId, id -> new Ends());
        if (BatchHeader.isControl(header, at)) {
            ends.markerOffset = BatchHeader.baseOffset(header, at);
        } else {
            ends.dataOffset = BatchHeader.baseOffset(header, at);
        }
    }

    /** Returns whether this is the last data batch, or the last marker, of a known producer. */
    boolean isLast(ByteBuffer batch, int at) {
        long producerId = BatchHeader.producerId(batch, at);
        Ends ends = producerId < 0 ? null : byProducer.get(producerId);
        return ends != null
                && BatchHeader.baseOffset(batch, at)
                        >= (BatchHeader.isControl(batch, at) ? ends.markerOffset : ends.dataOffset);
    }
}
