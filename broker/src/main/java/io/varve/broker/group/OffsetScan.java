// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.group;

import com.google.common.collect.Lists;
import io.varve.broker.error.Futures;
import io.varve.broker.group.OffsetRisk.Finding;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.v1.GroupDescription;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Finds the committed offsets of all groups that have an {@link OffsetRisk}.
 *
 * <p>A scan runs only on request, one at a time, and reads a few groups at a time. The next one waits in proportion to its size, so frequent
 * health checks of a large cluster get the previous result. <i>Thread-safe.</i>
 */
final class OffsetScan {
    /** A scan keeps this many findings of each risk. */
    static final int FINDINGS_MAX = 1_000;

    private static final int GROUPS_PER_CALL = 50;

    /** The pause for each group and offset that a scan has read, which allows 5,000 per second. */
    private static final long PAUSE_NANOS_PER_ITEM = 200_000;

    /** The age of a lag takes a read of the log, which counts as this many items. */
    private static final int ITEMS_PER_READ = 4;

    /** A health check waits this long for a scan. */
    private static final long WAIT_MILLIS = 1_000;

    private final Source source;
    private final Supplier<MetadataImage> image;
    private final LongSupplier clockNanos;
    private CompletableFuture<List<Finding>> scan = CompletableFuture.completedFuture(List.of()); // guarded by this
    private long nextScanNanos; // guarded by this
    private List<Finding> latest = List.of(); // guarded by this

    /** The cluster's groups. What is unavailable is left out or has an error. */
    interface Source {
        CompletableFuture<List<String>> groups();

        /** Includes the lag, for which it reads the ends after the offsets, so a consumer that keeps up is never ahead of them. */
        CompletableFuture<List<GroupDescription>> describe(List<String> groups);
    }

    OffsetScan(Source source, Supplier<MetadataImage> image, LongSupplier clockNanos) {
        this.image = image;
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
            latest = run.found.values().stream().flatMap(List::stream).toList();
        }
        return latest;
    }

    /** <i>Confined to one stage of its future at a time.</i> */
    private final class Scan {
        private final Map<OffsetRisk, List<Finding>> found = new EnumMap<>(OffsetRisk.class);
        private long items;

        CompletableFuture<Void> all() {
            return source.groups().thenCompose(groups -> {
                items += groups.size();
                return Futures.inOrder(
                        Lists.partition(groups, GROUPS_PER_CALL),
                        some -> source.describe(some).thenAccept(described -> described.forEach(this::check)));
            });
        }

        private void check(GroupDescription group) {
            group.getOffsetsList().forEach(offset -> items += offset.getLag() > 0 ? ITEMS_PER_READ : 1);
            for (Finding finding : OffsetRisk.find(group, image.get())) {
                List<Finding> same = found.computeIfAbsent(finding.risk(), risk -> new ArrayList<>());
                if (same.size() < FINDINGS_MAX) {
                    same.add(finding);
                }
            }
        }
    }
}
