// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.consume;

import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.ListedOffset;
import io.varve.client.OffsetAndMetadata;
import io.varve.client.OutOfRange;
import io.varve.client.Outcome;
import io.varve.client.Start;
import io.varve.client.TopicPartition;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.Cluster.TopicListener;
import io.varve.client.internal.ConsumerSettings;
import io.varve.client.internal.Errors;
import io.varve.client.internal.MembershipSettings;
import io.varve.client.internal.OffsetLookup;
import io.varve.client.internal.TopicViews;
import io.varve.proto.DeletedRecords;
import io.varve.proto.v1.PartitionMetadata;
import io.varve.proto.v1.TopicMetadata;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves the positions of cursors from the group's committed offsets, or else from the configured start. Lookups are asynchronous, and post
 * their results to the inbox. <i>Confined to the consumer's thread.</i>
 */
final class PositionFinder {
    private static final Logger log = LoggerFactory.getLogger(PositionFinder.class);

    private final ClientContext context;
    private final ConsumerSettings settings;
    private final OffsetLookup lookup;
    private final TopicListener listener;
    private final @Nullable StoredOffsets stored;
    private final Consumer<Runnable> inbox;

    PositionFinder(
            ClientContext context,
            ConsumerSettings settings,
            OffsetLookup lookup,
            TopicListener listener,
            Consumer<Runnable> inbox) {
        this.context = context;
        this.settings = settings;
        this.lookup = lookup;
        this.listener = listener;
        this.inbox = inbox;
        MembershipSettings group = settings.group();
        this.stored = group == null ? null : new StoredOffsets(context, group.id(), settings.readsCommitted());
    }

    void find(Collection<PartitionCursor> cursors) {
        List<PartitionCursor> inGroup = new ArrayList<>();
        Map<String, List<PartitionCursor>> byTopic = new HashMap<>();
        for (PartitionCursor cursor : cursors) {
            if (cursor.needsCommittedOffset && stored != null) {
                inGroup.add(cursor);
            } else if (cursor.unresolved instanceof Start.None) {
                cursor.fail(noPosition(cursor), true);
            } else {
                byTopic.computeIfAbsent(cursor.partition.topic(), t -> new ArrayList<>())
                        .add(cursor);
            }
        }
        if (stored != null && !inGroup.isEmpty()) {
            ask(inGroup, stored.find(partitions(inGroup)), PositionFinder::resumeAtCommitted);
        }
        byTopic.forEach(this::resolve);
    }

    /** Looks up each leader's partitions separately, so that a silent leader delays only its own. */
    private void resolve(String topic, List<PartitionCursor> cursors) {
        Map<TopicPartition, Start> positions = new HashMap<>();
        for (PartitionCursor cursor : cursors) {
            if (cursor.unresolved != null) {
                positions.put(cursor.partition, cursor.unresolved);
            }
        }
        context.cluster().follow(listener, topic);
        TopicMetadata known = context.cluster().known(topic);
        var metadata = known == null ? context.cluster().refresh(topic) : CompletableFuture.completedFuture(known);
        var lookups = metadata.thenApply(found -> findByLeader(found, positions));
        for (PartitionCursor cursor : cursors) {
            var own = lookups.thenCompose(all -> Objects.requireNonNull(all.get(cursor.partition)));
            ask(List.of(cursor), own, (same, found) -> {
                boolean isEarliest = same.unresolved instanceof Start.Earliest;
                same.resolved(offset(found, same.partition));
                same.isProvisional = isEarliest;
            });
        }
    }

    private Map<TopicPartition, CompletableFuture<Map<TopicPartition, ListedOffset>>> findByLeader(
            TopicMetadata topic, Map<TopicPartition, Start> positions) {
        Map<Integer, Map<TopicPartition, Start>> byLeader = new HashMap<>();
        positions.forEach((partition, start) -> {
            PartitionMetadata known = TopicViews.partition(topic, partition.partition());
            byLeader.computeIfAbsent(known == null ? 0 : known.getLeader(), leader -> new HashMap<>())
                    .put(partition, start);
        });
        Map<TopicPartition, CompletableFuture<Map<TopicPartition, ListedOffset>>> lookups = new HashMap<>();
        for (Map<TopicPartition, Start> some : byLeader.values()) {
            var found = lookup.find(some);
            some.keySet().forEach(partition -> lookups.put(partition, found));
        }
        return lookups;
    }

    /** Resumes at the committed offset. If there is none, the configured start applies. */
    private static void resumeAtCommitted(PartitionCursor cursor, Map<TopicPartition, OffsetAndMetadata> found) {
        OffsetAndMetadata position = found.get(cursor.partition);
        cursor.needsCommittedOffset = false;
        if (position != null) {
            cursor.resolved(position.offset(), position.leaderEpoch());
        }
    }

