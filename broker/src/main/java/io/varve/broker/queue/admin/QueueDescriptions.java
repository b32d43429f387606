// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.admin;

import com.google.protobuf.ByteString;
import io.varve.broker.data.PartitionQueries;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.peer.LeaderRouter;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.DeadLetterTopics;
import io.varve.metadata.image.GroupConfig;
import io.varve.metadata.image.GroupConfigCatalog;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.AdministerQueueLeaderRequest;
import io.varve.proto.internal.v1.StoredQueuePartition;
import io.varve.proto.v1.ConfigEntry;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.Isolation;
import io.varve.proto.v1.ListQueuesResponse;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.OffsetResult;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.QueueCounts;
import io.varve.proto.v1.QueueDescription;
import io.varve.proto.v1.QueueListing;
import io.varve.proto.v1.QueuePartitionDescription;
import io.varve.proto.v1.QueuePartitionDescriptionOrBuilder;
import io.varve.proto.v1.QueueStall;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.WaitingDeadLetters;
import io.varve.queue.state.QueueStates;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Lists and describes queues. <i>Thread-safe.</i> */
record QueueDescriptions(QueueCluster cluster) {
    private static final long UNKNOWN = -1;

    private record Key(ByteString topicId, int partition) {
        static Key of(QueuePartitionDescriptionOrBuilder description) {
            return new Key(description.getTopicId(), description.getPartition());
        }
    }

    // ---- list

    CompletableFuture<ListQueuesResponse> list(Caller caller) {
        Map<String, List<ByteString>> found = new ConcurrentHashMap<>();
        Set<Error> errors = ConcurrentHashMap.newKeySet();
        return Futures.all(IntStream.range(0, QueueStates.TOPIC.shards())
                        .mapToObj(shard -> cluster.retrying(
                                        caller, () -> cluster.states().list(shard))
                                .thenAccept(queues ->
                                        queues.forEach(one -> found.put(one.getQueue(), one.getTopicIdsList())))
                                .exceptionally(failure -> {
                                    errors.add(BrokerException.errorOf(failure));
                                    return null;
                                }))
                        .toList())
                .thenApply(done -> listing(caller, found).addAllErrors(errors).build());
    }

    private ListQueuesResponse.Builder listing(Caller caller, Map<String, List<ByteString>> withState) {
        MetadataImage image = cluster.image();
        SortedSet<String> names = new TreeSet<>(withState.keySet());
        names.addAll(image.groupConfigs().keySet());
        ListQueuesResponse.Builder response = ListQueuesResponse.newBuilder();
        names.stream()
                .filter(caller::seesGroup)
                .forEach(queue -> response.addQueues(QueueListing.newBuilder()
                        .setQueue(queue)
                        .setDeadLetterTopic(deadLetterTopic(caller, queue))
                        .addAllTopics(withState.getOrDefault(queue, List.of()).stream()
                                .flatMap(id -> image.topic(Uuids.fromBytes(id)).stream())
                                .map(TopicImage::name)
                                .filter(caller::seesTopic)
                                .sorted()
                                .toList())));
        return response;
    }

    private String deadLetterTopic(Caller caller, String queue) {
        return DeadLetterTopics.of(cluster.image(), queue)
                .filter(caller::seesTopic)
                .orElse("");
    }

    static List<ConfigEntry> entries(MetadataImage image, GroupConfig config) {
        GroupConfig effective = config.withDefaultsOf(image);
        return GroupConfigCatalog.namesAt(image.featureLevel()).stream()
                .map(name -> ConfigEntry.newBuilder()
                        .setName(name)
                        .setValue(effective.value(name))
                        .setIsDefault(!config.values().containsKey(name))
                        .build())
                .toList();
    }

    // ---- describe

