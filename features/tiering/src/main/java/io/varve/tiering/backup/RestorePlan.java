// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import io.varve.broker.error.BrokerException;
import io.varve.broker.security.ClientText;
import io.varve.metadata.MetadataRejection;
import io.varve.metadata.NewTopicSpec;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.RemotePrefix;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicRestore;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.Uuids;
import io.varve.proto.tiering.v1.Checkpoint;
import io.varve.proto.tiering.v1.CheckpointedGroup;
import io.varve.proto.tiering.v1.CheckpointedOffset;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.RemotePrefixState;
import io.varve.proto.v1.RestoreState;
import io.varve.proto.v1.RestoreTopicsRequest;
import io.varve.proto.v1.RestoreTopicsResponse;
import io.varve.proto.v1.TopicRestorePlan;
import io.varve.tiering.backup.Backup.Round;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Answers one {@code RestoreTopics} request: it selects prefixes and a restore point, and creates the topics (O18). <i>Confined to the loop.</i> */
final class RestorePlan {
    private final Bucket bucket;
    private final BackupPort port;
    private final RandomGenerator random;
    private final RestoreTopicsRequest request;

    /** By the name of the new topic. */
    private final SortedMap<String, Backup> selected = new TreeMap<>();

    private final SortedMap<String, TopicRestorePlan> plans = new TreeMap<>();
    private final SortedSet<RemotePrefix> withoutCheckpoint = new TreeSet<>();
    private @Nullable Round common;

    RestorePlan(Bucket bucket, BackupPort port, RandomGenerator random, RestoreTopicsRequest request) {
        this.bucket = bucket;
        this.port = port;
        this.random = random;
        this.request = request;
    }

