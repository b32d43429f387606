// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.admin;

import io.varve.broker.data.PartitionQueries;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.DeadLetterTopics;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.OffsetResult;
import io.varve.proto.v1.RedrivePosition;
import io.varve.proto.v1.WaitingDeadLetters;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Counts the dead letters that no redrive or removal has passed yet (Q26), from offsets alone. <i>Thread-safe.</i> */
record DeadLetterCounts(QueueCluster cluster) {

    /** The future never fails, and is empty if the topic's leaders or the coordinator of the progress do not answer in time. */
    CompletableFuture<Optional<WaitingDeadLetters>> count(Caller caller, String queue, String topicName) {
        TopicImage topic = cluster.image().topic(topicName).orElse(null);
        if (topic == null) { // The default topic is created for the first dead record.
            return CompletableFuture.completedFuture(Optional.of(WaitingDeadLetters.getDefaultInstance()));
        }
        Caller node = Caller.cluster().during("DescribeQueues", "", QueueCluster.queryTimeout(caller));
        List<OffsetQuery> queries = new ArrayList<>();
        for (PartitionImage partition : topic.partitions()) {
            var query = PartitionQueries.query(topicName, partition.partition());
            queries.add(query.setBeginning(true).build());
            queries.add(query.setEnd(true).build());
        }
        return DeadLetterProgress.fetch(cluster, node, queue, topic)
                .thenCombine(
                        cluster.findAll(node, queries),
                        (progress, bounds) -> Optional.of(waiting(queue, topicName, progress, bounds)))
                .exceptionally(_ -> Optional.empty());
    }

    private WaitingDeadLetters waiting(
            String queue, String topic, List<DeadLetterProgress> progress, List<OffsetResult> bounds) {
        WaitingDeadLetters.Builder waiting = WaitingDeadLetters.newBuilder();
        for (int partition = 0; partition < progress.size(); partition++) {
            long start = Math.max(
                    progress.get(partition).offset(), bounds.get(2 * partition).getOffset());
            long end = bounds.get(2 * partition + 1).getOffset();
            if (start < end) {
                waiting.setCount(waiting.getCount() + end - start)
                        .addPositions(RedrivePosition.newBuilder()
                                .setPartition(partition)
                                .setOffset(start)
                                .setEndOffset(end));
            }
        }
        MetadataImage image = cluster.image();
        boolean isShared = waiting.getCount() > 0
                && image.groupConfigs().keySet().stream()
                        .anyMatch(other -> !other.equals(queue)
                                && DeadLetterTopics.of(image, other).equals(Optional.of(topic)));
        return waiting.setShared(isShared).build();
    }
}
