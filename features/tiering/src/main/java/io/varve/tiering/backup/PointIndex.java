// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import io.varve.proto.tiering.v1.ClusterIndex;
import io.varve.proto.tiering.v1.ListedPoint;
import io.varve.tiering.format.Formats;
import io.varve.tiering.format.Keys;
import io.varve.tiering.store.ObjectStore;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * This cluster's index, from one read until a commit fails (O22). A point is listed only through the instance with which it began, because another
 * controller that has committed since then may be deleting its objects. <i>Confined to the loop.</i>
 */
final class PointIndex {
    private static final int KEPT = 3;
    private static final int SWEPT_MAX = 50_000;

    /** The newest points of each class are kept, so that a run of worse ones displaces no better one. */
    private static final List<Predicate<ListedPoint>> CLASSES = List.of(
            any -> true,
            ListedPoint::getWhole,
            ListedPoint::getReached,
            ListedPoint::getConsistent,
            point -> point.getReached() && point.getOmittedCount() == 0);

    private final Bucket bucket;
    private @Nullable String version;
    private CompletableFuture<Void> commits = Bucket.done();

    ClusterBackup committed;

    /** The point that waits for its uploads, which is kept too. */
    String pending = "";

    private PointIndex(Bucket bucket, ClusterBackup committed, @Nullable String version) {
        this.bucket = bucket;
        this.committed = committed;
        this.version = version;
    }

    static CompletableFuture<PointIndex> read(Bucket bucket, String writer, String clusterId) {
        String key = ClusterBackup.indexKey(writer);
        return Bucket.ifExists(bucket.call(store -> store.get(key))).thenApply(found -> {
            ClusterIndex index = found.map(stored -> Formats.decode(
                            Formats.Type.CLUSTER_INDEX, ClusterIndex.parser(), key, ByteBuffer.wrap(stored.bytes())))
                    .orElse(ClusterIndex.newBuilder().setClusterId(clusterId).build());
            return new PointIndex(
                    bucket,
                    new ClusterBackup(writer, index),
                    found.map(ObjectStore.Stored::version).orElse(null));
        });
    }

    boolean isUsable() {
        return !commits.isCompletedExceptionally();
    }

    /** Lists a new point, and deletes the objects that were unlisted before. The commit fences a controller that is still writing them. */
    CompletableFuture<Void> add(ListedPoint point) {
        List<String> spared =
                new ArrayList<>(List.of(ClusterBackup.indexKey(committed.writer()), committed.directory(point)));
        committed.index().getPointsList().forEach(listed -> spared.add(committed.directory(listed)));
        List<String> unlisted = new ArrayList<>();
        return bucket.list(Keys.cluster(committed.writer()), page -> {
                    page.stream()
                            .map(ObjectStore.Listed::key)
                            .filter(key -> spared.stream().noneMatch(key::startsWith))
                            .limit(SWEPT_MAX - unlisted.size())
                            .forEach(unlisted::add);
                    return Bucket.done();
                })
                .thenCompose(listed -> commit(points -> points.add(point)))
                .thenCompose(done ->
                        bucket.each(unlisted, Bucket.PARALLEL, bucket::delete).exceptionally(PointIndex::logSweep));
    }

    /** A missing permission to delete is no reason to stop the backup. */
    static Void logSweep(Throwable failure) {
        LoggerFactory.getLogger(PointIndex.class)
                .warn(
                        "could not delete old restore points: {}",
                        Bucket.errorOf(failure).getMessage());
        return null;
    }

    CompletableFuture<Void> commit(Consumer<List<ListedPoint>> change) {
        commits = commits.thenCompose(earlier -> {
            List<ListedPoint> points = new ArrayList<>(committed.index().getPointsList());
            change.accept(points);
            Set<ListedPoint> kept = new HashSet<>();
            for (Predicate<ListedPoint> test : CLASSES) {
                points.stream()
                        .filter(test)
                        .skip(Math.max(0, points.stream().filter(test).count() - KEPT))
                        .forEach(kept::add);
            }
            points.removeIf(point ->
                    !kept.contains(point) && !committed.directory(point).equals(pending));
            ClusterIndex next = committed.index().toBuilder()
                    .setSequence(committed.index().getSequence() + 1)
                    .clearPoints()
                    .addAllPoints(points)
                    .build();
            byte[] bytes = Formats.encode(Formats.Type.CLUSTER_INDEX, next);
            return bucket.call(store -> store.putIf(ClusterBackup.indexKey(committed.writer()), bytes, version))
                    .thenAccept(written -> {
                        version = written;
                        committed = new ClusterBackup(committed.writer(), next);
                    });
        });
        return commits;
    }
}
