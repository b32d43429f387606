// SPDX-License-Identifier: Apache-2.0
package io.varve.node.partition;

import io.varve.metadata.broker.ReplicaRoles;
import io.varve.metadata.broker.RoleChange;
import io.varve.metadata.broker.RoleChange.Delete;
import io.varve.metadata.broker.RoleChange.Hold;
import io.varve.metadata.broker.RoleChange.Lead;
import io.varve.metadata.broker.RoleChange.SetAside;
import io.varve.metadata.broker.RoleUpdate;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.stream.MetadataUpdate;
import io.varve.node.partition.ReplicaDeletions.FileRemoval;
import io.varve.replication.Partition;
import io.varve.replication.PartitionRuntime;
import io.varve.replication.protocol.NodeRegistry;
import io.varve.replication.protocol.PartitionState;
import io.varve.storage.DataDirectory;
import io.varve.storage.EpochEntry;
import io.varve.storage.LogException;
import io.varve.storage.LogId;
import io.varve.storage.LogSettings;
import io.varve.storage.PartitionLog;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out the decisions of {@link ReplicaRoles}: it opens logs, assigns partitions to loops, makes them leaders or followers, and removes them.
 * Failed disk operations are retried. <i>Confined to the thread that applies metadata.</i>
 */
final class RoleTransitions {

    private static final Logger LOG = LoggerFactory.getLogger(RoleTransitions.class);

    private final int nodeId;
    private final DataDirectory directory;
    private final PartitionRuntime runtime;
    private final PartitionTable table;
    private final ReplicaRoles roles;
    private final Map<ReplicaId, RoleChange> unfinished = new LinkedHashMap<>();
    private final ReplicaDeletions deletions;
    private final DamagedReplicas damaged;
    private final LongAdder uncleanElections = new LongAdder();
    private final Map<LogId, Integer> ledEpochs = new ConcurrentHashMap<>(); // the newest that was logged
    private final BiFunction<TopicImage, Integer, TopicSettings> settingsOf;
    private @Nullable TopicSettings cachedSettings; // the most recently used
    private volatile MetadataImage taken = MetadataImage.EMPTY; // volatile: read by partition loops

    RoleTransitions(
            int nodeId,
            DataDirectory directory,
            PartitionRuntime runtime,
            PartitionTable table,
            DamagedReplicas damaged,
            BiFunction<TopicImage, Integer, TopicSettings> settingsOf) {
        this.settingsOf = settingsOf;
        this.nodeId = nodeId;
        this.damaged = damaged;
        this.directory = directory;
        this.runtime = runtime;
        this.table = table;
        this.deletions = new ReplicaDeletions(runtime.coldReads());
        this.roles = new ReplicaRoles(nodeId);
        directory.logs().keySet().forEach(id -> roles.found(new ReplicaId(id.topicId(), id.partition())));
    }

    /** Applies a metadata update. The future completes when the replicas that it makes leaders accept requests. */
    CompletableFuture<Void> apply(MetadataUpdate update, long nowNanos) {
        MetadataImage image = update.image();
        taken = image;
        deletions.retryFailed();
        RoleUpdate wanted = roles.onUpdate(update, runtime.node().brokerEpoch());
        if (update.reset()) {
            image.topics().all().forEach(this::configure);
        } else { // Only a config change reconfigures a topic, because that wakes all of its partitions.
            update.deltas().stream()
                    .flatMap(delta -> delta.configuredTopics().stream())
                    .distinct()
                    .forEach(id -> image.topic(id).ifPresent(this::configure));
        }
        CompletableFuture<Void> ready = perform(image, wanted.changes());
        image.broker(nodeId).stream()
                .flatMap(self -> self.damaged().stream())
                .filter(this::isOpenAndUndamaged)
                .forEach(damaged::markedButSound);
        DamagedReplicas.Due due = damaged.check(image, nowNanos);
        due.afresh().forEach(replica -> startAfresh(image, replica));
        due.resumed().forEach(replica -> resume(image, replica));
        if (wanted.membersChanged()) {
            onMembers(image);
        }
        return ready;
    }

    private boolean isOpenAndUndamaged(ReplicaId id) {
        return table.find(id.topicId(), id.partition())
                .filter(hosted -> hosted.log().damage().isEmpty())
                .isPresent();
    }

    /** Completes when every partition loop has processed the events posted so far. */
    CompletableFuture<Void> loopsCaughtUp() {
        return runtime.loops().caughtUp();
    }

    /** Passes the changed node registrations to all replicas, including those whose own state has not changed. */
    private void onMembers(MetadataImage image) {
        NodeRegistry members = ReplicaMetadata.members(image);
        table.all().forEach(hosted -> hosted.partition().onMembers(members));
    }

    /** Thread-safe. */
    long uncleanElections() {
        return uncleanElections.sum();
    }

