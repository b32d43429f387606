// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.admin;

import io.varve.broker.error.BrokerException;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.Uuids;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.FetchOffsetsRequest;
import io.varve.proto.v1.OffsetToCommit;
import io.varve.proto.v1.PartitionName;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * How far a queue has handled a partition of its dead-letter topic. It is a committed offset of the group {@code QUEUE.redrive} (Q13).
 * <i>Immutable.</i>
 *
 * @param offset where the next redrive begins
 * @param keptOffset the dead letters below it were redriven or removed; it stays behind if a redrive has skipped some (Q26)
 */
record DeadLetterProgress(long offset, long keptOffset) {
    private static final String GROUP_SUFFIX = ".redrive";
    private static final String KEPT = "kept from ";

    /** The future has the progress of every partition, by its number. */
    static CompletableFuture<List<DeadLetterProgress>> fetch(
            QueueCluster cluster, Caller node, String queue, TopicImage topic) {
        var fetch = FetchOffsetsRequest.newBuilder().setGroup(queue + GROUP_SUFFIX);
        topic.partitions()
                .forEach(one -> fetch.addPartitions(
                        PartitionName.newBuilder().setTopic(topic.name()).setPartition(one.partition())));
        return cluster.retrying(
                node,
                () -> cluster.groups()
                        .fetchOffsets(node, fetch.build())
                        .thenApply(fetched -> requireAll(fetched.getOffsetsList()).stream()
                                .map(DeadLetterProgress::of)
                                .toList()));
    }

    private static DeadLetterProgress of(CommittedOffset committed) {
        String note = committed.getMetadata();
        long kept = note.matches(KEPT + "\\d{1,18}") ? Long.parseLong(note.substring(KEPT.length())) : Long.MAX_VALUE;
        return new DeadLetterProgress(committed.getOffset(), Math.min(kept, committed.getOffset()));
    }

    CompletableFuture<Void> commit(QueueCluster cluster, Caller node, String queue, TopicImage topic, int partition) {
        CommitOffsetsRequest commit = CommitOffsetsRequest.newBuilder()
                .setGroup(queue + GROUP_SUFFIX)
                .addOffsets(OffsetToCommit.newBuilder()
                        .setTopic(topic.name())
                        .setTopicId(Uuids.toBytes(topic.id()))
                        .setPartition(partition)
                        .setOffset(offset)
                        .setMetadata(keptOffset < offset ? KEPT + keptOffset : ""))
                .build();
        return cluster.retrying(
                node,
                () -> cluster.groups()
                        .commitOffsets(node, commit)
                        .thenAccept(committed -> requireAll(committed.getResultsList())));
    }

    private static List<CommittedOffset> requireAll(List<CommittedOffset> offsets) {
        offsets.forEach(one -> BrokerException.throwIfSet(one.getError()));
        return offsets;
    }
}
