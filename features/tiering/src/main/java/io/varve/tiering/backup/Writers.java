// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import io.varve.broker.error.BrokerException;
import io.varve.metadata.image.ClusterConfigs;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.Uuids;
import io.varve.proto.tiering.v1.Checkpoint;
import io.varve.proto.tiering.v1.ListedPoint;
import io.varve.proto.v1.BackupWriter;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** The clusters that have written to the store, by writer id (O27). <i>Confined to the loop.</i> */
final class Writers {
    private final SortedMap<String, BackupWriter.Builder> byId = new TreeMap<>();

    /** Checkpoints from before release 0.5.0 name no writer, and share one id. */
    static String of(Checkpoint checkpoint) {
        return checkpoint.getWriter().matches("[0-9a-f]{1,64}") ? checkpoint.getWriter() : "unknown";
    }

    CompletableFuture<Void> read(Bucket bucket, MetadataImage image, List<Backup> backups) {
        backups.stream().map(Backup::writer).filter(id -> !id.isEmpty()).forEach(this::get);
        return ClusterBackup.all(bucket).thenCompose(clusters -> {
            for (ClusterBackup cluster : clusters) {
                String id = cluster.index().getClusterId();
                boolean isUuid = id.matches("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");
                var writer = get(cluster.writer()).setClusterId(isUuid ? Uuids.toText(UUID.fromString(id)) : id);
                cluster.newest(ListedPoint::getReached).ifPresent(point -> writer.setRestorePointMs(point.getTimeMs()));
                cluster.newest(ListedPoint::getConsistent)
                        .ifPresent(point -> writer.setConsistentPointMs(point.getTimeMs()));
            }
            byId.forEach((id, writer) ->
                    writer.setLocal(id.equals(ClusterConfigs.of(image).backupWriter())));
            return bucket.each(
                    byId.size() < 2 ? List.of() : backups, Bucket.PARALLEL, backup -> findSource(bucket, backup));
        });
    }

    /** The checkpoint that a restore applied names the writer of its source. */
    private CompletableFuture<Void> findSource(Bucket bucket, Backup backup) {
        String id = backup.writer();
        return id.isEmpty() || !get(id).getRestoredFrom().isEmpty()
                ? Bucket.done()
                : bucket.applied(backup.prefix.topicId())
                        .thenAccept(applied -> applied.map(Writers::of)
                                .filter(source -> !source.equals(id))
                                .ifPresent(get(id)::setRestoredFrom));
    }

    private BackupWriter.Builder get(String id) {
        return byId.computeIfAbsent(id, BackupWriter.newBuilder()::setId);
    }

    List<BackupWriter> all() {
        return byId.values().stream().map(BackupWriter.Builder::build).toList();
    }

    /** Returns the only writer of these prefixes, or without any, the only other cluster. A drill looks like a real restore, so this never guesses. */
    String only(List<Backup> backups) {
        List<String> ids = backups.isEmpty()
                ? byId.keySet().stream().filter(id -> !get(id).getLocal()).toList()
                : backups.stream().map(Backup::writer).distinct().sorted().toList();
        if (ids.isEmpty()) {
            throw RestorePlan.notFound("the remote store has no such backup");
        }
        if (ids.size() > 1) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_AMBIGUOUS_BACKUP,
                    "the remote store has backups from " + ids.size() + " clusters, which varve remote list compares",
                    "add " + ids.stream().limit(10).map(this::option).collect(Collectors.joining(" or ")));
        }
        return ids.get(0);
    }

    private String option(String id) {
        String source = get(id).getRestoredFrom();
        String history = source.isEmpty() ? "no earlier restore found" : "itself restored from " + source;
        return "--from " + id + " (" + (get(id).getLocal() ? "this cluster" : history) + ")";
    }
}
