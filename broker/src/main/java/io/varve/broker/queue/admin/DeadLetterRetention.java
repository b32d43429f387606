// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.admin;

import io.varve.broker.data.DataPlane;
import io.varve.broker.data.PartitionQueries;
import io.varve.broker.data.ReadSession;
import io.varve.broker.data.RecordDeletions;
import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TieringConfigs;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.v1.DeleteRecordsRequest;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.RecordsToDelete;
import io.varve.proto.v1.StoredRecord;
import io.varve.storage.LogId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Retention by time for dead-letter topics, which the log itself does not apply. It deletes from the start of a partition up to the first dead
 * letter that waits, of whichever queue (Q26). <i>Thread-safe.</i>
 */
final class DeadLetterRetention {
    private static final Logger LOG = LoggerFactory.getLogger(DeadLetterRetention.class);
    private static final int READ_BYTES = 1 << 20;

    private final QueueCluster cluster;
    private final DataPlane data;
    private CompletableFuture<Void> pass = CompletableFuture.completedFuture(null); // guarded by this

    DeadLetterRetention(QueueCluster cluster, DataPlane data) {
        this.cluster = cluster;
        this.data = data;
    }

    /** Visits the partitions that this node leads, one at a time, unless the previous pass still does. The future never fails. */
    synchronized CompletableFuture<Void> expire(ToLongFunction<LogId> heldOffsets) {
        if (pass.isDone()) {
            cluster.image().topics().all().stream()
                    .filter(topic -> topic.acceptsDeadLetters() && !TieringConfigs.isHeld(topic))
                    .forEach(topic -> enqueue(topic, heldOffsets));
        }
        return pass;
    }

    private synchronized void enqueue(TopicImage topic, ToLongFunction<LogId> heldOffsets) {
        long retentionMillis = Long.parseLong(TopicConfigCatalog.value(topic, TopicConfigCatalog.RETENTION_MS));
        for (PartitionImage one : topic.partitions()) {
            if (retentionMillis >= 0 && one.leader() == cluster.context().node().id()) {
                pass = pass.thenCompose(previous -> trim(
                                topic,
                                one.partition(),
                                data.clock().ages().cutoff(retentionMillis),
                                heldOffsets.applyAsLong(new LogId(topic.id(), one.partition()))))
                        .exceptionally(failure -> {
                            LOG.debug("the retention of {}-{} has failed", topic.name(), one.partition(), failure);
                            return null;
                        });
            }
        }
    }

    /** Deletes the handled records that are older than this time, up to those that a queue on the topic holds (Q30). A mirror follows the trims of its source instead. */
    CompletableFuture<Void> trim(TopicImage topic, int partition, long beforeMillis, long heldOffset) {
        if (!TopicConfigCatalog.hasDeletePolicy(topic) || !topic.mode().isWritable()) {
            return CompletableFuture.completedFuture(null);
        }
        Caller node = Caller.cluster();
        var query = PartitionQueries.query(topic.name(), partition);
        return cluster.findAll(
                        node,
                        List.of(
                                query.setBeginning(true).build(),
                                query.setTimestampMs(Math.max(0, beforeMillis)).build()))
                .thenCompose(found -> found.get(0).getOffset() >= found.get(1).getOffset()
                        ? CompletableFuture.completedFuture(null)
                        : trimFrom(topic, partition, found.get(0).getOffset(), beforeMillis, heldOffset));
    }

    private CompletableFuture<Void> trimFrom(
            TopicImage topic, int partition, long start, long beforeMillis, long heldOffset) {
        var request = ReadRequest.newBuilder()
                .setTopic(topic.name())
                .setPartition(partition)
                .setOffset(start)
                .setMaxBytes(READ_BYTES);
        ReadSession session = data.reads(Caller.cluster(), (why, othersWait) -> {});
        return session.read(request.build())
                .orTimeout(Caller.DEFAULT_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)
                .whenComplete((read, failure) -> session.close())
                .thenCompose(read -> handledEnd(topic, partition, read, beforeMillis))
                .thenApply(end -> Math.min(end, heldOffset))
                .thenCompose(end -> end <= start
                        ? CompletableFuture.completedFuture(null)
                        : delete(topic, partition, end)
                                .thenCompose(done -> trim(topic, partition, beforeMillis, heldOffset)));
    }

    /** The future has the offset of the first record that must stay, or the end of the read. */
    private CompletableFuture<Long> handledEnd(TopicImage topic, int partition, ReadResponse read, long beforeMillis) {
        Map<String, CompletableFuture<Long>> keptOffsets = new HashMap<>();
        CompletableFuture<Long> end = CompletableFuture.completedFuture(read.getNextOffset());
        for (StoredRecord record : read.getRecordsList()) {
            long offset = record.getOffset();
            if (record.getTimestampMs() >= beforeMillis) {
                return end.thenApply(first -> Math.min(first, offset));
            }
            var letter = StoredDeadLetter.parse(record);
            if (letter.isPresent()) {
                var kept = keptOffsets.computeIfAbsent(
                        letter.get().original().queue(),
                        queue -> DeadLetterProgress.fetch(cluster, Caller.cluster(), queue, topic)
                                .thenApply(all -> all.get(partition).keptOffset()));
                end = end.thenCombine(kept, (first, from) -> offset < from ? first : Math.min(first, offset));
            }
        }
        return end;
    }

    private CompletableFuture<Void> delete(TopicImage topic, int partition, long beforeOffset) {
        if (cluster.image().topic(topic.id()).isEmpty()) { // The request would reach a new topic of the same name.
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_ID, "topic " + topic.name() + " was deleted");
        }
        var request = DeleteRecordsRequest.newBuilder()
                .addPartitions(RecordsToDelete.newBuilder()
                        .setTopic(topic.name())
                        .setPartition(partition)
                        .setBeforeOffset(beforeOffset));
        return new RecordDeletions(data)
                .delete(request.build(), Caller.DEFAULT_TIMEOUT)
                .thenAccept(response ->
                        BrokerException.throwIfSet(response.getResults(0).getError()));
    }
}
