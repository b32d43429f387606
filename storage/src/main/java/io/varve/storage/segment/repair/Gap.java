// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.repair;

import io.varve.storage.segment.Segment;

/**
 * A hole with its place in a segment. It extends from the first invalid batch to the next batch whose position is known (H1).
 * <i>Immutable.</i>
 *
 * @param needsNewFile whether the file is missing or has I/O errors, so that a patch cannot be written into it
 */
public record Gap(
        Segment segment,
        long baseOffset,
        long position,
        long endOffset,
        long endPosition,
        boolean needsNewFile,
        String detail) {
    /** Returns whether no batch follows in the segment, so that a patch of any length fits. */
    boolean isAtSegmentEnd() {
        return endOffset == segment.endOffset();
    }

    Gap inNewFile() {
        return new Gap(segment, baseOffset, position, endOffset, endPosition, true, detail);
    }

    Gap movedTo(Segment next, long shiftBytes) {
        return new Gap(next, baseOffset, position + shiftBytes, endOffset, endPosition + shiftBytes, false, detail);
    }
}
