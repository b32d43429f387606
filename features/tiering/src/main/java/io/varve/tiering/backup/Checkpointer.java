// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import com.google.protobuf.ByteString;
import io.varve.broker.checkpoint.GroupOffsets;
import io.varve.broker.state.SchemaFloor;
import io.varve.metadata.image.ClusterConfigs;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.RemotePrefix;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.tiering.v1.Checkpoint;
import io.varve.proto.tiering.v1.CheckpointedGroup;
import io.varve.proto.tiering.v1.CheckpointedOffset;
import io.varve.proto.v1.OffsetQuery;
import io.varve.tiering.backup.Backup.Round;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes and prunes the checkpoints (O17), for as long as this node is the active controller. <i>Confined to the loop.</i> */
final class Checkpointer {
    private static final Logger LOG = LoggerFactory.getLogger(Checkpointer.class);

    /** Pruning reads every manifest, so it waits until this fraction of the kept rounds is surplus. */
    private static final int PRUNES_PER_KEPT = 12;

    private final Bucket bucket;
    private final BackupPort port;
    private final BackupSettings settings;

    private final ClusterPoints points;
    private boolean isBackupEnabled;
    private long seenIndex = -1;
    private SortedMap<RemotePrefix, Checkpoint> topics = new TreeMap<>();
    private boolean isBusy;
    private boolean isPruning;
    private long earliestMillis;
    private long dueMillis;
    private long backoffMillis;
    private int roundsSincePruning;

    /** The highest metadata index in the store, or -1 until it is known. A forced recovery (P50) can leave the metadata below it. */
    private long indexFloor = -1;

    private long completeMillis;
    private String problem = "";

    Checkpointer(Bucket bucket, BackupPort port, RandomGenerator random) {
        this.points = new ClusterPoints(bucket, port, random);
        this.bucket = bucket;
        this.port = port;
        this.settings = bucket.settings;
        this.earliestMillis = bucket.nowMillis();
        this.dueMillis = earliestMillis;
        this.completeMillis = earliestMillis;
    }

    /** Returns the time since the last round began that was complete for all topics, or else since this node took over. */
    long ageMillis() {
        return bucket.nowMillis() - completeMillis;
    }

    /** Returns a sentence if the checkpoints are overdue, and else an empty string. */
    String warning() {
        return ageMillis() < settings.staleMillis()
                ? ""
                : "the backup has had no complete checkpoint for " + ageMillis() / 1000
                        + " s, so its restore point is not advancing" + (problem.isEmpty() ? "" : ": " + problem);
    }

    Backups.Protection protection() {
        return points.protection(problem);
    }

    void tick() {
        MetadataImage image = port.image();
        long now = bucket.nowMillis();
        if (image.index() != seenIndex) {
            seenIndex = image.index();
            SortedMap<RemotePrefix, Checkpoint> before = topics;
            topics = describe(image);
            boolean wasBackupEnabled = isBackupEnabled;
            isBackupEnabled = ClusterConfigs.of(image).isBackupEnabled();
            dueMillis = topics.equals(before) && isBackupEnabled == wasBackupEnabled ? dueMillis : now;
        }
        if (topics.isEmpty() && !isBackupEnabled) { // O22: users and configs need no topic.
            completeMillis = now;
        } else if (!isBusy && now >= earliestMillis && (now >= dueMillis || points.isRetryDue())) {
            isBusy = true;
            earliestMillis = now + settings.retryMillis();
            dueMillis = now + settings.intervalMillis();
            var unused = learnIndexFloor(topics.keySet())
                    .thenApply(learnt -> new Round(Math.max(image.index(), indexFloor), bucket.loop.nowMillis()))
                    .thenCompose(round -> points.begin(round).thenCompose(point -> round(round, point, prefix -> true)))
                    .whenComplete((incomplete, failure) -> ended(
                            now,
                            failure == null
                                    ? incomplete
                                    : Bucket.errorOf(failure).getMessage()));
        }
    }

    private static SortedMap<RemotePrefix, Checkpoint> describe(MetadataImage image) {
        SortedMap<RemotePrefix, Checkpoint> all = new TreeMap<>();
        for (TopicImage topic : image.topics().all()) {
            if (topic.isTiered() && !topic.isRestoring()) {
                all.put(
                        topic.remotePrefix(),
                        Checkpoint.newBuilder()
                                .setTopic(topic.name())
                                .setPartitions(topic.partitions().size())
                                .setReplicationFactor(topic.replicationFactor())
                                .putAllConfigs(topic.configs())
                                .build());
            }
        }
        return all;
    }

    private CompletableFuture<Void> learnIndexFloor(Set<RemotePrefix> prefixes) {
        if (indexFloor >= 0) {
            return Bucket.done();
        }
        return open(prefixes).thenAccept(backups -> {
            indexFloor = backups.stream()
                    .flatMap(backup -> backup.rounds.stream())
                    .mapToLong(Round::index)
                    .max()
                    .orElse(0);
            // Controllers that change often must prune too.
            roundsSincePruning = backups.stream()
                    .mapToInt(backup -> backup.rounds.size() - settings.checkpointsKept())
                    .reduce(0, Math::max);
        });
    }

