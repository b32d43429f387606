// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import com.google.common.collect.Lists;
import io.varve.broker.Broker;
import io.varve.broker.checkpoint.GroupOffsets;
import io.varve.broker.checkpoint.OffsetCopy;
import io.varve.broker.data.MemoryBudget;
import io.varve.broker.data.PartitionWriter;
import io.varve.broker.error.BrokerException;
import io.varve.broker.group.BoundedReads;
import io.varve.broker.queue.admin.QueueCopies;
import io.varve.broker.security.Caller;
import io.varve.broker.state.ClusterState;
import io.varve.group.GroupSettings;
import io.varve.metadata.Controller;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.internal.v1.MarkerHold;
import io.varve.proto.internal.v1.UploadResult;
import io.varve.proto.internal.v1.UploadTarget;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.GroupListing;
import io.varve.proto.v1.ListGroupsRequest;
import io.varve.proto.v1.ListQueuesRequest;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.QueueListing;
import io.varve.replication.AppendResult;
import io.varve.replication.LeaderState;
import io.varve.replication.OffsetAnswer;
import io.varve.replication.Partition;
import io.varve.storage.Arrivals;
import io.varve.storage.LogId;
import io.varve.tiering.check.ClusterUploads;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves backups from the node's broker. <i>Thread-safe.</i> */
public record BrokerBackupPort(
        Broker broker, Controller controller, PartitionWriter writer, BooleanSupplier isActive, ClusterUploads uploads)
        implements BackupPort {
    private static final Logger LOG = LoggerFactory.getLogger(BrokerBackupPort.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final long APPEND_TIMEOUT_MILLIS = 30_000;
    private static final int GROUPS_AT_ONCE = 64;
    private static final List<String> GROUP_OF_EACH_SHARD = Bucket.numbers(GroupSettings.TOPIC.shards()).stream()
            .flatMap(shard -> Stream.iterate(0, n -> n + 1)
                    .map(n -> "__varve_backup_" + n)
                    .filter(name -> GroupSettings.TOPIC.shardOf(name) == shard)
                    .findFirst()
                    .stream())
            .toList();

    private static Caller node() {
        return Caller.cluster().during("Backup", "", TIMEOUT);
    }

    /** This node's own coordinators and partitions wait for replication without a deadline. */
    private static <T> CompletableFuture<T> bounded(CompletableFuture<T> call) {
        return call.orTimeout(Caller.DEFAULT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }

    @Override
    public int nodeId() {
        return broker.data().router().peers().self();
    }

    @Override
    public MetadataImage image() {
        return broker.image().get();
    }

    @Override
    public boolean isActiveController() {
        return isActive.getAsBoolean();
    }

    @Override
    public CompletableFuture<List<Long>> offsets(List<OffsetQuery> queries) {
        return broker.data()
                .queries()
                .find(queries, TIMEOUT)
                .thenApply(results -> results.stream()
                        .map(one -> one.hasError() ? UNKNOWN : one.getOffset())
                        .toList())
                .completeOnTimeout(
                        Collections.nCopies(queries.size(), UNKNOWN), 2 * TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }

    @Override
    public ClusterState state() {
        return broker.state();
    }

    @Override
    public CompletableFuture<Void> releaseDefaultMqttTopic() {
        return broker.mqtt().releaseDefaultTopic();
    }

    @Override
    public CompletableFuture<List<UploadResult>> upload(List<UploadTarget> targets, Duration wait) {
        return uploads.upload(targets, wait);
    }

    @Override
    public CompletableFuture<Long> holdMarkers(MarkerHold hold) {
        return bounded(broker.transactions().holdMarkers(hold, TIMEOUT));
    }

    /** A node lists only the shards that it knows it leads, so a read of each shard first proves that all leaders know (O23). */
    @Override
    public CompletableFuture<List<GroupOffsets>> readConsumerGroups(Set<String> topics) {
        Reading reading = new Reading(topics);
        List<String> probes = image().topic(GroupSettings.TOPIC.name()).isPresent() ? GROUP_OF_EACH_SHARD : List.of();
        return new Reading(Set.of())
                .add(List.of(), probes, broker.groups().checkpoints()::read)
                .thenCompose(probed -> addConsumerGroups(reading))
                .thenApply(read -> reading.groups);
    }

    private CompletableFuture<Void> addConsumerGroups(Reading reading) {
        return bounded(broker.groups().listGroups(node(), ListGroupsRequest.getDefaultInstance()))
                .thenCompose(listed -> reading.add(
                        listed.getErrorsList(),
                        listed.getGroupsList().stream()
                                .map(GroupListing::getGroup)
                                .toList(),
                        broker.groups().checkpoints()::read));
    }

    @Override
    public CompletableFuture<List<GroupOffsets>> readAllGroups(Set<String> topics) {
        Reading reading = new Reading(topics);
        return addConsumerGroups(reading)
                .thenCompose(read ->
                        bounded(broker.queues().admin().listQueues(node(), ListQueuesRequest.getDefaultInstance())))
                .thenCompose(listed -> reading.add(
                        listed.getErrorsList(),
                        listed.getQueuesList().stream()
                                .filter(queue -> queue.getTopicsList().stream().anyMatch(topics::contains))
                                .map(QueueListing::getQueue)
                                .toList(),
                        broker.queues().admin().copies()::readAll))
                .thenApply(read -> reading.groups);
    }

    /** Reads a few groups at a time, and keeps only their offsets in tiered topics. */
    private static final class Reading {
        final List<GroupOffsets> groups = new ArrayList<>();
        private final Set<String> topics;
        private long offsets;
        private long progressBytesLeft = GroupOffsets.PROGRESS_BYTES_MAX;

        Reading(Set<String> topics) {
            this.topics = topics;
        }

        CompletableFuture<Void> add(
                List<Error> listingErrors,
                List<String> names,
                Function<List<String>, CompletableFuture<List<GroupOffsets>>> read) {
            if (!listingErrors.isEmpty()) { // O17
                throw new BrokerException(listingErrors.get(0));
            }
            CompletableFuture<Void> added = CompletableFuture.completedFuture(null);
            for (List<String> some : Lists.partition(names, GROUPS_AT_ONCE)) {
                added = added.thenCompose(before -> bounded(read.apply(some)))
                        .thenAccept(found -> found.forEach(this::add));
            }
            return added;
        }

        private void add(GroupOffsets group) {
            if (!group.problem().isEmpty()) { // O17
                throw new BrokerException(
                        ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE,
                        "group " + group.group() + " cannot be read: " + group.problem());
            }
            GroupOffsets kept =
                    group.only(partition -> topics.contains(partition.topic())).within(progressBytesLeft);
            progressBytesLeft -= kept.progressBytes();
            offsets += kept.offsets().size();
            if (offsets > 4 * BoundedReads.OFFSETS_MAX) {
                throw new BrokerException(
                        ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                        "the groups have more than " + 4 * BoundedReads.OFFSETS_MAX
                                + " offsets in tiered topics, which is the limit for this"
                                + " node's memory; delete unused groups, or raise VARVE_MEMORY");
            }
            if (!kept.offsets().isEmpty()) {
                groups.add(kept);
            }
        }
    }

    @Override
    public CompletableFuture<GroupOffsets> readGroup(String name, boolean isQueue) {
        // A new cluster has no offsets topic yet.
        return bounded(broker.groups()
                .findCoordinator(node(), name)
                .thenCompose(created -> isQueue
                        ? broker.queues().admin().copies().read(name)
                        : broker.groups().checkpoints().read(List.of(name)).thenApply(found -> found.get(0))));
    }

    @Override
    public CompletableFuture<String> commit(OffsetCopy copy) {
        return bounded(
                copy.isQueue()
                        ? commitQueue(copy)
                        : broker.groups().checkpoints().commit(List.of(copy)).thenApply(results -> results.get(0)));
    }

    /** O18: a dead-letter topic that is being restored exists by now, so a missing one is created empty. */
    private CompletableFuture<String> commitQueue(OffsetCopy copy) {
        QueueCopies queues = broker.queues().admin().copies();
        String topic = copy.configs().getOrDefault(GroupConfigCatalog.DEAD_LETTER_TOPIC, "");
        return topic.isEmpty()
                ? queues.commit(copy)
                : queues.createDeadLetterTopic(topic).thenCompose(created -> {
                    if (created) {
                        LOG.info(
                                "created the empty dead-letter topic {} for the restored queue {}",
                                topic,
                                copy.group());
                    }
                    return queues.commit(copy);
                });
    }

    @Override
    public Runnable charge(long bytes) {
        MemoryBudget.Account account =
                broker.data().budget(MemoryBudget.Kind.READ).open(BrokerBackupPort::node, () -> {});
        account.charge(bytes);
        return () -> {
            account.release(bytes);
            account.close();
        };
    }

    @Override
    public CompletableFuture<Optional<LeaderState>> leaderState(LogId log) {
        return ask(log, Partition::leaderState);
    }

    @Override
    public CompletableFuture<AppendResult> append(LogId log, int leaderEpoch, List<ByteBuffer> batches) {
        return ask(log, partition -> {
            CompletableFuture<AppendResult> result = new CompletableFuture<>();
            writer.appendCopy(partition, batches, leaderEpoch, APPEND_TIMEOUT_MILLIS, result::complete);
            return result;
        });
    }

    @Override
    public void adopt(LogId log, int leaderEpoch, Arrivals arrivals) {
        Partition partition = broker.data().lookup().find(log.topicId(), log.partition());
        if (partition != null) {
            partition.arrivals().adopt(leaderEpoch, arrivals);
        }
    }

    @Override
    public CompletableFuture<OffsetAnswer> trim(LogId log, int leaderEpoch, long offset) {
        return ask(log, partition -> bounded(partition.trimCopy(offset, leaderEpoch)));
    }

    private <T> CompletableFuture<T> ask(LogId log, Function<Partition, CompletableFuture<T>> question) {
        Partition partition = broker.data().lookup().find(log.topicId(), log.partition());
        return partition == null
                ? CompletableFuture.failedFuture(new BrokerException(
                        ErrorReason.ERROR_REASON_NOT_LEADER_OR_FOLLOWER, "this node has no replica of it yet"))
                : question.apply(partition);
    }
}
