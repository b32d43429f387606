// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import io.varve.broker.error.BrokerException;
import io.varve.broker.mqtt.MqttSetup;
import io.varve.broker.state.RestoreMarker;
import io.varve.broker.state.SchemaFloor;
import io.varve.metadata.MetadataRejection;
import io.varve.metadata.NewTopicSpec;
import io.varve.metadata.access.AccessMode;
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
import io.varve.tiering.store.StoreException;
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
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Answers one {@code RestoreTopics} request: it finds the restore point of the selected prefixes, and creates the topics (O18). <i>Confined to the loop.</i> */
final class RestorePlan {
    static final String EXPOSED =
            "this cluster does not enforce ACLs, so every client that can connect may read and change the restored data;"
                    + " if it is confidential, restore it into a cluster that has security: on and `varve acl mode enforce`";

    private final Bucket bucket;
    private final BackupPort port;
    private final RandomGenerator random;
    private final RestoreTopicsRequest request;

    /** By the name of the new topic. */
    private final SortedMap<String, Backup> selected;

    private final SortedMap<String, TopicRestorePlan> plans = new TreeMap<>();
    private final RestoreTopicsResponse.Builder response = RestoreTopicsResponse.newBuilder();
    private final RestoreNotes notes = new RestoreNotes();
    private final boolean isCluster;
    private final ClusterRestore cluster;
    private final RestoreSelection selection;
    private @Nullable RestorePoint point;
    private @Nullable Round common;
    private boolean isExposed;

    RestorePlan(Bucket bucket, BackupPort port, RandomGenerator random, RestoreTopicsRequest request) {
        this.bucket = bucket;
        this.port = port;
        this.random = random;
        this.request = RestoreSelection.flatten(request);
        this.isCluster = request.getSource().getCluster();
        this.cluster = new ClusterRestore(bucket, port, notes, request.getForce(), List.of());
        this.selection = new RestoreSelection(cluster, this.request);
        this.selected = selection.selected;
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
        return (isCluster && request.getExecute() ? cluster.catchUp() : Bucket.done())
                .thenCompose(current -> selection.run())
                .thenRun(() -> point = selection.point)
                .thenCompose(chosen -> measure())
                .thenRun(() -> isExposed = exposesData())
                .thenCompose(measured -> bucket.storeId())
                // Every topic is validated before the first one is created.
                .thenCompose(id -> bucket.each(List.copyOf(selected.keySet()), Bucket.PARALLEL, name -> plan(name, id))
                        .thenCompose(planned -> isCluster ? planCluster(Objects.requireNonNull(point)) : Bucket.done())
                        .thenCompose(planned -> request.getExecute()
                                ? raiseSchemaIds().thenCompose(raised -> beginAll(id))
                                : Bucket.done()))
                .thenApply(begun -> respond());
    }

    /** O27: a copy never changes the ACL mode, and only the backup key could show whether its writer enforced ACLs. */
    private boolean exposesData() {
        return port.image().security().mode() != AccessMode.ENFORCE
                && ofOtherClusters().findAny().isPresent();
    }

    /** Returns the backups that this request would begin to restore, and that another cluster has written. */
    private Stream<Backup> ofOtherClusters() {
        return fresh().stream()
                .map(this::backup)
                .filter(backup ->
                        Catalog.state(port.image(), backup.prefix) == RemotePrefixState.REMOTE_PREFIX_STATE_UNOWNED);
    }

    private RestoreTopicsResponse respond() {
        if (!isCluster
                && selected.containsKey(MqttSetup.DEFAULT_TOPIC)
                && port.image().mqttRoutes().list().isEmpty()) {
            notes.add(MqttSetup.ROUTE_NOT_COPIED);
        }
        if (point == null) {
            LongSummaryStatistics points = plans.values().stream()
                    .mapToLong(TopicRestorePlan::getRestorePointMs)
                    .summaryStatistics();
            response.setRestorePointMs(points.getMin())
                    .setForced(points.getMin() == 0 || (common == null && points.getMin() != points.getMax()));
        } else {
            response.setRestorePointMs(point.listed().getTimeMs())
                    .setForced(!point.listed().getReached());
        }
        selection.withoutCheckpoint.forEach(prefix -> response.addOmittedIds(prefix.toString()));
        response.addAllNotes(notes.list());
        if (isExposed) { // The limit on notes must not hide it.
            response.addNotesBuilder().setMessage(EXPOSED);
        }
        return response.addAllTopics(plans.values()).setWriter(selection.writer).build();
    }

    private CompletableFuture<Void> measure() {
        List<Backup> backups = List.copyOf(selected.values());
        RestorePoint at = point;
        if (at == null) {
            return Backup.measureAll(bucket, backups)
                    .thenCompose(measured -> Backup.commonRestorePoint(bucket, backups))
                    .thenAccept(this::use);
        }
        return bucket.each(
                backups,
                Bucket.PARALLEL,
                backup -> backup.measure(Math.max(1, Bucket.PARALLEL / backups.size()))
                        .thenCompose(measured -> at.isCut() ? at.cut(backup, notes) : Bucket.done())
                        .exceptionallyCompose(failure -> {
                            if (!isCluster || !request.getForce() || !StoreException.isDamage(failure)) {
                                return CompletableFuture.failedFuture(failure);
                            }
                            selected.values().remove(backup);
                            notes.needAction("topic " + backup.newest.getTopic() + " is left out: "
                                    + Bucket.errorOf(failure).getMessage());
                            return Bucket.done();
                        }));
    }

