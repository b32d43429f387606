// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import io.varve.metadata.image.RemotePrefix;
import io.varve.proto.tiering.v1.ListedPoint;
import io.varve.proto.tiering.v1.Manifest;
import io.varve.proto.tiering.v1.ObjectEntry;
import io.varve.tiering.format.Formats;
import io.varve.tiering.format.Keys;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Copies the objects of one point out of the reach of their leaders, and deletes the copies that no point needs (O24). <i>Confined to the loop.</i> */
final class KeptObjects {
    /** The next point finds the others. */
    private static final int OBSOLETE_MAX = 20_000;

    /** Copies of objects that have left their manifest, so no later point can refer to them. */
    private record Obsolete(RemotePrefix prefix, int partition, Set<String> keys) {}

    private final Bucket bucket;
    private final String point;
    private final List<Obsolete> obsolete = new ArrayList<>();
    private int obsoleteCount;

    KeptObjects(Bucket bucket, String point) {
        this.bucket = bucket;
        this.point = point;
    }

    /** Copies what earlier points have not copied, and stores the manifest. The check throws if that is unsuitable. */
    CompletableFuture<Void> keep(RemotePrefix prefix, int partition, Consumer<Manifest> check) {
        String from = Bucket.directory(prefix, partition);
        String to = Keys.kept(prefix, partition);
        // The listing comes first, or else another controller's copy of a new object would look obsolete.
        return bucket.parseAll(to, key -> Keys.parseObject(key) == null ? null : key)
                .thenCompose(listed -> withoutPages(from).thenCompose(manifest -> {
                    Set<String> others = new TreeSet<>(listed);
                    List<ObjectEntry> missing = new ArrayList<>(manifest.getEntriesList());
                    missing.removeIf(entry -> others.remove(Keys.object(to, entry)));
                    if (!others.isEmpty() && obsoleteCount < OBSOLETE_MAX) {
                        obsolete.add(new Obsolete(prefix, partition, others));
                        obsoleteCount += others.size();
                    }
                    check.accept(manifest);
                    return bucket.each(
                                    missing,
                                    2,
                                    entry -> bucket.call(
                                            store -> store.copy(Keys.object(from, entry), Keys.object(to, entry))))
                            .thenCompose(copied -> bucket.call(store -> store.put(
                                    ClusterBackup.manifestKey(point, prefix, partition), Formats.encode(manifest))));
                }));
    }

    private CompletableFuture<Manifest> withoutPages(String directory) {
        List<ObjectEntry> all = new ArrayList<>();
        return Backup.sourceManifest(bucket, directory)
                .thenCompose(manifest -> bucket.each(
                                manifest.getEntriesList(),
                                1,
                                entry -> (entry.getPageEntries() == 0
                                                ? CompletableFuture.completedFuture(List.of(entry))
                                                : bucket.page(directory, entry))
                                        .thenAccept(all::addAll))
                        .thenApply(read -> {
                            all.removeIf(entry -> entry.getEndOffset() <= manifest.getLogStartOffset());
                            return manifest.toBuilder()
                                    .clearEntries()
                                    .addAllEntries(all)
                                    .build();
                        }));
    }

    /** @param committed an index that was committed after the last {@link #keep}, which has fenced the unfinished points of other controllers */
    CompletableFuture<Void> sweep(ClusterBackup committed) {
        List<String> points = committed.index().getPointsList().stream()
                .filter(ListedPoint::getConsistent)
                .map(committed::directory)
                .toList();
        return bucket.each(
                obsolete,
                1,
                some -> bucket.each(points, Bucket.PARALLEL, listed -> spare(some, listed))
                        .thenCompose(spared -> bucket.each(List.copyOf(some.keys), Bucket.PARALLEL, bucket::delete)));
    }

    private CompletableFuture<Void> spare(Obsolete some, String listed) {
        String directory = Keys.kept(some.prefix, some.partition);
        return Bucket.ifExists(ClusterBackup.keptManifest(bucket, listed, some.prefix, some.partition))
                .thenAccept(found -> found.ifPresent(manifest ->
                        manifest.getEntriesList().forEach(entry -> some.keys.remove(Keys.object(directory, entry)))));
    }
}
