// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import io.varve.broker.error.BrokerException;
import io.varve.proto.tiering.v1.Checkpoint;
import io.varve.proto.tiering.v1.CheckpointedGroup;
import io.varve.proto.tiering.v1.ClusterIndex;
import io.varve.proto.tiering.v1.ClusterPoint;
import io.varve.proto.tiering.v1.ListedPoint;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.RestoreTopicsRequest;
import io.varve.tiering.store.StoreException;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * The cluster point from which a restore takes its topics and offsets (O25, O26). <i>Confined to the loop.</i>
 *
 * @param keys the start of the keys of its objects, or of this cluster's copies of them; empty after the cluster's restore has finished
 */
record RestorePoint(
        Bucket bucket, String writer, String keys, ListedPoint listed, ClusterPoint content, boolean isCut) {
    /** @param begunMillis the time of the point from which an earlier request has created topics, or 0 */
    static CompletableFuture<RestorePoint> choose(
            Bucket bucket, String writer, RestoreTopicsRequest request, long begunMillis) {
        boolean isCut = request.getSource().getConsistent();
        return Bucket.ifExists(ClusterBackup.open(bucket, writer)).thenCompose(found -> {
            ClusterBackup backup = found.orElse(new ClusterBackup(writer, ClusterIndex.getDefaultInstance()));
            Optional<ListedPoint> whole = backup.newest(ListedPoint::getWhole);
            String lack = "the backup of writer " + writer + " has no "
                    + (isCut ? "consistent restore point" : "restore point of the whole cluster");
            if (whole.isEmpty()) {
                throw new BrokerException(
                        ErrorReason.ERROR_REASON_NO_RESTORE_POINT,
                        lack + ", which only a cluster with backup.enable=true records",
                        "restore its topics with --all, without --cluster and --consistent");
            }
            ListedPoint listed = backup.newest(point -> point.getConsistent() && point.getTimeMs() == begunMillis)
                    .or(() -> backup.newest(point -> isCut ? point.getConsistent() : point.getReached()))
                    .or(() -> whole.filter(point -> !isCut && request.getForce()))
                    .orElseThrow(() -> new BrokerException(
                            ErrorReason.ERROR_REASON_NO_RESTORE_POINT,
                            lack,
                            isCut ? "leave out --consistent" : "add --force to restore all uploaded records"));
            return open(bucket, writer, backup.directory(listed), listed, isCut);
        });
    }

    static CompletableFuture<RestorePoint> open(
            Bucket bucket, String writer, String keys, ListedPoint listed, boolean isCut) {
        return ClusterBackup.point(bucket, keys)
                .thenApply(content -> new RestorePoint(bucket, writer, keys, listed, content, isCut));
    }

    boolean has(Backup backup) {
        return backup.prefix.toString().equals(content.getTopicsMap().get(backup.newest.getTopic()));
    }

    /** Reports the topics that a writer did not tier. */
    static CompletableFuture<Void> noteUntiered(Bucket bucket, String writer, RestoreNotes notes) {
        CompletableFuture<ClusterPoint> newest = ClusterBackup.open(bucket, writer)
                .thenCompose(backup -> ClusterBackup.point(
                        bucket, backup.directory(backup.newest(any -> true).orElse(ListedPoint.getDefaultInstance()))));
        return Bucket.ifReadable(newest).thenAccept(point -> {
            if (point.isEmpty()) {
                notes.add("topics that were not tiered have no backup, and this backup does not name them");
                return;
            }
            for (String topic : point.get().getUntieredTopicsList()) {
                notes.add("topic " + topic
                        + (point.get().containsTopics(topic)
                                ? " lacks its newest records, because its uploads were disabled"
                                : " has no backup, because it was not tiered"));
            }
        });
    }

    /** Reports how the topics of this point differ from those that its writer has in the store. */
    void noteDifferences(List<Backup> ofWriter, RestoreNotes notes) {
        SortedMap<String, String> missing = new TreeMap<>(content.getTopicsMap());
        for (Backup backup : ofWriter) {
            if (has(backup)) {
                missing.remove(backup.newest.getTopic());
                if (backup.removal != null) {
                    notes.add("topic " + backup.newest.getTopic()
                            + " is restored, although it was deleted or untiered after the restore point");
                }
            } else if (backup.removal == null) {
                notes.add("topic " + backup.newest.getTopic() + " (" + backup.prefix
                        + ") is left out, because the restore point does not have it; restore it by name");
            }
        }
        missing.forEach((topic, id) -> notes.needAction("topic " + topic + " is left out, because its prefix " + id
                + " was purged or has no readable checkpoint"));
    }

    CompletableFuture<Checkpoint> checkpoint(Backup backup) {
        return bucket.checkpoint(ClusterBackup.checkpointKey(keys, backup.prefix));
    }

    /** Reduces a measured prefix to what it had at this point (O25). */
    CompletableFuture<Void> cut(Backup backup, RestoreNotes notes) {
        return checkpoint(backup).thenCompose(point -> {
            long[] cut = point.getHighWatermarksList().stream()
                    .mapToLong(Long::longValue)
                    .toArray();
            long[] starts = backup.startOffsets;
            if (!Backup.isComplete(point)
                    || point.getStableOffsetsCount() != cut.length
                    || cut.length > starts.length) {
                throw StoreException.corrupt(
                        ClusterBackup.checkpointKey(keys, backup.prefix), "its offsets do not fit the topic");
            }
            long omitted = 0;
            for (int i = 0; i < starts.length; i++) {
                omitted += Math.max(0, backup.endOffsets[i] - Math.max(starts[i], i < cut.length ? cut[i] : 0));
            }
            backup.newest = point.toBuilder()
                    .clearGroups()
                    .clearHighWatermarks()
                    .setOmittedOffsets(omitted)
                    .build();
            backup.endOffsets = cut;
            return bucket.each(
                            Bucket.numbers(point.getKept() ? cut.length : 0),
                            1,
                            number -> ClusterBackup.keptManifest(bucket, keys, backup.prefix, number)
                                    .thenAccept(kept -> starts[number] = kept.getLogStartOffset()))
                    .thenRun(() -> noteGaps(point, starts, notes));
        });
    }

    private void noteGaps(Checkpoint point, long[] starts, RestoreNotes notes) {
        if (content.getMirrorTopicsList().contains(point.getTopic())) {
            notes.add("topic " + point.getTopic() + " was a mirror, so its transactions can be restored in part");
        }
        if (Bucket.numbers(point.getPartitions()).stream().anyMatch(i -> starts[i] > point.getHighWatermarks(i))) {
            notes.add("a partition of topic " + point.getTopic()
                    + " is restored empty, because retention or a trim has passed the restore point");
        }
        for (CheckpointedGroup group : point.getGroupsList()) {
            long skipped = group.getOffsetsList().stream()
                    .mapToLong(one -> Math.max(0, starts[one.getPartition()] - one.getOffset()))
                    .sum();
            if (skipped > 0) {
                notes.add("group " + group.getName() + " skips " + skipped + " offsets of topic " + point.getTopic()
                        + ", which retention or a trim has deleted");
            }
        }
    }
}