    /** Returns whether the next update has anything to retry. */
    boolean hasUnfinished() {
        return !unfinished.isEmpty() || !damaged.isEmpty() || !deletions.isIdle();
    }

    private CompletableFuture<Void> perform(MetadataImage image, List<RoleChange> changes) {
        NodeRegistry members = ReplicaMetadata.members(image);
        List<CompletableFuture<Void>> taken = new ArrayList<>();
        List<RoleChange> all = withUnfinished(changes);
        createLogs(image, all);
        for (RoleChange change : all) {
            if (change instanceof Lead lead) {
                open(image, lead)
                        .ifPresent(partition ->
                                taken.add(lead(partition, stateOf(image, lead.replica(), lead.state()), members)));
            } else if (change instanceof Hold hold) {
                open(image, hold)
                        .ifPresent(partition ->
                                taken.add(partition.onMetadata(stateOf(image, hold.replica(), hold.state()), members)));
            } else if (change instanceof Delete delete) {
                delete(delete.replica());
            } else if (change instanceof SetAside aside) {
                setAside(aside.replica());
            }
        }
        return CompletableFuture.allOf(taken.toArray(CompletableFuture<?>[]::new));
    }

    /** The topic may be gone from the image of a change that is tried again. */
    private static PartitionState stateOf(MetadataImage image, ReplicaId replica, PartitionImage partition) {
        return image.topic(replica.topicId())
                .map(topic -> ReplicaMetadata.state(partition, topic))
                .orElseGet(() -> ReplicaMetadata.state(partition));
    }

    /** Creates all new logs together. With a flush for each, a large topic would delay the next leader change by seconds. */
    private void createLogs(MetadataImage image, List<RoleChange> changes) {
        Map<LogId, LogSettings> wanted = new LinkedHashMap<>();
        for (RoleChange change : changes) {
            ReplicaId id = change.replica();
            if ((change instanceof Lead || change instanceof Hold)
                    && table.find(id.topicId(), id.partition()).isEmpty()
                    && deletions.mayRecreate(id)) {
                image.topic(id.topicId())
                        .ifPresent(
                                topic -> wanted.put(logId(id), settings(topic).log()));
            }
        }
        try {
            directory.createAll(wanted);
        } catch (LogException e) {
            LOG.debug("could not create {} logs together; creating them one at a time", wanted.size(), e);
        }
    }

    /** Prepends the changes to retry, except those that a newer change of the same replica supersedes. */
    private List<RoleChange> withUnfinished(List<RoleChange> changes) {
        Set<ReplicaId> changed = new HashSet<>();
        changes.forEach(change -> changed.add(change.replica()));
        List<RoleChange> all = new ArrayList<>();
        unfinished.values().stream()
                .filter(change -> !changed.contains(change.replica()))
                .forEach(all::add);
        unfinished.clear();
        all.addAll(changes);
        return all;
    }

    /** Applies a topic's configs to its open replicas. A config change causes no role change that would do so. */
    private void configure(TopicImage topic) {
        TopicSettings settings = settings(topic);
        for (PartitionImage p : topic.partitions()) {
            table.find(topic.id(), p.partition()).ifPresent(hosted -> {
                hosted.log().configure(settings.log());
                hosted.partition().configure(settings.replica());
            });
        }
    }

    /** Caches the last topic's settings, because changes mostly arrive grouped by topic. */
    private TopicSettings settings(TopicImage topic) {
        TopicSettings settings = cachedSettings;
        if (settings == null || !settings.isOf(topic)) {
            settings = settingsOf.apply(topic, nodeId);
            cachedSettings = settings;
        }
        return settings;
    }

    private Optional<Partition> open(MetadataImage image, RoleChange change) {
        ReplicaId id = change.replica();
        var hosted = table.find(id.topicId(), id.partition());
        var topic = image.topic(id.topicId());
        if (hosted.isPresent() || topic.isEmpty()) {
            return hosted.map(HostedPartition::partition);
        }
        String name = topic.get().name() + "-" + id.partition();
        if (!deletions.mayRecreate(id)) { // Its old files are still being removed.
            unfinished.put(id, change);
            return Optional.empty();
        }
        try {
            TopicSettings settings = settings(topic.get());
            PartitionLog log = directory.create(logId(id), settings.log());
            if (log.damage().isPresent()) {
                damaged.foundAtOpen(id);
            }
            Partition partition = Partition.open(name, settings.replica(), log, runtime);
            table.put(new HostedPartition(topic.get().name(), partition, log));
            return Optional.of(partition);
        } catch (LogException e) {
            LOG.error("partition {}: could not create its log, retrying", name, e);
            unfinished.put(id, change);
            return Optional.empty();
        }
    }

