// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.core;

import io.varve.proto.tiering.v1.ObjectEntry;
import java.util.List;
import java.util.stream.IntStream;

/** When a few of the offsets that are still local had been uploaded, which bounds their age whatever their timestamps say (O6). <i>Immutable.</i> */
final class UploadTimes {
    static final UploadTimes NONE = new UploadTimes(List.of(), 0);

    private static final int SAMPLES_MAX = 8;

    private final long[] millis;
    private final long[] endOffsets;

    /** Keeps evenly spaced entries above the local start, including the first and the last. */
    UploadTimes(List<ObjectEntry> entries, long localStart) {
        List<ObjectEntry> local = entries.stream()
                .filter(entry -> entry.getEndOffset() > localStart)
                .toList();
        int count = Math.min(SAMPLES_MAX, local.size());
        millis = new long[count];
        endOffsets = new long[count];
        for (int i = 0; i < count; i++) {
            ObjectEntry entry = local.get(i * (local.size() - 1) / Math.max(1, count - 1));
            millis[i] = entry.getUploadedAtMs();
            endOffsets[i] = entry.getEndOffset();
        }
    }

    long endBefore(long cutoffMillis) {
        return IntStream.range(0, millis.length)
                .filter(i -> millis[i] < cutoffMillis)
                .mapToLong(i -> endOffsets[i])
                .max()
                .orElse(0);
    }
}
