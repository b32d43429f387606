// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.admin;

import io.varve.broker.admin.AdminErrors;
import io.varve.broker.data.DataPlane;
import io.varve.broker.data.PartitionQueries;
import io.varve.broker.data.ReadSession;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.queue.dead.DeadLetter;
import io.varve.broker.queue.dead.DeadLetterAppends;
import io.varve.broker.schema.RegistryTopic;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.DeadLetterTopics;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.SchemaConfigs;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.internal.v1.AdministerQueueLeaderRequest;
import io.varve.proto.internal.v1.AdministerQueueLeaderResponse;
import io.varve.proto.internal.v1.RedriveOffsets;
import io.varve.proto.internal.v1.StoredQueuePartition;
import io.varve.proto.v1.AppendRequest;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.NewRecord;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.OffsetResult;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.RedrivePosition;
import io.varve.proto.v1.RedriveRequest;
import io.varve.proto.v1.RedriveResponse;
import io.varve.proto.v1.RemoveDeadLettersResponse;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.StoredRecord;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.state.StateMessages;
import io.varve.record.Murmur2;
import io.varve.replication.RetentionHold;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One call of {@code Redrive} (Q13), or of {@code RemoveDeadLetters}, which only counts them (Q26). It reads once from the first partition of the dead-letter topic that has dead letters left, acts on them, and
 * then commits its progress, so a failed call is repeated at least once. It checks the caller's ACLs itself, and acts as the node. <i>Its steps run
 * one after the other, on any thread.</i>
 */
final class Redrive {
    private static final Logger LOG = LoggerFactory.getLogger(Redrive.class);

    private static final int MAX_RECORDS = 10_000;

    /** The most dead letters in one call whose originals must be read. */
    private static final int MAX_FOREIGN = 64;

    private static final int READ_BYTES = 2 << 20;
    private static final int APPEND_BYTES = 64 << 10;
    private static final int ANY_PARTITION = -1;

    private final QueueCluster cluster;
    private final DataPlane data;
    private final Caller caller;
    private final Caller node;
    private final RedriveRequest request;
    private final @Nullable TopicImage deadLetters; // null until the first record has died
    private final List<TopicImage> sources;
    private final CopiedOriginals copied;
    private final @Nullable TopicImage target;
    private final List<RedrivePosition> left = new ArrayList<>();
    private final RedriveResponse.Builder response = RedriveResponse.newBuilder();
    private List<DeadLetterProgress> progress = List.of();
    private boolean isRemoval;
    private long newestMillis;

    /** @throws BrokerException if the request is refused */
    Redrive(
            QueueCluster cluster,
            DataPlane data,
            Caller caller,
            RedriveRequest request,
            List<StoredQueuePartition> stored) {
        this.cluster = cluster;
        this.data = data;
        this.caller = caller;
        this.node = Caller.cluster().during("Redrive", "", caller.timeLeft());
        this.request = request;
        this.copied = new CopiedOriginals(cluster, data, caller, stored);
        if (request.getMaxRecords() < 0 || request.getSinceMs() < 0) {
            throw AdminErrors.invalid("max_records and since_ms must be 0 or more, but are " + request.getMaxRecords()
                    + " and " + request.getSinceMs());
        }
        String name = DeadLetterTopics.of(cluster.image(), request.getQueue())
                .orElseThrow(() -> new BrokerException(
                        ErrorReason.ERROR_REASON_INVALID_REQUEST,
                        "queue " + request.getQueue() + " has no dead-letter topic to redrive from",
                        "deliver records again with varve queue reset"));
        caller.require(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, name);
        boolean isDue =
                cluster.image().topic(name).isEmpty() && name.equals(DeadLetterTopics.defaultName(request.getQueue()));
        this.deadLetters = isDue ? null : cluster.topic(name);
        this.sources = cluster.topics(stored);
        this.target = request.getToTopic().isEmpty() ? null : topic(Operation.OPERATION_WRITE, request.getToTopic());
        if (target != null) {
            RegistryTopic.requireNotOwned(target);
        }
        if (!request.getDryRun() && deadLetters != null) {
            requireOwned(deadLetters);
            sources.forEach(this::requireOwned);
        }
        response.setDeadLetterTopic(name);
    }

