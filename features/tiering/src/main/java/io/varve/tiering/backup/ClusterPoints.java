// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.varve.broker.state.RestoreMarker;
import io.varve.broker.state.SchemaFloor;
import io.varve.broker.state.StateKind;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.image.ClusterConfigs;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.RemotePrefix;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicMode;
import io.varve.metadata.topic.TieringConfigs;
import io.varve.proto.tiering.v1.Checkpoint;
import io.varve.proto.tiering.v1.ClusterIndex;
import io.varve.proto.tiering.v1.ClusterPoint;
import io.varve.proto.tiering.v1.ListedPoint;
import io.varve.record.Sizes;
import io.varve.tiering.backup.Backup.Round;
import io.varve.tiering.format.Formats;
import io.varve.tiering.store.ObjectStore;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Adds a cluster point to each round of checkpoints (O22), for as long as this node is the active controller. <i>Confined to the loop.</i> */
final class ClusterPoints {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterPoints.class);
    private static final int WRITER_DIGITS = 12;

    private final Bucket bucket;
    private final BackupPort port;
    private final RandomGenerator random;
    private @Nullable PointIndex index;

    /** One round at a time waits for its uploads, so that slow uploads still reach one. */
    private @Nullable Cut pending;

    private String problem = "";
    private String cutProblem = "";
    private @Nullable Set<RemotePrefix> reachedPrefixes;
    private Set<String> partialQueues = Set.of();
    private long backoffMillis;
    private long retryMillis = Long.MAX_VALUE;

    ClusterPoints(Bucket bucket, BackupPort port, RandomGenerator random) {
        this.bucket = bucket;
        this.port = port;
        this.random = random;
    }

    /** Whether a round should begin early, because the last one has no consistent point. */
    boolean isRetryDue() {
        return pending == null && bucket.nowMillis() >= retryMillis;
    }

    /** @param roundProblem why the last round of checkpoints is incomplete */
    Backups.Protection protection(String roundProblem) {
        ClusterBackup known =
                index == null ? new ClusterBackup("", ClusterIndex.getDefaultInstance()) : index.committed;
        ListedPoint reached = known.newest(ListedPoint::getReached).orElse(ListedPoint.getDefaultInstance());
        String obstacle = Stream.of(roundProblem, pending == null ? "" : pending.waitingFor, problem)
                .filter(text -> !text.isEmpty())
                .findFirst()
                .orElse("");
        return new Backups.Protection(
                known.writer(),
                reached.getTimeMs(),
                known.newest(ListedPoint::getConsistent)
                        .map(ListedPoint::getTimeMs)
                        .orElse(0L),
                obstacle,
                cutProblem,
                reached.getOmittedMap(),
                !roundProblem.isEmpty() || !problem.isEmpty(),
                reachedPrefixes,
                partialQueues);
    }

    /** Stores the state that refers to records, which must precede the high watermarks (X16). It never fails, so that the topics get their checkpoints. */
    CompletableFuture<Optional<Point>> begin(Round round) {
        retryMillis = Long.MAX_VALUE;

        return openIndex()
                .thenApply(opened -> new Point(opened, round))
                .thenCompose(point -> point.export(true).thenApply(exported -> Optional.of(point)))
                .exceptionally(failure -> {
                    failed(failure);
                    return Optional.empty();
                });
    }

    private CompletableFuture<PointIndex> openIndex() {
        String writer = ClusterConfigs.of(port.image()).backupWriter();
        if (index != null && index.isUsable() && index.committed.writer().equals(writer)) {
            return CompletableFuture.completedFuture(index);
        }
        CompletableFuture<Void> named = Bucket.done();
        if (writer.isEmpty()) {
            var id = Map.of(
                    ClusterConfigs.BACKUP_WRITER,
                    Optional.of(HexFormat.of().toHexDigits(random.nextLong(), WRITER_DIGITS)));
            named = bucket.onLoop(port.controller()
                    .alterEntityConfigs(new CommandBody.AlterEntityConfigs(
                            EntityType.CLUSTER, ClusterConfigs.BACKUP_ENTITY, false, new TreeMap<>(id))));
        }
        return named.thenCompose(done -> {
                    String stored = ClusterConfigs.of(port.image()).backupWriter();
                    Cut.require(!stored.isEmpty(), "the cluster has no writer id yet");
                    return PointIndex.read(bucket, stored, port.state().clusterId());
                })
                .thenApply(read -> index = read);
    }

    private Void failed(Throwable failure) {
        problem = Bucket.errorOf(failure).getMessage();
        retry(problem);
        return null;
    }

    private void retry(String why) {
        if (backoffMillis > bucket.settings.retryMillis()) { // A few are normal after an election or a new topic.
            LOG.warn("the cluster's restore point is incomplete: {}", why);
        }
        backoffMillis =
                Math.min(bucket.settings.intervalMillis(), Math.max(bucket.settings.retryMillis(), 2 * backoffMillis));
        retryMillis = bucket.nowMillis() + backoffMillis;
    }

    /** The point of one round. */
    final class Point {
        private final PointIndex owner;
        private final String name;
        private final ListedPoint.Builder entry;
        private final ClusterPoint.Builder content = ClusterPoint.newBuilder();
        private final CompletableFuture<ListedPoint> listed = new CompletableFuture<>();
        private String lack = "";

        private Point(PointIndex owner, Round round) {
            this.owner = owner;
            this.entry = ListedPoint.newBuilder()
                    .setMetadataIndex(round.index())
                    .setTimeMs(round.timeMillis())
                    .setWhole(ClusterConfigs.of(port.image()).isBackupEnabled());
            this.name = owner.committed.directory(entry.build());
            Cut.require(
                    owner.committed
                            .newest(other -> owner.committed.directory(other).equals(name))
                            .isEmpty(),
                    "the clock has repeated the time of an earlier round");
        }

        /** The schema ids follow the high watermarks, because they must cover all records below them. */
        private CompletableFuture<Void> export(boolean isEarly) {
            List<StateKind> kinds = port.state().kinds().stream()
                    .filter(kind -> entry.getWhole()
                            && isEarly
                                    == (kind.stage() == StateKind.Stage.AFTER_RECORDS
                                            && !kind.name().equals(SchemaFloor.KIND)))
                    .toList();
            return bucket.each(kinds, 1, kind -> {
                if (kind.isSealed() && !port.state().hasKey()) {
                    entry.putOmitted(kind.name(), "node " + port.nodeId() + " has no backup.key.file");
                    return Bucket.done();
                }
                return export(kind, ByteString.EMPTY, 0).exceptionally(failure -> {
                    entry.putOmitted(kind.name(), Bucket.errorOf(failure).getMessage());
                    lack = "the state " + kind.name() + " was not stored: "
                            + Bucket.errorOf(failure).getMessage();
                    return null;
                });
            });
        }

        private CompletableFuture<Void> export(StateKind kind, ByteString cursor, int number) {
            return bucket.onLoop(port.state().export(kind, cursor, name))
                    .thenCompose(page -> put(ClusterBackup.pageKey(name, kind.name(), number), Formats.Type.STATE, page)
                            .thenApply(stored -> page.getNext()))
                    .thenCompose(next -> {
                        if (!next.isEmpty()) {
                            return export(kind, next, number + 1);
                        }
                        content.putPages(kind.name(), number + 1);
                        return Bucket.done();
                    });
        }

        private CompletableFuture<Void> put(String key, Formats.Type type, MessageLite message) {
            byte[] bytes = Formats.encode(type, message);
            Cut.require(
                    bytes.length <= ObjectStore.GET_BYTES_MAX,
                    key + " has " + Sizes.of(bytes.length, ObjectStore.GET_BYTES_MAX) + ", but the limit is "
                            + Sizes.of(ObjectStore.GET_BYTES_MAX, bytes.length));
            return bucket.call(store -> store.put(key, bytes));
        }

        /** Moves the checkpoints of this image's topics to a consistent cut if it can, and starts their uploads. {@link #finish} must follow. */
        CompletableFuture<Void> cut(
                MetadataImage image, SortedMap<String, Checkpoint.Builder> checkpoints, boolean isComplete) {
            for (TopicImage topic : image.topics().all()) {

                if (!topic.internal()
                        && (!checkpoints.containsKey(topic.name()) || TieringConfigs.isCopyDisabled(topic))) {
                    content.addUntieredTopics(topic.name());
                }
                if (topic.isRestoring()) {
                    problem = "topic " + topic.name() + " is being restored";
                    entry.setWhole(false);
                } else if (topic.mode().kind() == TopicMode.Kind.MIRROR) {
                    content.addMirrorTopics(topic.name());
                }
            }
            if (RestoreMarker.of(image).isUnfinished()) {
                problem = "the restore of the cluster has not finished";
                entry.setWhole(false);
            }
            entry.setWhole(entry.getWhole() && isComplete);
            if (!entry.getWhole() || !lack.isEmpty()) {
                return Bucket.done();
            }
            if (pending != null) {
                retryMillis = bucket.nowMillis();
                return Bucket.done();
            }
            KeptObjects objects = new KeptObjects(bucket, name);
            Cut cut = new Cut(bucket, port, image, checkpoints, objects);
            pending = cut;
            owner.pending = name;
            return cut.read(random.nextLong()).thenRun(() -> settle(cut, objects));
        }

        private void settle(Cut cut, KeptObjects objects) {
            var unused = cut.upload(() -> port.isActiveController()
                            && owner.isUsable()
                            && !bucket.isClosed()
                            && !listed.isCompletedExceptionally())
                    .thenCompose(outcome -> markReached(cut, outcome))
                    .thenCompose(marked -> objects.sweep(owner.committed).exceptionally(PointIndex::logSweep))
                    .exceptionally(failure -> listed.isCompletedExceptionally() ? null : failed(failure))
                    .thenRun(() -> pending = null);
        }

        private CompletableFuture<Void> markReached(Cut cut, Cut.Outcome outcome) {
            return listed.thenCompose(before -> owner.commit(points -> Collections.replaceAll(
                            points,
                            before,
                            before.toBuilder()
                                    .setReached(true)
                                    .setConsistent(outcome instanceof Cut.Consistent)
                                    .build())))
                    .thenRun(() -> {
                        problem = "";
                        reachedPrefixes = cut.prefixes();
                        partialQueues = cut.partialQueues();
                        if (outcome instanceof Cut.Ordinary ordinary) {
                            cutProblem = ordinary.why();
                            retry(cutProblem);
                        } else {
                            cutProblem = "";
                            backoffMillis = 0;
                        }
                    });
        }

        /** Stores the remaining state and the checkpoints, and then lists the point. It never fails. */
        CompletableFuture<Void> finish(SortedMap<RemotePrefix, Checkpoint> checkpoints) {
            checkpoints.forEach((prefix, topic) -> content.putTopics(topic.getTopic(), prefix.toString()));
            return export(false)
                    .thenCompose(exported -> !entry.getWhole()
                            ? Bucket.done()
                            : bucket.each(
                                    List.copyOf(checkpoints.entrySet()),
                                    Bucket.PARALLEL,
                                    topic -> put(
                                            ClusterBackup.checkpointKey(name, topic.getKey()),
                                            Formats.Type.CHECKPOINT,
                                            topic.getValue())))
                    .thenCompose(
                            stored -> put(ClusterBackup.pointKey(name), Formats.Type.CLUSTER_POINT, content.build()))
                    .thenRun(() -> Backups.requireActiveController(port))
                    .thenCompose(active -> owner.add(entry.build()))
                    .thenRun(() -> {
                        Cut.require(lack.isEmpty(), lack);
                        listed.complete(entry.build());
                    })
                    .exceptionally(failure -> {
                        listed.completeExceptionally(failure);
                        return failed(failure);
                    });
        }
    }
}
