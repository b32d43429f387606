// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.peer;

import io.varve.broker.error.BrokerException;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Tells calls in flight when the metadata that they rely on has changed. A leader that has lost its power or its network does not close its
 * connections, so a call to it would otherwise outlast the failover. The limits on those calls bound it. <i>Thread-safe</i>; no method blocks.
 */
public final class ImageWatch {
    private record Entry(Predicate<MetadataImage> holds, Runnable onChange) {}

    private final Supplier<MetadataImage> image;
    private final Set<Entry> entries = ConcurrentHashMap.newKeySet();

    public ImageWatch(Supplier<MetadataImage> image) {
        this.image = image;
    }

    /** Runs an action once, on any thread, if a condition ceases to hold before the call completes. Neither may block. */
    public void during(CompletableFuture<?> call, Predicate<MetadataImage> holds, Runnable onChange) {
        Entry entry = new Entry(holds, onChange);
        entries.add(entry);
        var unused = call.whenComplete((result, failure) -> entries.remove(entry));
        check(entry);
    }

    /** Returns the call, and fails it with a retriable error as soon as its node is no longer the leader. */
    public <R> CompletableFuture<R> whileLeading(int node, Predicate<MetadataImage> leads, CompletableFuture<R> call) {
        during(
                call,
                leads,
                () -> call.completeExceptionally(new BrokerException(ErrorReasons.error(
                        ErrorReason.ERROR_REASON_NOT_LEADER_OR_FOLLOWER,
                        "node " + node + " was replaced as the leader before it answered",
                        "try again",
                        Outcome.OUTCOME_INDETERMINATE,
                        Map.of()))));
        return call;
    }

    public static boolean leads(MetadataImage image, int node, UUID topicId, int partition) {
        return image.partition(topicId, partition)
                .filter(found -> found.leader() == node)
                .isPresent();
    }

    /** The node calls this for every new image. */
    public void imageChanged() {
        entries.forEach(this::check);
    }

    private void check(Entry entry) {
        if (!entry.holds().test(image.get()) && entries.remove(entry)) {
            entry.onChange().run();
        }
    }
}
