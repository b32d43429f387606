// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import io.varve.broker.error.BrokerException;
import io.varve.broker.state.RestoreMarker;
import io.varve.metadata.image.ClusterConfigs;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.RemotePrefix;
import io.varve.metadata.image.RemovedPrefix;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicRestore;
import io.varve.proto.tiering.v1.Checkpoint;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.PurgeRemotePrefixResponse;
import io.varve.tiering.backup.Backup.Round;
import io.varve.tiering.core.Manifests;
import io.varve.tiering.format.Keys;
import io.varve.tiering.store.ObjectStore;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Purges removed prefixes after their delay (O14), and other prefixes when an operator asks, for as long as this node is the active controller. The
 * delay begins when the removal is recorded in the store, as the prefix's last checkpoint. <i>Confined to the loop.</i>
 */
final class Purger {
    private static final Logger LOG = LoggerFactory.getLogger(Purger.class);
    private static final int WAIT_TICKS = 4;

    private final Bucket bucket;
    private final BackupPort port;
    private final Map<RemotePrefix, Round> removals = new HashMap<>();

    /** The search for work continues after this prefix, so that one that keeps failing delays no other. */
    private @Nullable RemotePrefix last;

    private boolean isBusy;
    private boolean isFailing;
    private @Nullable Purge requested;

    Purger(Bucket bucket, BackupPort port) {
        this.bucket = bucket;
        this.port = port;
    }

    /** Returns the topic that uses a prefix. */
    static Optional<TopicImage> owner(MetadataImage image, RemotePrefix prefix) {
        return image.topic(prefix.topicId())
                .filter(topic ->
                        topic.usesRemotePrefix() && topic.remotePrefix().equals(prefix));
    }

    /** Returns the prefixes from which restores are copying, with the name of a topic that is restored from each. */
    private static Map<RemotePrefix, String> sources(MetadataImage image) {
        Map<RemotePrefix, String> sources = new HashMap<>();
        image.topics()
                .all()
                .forEach(topic -> topic.restore()
                        .filter(restore -> restore.phase() == TopicRestore.Phase.COPYING)
                        .ifPresent(restore -> sources.put(restore.source(), topic.name())));
        return sources;
    }

    /** Whether the delay of a removed prefix is over, so that its purge may begin at any time. */
    private boolean isDue(Round removal) {
        return bucket.loop.clock().ages().of(removal.timeMillis()) >= bucket.settings.deleteDelayMillis();
    }

    void tick() {
        MetadataImage image = port.image();
        // O14: only a record in the metadata leads to a deletion.
        SortedMap<RemotePrefix, RemovedPrefix> removed = image.removedPrefixes();
        removals.keySet().retainAll(removed.keySet());
        if (isBusy || removed.isEmpty() || !bucket.loop.clock().ages().isKnown()) {
            return;
        }
        Map<RemotePrefix, String> sources = sources(image);
        RemotePrefix before = last;
        Optional<RemovedPrefix> next = removed.values().stream()
                .filter(one -> !removals.containsKey(one.prefix())
                        || (isDue(removals.get(one.prefix())) && !sources.containsKey(one.prefix())))
                .min(Comparator.comparing(
                        (RemovedPrefix one) -> before != null && one.prefix().compareTo(before) <= 0));
        next.ifPresent(one -> {
            isBusy = true;
            last = one.prefix();
            var unused = (removals.containsKey(one.prefix())
                            ? new Purge(one.prefix().toString()).run()
                            : record(one, image.index()))
                    .thenRun(() -> isFailing = false)
                    .exceptionallyCompose(failure -> {
                        if (!isFailing) {
                            LOG.warn(
                                    "could not purge prefix {} of topic {}, and will retry: {}",
                                    one.prefix(),
                                    one.name(),
                                    Bucket.errorOf(failure).getMessage());
                        }
                        isFailing = true;
                        return bucket.after(bucket.settings.retryMillis());
                    })
                    .thenRun(() -> isBusy = false);
        });
    }

    /** The record also tells a new cluster that the topic was deleted. */
    private CompletableFuture<Void> record(RemovedPrefix removed, long index) {
        return Backup.open(bucket, removed.prefix())
                .thenCompose(Backup::describe)
                .thenCompose(backup -> {
                    if (backup.removal != null) {
                        removals.put(removed.prefix(), backup.removal);
                        return Bucket.done();
                    }
                    Round round = new Round(
                            backup.rounds.isEmpty()
                                    ? index
                                    : Math.max(index, backup.rounds.last().index() + 1),
                            bucket.loop.nowMillis());
                    Checkpoint removal = Checkpoint.newBuilder()
                            .setTopic(removed.name())
                            .setRemoved(true)
                            .setTimeMs(round.timeMillis())
                            .build();
                    return bucket.put(round.key(removed.prefix()), removal)
                            .thenRun(() -> removals.put(removed.prefix(), round));
                });
    }

    /** Starts the purge of a prefix unless an operator's purge is running, and reports its progress after a while. */
    CompletableFuture<PurgeRemotePrefixResponse> purge(String id) {
        String text = id.strip().replaceFirst("/$", "");
        String prefix = text.matches("(clusters|restores)/[0-9a-f]{1,64}")
                ? text
                : Catalog.parse(id).toString();
        Purge purge = requested;
        if (purge == null || (purge.ended.isDone() && !purge.prefix.equals(prefix))) {
            Purge started = new Purge(prefix);
            started.ended = Bucket.done()
                    .thenRun(started::requireUnused)
                    .thenCompose(unused -> requireIdle(prefix))
                    .thenCompose(idle -> started.run());
            requested = purge = started;
        }
        Purge running = purge;
        return CompletableFuture.anyOf(running.ended, bucket.after(WAIT_TICKS * bucket.settings.tickMillis()))
                .handle((waited, failure) -> running.prefix.equals(prefix))
                .thenCompose(isSame -> {
                    if (!isSame) {
                        return CompletableFuture.completedFuture(PurgeRemotePrefixResponse.getDefaultInstance());
                    } else if (!running.ended.isDone()) {
                        return CompletableFuture.completedFuture(running.progress.build());
                    }
                    requested = requested == running ? null : requested;
                    return running.ended.thenApply(
                            ended -> running.progress.setDone(true).build());
                });
    }