    private CompletableFuture<Void> lead(Partition partition, PartitionState state, NodeRegistry members) {
        return partition.onMetadata(state, members).handle((done, failure) -> {
            if (failure != null) {
                LOG.warn(
                        "partition {} epoch {}: could not become the leader: {}",
                        partition.name(),
                        state.leaderEpoch(),
                        failure.getMessage());
            } else if (isNewEpoch(partition, state.leaderEpoch())) {
                LOG.info(
                        "partition {} epoch {}: became the leader with high watermark {}",
                        partition.name(),
                        state.leaderEpoch(),
                        partition.highWatermark());
                warnOfLoss(partition, state);
            }
            return null;
        });
    }

    /** A leader also receives its state again after every change of its ISR. */
    private boolean isNewEpoch(Partition partition, Integer epoch) {
        return !epoch.equals(ledEpochs.put(partition.id(), epoch));
    }

    /** Counts and logs an unclean election, in which no replica was known to have all acknowledged records (P31). */
    private void warnOfLoss(Partition partition, PartitionState state) {
        // O18: a restore only imitates such an election, and all records of its partitions are in the store.
        boolean isRestored = taken.topic(partition.id().topicId())
                .filter(topic -> topic.isRestoring() && topic.isTiered())
                .isPresent();
        if (state.lastUncleanEpoch() != state.leaderEpoch() || isRestored) {
            return;
        }
        uncleanElections.increment();
        var unused = partition
                .epochs()
                .thenAccept(chain -> LOG.error(
                        "partition {} epoch {}: became the leader by an unclean leader election; any records that"
                                + " were acknowledged from offset {} on are lost",
                        partition.name(),
                        state.leaderEpoch(),
                        chain.stream()
                                .filter(entry -> entry.leaderEpoch() == state.leaderEpoch())
                                .mapToLong(EpochEntry::startOffset)
                                .findFirst()
                                .orElseGet(() -> partition.status().positions().logEndOffset())));
    }

    /** Deletes a replica's files permanently. */
    private void delete(ReplicaId replica) {
        closeAndRemove(replica, "it was removed", name -> () -> {
            directory.delete(logId(replica));
            LOG.info("partition {}: deleted", name);
        });
    }

    private void setAside(ReplicaId replica) {
        closeAndRemove(replica, "it is not in the cluster metadata", name -> () -> {
            directory.setAside(logId(replica));
            LOG.warn("log {} is not in the cluster metadata; it was set aside and will be deleted in a day", name);
        });
    }

    /** Resets a damaged replica (P34). A later update reopens it as an empty follower. */
    private void startAfresh(MetadataImage image, ReplicaId replica) {
        Optional<PartitionImage> state = image.topics().find(replica);
        if (state.isEmpty()) {
            return;
        }
        closeAndRemove(replica, "its copy is damaged", name -> () -> {
            try {
                directory.startAfresh(logId(replica));
                LOG.warn(
                        "partition {}: the damaged replica was reset and will be copied from the leader; its old"
                                + " files are kept as logs/{}.*.damaged",
                        name,
                        logId(replica));
                damaged.started(replica);
            } catch (LogException e) {
                LOG.error("partition {}: could not set its damaged files aside, retrying", name, e);
                damaged.notStarted(replica);
            }
        });
        unfinished.put(replica, new Hold(replica, state.get()));
    }

    /** Puts a damaged replica back into service with its prefix (H9). A later update reopens it. */
    private void resume(MetadataImage image, ReplicaId replica) {
        closeAndRemove(replica, "its copy is damaged", name -> () -> {
            try {
                PartitionLog log = directory.resume(logId(replica));
                if (log.damage().isPresent()) {
                    damaged.notResumable(replica);
                } else {
                    LOG.warn("partition {}: the damaged replica continues at offset {}", name, log.writtenEndOffset());
                    damaged.started(replica);
                }
            } catch (LogException e) {
                LOG.error("partition {}: could not resume its damaged log, retrying", name, e);
                damaged.notStarted(replica);
            }
        });
        image.topics().find(replica).ifPresent(state -> unfinished.put(replica, new Hold(replica, state)));
    }

    /** Closes a replica and then removes its files, without blocking the thread that applies metadata. */
    private void closeAndRemove(ReplicaId replica, String why, Function<String, FileRemoval> then) {
        unfinished.remove(replica);
        ledEpochs.remove(logId(replica));
        Optional<HostedPartition> hosted = table.find(replica.topicId(), replica.partition());
        hosted.ifPresent(table::remove);
        String name = hosted.map(h -> h.partition().name())
                .orElseGet(() -> logId(replica).toString());
        deletions.begin(
                replica,
                name,
                hosted.map(h -> h.partition().close(why)).orElseGet(() -> CompletableFuture.completedFuture(null)),
                then.apply(name));
    }

    private static LogId logId(ReplicaId replica) {
        return new LogId(replica.topicId(), replica.partition());
    }
}
