// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.storage.file.FileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/** The names of the files in a log's directory: an offset of twenty digits, and a suffix for the file's type. */
public final class SegmentNames {
    public static final String LOG = ".log";
    public static final String INDEX = ".index";
    public static final String TIME_INDEX = ".timeindex";
    public static final String PRODUCERS = ".producers";
    public static final String ABORTED = ".aborted";
    public static final String TEMPORARY = ".tmp";
    /** The file of a {@code SegmentRewrite} that is still being written. */
    public static final String REWRITE = ".rewrite.tmp";
    /** A complete compacted segment that is about to replace several segments. */
    static final String SWAP = ".swap";
    /** The newest batches of a damaged log, copied from the journal. */
    public static final String SALVAGED = ".salvaged";

    /** A segment file that could not be read completely, and that another file has replaced. */
    public static final String UNREADABLE = ".unreadable";

    /** The batches that a segment had beyond the recovery point at which it was sealed (H9). */
    public static final String TAIL = ".tail";

    private static final int DIGITS = 20;
    private static final String ZEROS = "0".repeat(DIGITS);

    private SegmentNames() {}

    public static String of(long offset, String suffix) {
        String digits = Long.toString(offset);
        return ZEROS.substring(digits.length()) + digits + suffix;
    }

    /** Returns the name of a swap file that replaces the segments from {@code baseOffset} to {@code endOffset}. */
    public static String swap(long baseOffset, long endOffset) {
        return of(baseOffset, "-") + of(endOffset, SWAP);
    }

    /** Returns the base offset in the name of a swap file, or empty for any other name. */
    public static OptionalLong swapBase(String name) {
        return swapEnd(name).isPresent() ? offset(name.substring(0, DIGITS + 1), "-") : OptionalLong.empty();
    }

    public static OptionalLong swapEnd(String name) {
        return name.length() > DIGITS ? offset(name.substring(DIGITS + 1), SWAP) : OptionalLong.empty();
    }

    /** Returns the ascending offsets in the names of the directory's files with this suffix. */
    public static List<Long> offsets(FileStore files, Path directory, String suffix) throws IOException {
        List<Long> offsets = new ArrayList<>();
        if (files.exists(directory)) {
            for (String name : files.list(directory)) {
                offset(name, suffix).ifPresent(offsets::add);
            }
        }
        return offsets;
    }

    /** Works like {@link #offset}, but also accepts the number that distinguishes kept files of one offset, as in {@code OFFSET.2.unreadable}. */
    public static OptionalLong keptOffset(String name, String suffix) {
        return name.endsWith(suffix) ? offset(name.replaceFirst("\\.\\d+\\.", "."), suffix) : OptionalLong.empty();
    }

    /** Returns the offset in the name of a file with this suffix, or empty for any other name. */
    public static OptionalLong offset(String name, String suffix) {
        if (name.length() != DIGITS + suffix.length() || !name.endsWith(suffix)) {
            return OptionalLong.empty();
        }
        try {
            long offset = Long.parseLong(name, 0, DIGITS, 10);
            return offset < 0 ? OptionalLong.empty() : OptionalLong.of(offset);
        } catch (NumberFormatException e) {
            return OptionalLong.empty();
        }
    }
}