    /** The future never fails. */
    CompletableFuture<QueueDescription> describe(Caller caller, String queue, boolean withAge) {
        QueueDescription.Builder description = QueueDescription.newBuilder().setQueue(queue);
        String deadLetters = deadLetterTopic(caller, queue);
        CompletableFuture<Optional<WaitingDeadLetters>> counted = deadLetters.isEmpty()
                ? CompletableFuture.completedFuture(Optional.empty())
                : new DeadLetterCounts(cluster).count(caller, queue, deadLetters);
        return cluster.existing(caller, queue)
                .thenCompose(stored -> partitions(caller, queue, stored))
                .thenCompose(partitions ->
                        withAge ? addAges(caller, partitions) : CompletableFuture.completedFuture(partitions))
                .thenCombine(counted, (partitions, waiting) -> {
                    waiting.ifPresent(description::setWaitingDeadLetters);
                    GroupConfig config = cluster.image().groupConfig(queue);
                    if (caller.sees(Operation.OPERATION_DESCRIBE_CONFIGS, Resource.RESOURCE_GROUP, queue)) {
                        description.addAllConfigs(entries(cluster.image(), config));
                    }
                    partitions.forEach(description::addPartitions);
                    return description
                            .setDeadLetterTopic(deadLetters)
                            .setCoordinator(cluster.states().coordinatorOf(queue))
                            .build();
                })
                .exceptionally(failure ->
                        description.setError(BrokerException.errorOf(failure)).build());
    }

    /** Describes every partition of the topics that have state and that the caller may describe, except for its age. */
    CompletableFuture<List<QueuePartitionDescription.Builder>> partitions(
            Caller caller, String queue, List<StoredQueuePartition> stored) {
        Map<Key, QueuePartitionDescription> known = new HashMap<>();
        Map<ByteString, Integer> initialPartitions = new HashMap<>();
        for (StoredQueuePartition one : stored) {
            known.put(Key.of(one.getDescription()), one.getDescription());
            initialPartitions.put(one.getDescription().getTopicId(), one.getInitialPartitions());
        }
        List<QueuePartitionDescription.Builder> all = new ArrayList<>();
        List<OffsetQuery> queries = new ArrayList<>();
        for (TopicImage topic : cluster.topics(stored)) {
            if (caller.seesTopic(topic.name())) {
                for (PartitionImage partition : topic.partitions()) {
                    all.add(asStored(topic, partition, known));
                    var query = PartitionQueries.query(topic.name(), partition.partition());
                    queries.add(query.setBeginning(true).build());
                    // The lag includes the records behind an open transaction.
                    queries.add(query.setEnd(true)
                            .setIsolation(Isolation.ISOLATION_READ_UNCOMMITTED)
                            .build());
                }
            }
        }
        boolean startsAtEarliest = cluster.image().groupConfig(queue).startsAtEarliest();
        var logs = cluster.offsets().find(queries, QueueCluster.queryTimeout(caller));
        return addOpenCores(caller, queue, all).thenCombine(logs, (done, found) -> {
            for (int i = 0; i < all.size(); i++) {
                var one = all.get(i);
                boolean wasAdded = one.getPartition() >= initialPartitions.getOrDefault(one.getTopicId(), 0); // Q20
                addLog(one, found.get(2 * i), found.get(2 * i + 1), startsAtEarliest || wasAdded);
            }
            return all;
        });
    }

    private static QueuePartitionDescription.Builder asStored(
            TopicImage topic, PartitionImage partition, Map<Key, QueuePartitionDescription> known) {
        ByteString topicId = Uuids.toBytes(topic.id());
        QueuePartitionDescription stored = known.get(new Key(topicId, partition.partition()));
        var description = stored != null
                ? stored.toBuilder()
                : QueuePartitionDescription.newBuilder()
                        .setFirstUnfinishedOffset(UNKNOWN)
                        .setEndOffset(UNKNOWN)
                        .setStallKeyOffset(UNKNOWN);
        return description
                .setTopic(topic.name())
                .setTopicId(topicId)
                .setPartition(partition.partition())
                .setLeader(partition.leader())
                .setLeaderEpoch(partition.leaderEpoch())
                .setLogStartOffset(UNKNOWN)
                .setHighWatermark(UNKNOWN)
                .setLag(UNKNOWN)
                .setOldestAgeMs(UNKNOWN);
    }

    /** Each leader's answer changes only its own partitions. */
    private CompletableFuture<?> addOpenCores(
            Caller caller, String queue, List<QueuePartitionDescription.Builder> all) {
        List<CompletableFuture<Void>> calls = new ArrayList<>();
        LeaderRouter router = cluster.router();
        var request = AdministerQueueLeaderRequest.newBuilder().setDescribe(queue);
        router.byLeader(all, one -> router.toPartition(one.getTopic(), one.getPartition(), true))
                .forEach((route, part) -> {
                    if (route.node() == 0) {
                        return;
                    }
                    var led = part.stream().collect(Collectors.toMap(Key::of, one -> one));
                    calls.add(cluster.askLeader(route, request, QueueCluster.queryTimeout(caller))
                            .thenAcceptAsync(
                                    response -> response.getPartitionsList()
                                            .forEach(open -> addOpenCore(led.get(Key.of(open)), open)),
                                    cluster.context().calls())
                            .exceptionally(failure -> {
                                Error error = BrokerException.errorOf(failure);
                                part.forEach(one -> one.setError(error));
                                return null;
                            }));
                });
        return Futures.all(calls);
    }

