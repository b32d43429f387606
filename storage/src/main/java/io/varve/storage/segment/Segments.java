// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of a log's list of segments, oldest first. Invariant (I9): each segment begins where the previous one ends.
 *
 * <p><i>Immutable.</i>
 */
public final class Segments {
    public static final Segments NONE = new Segments(List.of());

    private final List<Segment> all;

    public Segments(List<Segment> all) {
        this.all = List.copyOf(all);
    }

    public List<Segment> all() {
        return all;
    }

    boolean isEmpty() {
        return all.isEmpty();
    }

    @Nullable
    public Segment last() {
        return all.isEmpty() ? null : all.get(all.size() - 1);
    }

    /** Returns all segments except the active one. */
    public List<Segment> sealed() {
        return all.isEmpty() ? all : all.subList(0, all.size() - 1);
    }

    /** Returns the index of the last segment whose base offset is at or below {@code offset}, or -1. */
    public int floorIndex(long offset) {
        int low = 0;
        int high = all.size() - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            if (all.get(middle).baseOffset() <= offset) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return high;
    }

    Segments with(Segment next) {
        List<Segment> longer = new ArrayList<>(all);
        longer.add(next);
        return new Segments(longer);
    }

    Segments withoutFirst(int count) {
        return new Segments(all.subList(count, all.size()));
    }

    Segments first(int count) {
        return new Segments(all.subList(0, count));
    }

    /** Returns the list with {@code next} in place of {@code replaced}, or null if those are no longer consecutive segments of this list. */
    @Nullable
    public Segments replacing(List<Segment> replaced, Segment next) {
        int at = all.indexOf(replaced.get(0));
        if (at < 0
                || at + replaced.size() > all.size()
                || !all.subList(at, at + replaced.size()).equals(replaced)) {
            return null;
        }
        List<Segment> other = new ArrayList<>(all);
        other.subList(at, at + replaced.size()).clear();
        other.add(at, next);
        return new Segments(other);
    }

    /** Returns the size of the segments that end at or below {@code offset}. */
    long sizeBytesBefore(long offset) {
        return all.stream()
                .takeWhile(segment -> segment.endOffset() <= offset)
                .mapToLong(Segment::sizeBytes)
                .sum();
    }

    /** Returns the size of the segments that begin at or above {@code offset}. */
    long sizeBytesFrom(long offset) {
        long bytes = 0;
        for (int i = all.size() - 1; i >= 0 && all.get(i).baseOffset() >= offset; i--) {
            bytes += all.get(i).sizeBytes();
        }
        return bytes;
    }

    long sizeBytes() {
        long sum = 0;
        for (Segment segment : all) {
            sum += segment.sizeBytes();
        }
        return sum;
    }
}
