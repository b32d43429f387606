// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.producer;

import io.varve.storage.AbortedRange;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The aborted transactions of one log, by marker offset: the recent ones in memory, and a list of the files that have the others (T18). Its part
 * of the producer snapshot:
 *
 * <pre>
 * startOffset int64
 * files       int32, and for each: startOffset int64, endOffset int64, lowestFirstOffset int64
 * ranges      int32, and for each: producerId int64, firstOffset int64, markerOffset int64
 * </pre>
 *
 * <i>Confined to the partition loop.</i>
 */
public final class AbortedRanges {
    public static final int RANGES_PER_FILE = 4096;

    /** This many committed ranges stay in memory when a file is written, so that readers near the end of the log need no file. */
    private static final int RECENT_KEPT = 512;

    private static final int FIELDS = 3;
    private static final int FIRST = 1;
    private static final int MARKER = 2;
    private static final int ENTRY_BYTES = FIELDS * Long.BYTES;

    /** Describes the file with the ranges whose markers are at or above {@code startOffset} and below {@code endOffset}. <i>Immutable.</i> */
    public record File(long startOffset, long endOffset, long lowestFirstOffset) {}

    private long startOffset;
    private List<File> files = List.of();
    /** Elements that were written never change, so views share the array. */
    private long[] recent = new long[0];

    private int count;

    /** The ranges at one moment. <i>Immutable.</i> */
    public static final class View {
        private final long startOffset;
        private final List<File> files;
        private final long[] recent;
        private final int count;

        private View(long startOffset, List<File> files, long[] recent, int count) {
            this.startOffset = startOffset;
            this.files = files;
            this.recent = recent;
            this.count = count;
        }

        /** Whether {@link #inMemory} has every range with a marker at or above {@code offset}, including those that compaction has emptied. */
        public boolean isInMemoryFrom(long offset) {
            return offset >= memoryStart();
        }

        long memoryStart() {
            return files.isEmpty() ? startOffset : files.get(files.size() - 1).endOffset();
        }

        /** The files that may have a range that begins below {@code toOffset} and whose marker is at or above {@code fromOffset}, in order. */
        public List<File> files(long fromOffset, long toOffset) {
            int first =
                    firstAtOrAbove(fromOffset, files.size(), i -> files.get(i).endOffset() - 1);
            return files.subList(first, files.size()).stream()
                    .filter(file -> file.lowestFirstOffset() < toOffset)
                    .toList();
        }

        /** The ranges in memory that begin below {@code toOffset} and whose marker is at or above {@code fromOffset}, by marker offset. */
        public List<AbortedRange> inMemory(long fromOffset, long toOffset) {
            List<AbortedRange> found = new ArrayList<>();
            for (int i = indexOf(fromOffset); i < count; i++) {
                if (recent[i * FIELDS + FIRST] < toOffset) {
                    found.add(range(i));
                }
            }
            return found;
        }

        /** The files that are due for the ranges below the high watermark, in order. */
        public List<File> dueFiles(long highWatermark) {
            List<File> due = new ArrayList<>();
            long start = memoryStart();
            for (int to = RANGES_PER_FILE; to + RECENT_KEPT <= indexOf(highWatermark); to += RANGES_PER_FILE) {
                long lowest = Long.MAX_VALUE;
                for (int i = to - RANGES_PER_FILE; i < to; i++) {
                    lowest = Math.min(lowest, recent[i * FIELDS + FIRST]);
                }
                long end = recent[(to - 1) * FIELDS + MARKER] + 1;
                due.add(new File(start, end, lowest));
                start = end;
            }
            return due;
        }

        /** The ranges in memory that belong in this file. */
        public List<AbortedRange> contentOf(File file) {
            return IntStream.range(indexOf(file.startOffset()), indexOf(file.endOffset()))
                    .mapToObj(this::range)
                    .toList();
        }

        private AbortedRange range(int i) {
            return new AbortedRange(recent[i * FIELDS], recent[i * FIELDS + FIRST], recent[i * FIELDS + MARKER]);
        }

