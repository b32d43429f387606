// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import java.util.List;

/**
 * The immutable {@code OFFSET.aborted} files of one log, which keep aborted ranges off the heap (T18). A file contains the ranges whose markers lie between
 * a start and an end offset, and is named by the latter. Its content is derived from the log, so the caller rebuilds a missing or damaged file by replay.
 *
 * <p>The log deletes a file when it is reset or deleted, when its end falls below the file's end offset, when its start has passed that offset, and when
 * the scrub finds the file damaged.
 *
 * <p><i>Thread-safe.</i> Every method blocks on file I/O.
 */
public interface AbortedFiles {
    /**
     * Writes a file atomically and durably (P35), replacing one of the same name.
     *
     * @param ranges in ascending order of their markers, which must lie in [{@code startOffset}, {@code endOffset})
     */
    void write(long startOffset, long endOffset, List<AbortedRange> ranges) throws LogException;

    /** Returns the end offsets of the existing files, in ascending order. */
    List<Long> endOffsets() throws LogException;

    /**
     * Returns the file's ranges that overlap the offsets [{@code fromOffset}, {@code untilOffset}), in ascending order of their markers. It reads only
     * the blocks that can contain such a range.
     *
     * @throws LogException DAMAGED if the file is missing, begins above {@code startOffset}, or is damaged in a part that was read; the log itself
     *     stays in service
     */
    List<AbortedRange> read(long startOffset, long endOffset, long fromOffset, long untilOffset) throws LogException;

    /** Reads the whole file, and returns false if it is missing or damaged. */
    boolean isIntact(long endOffset) throws LogException;

    /** Deletes a file. A missing file is not an error. */
    void delete(long endOffset) throws LogException;
}
