// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import io.varve.metadata.image.RemotePrefix;
import io.varve.proto.state.v1.StatePage;
import io.varve.proto.tiering.v1.ClusterIndex;
import io.varve.proto.tiering.v1.ClusterPoint;
import io.varve.proto.tiering.v1.ListedPoint;
import io.varve.proto.tiering.v1.Manifest;
import io.varve.tiering.format.Formats;
import io.varve.tiering.format.Keys;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** Reads the points of one writer (O22). A point is named by the start of its keys. <i>Confined to the loop.</i> */
record ClusterBackup(String writer, ClusterIndex index) {
    /** Returns every writer that has a readable index, in the order of their ids. */
    static CompletableFuture<List<ClusterBackup>> all(Bucket bucket) {
        List<ClusterBackup> all = new ArrayList<>();
        return bucket.parseAll(
                        Keys.CLUSTERS,
                        key -> key.matches(Keys.CLUSTERS + "[0-9a-f]+/")
                                ? key.substring(Keys.CLUSTERS.length(), key.length() - 1)
                                : null)
                .thenCompose(writers -> bucket.each(
                        writers,
                        1,
                        writer ->
                                Bucket.ifReadable(open(bucket, writer)).thenAccept(found -> found.ifPresent(all::add))))
                .thenApply(opened -> all);
    }

    static CompletableFuture<ClusterBackup> open(Bucket bucket, String writer) {
        return bucket.get(indexKey(writer), Formats.Type.CLUSTER_INDEX, ClusterIndex.parser())
                .thenApply(index -> new ClusterBackup(writer, index));
    }

    Optional<ListedPoint> newest(Predicate<ListedPoint> test) {
        return index.getPointsList().stream().filter(test).reduce((older, newer) -> newer);
    }

    String directory(ListedPoint point) {
        return Keys.point(writer, point.getMetadataIndex(), point.getTimeMs());
    }

    static CompletableFuture<ClusterPoint> point(Bucket bucket, String point) {
        return bucket.get(pointKey(point), Formats.Type.CLUSTER_POINT, ClusterPoint.parser());
    }

    static CompletableFuture<StatePage> page(Bucket bucket, String point, String kind, int number) {
        return bucket.get(pageKey(point, kind, number), Formats.Type.STATE, StatePage.parser());
    }

    /** Returns the manifest of a kept partition. It has no pages, and its objects are under {@link Keys#kept}. */
    static CompletableFuture<Manifest> keptManifest(Bucket bucket, String point, RemotePrefix prefix, int partition) {
        String key = manifestKey(point, prefix, partition);
        return bucket.call(store -> store.get(key)).thenApply(stored -> Formats.manifest(key, stored.bytes()));
    }

    static String indexKey(String writer) {
        return Keys.cluster(writer) + "index";
    }

    static String pointKey(String point) {
        return point + "point";
    }

    static String pageKey(String point, String kind, int number) {
        return point + "state-" + kind + "-" + number;
    }

    static String checkpointKey(String point, RemotePrefix prefix) {
        return point + "topic-" + prefix;
    }

    static String manifestKey(String point, RemotePrefix prefix, int partition) {
        return checkpointKey(point, prefix) + "-" + partition;
    }
}