    /** Handles an out-of-range position by failing or by moving to the nearest valid offset, as configured. */
    void findNearest(PartitionCursor cursor, ErrorDetails error) {
        TopicPartition p = cursor.partition;
        CompletableFuture<Long> nearest = lookup.find(Map.of(p, Start.EARLIEST))
                .thenCombine(lookup.find(Map.of(p, Start.LATEST)), (start, end) -> {
                    long first = offset(start, p);
                    return Math.max(first, Math.min(offset(end, p), cursor.position));
                });
        ask(List.of(cursor), nearest, (c, offset) -> {
            boolean isBehind = offset > c.position;
            if (isBehind && c.isProvisional) {
                c.resolved(offset);
                c.isProvisional = true;
            } else if (isBehind && settings.outOfRange() != OutOfRange.NEAREST_AND_REPORT) {
                c.fail(deleted(c, offset), true);
            } else if (settings.outOfRange() == OutOfRange.FAIL) {
                c.fail(error, true);
            } else {
                log.warn(
                        "partition {}: offset {} is out of range, resetting the position to {}: {}",
                        p,
                        c.position,
                        offset,
                        error.message());
                c.resolved(offset);
            }
        });
    }

    /** The command is part of the message, because a stack trace has no hint. */
    private ErrorDetails deleted(PartitionCursor cursor, long logStartOffset) {
        MembershipSettings group = settings.group();
        TopicPartition p = cursor.partition;
        String reader = group == null ? "the consumer" : "group " + group.id();
        return Errors.local(
                ErrorCode.OUT_OF_RANGE,
                "OFFSET_OUT_OF_RANGE",
                DeletedRecords.message(reader, p.topic(), p.partition(), cursor.position, logStartOffset)
                        + (group == null ? "" : "; " + DeletedRecords.remedy(group.id(), p.topic())),
                group == null
                        ? "read from the beginning of the partition"
                        : "to always skip deleted records, set onOutOfRange(NEAREST_AND_REPORT)");
    }

    /** Passes a lookup's result to each cursor, unless a seek has made it obsolete. */
    private <T> void ask(
            Collection<PartitionCursor> cursors, CompletableFuture<T> answer, BiConsumer<PartitionCursor, T> take) {
        Map<PartitionCursor, Integer> generations = new HashMap<>();
        for (PartitionCursor cursor : cursors) {
            generations.put(cursor, cursor.generation);
            cursor.requesting = true;
        }
        var unused =
                answer.whenComplete((found, failure) -> inbox.accept(() -> generations.forEach((cursor, generation) -> {
                    if (cursor.generation != generation) {
                        return;
                    }
                    cursor.requesting = false;
                    if (found == null) {
                        failed(cursor, failure, System.nanoTime());
                    } else {
                        take.accept(cursor, found);
                    }
                })));
    }

    /** Handles a lookup that has failed despite its retries. */
    void failed(PartitionCursor cursor, @Nullable Throwable failure, long now) {
        ErrorDetails error = failure == null
                ? Errors.network("the node sent no response", Outcome.NOT_APPLIED)
                : ClientContext.asVarveException(failure).details();
        cursor.backOff(now);
        boolean lostContact = error.code() == ErrorCode.UNAVAILABLE || error.code() == ErrorCode.DEADLINE_EXCEEDED;
        boolean wasThere = context.cluster().known(cursor.partition.topic()) != null;
        boolean ofGroup =
                error.reason().startsWith("COORDINATOR_") || error.reason().equals("UNSTABLE_OFFSET_COMMIT");
        if (lostContact && (wasThere || ofGroup)) {
            // The cluster is restarting, the network is down, or an open transaction holds the offset.
            log.warn("partition {}: the consumer is stalled and keeps retrying: {}", cursor.partition, error.message());
        } else {
            cursor.fail(error, false);
        }
    }

    private static List<TopicPartition> partitions(List<PartitionCursor> cursors) {
        return cursors.stream().map(c -> c.partition).toList();
    }

    private static long offset(Map<TopicPartition, ListedOffset> found, TopicPartition partition) {
        ListedOffset offset = found.get(partition);
        if (offset == null) {
            throw new IllegalStateException("no offset for " + partition + " in " + found);
        }
        return offset.offset();
    }

    private ErrorDetails noPosition(PartitionCursor cursor) {
        MembershipSettings group = settings.group();
        return Errors.local(
                ErrorCode.FAILED_PRECONDITION,
                "NO_OFFSET_FOR_PARTITION",
                group == null
                        ? "partition " + cursor.partition + " has no position to read from"
                        : "group " + group.id() + " has no committed offset for partition " + cursor.partition,
                "seek first, or build the consumer with startFrom");
    }
}
