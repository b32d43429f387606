// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.core;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.varve.proto.tiering.v1.Manifest;
import io.varve.proto.tiering.v1.ObjectEntry;
import io.varve.tiering.format.Keys;
import io.varve.tiering.store.ObjectStore;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the objects of a partition that its manifest does not list (O13). This is also how expired objects are deleted, so nothing has to be
 * remembered for that. Each step handles one listing, and uploads can run between the steps. <i>Confined to the loop.</i>
 */
final class Sweep {
    /** The limit of a sweep that searches the whole partition. */
    static final long EVERYTHING = Long.MAX_VALUE;

    private static final int PARALLEL_DELETES = 4;

    final long untilOffset;

    private final ManifestStore manifests;
    private final Tiering node;
    private final BooleanSupplier shouldYield;
    private @Nullable String cursor;
    private boolean isFinished;
    private boolean hasYielded;

    /**
     * @param untilOffset the highest base offset of the objects that it searches
     * @param shouldYield whether another operation waits, for which a step should end early and be repeated
     */
    Sweep(ManifestStore manifests, long untilOffset, BooleanSupplier shouldYield) {
        this.shouldYield = shouldYield;
        this.manifests = manifests;
        this.node = manifests.node;
        this.untilOffset = untilOffset;
    }

    boolean isFinished() {
        return isFinished;
    }

    CompletableFuture<Void> step() {
        hasYielded = false;
        return node.onLoop(node.store.list(manifests.prefix, cursor)).thenCompose(listing -> {
            Map<String, ObjectEntry> candidates = new LinkedHashMap<>();
            boolean isLast = listing.next() == null;
            for (ObjectStore.Listed listed : listing.entries()) {
                ObjectEntry name = Keys.parseObject(listed.key());
                if (name != null && name.getBaseOffset() > untilOffset) {
                    isLast = true;
                } else if (name != null && name.getLeaderEpoch() <= manifests.local.leaderEpoch()) { // O13
                    candidates.put(listed.key(), name);
                }
            }
            boolean ends = isLast;
            return deleteUnlisted(candidates).thenRun(() -> {
                if (!hasYielded) {
                    cursor = listing.next();
                    isFinished = ends;
                }
            });
        });
    }

    private CompletableFuture<Void> deleteUnlisted(Map<String, ObjectEntry> candidates) {
        if (candidates.isEmpty()) {
            return completedFuture(null);
        }
        return manifests
                .load()
                .thenCompose(manifest -> keepListed(manifest, candidates)
                        .thenCompose(none -> fence(manifest, candidates))
                        .thenCompose(none -> delete(List.copyOf(candidates.keySet()), 0)));
    }

    /** Removes from the candidates what the manifest or one of its pages lists. It fails if such a page is unreadable (O13). */
    private CompletableFuture<Void> keepListed(Manifest.Builder manifest, Map<String, ObjectEntry> candidates) {
        var bases = candidates.values().stream()
                .mapToLong(ObjectEntry::getBaseOffset)
                .summaryStatistics();
        CompletableFuture<Void> pages = completedFuture(null);
        for (ObjectEntry entry : manifest.getEntriesList()) {
            if (entry.getBaseOffset() > bases.getMax() || entry.getEndOffset() <= bases.getMin()) {
                continue;
            }
            candidates.remove(Keys.object(manifests.prefix, entry));
            if (Manifests.isPage(entry)) {
                pages = pages.thenCompose(none -> manifests.page(entry))
                        .thenAccept(objects ->
                                objects.forEach(object -> candidates.remove(Keys.object(manifests.prefix, object))));
            }
        }
        return pages;
    }

    /** O13: after a commit, no other writer can add the listed objects to the manifest. None could add one below the log start anyway. */
    private CompletableFuture<Void> fence(Manifest.Builder manifest, Map<String, ObjectEntry> orphans) {
        return orphans.values().stream().anyMatch(orphan -> orphan.getBaseOffset() >= manifest.getLogStartOffset())
                ? manifests.commit(manifest)
                : completedFuture(null);
    }

    private CompletableFuture<Void> delete(List<String> keys, int from) {
        if (from >= keys.size()) {
            return completedFuture(null);
        }
        if (from > 0 && shouldYield.getAsBoolean()) {
            hasYielded = true;
            return completedFuture(null);
        }
        manifests.requireOpen();
        int to = Math.min(keys.size(), from + PARALLEL_DELETES);
        return node.onLoop(CompletableFuture.allOf(
                        keys.subList(from, to).stream().map(node.store::delete).toArray(CompletableFuture<?>[]::new)))
                .thenCompose(none -> delete(keys, to));
    }
}