    /** A device can create the default MQTT topic until the marker is set, so that topic is released both before and after. */
    private CompletableFuture<Void> planCluster(RestorePoint chosen) {
        RestoreMarker planned = cluster.planned(chosen, random);
        return cluster.describe(planned, response)
                .thenCompose(described -> !request.getExecute()
                        ? Bucket.done()
                        : releaseMqttTopic()
                                .thenCompose(released -> cluster.begin(chosen, planned))
                                .thenAccept(copy -> point = copy)
                                .thenCompose(begun -> releaseMqttTopic()));
    }

    private CompletableFuture<Void> releaseMqttTopic() {
        return selected.keySet().stream().anyMatch(selection::replaces)
                ? bucket.onLoop(port.releaseDefaultMqttTopic())
                : Bucket.done();
    }

    /** R12: the records of another cluster carry its schema ids, whether or not its schemas are restored. */
    private CompletableFuture<Void> raiseSchemaIds() {
        return ofOtherClusters()
                .map(backup ->
                        backup.newest.hasHighestSchemaId() ? backup.newest.getHighestSchemaId() : SchemaFloor.UNKNOWN)
                .max(Integer::compare)
                .map(id -> bucket.onLoop(SchemaFloor.raise(port.controller(), port.image(), id)))
                .orElseGet(Bucket::done);
    }

    static BrokerException notFound(String message) {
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
                ? bucket.applied(begun.get().id())
                        .thenApply(found -> found.map(stored -> requireSamePoint(name, stored))
                                .orElse(backup.newest))
                : selection.replaces(name)
                        ? toApply(backup)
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
                        .setOmittedRecords(checkpoint.getOmittedOffsets())
                        .setUnstableRecords(
                                Bucket.numbers(checkpoint.getCutPoint().isEmpty() ? 0 : checkpoint.getPartitions())
                                        .stream()
                                        .mapToLong(
                                                i -> checkpoint.getHighWatermarks(i) - checkpoint.getStableOffsets(i))
                                        .sum())
                        .setState(begun.map(Restorer::state).orElse(RestoreState.RESTORE_STATE_PLANNED))
                        .build()));
    }

    /** O25: a topic from an earlier request must not pass for a part of this point. */
    private Checkpoint requireSamePoint(String name, Checkpoint applied) {
        if (point != null
                && (point.isCut() == applied.getCutPoint().isEmpty()
                        || applied.getTimeMs() != point.listed().getTimeMs())) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_TOPIC_ALREADY_EXISTS,
                    "topic " + name + " was restored with other options, or from another restore point",
                    "delete the topic first, or follow its restore with varve remote restore " + name);
        }
        return applied;
    }

    private NewTopicSpec spec(String name) {
        Checkpoint topic = backup(name).newest;
        SortedMap<String, String> configs = new TreeMap<>(topic.getConfigsMap());
        int replicas =
                request.getReplicationFactor() == 0 ? topic.getReplicationFactor() : request.getReplicationFactor();
        if (replicas < topic.getReplicationFactor()) {
            configs.remove(TopicConfigCatalog.MIN_INSYNC_REPLICAS);
        }
        // A reassignment can leave a topic with fewer replicas than its minimum, but a new topic cannot have fewer.
        configs.computeIfPresent(
                TopicConfigCatalog.MIN_INSYNC_REPLICAS,
                (key, minimum) -> Integer.parseInt(minimum) > replicas ? null : minimum);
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
        Round round = own == null || common == null ? own : common;
        RestorePoint at = point;
        Checkpoint.Builder applied = backup.newest.toBuilder()
                .setTimeMs(at != null ? at.listed().getTimeMs() : Math.min(Round.timeOf(round), Round.timeOf(own)))
                .setSizeBytes(backup.sizeBytes);
        Arrays.stream(backup.endOffsets).forEach(applied::addHighWatermarks);
        if (at != null && at.isCut()) { // O25: later commits do not count.
            return at.checkpoint(backup)
                    .thenApply(atPoint -> applied.setCutPoint(at.keys())
                            .addAllGroups(resumed(atPoint, atPoint, backup))
                            .build());
        }
        return backup.read(backup.rounds, (any, checkpoint) -> Backup.isComplete(checkpoint))
                .thenCompose(newest -> (at != null
                                ? at.checkpoint(backup)
                                : round == null ? CompletableFuture.completedFuture(newest) : readPoint(backup, round))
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
        SortedMap<Integer, List<String>> byPriority = new TreeMap<>();
        for (String name : fresh()) {
            Checkpoint topic = backup(name).newest;
            boolean isFirst = Boolean.parseBoolean(topic.getConfigsMap().get(TopicConfigCatalog.DEAD_LETTERS_ENABLE));
            // Topics with kept objects follow, because a running source soon deletes those (O24).
            byPriority
                    .computeIfAbsent(isFirst ? 0 : topic.getKept() ? 1 : 2, any -> new ArrayList<>())
                    .add(name);
        }
        return bucket.each(
                List.copyOf(byPriority.values()),
                1,
                names -> bucket.each(names, Bucket.PARALLEL, name -> begin(name, storeId)));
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
                        ? bucket.delete(key)
                                .thenCompose(deleted -> begun(name).isPresent() ? Bucket.done() : refused(failure))
                        : refused(failure));
    }

    /** The text of an id must not begin with a hyphen, or it would look like an option. */
    private UUID newTopicId() {
        UUID id = new UUID(random.nextLong(), random.nextLong());
        return Uuids.toText(id).startsWith("-") ? newTopicId() : id;
    }
}
