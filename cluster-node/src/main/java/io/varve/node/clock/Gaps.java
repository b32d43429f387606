// SPDX-License-Identifier: Apache-2.0
package io.varve.node.clock;

import io.varve.loop.Ages.Gap;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** The operations on a list of gaps (K5). Each returns an immutable list in ascending order, without overlaps. */
final class Gaps {
    static final int MAX = 16;

    private Gaps() {}

    /** Returns the union of both lists. Beyond {@link #MAX} gaps, the shortest moves forward to join the next, which makes nothing older. */
    static List<Gap> union(List<Gap> some, List<Gap> others) {
        List<Gap> all = new ArrayList<>();
        Stream.concat(some.stream(), others.stream())
                .filter(gap -> gap.lengthMillis() > 0)
                .sorted(Comparator.comparingLong(Gap::startMillis))
                .forEachOrdered(gap -> append(all, gap));
        while (all.size() > MAX) {
            int shortest = 0;
            for (int i = 1; i < all.size() - 1; i++) {
                shortest = all.get(i).lengthMillis() < all.get(shortest).lengthMillis() ? i : shortest;
            }
            long length = all.remove(shortest).lengthMillis();
            Gap next = all.get(shortest);
            all.set(shortest, new Gap(next.startMillis() - length, next.endMillis()));
        }
        return List.copyOf(all);
    }

    private static void append(List<Gap> all, Gap gap) {
        int last = all.size() - 1;
        if (last >= 0 && all.get(last).endMillis() >= gap.startMillis()) {
            Gap before = all.get(last);
            all.set(last, new Gap(before.startMillis(), Math.max(before.endMillis(), gap.endMillis())));
        } else {
            all.add(gap);
        }
    }

    /** Removes this many milliseconds from the start of the oldest gaps. */
    static List<Gap> shrunk(List<Gap> gaps, long millis) {
        List<Gap> rest = new ArrayList<>();
        long left = millis;
        for (Gap gap : gaps) {
            if (gap.lengthMillis() > left) {
                rest.add(new Gap(gap.startMillis() + left, gap.endMillis()));
            }
            left = Math.max(0, left - gap.lengthMillis());
        }
        return List.copyOf(rest);
    }

    /** Cuts off what lies after a time. */
    static List<Gap> until(List<Gap> gaps, long millis) {
        return gaps.stream()
                .filter(gap -> gap.startMillis() < millis)
                .map(gap -> new Gap(gap.startMillis(), Math.min(gap.endMillis(), millis)))
                .toList();
    }

    static long totalMillis(List<Gap> gaps) {
        return gaps.stream().mapToLong(Gap::lengthMillis).sum();
    }
}
