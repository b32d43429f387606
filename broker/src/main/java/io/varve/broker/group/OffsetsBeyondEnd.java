// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.group;

import io.varve.proto.v1.GroupDescription;
import io.varve.proto.v1.GroupOffset;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.OffsetResult;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Finds committed offsets that lie beyond the end of their partition, as after an unclean election or a restore. A group would skip the
 * records that are written up to such an offset.
 *
 * <p>A scan runs only on request, one at a time, and reads a few groups at a time. The next one waits in proportion to its size, so frequent
 * health checks of a large cluster get the previous result. <i>Thread-safe.</i>
 */
public final class OffsetsBeyondEnd {
    /** A scan keeps this many findings. */
    public static final int FINDINGS_MAX = 1_000;

    private static final int GROUPS_PER_CALL = 50;

    /** The pause for each group and offset that a scan has read, which allows 5,000 per second. */
    private static final long PAUSE_NANOS_PER_ITEM = 200_000;

    /** A health check waits this long for a scan. */
    private static final long WAIT_MILLIS = 1_000;

    private final Source source;
    private final LongSupplier clockNanos;
    private CompletableFuture<List<Finding>> scan = CompletableFuture.completedFuture(List.of()); // guarded by this
    private long nextScanNanos; // guarded by this
    private List<Finding> latest = List.of(); // guarded by this

    /** The cluster's groups and log ends. What is unavailable is left out or has an error. */
    interface Source {
        CompletableFuture<List<String>> groups();

        CompletableFuture<List<GroupDescription>> describe(List<String> groups);

        /** Returns one result per query. */
        CompletableFuture<List<OffsetResult>> ends(List<OffsetQuery> queries);
    }

    /**
     * One group's offsets beyond the end in one topic.
     *
     * @param first the lowest of those partitions, with its committed offset and end
     * @param partitions how many there are
     */
    public record Finding(String group, GroupOffset first, int partitions) {}

    OffsetsBeyondEnd(Source source, LongSupplier clockNanos) {
        this.source = source;
        this.clockNanos = clockNanos;
        this.nextScanNanos = clockNanos.getAsLong();
    }

    /** Returns the result of a new scan, or the previous one if a scan is not due or is slow. The future never fails. */
    CompletableFuture<List<Finding>> find() {
        CompletableFuture<List<Finding>> started = new CompletableFuture<>();
        CompletableFuture<List<Finding>> current;
        List<Finding> previous;
        synchronized (this) {
            if (scan.isDone() && clockNanos.getAsLong() - nextScanNanos >= 0) {
                scan = started;
            }
            current = scan;
            previous = latest;
        }
        if (current == started) {
            Scan run = new Scan();
            var unused = CompletableFuture.completedFuture(run)
                    .thenCompose(Scan::all)
                    .whenComplete((done, failure) -> started.complete(ended(run, failure == null)));
        }
        return current.copy().completeOnTimeout(previous, WAIT_MILLIS, TimeUnit.MILLISECONDS);
    }

    private synchronized List<Finding> ended(Scan run, boolean isComplete) {
        nextScanNanos = clockNanos.getAsLong() + run.items * PAUSE_NANOS_PER_ITEM;
        if (isComplete) {
            latest = List.copyOf(run.found);
        }
        return latest;
    }

    /** <i>Confined to one stage of its future at a time.</i> */
    private final class Scan {
        private final List<Finding> found = new ArrayList<>();
        private long items;

        CompletableFuture<Void> all() {
            return source.groups().thenCompose(groups -> {
                items += groups.size();
                CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
                for (int from = 0; from < groups.size(); from += GROUPS_PER_CALL) {
                    List<String> some = groups.subList(from, Math.min(groups.size(), from + GROUPS_PER_CALL));
                    done = done.thenCompose(before -> source.describe(some)).thenCompose(this::check);
                }
                return done;
            });
        }

        /** Reads the ends after the offsets, so a consumer that keeps up is never ahead of them. */
        private CompletableFuture<Void> check(List<GroupDescription> groups) {
            List<OffsetQuery> queries = groups.stream()
                    .flatMap(group -> group.getOffsetsList().stream())
                    .filter(offset -> offset.getCommitted() > 0)
                    .map(Scan::query)
                    .distinct()
                    .toList();
            return source.ends(queries).thenAccept(results -> {
                Map<OffsetQuery, Long> ends = new HashMap<>();
                for (int i = 0; i < queries.size(); i++) {
                    if (!results.get(i).hasError()) {
                        ends.put(queries.get(i), results.get(i).getOffset());
                    }
                }
                groups.forEach(group -> check(group, ends));
            });
        }

        private void check(GroupDescription group, Map<OffsetQuery, Long> ends) {
            items += group.getOffsetsCount();
            Map<String, Finding> byTopic = new LinkedHashMap<>();
            for (GroupOffset offset : group.getOffsetsList()) {
                Long end = ends.get(query(offset));
                if (end != null && offset.getCommitted() > end) {
                    byTopic.merge(
                            offset.getTopic(),
                            new Finding(
                                    group.getGroup(),
                                    offset.toBuilder()
                                            .clearMetadata()
                                            .setEndOffset(end)
                                            .build(),
                                    1),
                            (first, next) -> new Finding(first.group(), first.first(), first.partitions() + 1));
                }
            }
            byTopic.values().stream().limit(FINDINGS_MAX - found.size()).forEach(found::add);
        }

        private static OffsetQuery query(GroupOffset offset) {
            return OffsetQuery.newBuilder()
                    .setTopic(offset.getTopic())
                    .setPartition(offset.getPartition())
                    .setEnd(true)
                    .build();
        }
    }
}
