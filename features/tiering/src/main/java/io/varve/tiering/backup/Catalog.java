// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import io.varve.broker.error.BrokerException;
import io.varve.broker.security.ClientText;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.RemotePrefix;
import io.varve.metadata.image.RemovedPrefix;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ListRemotePrefixesRequest;
import io.varve.proto.v1.ListRemotePrefixesResponse;
import io.varve.proto.v1.RemotePrefixDescription;
import io.varve.proto.v1.RemotePrefixState;
import io.varve.tiering.backup.Backup.Round;
import io.varve.tiering.format.Keys;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** Finds the prefixes in the store, and says what they are to this cluster. <i>Confined to the loop.</i> */
record Catalog(Bucket bucket, BackupPort port) {
    static final String LIST_HINT = "varve remote list shows what the store has";

    static RemotePrefix parse(String id) {
        String text = id.strip();
        return RemotePrefix.parse(text.endsWith("/") ? text.substring(0, text.length() - 1) : text)
                .orElseThrow(() -> new BrokerException(
                        ErrorReason.ERROR_REASON_INVALID_REQUEST,
                        "\"" + ClientText.escaped(text, 250)
                                + "\" is not the id of a prefix, which has the form TOPIC_ID.N",
                        LIST_HINT));
    }

    static RemotePrefixState state(MetadataImage image, RemotePrefix prefix) {
        return Purger.owner(image, prefix)
                .map(topic -> topic.isRestoring()
                        ? RemotePrefixState.REMOTE_PREFIX_STATE_RESTORING
                        : RemotePrefixState.REMOTE_PREFIX_STATE_LIVE)
                .orElse(
                        image.removedPrefixes().containsKey(prefix)
                                ? RemotePrefixState.REMOTE_PREFIX_STATE_DELETED
                                : RemotePrefixState.REMOTE_PREFIX_STATE_UNOWNED);
    }

    /** Returns every prefix in the store, described and in order. */
    CompletableFuture<List<Backup>> all() {
        return bucket.parseAll("", Keys::parseTopic).thenCompose(this::describe);
    }

    private CompletableFuture<List<Backup>> describe(List<RemotePrefix> prefixes) {
        SortedMap<RemotePrefix, Backup> all = new TreeMap<>();
        return bucket.each(
                        prefixes,
                        Bucket.PARALLEL,
                        prefix -> Backup.open(bucket, prefix)
                                .thenCompose(Backup::describe)
                                .thenAccept(backup -> all.put(prefix, backup)))
                .thenApply(described -> List.copyOf(all.values()));
    }

    CompletableFuture<ListRemotePrefixesResponse> list(ListRemotePrefixesRequest request) {
        boolean isAll = request.getId().isEmpty();
        List<RemotePrefixDescription> found = new ArrayList<>();
        Writers writers = new Writers();
        return (isAll
                        ? all().thenCompose(all ->
                                writers.read(bucket, port.image(), all).thenApply(read -> all))
                        : describe(List.of(parse(request.getId()))))
                .thenCompose(backups -> bucket.each(
                        backups,
                        Bucket.PARALLEL,
                        backup -> description(backup, Math.max(1, Bucket.PARALLEL / backups.size()))
                                .thenAccept(description -> description.ifPresent(found::add))))
                .thenApply(described -> {
                    if (!isAll && found.isEmpty()) {
                        throw new BrokerException(
                                ErrorReason.ERROR_REASON_RESOURCE_NOT_FOUND,
                                "the remote store has no prefix " + parse(request.getId()),
                                LIST_HINT);
                    }
                    found.sort(Comparator.comparing(RemotePrefixDescription::getTopic)
                            .thenComparing(RemotePrefixDescription::getId));
                    return ListRemotePrefixesResponse.newBuilder()
                            .addAllPrefixes(found)
                            .addAllWriters(writers.all())
                            .build();
                });
    }

    /** Returns empty for a directory without objects, which some stores keep listing after a purge. */
    private CompletableFuture<Optional<RemotePrefixDescription>> description(Backup backup, int parallel) {
        MetadataImage image = port.image();
        RemovedPrefix removed = image.removedPrefixes().get(backup.prefix);
        var description = RemotePrefixDescription.newBuilder()
                .setId(backup.prefix.toString())
                .setTopic(Purger.owner(image, backup.prefix)
                        .map(TopicImage::name)
                        .orElse(removed == null ? backup.newest.getTopic() : removed.name()))
                .setState(state(image, backup.prefix))
                .setWriter(backup.writer())
                .setPartitions(backup.newest.getPartitions())
                .setDeletedMs(Round.timeOf(backup.removal));
        if (description.getTopic().isEmpty()) {
            return bucket.newestWriteMillis(backup.prefix.toString())
                    .thenApply(newest -> newest < 0 ? Optional.empty() : Optional.of(description.build()));
        }
        return backup.measure(parallel)
                .thenApply(measured ->
                        description.setSizeBytes(backup.sizeBytes).setRestorePointMs(Round.timeOf(backup.restorePoint)))
                .exceptionally(Bucket.onDamage(failure -> description.setError(Bucket.errorOf(failure))))
                .thenApply(complete -> Optional.of(complete.build()));
    }
}