    private static void addOpenCore(QueuePartitionDescription.@Nullable Builder one, QueuePartitionDescription open) {
        if (one == null) {
            return;
        }
        one.setWorkers(open.getWorkers()).setStall(open.getStall());
        if (open.hasError()) {
            one.setError(open.getError());
        }
        if (open.getStall() != QueueStall.QUEUE_STALL_OPENING) {
            one.setOpen(true)
                    .setFirstUnfinishedOffset(open.getFirstUnfinishedOffset())
                    .setEndOffset(open.getEndOffset())
                    .setRecords(open.getRecords())
                    .setTotals(open.getTotals())
                    .setStallKeyOffset(open.getStallKeyOffset())
                    .addAllOldestLocks(open.getOldestLocksList());
        }
    }

    /** @param beginsAtStart whether the queue will read the whole partition, if it has not read it yet */
    private void addLog(
            QueuePartitionDescription.Builder one, OffsetResult start, OffsetResult end, boolean beginsAtStart) {
        if (start.hasError() || end.hasError()) {
            if (!one.hasError()) {
                one.setError(start.hasError() ? start.getError() : end.getError());
            }
            return;
        }
        one.setLogStartOffset(start.getOffset()).setHighWatermark(end.getOffset());
        if (one.getEndOffset() != UNKNOWN || beginsAtStart) {
            QueueCounts counts = one.getRecords();
            long unfinished = counts.getAvailable()
                    + counts.getAcquired()
                    + counts.getDelayed()
                    + counts.getBlocked()
                    + counts.getDead();
            long readEnd = Math.max(one.getEndOffset(), start.getOffset()); // Q16
            if (one.getEndOffset() != UNKNOWN && !isMirror(one.getTopic())) {
                addUncountedLoss(one, unfinished - counts.getDead(), readEnd);
            }
            one.setLag(Math.min(unfinished, readEnd - start.getOffset()) + Math.max(0, end.getOffset() - readEnd));
        }
    }

    /** The copied state of a standby lags behind the deletions that it copies. */
    private boolean isMirror(String topic) {
        return cluster.image()
                .topic(topic)
                .filter(found -> found.mode().isMirror())
                .isPresent();
    }

    /** Adds the deleted records that no core has counted yet (Q16). Of those that were read, the count is a lower bound. */
    private static void addUncountedLoss(QueuePartitionDescription.Builder one, long waiting, long readEnd) {
        boolean lostFirst = one.getRecords().getDead() == 0
                && waiting > 0
                && one.getFirstUnfinishedOffset() < one.getLogStartOffset();
        long read = Math.max(lostFirst ? 1 : 0, waiting - (readEnd - one.getLogStartOffset()));
        one.getTotalsBuilder().setExpired(one.getTotals().getExpired() + read + readEnd - one.getEndOffset());
    }

    private CompletableFuture<List<QueuePartitionDescription.Builder>> addAges(
            Caller caller, List<QueuePartitionDescription.Builder> all) {
        var lagging = all.stream().filter(one -> one.getLag() > 0).toList();
        List<OffsetQuery> queries = lagging.stream()
                .map(one -> PartitionQueries.query(one.getTopic(), one.getPartition())
                        .setOffset(Math.max(one.getFirstUnfinishedOffset(), one.getLogStartOffset()))
                        .build())
                .toList();
        return cluster.offsets()
                .find(queries, QueueCluster.queryTimeout(caller))
                .thenApply(found -> {
                    long nowMillis = cluster.offsets().nowMillis();
                    for (int i = 0; i < found.size(); i++) {
                        OffsetResult oldest = found.get(i);
                        if (!oldest.hasError() && oldest.getTimestampMs() >= 0) {
                            lagging.get(i).setOldestAgeMs(Math.max(0, nowMillis - oldest.getTimestampMs()));
                        }
                    }
                    return all;
                });
    }
}
