// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.group;

import com.google.common.collect.Lists;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.ToIntFunction;

/** Reads the offsets of many groups a few groups at a time, and stops when the response has as many as the heap allows. */
public final class BoundedReads {
    /** The offsets after which one response takes no further group: about 50,000 for each 256 MiB of heap. */
    public static final long OFFSETS_MAX = Math.max(50_000, Runtime.getRuntime().maxMemory() / (5 << 10));

    private static final int GROUPS_AT_ONCE = 32;

    private BoundedReads() {}

    /**
     * Returns one result for each group, in the same order.
     *
     * @param read returns one result for each of the given groups
     * @param offsets counts the offsets in a result
     * @param skipped returns the result for a group that was not read
     */
    public static <G, R> CompletableFuture<List<R>> each(
            List<G> groups,
            Function<List<G>, CompletableFuture<List<R>>> read,
            ToIntFunction<R> offsets,
            Function<G, R> skipped) {
        if (groups.size() <= GROUPS_AT_ONCE) {
            return read.apply(groups);
        }
        List<R> results = new ArrayList<>();
        CompletableFuture<Long> counted = CompletableFuture.completedFuture(0L);
        for (List<G> some : Lists.partition(groups, GROUPS_AT_ONCE)) {
            counted = counted.thenCompose(count -> {
                if (count >= OFFSETS_MAX) {
                    some.forEach(group -> results.add(skipped.apply(group)));
                    return CompletableFuture.completedFuture(count);
                }
                return read.apply(some).thenApply(found -> {
                    results.addAll(found);
                    return count + found.stream().mapToInt(offsets).sum();
                });
            });
        }
        return counted.thenApply(count -> results);
    }
}