    /** A cluster that uses a prefix writes a checkpoint to it at every interval. */
    private CompletableFuture<Void> requireIdle(String prefix) {
        if (removed(prefix).isPresent()) {
            return Bucket.done();
        }
        return bucket.newestWriteMillis(prefix).thenAccept(newest -> {
            long idleMillis = bucket.loop.clock().ages().of(newest);
            if (newest >= 0 && idleMillis < bucket.settings.idleMillis()) {
                throw inUse(
                        "prefix " + prefix + " was written " + TimeUnit.MILLISECONDS.toMinutes(idleMillis)
                                + " min ago, but an unowned prefix must have been idle for "
                                + TimeUnit.MILLISECONDS.toHours(bucket.settings.idleMillis())
                                + " hours",
                        "another cluster may still use it; if none does, try again later");
            }
        });
    }

    private Optional<RemotePrefix> removed(String prefix) {
        return RemotePrefix.parse(prefix).filter(port.image().removedPrefixes()::containsKey);
    }

    private static BrokerException inUse(String message, String hint) {
        return new BrokerException(ErrorReason.ERROR_REASON_REMOTE_PREFIX_IN_USE, message, hint);
    }

    private final class Purge {
        final String prefix;
        final PurgeRemotePrefixResponse.Builder progress = PurgeRemotePrefixResponse.newBuilder();
        CompletableFuture<Void> ended = Bucket.done();
        private long checkedIndex = -1;

        Purge(String prefix) {
            this.prefix = prefix;
        }

        /** The checkpoints go first, so that no restore of a partial prefix can begin. The removal goes last, so that a successor need not wait again. */
        CompletableFuture<Void> run() {
            String lastKey = RemotePrefix.parse(prefix)
                    .flatMap(topic -> Optional.ofNullable(removals.get(topic)).map(removal -> removal.key(topic)))
                    .orElse("");
            String directory = prefix + "/";
            return awaitPendingCommands()
                    .thenCompose(current -> bucket.walk(
                            Keys.checkpoints(directory),
                            object -> object.key().equals(lastKey) ? Bucket.done() : delete(object)))
                    .thenCompose(deleted -> bucket.walk(Manifests.witnesses(directory), this::delete))
                    .thenCompose(deleted -> bucket.walk(
                            directory, object -> object.key().equals(lastKey) ? Bucket.done() : delete(object)))
                    .thenCompose(deleted -> bucket.walk(Keys.checkpoints(directory), this::delete))
                    .thenCompose(deleted -> removed(prefix)
                            .map(topic -> bucket.onLoop(port.controller().forgetPrefix(topic)))
                            .orElseGet(Bucket::done))
                    .thenRun(() -> LOG.info(
                            "purged prefix {} from the remote store: {} objects",
                            prefix,
                            progress.getDeletedObjects()));
        }

        /** O14: while commits are stalled, the image lacks a restore that has already been submitted. */
        private CompletableFuture<Void> awaitPendingCommands() {
            return bucket.onLoop(port.controller().probe()).thenAccept(isCurrent -> {
                if (!isCurrent) {
                    throw new BrokerException(
                            ErrorReason.ERROR_REASON_NOT_CONTROLLER,
                            "this node's metadata is behind the controller's",
                            "retry the purge");
                }
            });
        }

        private CompletableFuture<Void> delete(ObjectStore.Listed object) {
            requireUnused();
            return bucket.delete(object.key())
                    .thenRun(() -> progress.setDeletedObjects(progress.getDeletedObjects() + 1)
                            .setDeletedBytes(progress.getDeletedBytes() + object.sizeBytes()));
        }

        /** This is repeated for every object, because a restore can begin at any time, and a topic can find its prefix again (O15). */
        void requireUnused() {
            Backups.requireActiveController(port);
            MetadataImage image = port.image();
            if (image.index() == checkedIndex) {
                return;
            }
            String own = Keys.cluster(ClusterConfigs.of(image).backupWriter());
            if (List.of(own, RestoreMarker.of(image).get(RestoreMarker.COPY)).contains(prefix + "/")) {
                throw inUse("prefix " + prefix + " belongs to this cluster", Catalog.LIST_HINT);
            }
            Optional<RemotePrefix> ofTopic = RemotePrefix.parse(prefix);
            ofTopic.flatMap(id -> owner(image, id)).ifPresent(topic -> {
                throw inUse(
                        "prefix " + prefix + " belongs to topic " + topic.name(),
                        "delete the topic or disable its tiering first");
            });
            // The metadata does not say which writer's point a copy reads.
            String restored = ofTopic.isPresent()
                    ? sources(image).get(ofTopic.get())
                    : sources(image).values().stream().min(String::compareTo).orElse(null);
            if (restored != null) {
                throw inUse(
                        "topic " + restored + " is being restored" + (ofTopic.isPresent() ? " from" : ", and may need")
                                + " prefix " + prefix,
                        "wait for the restore, or delete that topic");
            }
            checkedIndex = image.index();
        }
    }
}