        private int indexOf(long markerOffset) {
            return firstAtOrAbove(markerOffset, count, i -> recent[i * FIELDS + MARKER]);
        }
    }

    private static int firstAtOrAbove(long offset, int size, IntToLongFunction ascending) {
        int low = 0;
        int high = size;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (ascending.applyAsLong(middle) < offset) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    public View view() {
        return new View(startOffset, files, recent, count);
    }

    public boolean isEmpty() {
        return count == 0 && files.isEmpty();
    }

    public int countInMemory() {
        return count;
    }

    /** Whether {@link View#dueFiles} has any. */
    public boolean isFileDue(long highWatermark) {
        int enough = RANGES_PER_FILE + RECENT_KEPT;
        return count >= enough && recent[(enough - 1) * FIELDS + MARKER] < highWatermark;
    }

    void add(long producerId, long firstOffset, long markerOffset) {
        if (count * FIELDS == recent.length) {
            recent = Arrays.copyOf(recent, (count + count / 2 + 4) * FIELDS);
        }
        recent[count * FIELDS] = producerId;
        recent[count * FIELDS + FIRST] = firstOffset;
        recent[count * FIELDS + MARKER] = markerOffset;
        count++;
    }

    /** Replaces ranges in memory with the {@link View#dueFiles}, which are durable now. */
    public void moveToFiles(List<File> written) {
        files = Stream.concat(files.stream(), written.stream())
                .filter(file -> file.endOffset() > startOffset)
                .toList();
        dropFromMemory(view().memoryStart());
    }

    /** Drops the ranges whose marker is below {@code offset}. Their records must have been deleted permanently (T18). */
    public void dropBelow(long offset) {
        if (offset > startOffset) {
            startOffset = offset;
            moveToFiles(List.of());
        }
    }

    /**
     * Replaces all ranges, whose markers must be below {@code endOffset}, with a file that does not exist. This keeps the snapshot at a new log
     * start small. If a crash reverts that start, the file is rebuilt when a reader needs it.
     */
    public void abandonUpTo(long endOffset) {
        if (!isEmpty()) {
            files = List.of(new File(startOffset, endOffset, 0));
            dropFromMemory(endOffset);
        }
    }

    private void dropFromMemory(long belowOffset) {
        int dropped = view().indexOf(belowOffset);
        if (dropped > 0) {
            recent = Arrays.copyOfRange(recent, dropped * FIELDS, count * FIELDS);
            count -= dropped;
        }
    }

    /** Compares the part that both have in memory. */
    boolean sameAs(AbortedRanges other) {
        long from = Math.max(view().memoryStart(), other.view().memoryStart());
        return view().inMemory(from, Long.MAX_VALUE).equals(other.view().inMemory(from, Long.MAX_VALUE));
    }

    long heapBytes() {
        return (long) recent.length * Long.BYTES + 2L * files.size() * ENTRY_BYTES;
    }

    int encodedBytes() {
        return Long.BYTES + 2 * Integer.BYTES + (files.size() + count) * ENTRY_BYTES;
    }

    void encode(ByteBuffer to) {
        to.putLong(startOffset).putInt(files.size());
        files.forEach(
                file -> to.putLong(file.startOffset()).putLong(file.endOffset()).putLong(file.lowestFirstOffset()));
        to.putInt(count);
        for (int i = 0; i < count * FIELDS; i++) {
            to.putLong(recent[i]);
        }
    }

    static AbortedRanges decode(ByteBuffer in) {
        AbortedRanges ranges = new AbortedRanges();
        ranges.startOffset = in.getLong();
        List<File> files = new ArrayList<>();
        for (int left = in.getInt(); left > 0; left--) {
            files.add(new File(in.getLong(), in.getLong(), in.getLong()));
        }
        ranges.files = List.copyOf(files);
        for (int left = in.getInt(); left > 0; left--) {
            ranges.add(in.getLong(), in.getLong(), in.getLong());
        }
        return ranges;
    }

    @Override
    public String toString() {
        return "aborted " + files + view().inMemory(0, Long.MAX_VALUE);
    }
}