    private CompletableFuture<List<Backup>> open(Set<RemotePrefix> prefixes) {
        List<Backup> backups = new ArrayList<>();
        return bucket.each(
                        List.copyOf(prefixes),
                        Bucket.PARALLEL,
                        prefix -> Backup.open(bucket, prefix).thenAccept(backups::add))
                .thenApply(opened -> backups);
    }

    private void ended(long beganMillis, String incomplete) {
        isBusy = false;
        if (incomplete.isEmpty()) {
            completeMillis = beganMillis;
            backoffMillis = 0;
        } else {
            if (backoffMillis > 0 && !incomplete.equals(problem)) { // One is normal after an election or a new topic.
                LOG.warn("the backup's checkpoint is incomplete: {}", incomplete);
            }
            backoffMillis = Math.min(settings.intervalMillis(), Math.max(settings.retryMillis(), 2 * backoffMillis));
            dueMillis = Math.min(dueMillis, bucket.nowMillis() + backoffMillis);
        }
        problem = incomplete;
        if (++roundsSincePruning > settings.checkpointsKept() / PRUNES_PER_KEPT && !isPruning) {
            isPruning = true;
            roundsSincePruning = 0;
            var unused = open(topics.keySet()).thenCompose(this::prune).whenComplete((pruned, failure) -> {
                isPruning = false;
                if (failure != null) {
                    LOG.warn(
                            "could not delete old checkpoints: {}",
                            Bucket.errorOf(failure).getMessage());
                }
            });
        }
    }

    /** O28: writes a round for only these topics, on any node. The result is that of {@link #round}. */
    CompletableFuture<String> writeNow(Set<RemotePrefix> prefixes) {
        return learnIndexFloor(prefixes)
                .thenCompose(learnt -> round(
                        new Round(Math.max(port.image().index(), indexFloor), bucket.loop.nowMillis()),
                        Optional.empty(),
                        prefixes::contains));
    }

    /** Writes one round. The result says why it is incomplete for some topic, and is empty if it is complete for all. */
    private CompletableFuture<String> round(
            Round round, Optional<ClusterPoints.Point> point, Predicate<RemotePrefix> isSelected) {
        MetadataImage image = port.image();
        String writer = ClusterConfigs.of(image).backupWriter();
        SortedMap<String, Checkpoint.Builder> byName = new TreeMap<>();
        SortedMap<RemotePrefix, Checkpoint> selected = describe(image);
        selected.keySet().removeIf(isSelected.negate());
        selected.values()
                .forEach(topic -> byName.put(
                        topic.getTopic(),
                        topic.toBuilder().setTimeMs(round.timeMillis()).setWriter(writer)));
        return bucket.onLoop(port.readAllGroups(Set.copyOf(byName.keySet())))
                .thenAccept(groups -> groups.forEach(group -> add(group, byName)))
                .thenCompose(read -> addHighWatermarks(byName.values())) // X16: after all offsets
                .exceptionally(failure -> Bucket.errorOf(failure).getMessage())
                .thenCompose(incomplete -> point.map(one -> one.cut(image, byName, incomplete.isEmpty()))
                        .orElse(Bucket.done())
                        .thenCompose(cut -> addHighestSchemaId(byName.values()))
                        .thenCompose(read -> write(round, point, image, byName))
                        .thenApply(written -> incomplete));
    }

    private CompletableFuture<Void> write(
            Round round,
            Optional<ClusterPoints.Point> point,
            MetadataImage image,
            SortedMap<String, Checkpoint.Builder> byName) {
        SortedMap<RemotePrefix, Checkpoint> all = new TreeMap<>();
        byName.forEach(
                (name, checkpoint) -> all.put(image.topic(name).orElseThrow().remotePrefix(), checkpoint.build()));
        // Offsets are read by name, which another topic may have taken meanwhile.
        all.keySet().removeIf(prefix -> Purger.owner(port.image(), prefix).isEmpty());
        return CompletableFuture.allOf(
                point.map(one -> one.finish(all)).orElse(Bucket.done()),
                bucket.each(
                        List.copyOf(all.entrySet()),
                        Bucket.PARALLEL,
                        topic -> Purger.owner(port.image(), topic.getKey()).isPresent()
                                ? bucket.put(round.key(topic.getKey()), topic.getValue())
                                : Bucket.done()));
    }

    /** R12: a restore assumes a high id if this fails, so the registry cannot hold back the restore point. */
    private CompletableFuture<Void> addHighestSchemaId(Collection<Checkpoint.Builder> checkpoints) {
        return port.state()
                .kind(SchemaFloor.KIND)
                .map(kind -> bucket.onLoop(port.state().export(kind, ByteString.EMPTY))
                        .thenApply(page -> SchemaFloor.highest(page.getEntriesList()))
                        .thenAccept(id -> checkpoints.forEach(checkpoint -> checkpoint.setHighestSchemaId(id)))
                        .exceptionally(failure -> null))
                .orElse(Bucket.done());
    }

