// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.core;

import com.google.protobuf.ByteString;
import io.varve.proto.coordinator.v1.QueuePage;
import io.varve.proto.coordinator.v1.StoredRun;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the pages with many runs whose only change since they were stored is that records are done. A write then has a small bitmap instead of the
 * page, whose size would otherwise be paid for each delayed record (Q1).
 */
public final class PageBitmaps {
    /** A page with fewer runs is about as small as a bitmap. */
    private static final int MIN_RUNS = 8;

    private static final class Bitmap {
        final BitSet done = new BitSet();
        /** The page is rewritten after this many more changes, so that its stored size follows its runs. */
        int changesLeft;

        Bitmap(int runs) {
            changesLeft = runs / 2;
        }
    }

    private final Map<Long, Bitmap> byPage = new HashMap<>();

    PageBitmaps() {}

    /** Returns the number under which a page's bitmap is stored. */
    public static long numberOf(long page) {
        return -1 - page;
    }

    /** Notes that a page is being stored, and that its earlier bitmap is being deleted. */
    void stored(long page, QueuePage contents) {
        if (contents.getRunsCount() >= MIN_RUNS) {
            byPage.put(page, new Bitmap(contents.getRunsCount()));
        }
    }

    /** Notes a change that a bitmap cannot express, so that the page itself is written next. */
    void discard(long page) {
        byPage.remove(page);
    }

    /** Notes that the records of a range are done, as far as they are in this page. */
    void done(long page, long first, long last) {
        Bitmap bitmap = byPage.get(page);
        if (bitmap == null || bitmap.changesLeft-- == 0) {
            discard(page);
            return;
        }
        long base = page * Pages.OFFSETS;
        bitmap.done.set((int) Math.max(0, first - base), (int) Math.min(Pages.OFFSETS, last - base + 1));
    }

    /** Returns null if the page itself must be written. */
    @Nullable
    QueuePage encode(long page) {
        Bitmap bitmap = byPage.get(page);
        return bitmap == null
                ? null
                : QueuePage.newBuilder()
                        .setDone(ByteString.copyFrom(bitmap.done.toByteArray()))
                        .build();
    }

    /** Returns the stored pages without the bitmaps, and without the records that these mark as done. */
    public static SortedMap<Long, QueuePage> apply(SortedMap<Long, QueuePage> stored) {
        SortedMap<Long, QueuePage> pages = new TreeMap<>(stored.tailMap(0L));
        pages.replaceAll((number, page) -> {
            QueuePage bitmap = stored.get(numberOf(number));
            return bitmap == null
                    ? page
                    : without(page, BitSet.valueOf(bitmap.getDone().toByteArray()));
        });
        return pages;
    }

    private static QueuePage without(QueuePage page, BitSet done) {
        QueuePage.Builder rest = QueuePage.newBuilder();
        for (StoredRun run : page.getRunsList()) {
            int end = run.getFirst() + run.getCount();
            for (int first = done.nextClearBit(run.getFirst()); first < end; ) {
                int next = done.nextSetBit(first);
                int until = next < 0 ? end : Math.min(next, end);
                rest.addRuns(run.toBuilder().setFirst(first).setCount(until - first));
                first = done.nextClearBit(until);
            }
        }
        return rest.build();
    }
}