    CompletableFuture<RestoreTopicsResponse> run() {
        if (request.getAll() != request.getTopicsList().isEmpty()
                || (!request.getNewName().isEmpty() && request.getTopicsCount() != 1)) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "a restore needs either topics or `all`, and a new name needs exactly one topic");
        }
        if (request.getReplicationFactor() < 0) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_REPLICATION_FACTOR,
                    "the replication factor is " + request.getReplicationFactor() + ", but must be at least 1");
        }
        List<RemotePrefix> ids =
                request.getIdsList().stream().map(Catalog::parse).toList();
        return new Catalog(bucket, port)
                .all()
                .thenAccept(all -> select(all, ids))
                .thenCompose(chosen -> bucket.each(
                        List.copyOf(withoutCheckpoint),
                        Bucket.PARALLEL,
                        prefix -> bucket.newestWriteMillis(prefix).thenAccept(newest -> {
                            if (newest < 0) {
                                withoutCheckpoint.remove(prefix);
                            }
                        })))
                .thenCompose(chosen -> Backup.measureAll(bucket, List.copyOf(selected.values())))
                .thenCompose(measured -> Backup.commonRestorePoint(bucket, List.copyOf(selected.values())))
                .thenAccept(this::use)
                .thenCompose(chosen -> bucket.storeId())
                // Every topic is validated before the first one is created.
                .thenCompose(id -> bucket.each(List.copyOf(selected.keySet()), Bucket.PARALLEL, name -> plan(name, id))
                        .thenCompose(planned -> request.getExecute() ? beginAll(id) : Bucket.done()))
                .thenApply(begun -> {
                    LongSummaryStatistics points = plans.values().stream()
                            .mapToLong(TopicRestorePlan::getRestorePointMs)
                            .summaryStatistics();
                    return RestoreTopicsResponse.newBuilder()
                            .addAllTopics(plans.values())
                            .setRestorePointMs(points.getMin())
                            .setForced(points.getMin() == 0 || (common == null && points.getMin() != points.getMax()))
                            .addAllOmittedIds(withoutCheckpoint.stream()
                                    .map(RemotePrefix::toString)
                                    .toList())
                            .build();
                });
    }

    private void select(List<Backup> all, List<RemotePrefix> ids) {
        MetadataImage image = port.image();
        SortedMap<String, List<Backup>> byName = new TreeMap<>();
        request.getTopicsList().forEach(name -> byName.put(name.strip(), new ArrayList<>()));
        for (Backup backup : all) {
            boolean isWanted = request.getAll()
                    ? ids.contains(backup.prefix)
                            || (backup.removal == null
                                    && Catalog.state(image, backup.prefix)
                                            == RemotePrefixState.REMOTE_PREFIX_STATE_UNOWNED)
                    : byName.containsKey(backup.newest.getTopic());
            if (isWanted && backup.newest.getPartitions() > 0) {
                byName.computeIfAbsent(backup.newest.getTopic(), name -> new ArrayList<>())
                        .add(backup);
            } else if (isWanted && request.getAll()) {
                withoutCheckpoint.add(backup.prefix);
            }
        }
        for (RemotePrefix id : ids) {
            if (byName.values().stream().flatMap(List::stream).noneMatch(backup -> backup.prefix.equals(id))) {
                throw notFound("prefix " + id + " is not a backup of a topic that is to be restored");
            }
        }
        if (byName.isEmpty()) {
            throw notFound("the remote store has no backup of another cluster's topics");
        }
        byName.forEach((name, backups) -> {
            String target =
                    request.getNewName().isEmpty() ? name : request.getNewName().strip();
            selected.put(target, choose(name, image.topic(target), backups, ids));
        });
    }

    private static Backup choose(
            String name, Optional<TopicImage> existing, List<Backup> backups, List<RemotePrefix> ids) {
        if (backups.isEmpty()) {
            throw notFound("the remote store has no backup of a topic " + ClientText.escaped(name, 250));
        }
        List<Backup> named =
                backups.stream().filter(backup -> ids.contains(backup.prefix)).toList();
        List<Backup> left = named.isEmpty() ? backups : named;
        if (existing.isPresent()) { // Repeating a restore resumes it.
            Optional<RemotePrefix> source = existing.get().restore().map(TopicRestore::source);
            return left.stream()
                    .filter(backup -> source.equals(Optional.of(backup.prefix)))
                    .findFirst()
                    .orElseThrow(() -> new BrokerException(
                            ErrorReason.ERROR_REASON_TOPIC_ALREADY_EXISTS,
                            "topic " + existing.get().name()
                                    + " already exists, and a restore never changes an existing topic",
                            "delete the topic first, name only the other topics, or restore this one alone with --as"));
        }
        if (left.size() > 1) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_AMBIGUOUS_BACKUP,
                    "the remote store has " + left.size() + " backups of topics named " + name + ": "
                            + left.stream()
                                    .limit(10)
                                    .map(backup -> backup.prefix.toString())
                                    .collect(Collectors.joining(", ")),
                    "compare them with varve remote list, and choose one with --id");
        }
        return left.get(0);
    }

    private static BrokerException notFound(String message) {
        return new BrokerException(ErrorReason.ERROR_REASON_RESOURCE_NOT_FOUND, message, Catalog.LIST_HINT);
    }

    /** Returns the topic if an earlier request has created it from the selected prefix. */
    private Optional<TopicImage> begun(String name) {
        return port.image()
                .topic(name)
                .filter(topic -> topic.restore().map(TopicRestore::source).equals(Optional.of(backup(name).prefix)));
    }

    private List<String> fresh() {
        return selected.keySet().stream().filter(name -> begun(name).isEmpty()).toList();
    }

    private Backup backup(String name) {
        return Objects.requireNonNull(selected.get(name));
    }

    private void use(Optional<Round> restorePoint) {
        common = restorePoint.orElse(null);
        boolean isShared = common != null && selected.values().stream().allMatch(backup -> backup.restorePoint != null);
        if (!isShared && !request.getForce() && !fresh().isEmpty()) { // O17
            Backup blocker = Collections.min(
                    selected.values(), Comparator.comparingLong(backup -> Round.timeOf(backup.restorePoint)));
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_NO_RESTORE_POINT,
                    blocker.restorePoint == null
                            ? "topic " + blocker.newest.getTopic()
                                    + " has no restore point, because its uploads have reached none of its checkpoints"
                            : "the topics have no common restore point, because that of topic "
                                    + blocker.newest.getTopic() + " is older than the checkpoints of another",
                    "add --force to restore all uploaded records; a group may then be ahead of what it wrote to another topic");
        }
    }

    private CompletableFuture<Void> plan(String name, UUID storeId) {
        Optional<TopicImage> begun = begun(name);
        Backup backup = backup(name);
        CompletableFuture<Checkpoint> applied = begun.isPresent()
                // The prefix into which a compacted topic was copied is purged later.
                ? Bucket.ifExists(bucket.checkpoint(
                                Bucket.restoreKey(new RemotePrefix(begun.get().id(), 0))))
                        .thenApply(found -> found.orElse(backup.newest))
                : bucket.onLoop(port.controller().validateRestore(spec(name), backup.prefix, storeId))
                        .exceptionallyCompose(RestorePlan::refused)
                        .thenCompose(valid -> toApply(backup));
        return applied.thenAccept(checkpoint -> plans.put(
                name,
                TopicRestorePlan.newBuilder()
                        .setTopic(name)
                        .setId(backup.prefix.toString())
                        .setPartitions(checkpoint.getPartitions())
                        .setReplicationFactor(begun.map(TopicImage::replicationFactor)
                                .orElse(spec(name).replicationFactor()))
                        .setSizeBytes(checkpoint.getSizeBytes())
                        .setRestorePointMs(checkpoint.getTimeMs())
                        .setGroups(checkpoint.getGroupsCount())
                        .setState(begun.map(Restorer::state).orElse(RestoreState.RESTORE_STATE_PLANNED))
                        .build()));
    }

    private NewTopicSpec spec(String name) {
        Checkpoint topic = backup(name).newest;
        SortedMap<String, String> configs = new TreeMap<>(topic.getConfigsMap());
        int replicas =
                request.getReplicationFactor() == 0 ? topic.getReplicationFactor() : request.getReplicationFactor();
        if (replicas < topic.getReplicationFactor()) {
            configs.remove(TopicConfigCatalog.MIN_INSYNC_REPLICAS);
        }
        return NewTopicSpec.of(name, topic.getPartitions(), replicas, configs);
    }

    /** The usual reason for too few nodes is that some of a new cluster have not started yet. */
    private static <T> CompletableFuture<T> refused(Throwable failure) {
        Error error = Bucket.errorOf(failure);
        return CompletableFuture.failedFuture(new BrokerException(
                error.getReason() == ErrorReason.ERROR_REASON_INVALID_REPLICATION_FACTOR
                        ? error.toBuilder()
                                .setHint("start all nodes, or add --replication-factor N")
                                .build()
                        : error));
    }

    /** Returns the checkpoint that the restore applies: the offsets of the restore point, and the remote ends that the copy must reach. */
    private CompletableFuture<Checkpoint> toApply(Backup backup) {
        Round own = backup.restorePoint;
        Round point = own == null || common == null ? own : common;
        Checkpoint.Builder applied = backup.newest.toBuilder()
                .setTimeMs(Math.min(Round.timeOf(point), Round.timeOf(own)))
                .setSizeBytes(backup.sizeBytes);
        Arrays.stream(backup.endOffsets).forEach(applied::addHighWatermarks);
        return backup.read(backup.rounds, (round, checkpoint) -> Backup.isComplete(checkpoint))
                .thenCompose(newest -> (point == null
                                ? CompletableFuture.completedFuture(newest)
                                : readPoint(backup, point))
                        .thenApply(atPoint -> applied.addAllGroups(resumed(atPoint, newest, backup))
                                .build()));
    }

    /** The checkpoint has been read before. If that fails now, the groups must not silently lose their offsets (O18). */
    private static CompletableFuture<Checkpoint> readPoint(Backup backup, Round point) {
        return backup.read(backup.rounds.subSet(point, true, point, true), backup::isReached)
                .thenApply(checkpoint -> {
                    if (checkpoint.getPartitions() == 0 && backup.unreadable.contains(point)) {
                        throw new BrokerException(
                                ErrorReason.ERROR_REASON_REMOTE_STORE_UNAVAILABLE,
                                "the checkpoint " + point.key(backup.prefix)
                                        + " of the restore point could not be read",
                                "repeat the command");
                    }
                    return checkpoint;
                });
    }

    /**
     * A consumer without a valid offset may reset to the end of the log, and would then skip records (O18). So a group resumes at the log start in
     * the partitions that were added, or in which it first committed, after the restore point.
     */
    private static List<CheckpointedGroup> resumed(Checkpoint atPoint, Checkpoint newest, Backup backup) {
        SortedMap<String, CheckpointedGroup> groups = new TreeMap<>();
        Map<String, SortedMap<Integer, CheckpointedOffset.Builder>> offsets = new HashMap<>();
        for (Checkpoint checkpoint : List.of(newest, atPoint)) {
            for (CheckpointedGroup group : checkpoint.getGroupsList()) {
                groups.put(group.getName(), group);
                var own = offsets.computeIfAbsent(group.getName(), name -> new TreeMap<>());
                for (int added = checkpoint.getPartitions(); added < backup.endOffsets.length; added++) {
                    own.put(added, CheckpointedOffset.newBuilder().setPartition(added));
                }
                for (CheckpointedOffset offset : group.getOffsetsList()) {
                    int partition = offset.getPartition();
                    if (partition < backup.endOffsets.length) {
                        long end = Math.min(checkpoint.getHighWatermarks(partition), backup.endOffsets[partition]);
                        own.put(
                                partition,
                                checkpoint == atPoint
                                        ? offset.toBuilder().setOffset(Math.min(offset.getOffset(), end)) // X16
                                        : CheckpointedOffset.newBuilder().setPartition(partition));
                    }
                }
            }
        }
        return groups.values().stream()
                .map(group -> {
                    CheckpointedGroup.Builder resumed = group.toBuilder().clearOffsets();
                    Objects.requireNonNull(offsets.get(group.getName()))
                            .forEach((partition, offset) -> resumed.addOffsets(
                                    offset.setOffset(Math.max(backup.startOffsets[partition], offset.getOffset()))));
                    return resumed.build();
                })
                .toList();
    }

    /** O18: dead-letter topics come first, because a restored queue would otherwise create an empty one under the same name. */
    private CompletableFuture<Void> beginAll(UUID storeId) {
        Map<Boolean, List<String>> byPriority = fresh().stream()
                .collect(Collectors.partitioningBy(name -> Boolean.parseBoolean(
                        backup(name).newest.getConfigsMap().get(TopicConfigCatalog.DEAD_LETTERS_ENABLE))));
        return bucket.each(
                List.of(true, false),
                1,
                first -> bucket.each(
                        Objects.requireNonNull(byPriority.get(first)), Bucket.PARALLEL, name -> begin(name, storeId)));
    }

    /** The checkpoint is stored first, because the source may prune it while the restore runs. */
    private CompletableFuture<Void> begin(String name, UUID storeId) {
        UUID topicId = newTopicId();
        String key = Bucket.restoreKey(new RemotePrefix(topicId, 0));
        return toApply(backup(name))
                .thenCompose(checkpoint -> bucket.put(key, checkpoint))
                .thenCompose(stored -> bucket.onLoop(
                        port.controller().beginRestore(spec(name), topicId, backup(name).prefix, storeId)))
                .thenCompose(created -> Bucket.done())
                .exceptionallyCompose(failure -> BrokerException.unwrap(failure) instanceof MetadataRejection rejection
                                && rejection.outcome() == Outcome.OUTCOME_NOT_APPLIED
                        // An equal request may have been faster.
                        ? bucket.call(store -> store.delete(key))
                                .thenCompose(deleted -> begun(name).isPresent() ? Bucket.done() : refused(failure))
                        : refused(failure));
    }

    /** The text of an id must not begin with a hyphen, or it would look like an option. */
    private UUID newTopicId() {
        UUID id = new UUID(random.nextLong(), random.nextLong());
        return Uuids.toText(id).startsWith("-") ? newTopicId() : id;
    }
}