    /** A link or a restore would overwrite the redriven state, or has not copied the progress of earlier redrives yet. */
    private void requireOwned(TopicImage topic) {
        String queue = request.getQueue();
        if (topic.isRestoring()
                || cluster.image()
                        .link(topic.mode().link())
                        .filter(link -> link.copiesGroup(queue))
                        .isPresent()) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_POLICY_VIOLATION,
                    "queue " + queue + " cannot be redriven while one of its topics is "
                            + topic.mode().describeMirror(),
                    "repeat the command after the promotion or the restore");
        }
    }

    private TopicImage topic(Operation operation, String name) {
        caller.require(operation, Resource.RESOURCE_TOPIC, name);
        return cluster.topic(name);
    }

    private TopicImage deadLetters() {
        return Objects.requireNonNull(deadLetters);
    }

    private CompletableFuture<Void> step(long millis) {
        return deadLetters == null
                ? CompletableFuture.completedFuture(null)
                : locate(millis)
                        .thenCompose(located -> left.isEmpty() ? CompletableFuture.completedFuture(null) : advance());
    }

    CompletableFuture<RemoveDeadLettersResponse> remove(long beforeMillis, DeadLetterRetention retention) {
        if (beforeMillis < 0) {
            throw AdminErrors.invalid("before_ms must be 0 or more, but is " + beforeMillis);
        }
        isRemoval = true;
        CompletableFuture<Void> done = step(beforeMillis);
        if (deadLetters != null && !request.getDryRun()) {
            for (int partition : wanted().keySet()) {
                done = done.thenCompose(
                        previous -> retention.trim(deadLetters(), partition, Long.MAX_VALUE, RetentionHold.NONE));
            }
        }
        return done.thenApply(trimmed -> RemoveDeadLettersResponse.newBuilder()
                .setDeadLetterTopic(response.getDeadLetterTopic())
                .setRemoved(response.getRedriven())
                .setNewestMs(newestMillis)
                .addAllNext(left)
                .build());
    }

    CompletableFuture<RedriveResponse> run() {
        return step(request.getSinceMs())
                .thenApply(done -> response.addAllNext(left)
                        .setRemaining(left.stream()
                                .mapToLong(one -> one.getEndOffset() - one.getOffset())
                                .sum())
                        .build());
    }

    // ---- what is left

    /** @param millis the time at which a redrive begins, or a removal ends */
    private CompletableFuture<Void> locate(long millis) {
        Map<Integer, RedrivePosition> wanted = wanted();
        List<OffsetQuery> queries = new ArrayList<>();
        for (int partition : wanted.keySet()) {
            var query = PartitionQueries.query(deadLetters().name(), partition);
            queries.add(query.setBeginning(true).build());
            queries.add(query.setEnd(true).build());
            queries.add(query.setTimestampMs(millis).build());
        }
        return DeadLetterProgress.fetch(cluster, node, request.getQueue(), deadLetters())
                .thenAcceptBoth(cluster.findAll(caller, queries), (committed, found) -> {
                    progress = committed;
                    Iterator<OffsetResult> offsets = found.iterator();
                    for (RedrivePosition one : wanted.values()) {
                        DeadLetterProgress before = committed.get(one.getPartition());
                        long start = Math.max(
                                isRemoval ? before.keptOffset() : before.offset(),
                                offsets.next().getOffset());
                        long end = Math.min(one.getEndOffset(), offsets.next().getOffset());
                        OffsetResult time = offsets.next();
                        addLeft(
                                one.getPartition(),
                                Math.max(start, one.getOffset()),
                                isRemoval && millis > 0 ? Math.min(end, time.getOffset()) : end,
                                time);
                    }
                });
    }

    private Map<Integer, RedrivePosition> wanted() {
        Map<Integer, RedrivePosition> wanted = new TreeMap<>();
        for (RedrivePosition one : request.getPositionsList()) {
            if (deadLetters().partition(one.getPartition()).isEmpty()) {
                throw AdminErrors.invalid(
                        "the dead-letter topic %s has %d partitions, but a position names partition %d"
                                .formatted(
                                        deadLetters().name(),
                                        deadLetters().partitions().size(),
                                        one.getPartition()));
            }
            wanted.put(one.getPartition(), one);
        }
        if (wanted.isEmpty()) {
            deadLetters()
                    .partitions()
                    .forEach(one -> wanted.put(one.partition(), position(one.partition(), 0, Long.MAX_VALUE)));
        }
        return wanted;
    }

    private void addLeft(int partition, long start, long end, OffsetResult since) {
        if (start >= end) {
            return;
        }
        long first = request.getSinceMs() == 0 ? start : Math.min(end, Math.max(start, since.getOffset()));
        response.setSkipped(response.getSkipped() + first - start);
        if (first < end) {
            left.add(position(partition, first, end));
        }
    }

    private static RedrivePosition position(int partition, long offset, long endOffset) {
        return RedrivePosition.newBuilder()
                .setPartition(partition)
                .setOffset(offset)
                .setEndOffset(endOffset)
                .build();
    }

    // ---- one read

    private CompletableFuture<Void> advance() {
        RedrivePosition at = left.remove(0);
        int maxRecords = request.getMaxRecords() == 0 ? MAX_RECORDS : Math.min(MAX_RECORDS, request.getMaxRecords());
        ReadSession session = data.reads(node, (why, othersWait) -> {});
        return session.read(ReadRequest.newBuilder()
                        .setTopic(deadLetters().name())
                        .setPartition(at.getPartition())
                        .setOffset(at.getOffset())
                        .setMaxRecords(maxRecords)
                        .setMaxBytes(READ_BYTES)
                        .build())
                .exceptionally(failure -> skipUnreadable(at, failure))
                .thenCompose(read -> {
                    long next = Math.min(stepEnd(read), at.getEndOffset());
                    if (next < at.getEndOffset()) {
                        left.add(0, position(at.getPartition(), next, at.getEndOffset()));
                    }
                    List<StoredDeadLetter> letters = letters(read, next);
                    return (isRemoval ? count(letters) : copied.resolve(letters).thenCompose(this::redriveAll))
                            .thenCompose(done -> commit(at.getPartition(), next));
                })
                .orTimeout(caller.timeLeft().toNanos(), TimeUnit.NANOSECONDS)
                .whenComplete((done, failure) -> session.close());
    }

    private long stepEnd(ReadResponse read) {
        return read.getRecordsList().stream()
                .filter(record -> !isRemoval
                        && StoredDeadLetter.parse(record)
                                .filter(copied::isUncertain)
                                .isPresent())
                .skip(MAX_FOREIGN)
                .findFirst()
                .map(StoredRecord::getOffset)
                .orElse(read.getNextOffset());
    }

    /** Returns an empty read that ends after an unreadable batch, and rethrows any other failure. */
    private ReadResponse skipUnreadable(RedrivePosition at, Throwable failure) {
        Map<String, String> batch = BrokerException.errorOf(failure).getMetadataMap();
        String end = batch.get(ReadSession.BATCH_END_OFFSET);
        if (end == null) {
            throw new CompletionException(BrokerException.unwrap(failure));
        }
        long next = Math.min(Long.parseLong(end), at.getEndOffset());
        LOG.warn(
                "a redrive from {}-{} skipped offsets {} to {}, because their batch cannot be read",
                deadLetters().name(),
                at.getPartition(),
                at.getOffset(),
                next - 1);
        response.setSkipped(response.getSkipped() + next - at.getOffset()).setUnreadable(next - at.getOffset());
        return ReadResponse.newBuilder().setNextOffset(next).build();
    }

    private List<StoredDeadLetter> letters(ReadResponse read, long endOffset) {
        List<StoredDeadLetter> letters = new ArrayList<>();
        for (StoredRecord record : read.getRecordsList()) {
            if (record.getOffset() < endOffset) {
                StoredDeadLetter.parse(record)
                        .filter(letter -> letter.original().queue().equals(request.getQueue()))
                        .filter(letter -> request.getSinceMs() == 0 || record.getTimestampMs() >= request.getSinceMs())
                        .ifPresentOrElse(letters::add, () -> response.setSkipped(response.getSkipped() + 1));
            }
        }
        return letters;
    }

    private CompletableFuture<Void> count(List<StoredDeadLetter> letters) {
        letters.forEach(
                letter -> newestMillis = Math.max(newestMillis, letter.record().getTimestampMs()));
        response.setRedriven(letters.size());
        return CompletableFuture.completedFuture(null);
    }

    private CompletableFuture<Void> redriveAll(List<StoredDeadLetter> letters) {
        Map<QueuePartition, SortedSet<Long>> originals = new HashMap<>();
        letters.forEach(letter -> originals
                .computeIfAbsent(letter.original(), partition -> new TreeSet<>())
                .add(letter.originalOffset()));
        MetadataImage image = cluster.image();
        Map<QueuePartition, String> topics = new HashMap<>();
        for (QueuePartition partition : originals.keySet()) {
            image.topic(partition.topicId())
                    .filter(topic -> !topic.internal()
                            && topic.partition(partition.partition()).isPresent())
                    .ifPresent(topic -> topics.put(partition, topic.name()));
        }
        Set.copyOf(topics.values())
                .forEach(topic -> caller.require(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, topic)); // Q22
        Map<QueuePartition, Set<Long>> gone = new ConcurrentHashMap<>(originals);
        List<CompletableFuture<Void>> calls = new ArrayList<>();
        topics.forEach((partition, topic) -> {
            List<Long> offsets = List.copyOf(Objects.requireNonNull(originals.get(partition)));
            calls.add((request.getDryRun() ? belowLogStart(topic, partition, offsets) : atLeader(partition, offsets))
                    .thenAccept(found -> gone.put(partition, Set.copyOf(found))));
        });
        return Futures.all(calls).thenCompose(done -> {
            List<StoredDeadLetter> orphans = letters.stream()
                    .filter(one -> gone.getOrDefault(one.original(), Set.of()).contains(one.originalOffset()))
                    .toList();
            response.setRedriven(letters.size() - orphans.size());
            return (orphans.isEmpty() || target != null
                            ? CompletableFuture.completedFuture(Set.<String>of())
                            : topicsOfOtherQueues())
                    .thenCompose(shared -> produce(orphans, shared));
        });
    }

    private CompletableFuture<List<Long>> belowLogStart(String topic, QueuePartition partition, List<Long> offsets) {
        var start = PartitionQueries.query(topic, partition.partition()).setBeginning(true);
        return cluster.findAll(caller, List.of(start.build()))
                .thenApply(found -> offsets.stream()
                        .filter(offset -> offset < found.get(0).getOffset())
                        .toList());
    }

    /** The future has the offsets that the log no longer has. */
    private CompletableFuture<List<Long>> atLeader(QueuePartition partition, List<Long> offsets) {
        var call = AdministerQueueLeaderRequest.newBuilder()
                .setRedrive(RedriveOffsets.newBuilder()
                        .setKey(StateMessages.key(partition))
                        .addAllOffsets(offsets));
        return cluster.retrying(caller, () -> cluster.askLeader(cluster.route(partition), call, caller.timeLeft()))
                .thenApply(AdministerQueueLeaderResponse::getGoneOffsetsList);
    }

    // ---- originals that are gone

    private CompletableFuture<Set<String>> topicsOfOtherQueues() {
        return new QueueDescriptions(cluster).list(node).thenApply(all -> {
            if (all.getErrorsCount() > 0) {
                throw new BrokerException(all.getErrors(0));
            }
            return all.getQueuesList().stream()
                    .filter(one -> !one.getQueue().equals(request.getQueue()))
                    .flatMap(one -> one.getTopicsList().stream())
                    .collect(Collectors.toSet());
        });
    }

    private CompletableFuture<Void> produce(List<StoredDeadLetter> orphans, Set<String> shared) {
        CompletableFuture<Void> appended = CompletableFuture.completedFuture(null);
        for (var copies : byTarget(orphans, shared).entrySet()) {
            TopicImage topic = cluster.topic(copies.getKey());
            response.setProduced(response.getProduced() + copies.getValue().size());
            for (AppendRequest append :
                    request.getDryRun() ? List.<AppendRequest>of() : appends(topic, copies.getValue())) {
                appended = appended.thenCompose(previous -> append(topic, append))
                        .thenAccept(done -> response.setThrottleMs(caller.produced(append.getSerializedSize())));
            }
        }
        response.setGone(orphans.size() - response.getProduced());
        return appended;
    }

    /** Only on request does a copy go to a topic where other queues would repeat the job, or where it would replace a newer value of its key. */
    private Map<String, List<NewRecord>> byTarget(List<StoredDeadLetter> orphans, Set<String> shared) {
        Map<String, List<NewRecord>> copies = new TreeMap<>();
        for (StoredDeadLetter letter : orphans) {
            Optional.ofNullable(target)
                    .or(() -> sources.stream()
                            .filter(one -> one.name().equals(letter.originalTopic())
                                    && !shared.contains(one.name())
                                    && !TopicConfigCatalog.isCompacted(one))
                            .filter(one -> caller.sees(Operation.OPERATION_WRITE, Resource.RESOURCE_TOPIC, one.name()))
                            .findFirst())
                    .filter(topic -> letter.hasCopy())
                    .ifPresent(topic -> copies.computeIfAbsent(topic.name(), name -> new ArrayList<>())
                            .add(letter.copy()));
        }
        copies.keySet().forEach(name -> topic(Operation.OPERATION_WRITE, name));
        return copies;
    }

    /** A unary append compresses nothing, so a record that may fit only compressed takes the way of dead letters, which validates no schema. */
    private CompletableFuture<?> append(TopicImage topic, AppendRequest append) {
        long limitBytes = TopicConfigCatalog.number(topic, TopicConfigCatalog.MAX_MESSAGE_BYTES);
        if (append.getSerializedSize() > limitBytes / 2
                && !SchemaConfigs.validates(topic.configs())
                && !TopicConfigCatalog.hasKeyConditions(topic.configs())) {
            var copies = append.getRecordsList().stream().map(DeadLetter::of).toList();
            ByteBuffer batch = DeadLetter.batchOf(copies, data.clock().currentTimeMillis(), limitBytes);
            if (batch.remaining() <= limitBytes) {
                return DeadLetterAppends.send(data, topic.id(), append.getPartition(), batch);
            }
        }
        return data.appends().append(node, append);
    }

    /** Each copy goes to the partition of its key, in its order. */
    private static List<AppendRequest> appends(TopicImage topic, List<NewRecord> copies) {
        int partitions = topic.partitions().size();
        long maxBytes =
                Math.min(APPEND_BYTES, TopicConfigCatalog.number(topic, TopicConfigCatalog.MAX_MESSAGE_BYTES) / 4);
        List<AppendRequest> appends = new ArrayList<>();
        copies.stream()
                .collect(Collectors.groupingBy(copy -> copy.hasKeyBytes()
                        ? Murmur2.partitionOf(copy.getKeyBytes().toByteArray(), partitions)
                        : ANY_PARTITION))
                .forEach((partition, records) -> {
                    var append = AppendRequest.newBuilder().setTopic(topic.name());
                    if (partition != ANY_PARTITION) {
                        append.setPartition(partition);
                    }
                    long bytes = 0;
                    for (NewRecord record : records) {
                        if (append.getRecordsCount() > 0 && bytes + record.getSerializedSize() > maxBytes) {
                            appends.add(append.build());
                            append.clearRecords();
                            bytes = 0;
                        }
                        append.addRecords(record);
                        bytes += record.getSerializedSize();
                    }
                    appends.add(append.build());
                });
        return appends;
    }

    /** Q26: a redrive that has skipped dead letters of its queue keeps them, and so do the later ones. */
    private CompletableFuture<Void> commit(int partition, long offset) {
        if (request.getDryRun()) {
            return CompletableFuture.completedFuture(null);
        }
        DeadLetterProgress before = progress.get(partition);
        boolean keeps = before.keptOffset() < before.offset()
                || response.getGone() + response.getUnreadable() > 0
                || (request.getSinceMs() > 0 && response.getSkipped() > 0);
        return new DeadLetterProgress(
                        Math.max(offset, before.offset()),
                        keeps && !isRemoval ? Math.max(0, before.keptOffset()) : offset)
                .commit(cluster, node, request.getQueue(), deadLetters(), partition);
    }
}