    static void add(GroupOffsets group, SortedMap<String, Checkpoint.Builder> byName) {
        Map<String, CheckpointedGroup.Builder> parts = new TreeMap<>();
        group.offsets().forEach((partition, offset) -> {
            Checkpoint.Builder topic = byName.get(partition.topic());
            if (topic != null && partition.partition() < topic.getPartitions()) {
                parts.computeIfAbsent(
                                partition.topic(),
                                name -> topic.addGroupsBuilder()
                                        .setName(group.group())
                                        .setQueue(group.isQueue())
                                        .putAllConfigs(group.configs()))
                        .addOffsets(CheckpointedOffset.newBuilder()
                                .setPartition(partition.partition())
                                .setOffset(offset.offset())
                                .setProgress(offset.progress().bytes())
                                .setMetadata(offset.metadata()));
            }
        });
    }

    private CompletableFuture<String> addHighWatermarks(Collection<Checkpoint.Builder> checkpoints) {
        List<OffsetQuery> queries = checkpoints.stream()
                .flatMap(topic -> Bucket.numbers(topic.getPartitions()).stream()
                        .map(number -> OffsetQuery.newBuilder()
                                .setTopic(topic.getTopic())
                                .setPartition(number)
                                .setEnd(true)
                                .build()))
                .toList();
        return bucket.onLoop(port.offsets(queries)).thenApply(offsets -> {
            int from = 0;
            for (Checkpoint.Builder topic : checkpoints) {
                List<Long> ends = offsets.subList(from, from + topic.getPartitions());
                from += ends.size();
                if (!ends.contains(BackupPort.UNKNOWN)) { // O17
                    topic.addAllHighWatermarks(ends);
                }
            }
            int silent = offsets.indexOf(BackupPort.UNKNOWN);
            return silent < 0
                    ? ""
                    : "partition " + queries.get(silent).getTopic() + ":"
                            + queries.get(silent).getPartition() + " has no leader that answers";
        });
    }

    /** O17: a stalled upload must not lose its restore point, nor the one that it shares with the other topics. */
    private CompletableFuture<Void> prune(List<Backup> opened) {
        if (opened.stream().allMatch(backup -> backup.rounds.size() <= settings.checkpointsKept())) {
            return Bucket.done();
        }
        // A prefix with a damaged manifest keeps all its rounds until it is repaired.
        List<Backup> backups = new ArrayList<>();
        return bucket.each(
                        opened,
                        Bucket.PARALLEL,
                        backup -> backup.describe()
                                .thenCompose(described -> backup.measure(1))
                                .thenAccept(measured -> backups.add(backup))
                                .exceptionally(Bucket.onDamage(failure -> null)))
                .thenCompose(measured -> Backup.commonRestorePoint(bucket, backups))
                .thenCompose(common -> {
                    // One bad response must not cost the others the round that they share with that prefix.
                    if (backups.size() < opened.size()
                            && backups.stream()
                                    .allMatch(backup -> backup.rounds.size() <= 2 * settings.checkpointsKept())) {
                        return Bucket.done();
                    }
                    Set<Round> restorePoints = new HashSet<>();
                    common.ifPresent(restorePoints::add);
                    opened.forEach(backup -> restorePoints.addAll(backup.unreadable));
                    backups.forEach(backup -> restorePoints.add(backup.neededRound));
                    return bucket.each(backups, Bucket.PARALLEL, Backup::listAgain)
                            .thenCompose(listed -> deleteSurplus(backups, common.orElse(null), restorePoints));
                });
    }

    /**
     * O17: another controller may be deleting a restore point that is not among the newest rounds, because it was not reached when that one looked.
     * Such a point therefore does not replace the rounds before it.
     */
    private CompletableFuture<Void> deleteSurplus(
            List<Backup> backups, @Nullable Round common, Set<Round> restorePoints) {
        boolean isCommonAtRisk = common != null && backups.stream().anyMatch(backup -> backup.mayBePruned(common));
        List<String> surplus = new ArrayList<>();
        for (Backup backup : backups) {
            Round own = backup.restorePoint;
            Round keptUpTo = own != null && backup.mayBePruned(own) ? own : isCommonAtRisk ? common : null;
            backup.rounds.descendingSet().stream()
                    .skip(settings.checkpointsKept())
                    .filter(round -> keptUpTo == null || round.compareTo(keptUpTo) > 0)
                    .filter(round -> !restorePoints.contains(round))
                    .forEach(round -> surplus.add(round.key(backup.prefix)));
        }
        return bucket.each(surplus, Bucket.PARALLEL, bucket::delete);
    }
}
