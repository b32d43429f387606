// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.backup;

import io.varve.broker.checkpoint.GroupOffsets;
import io.varve.broker.checkpoint.OffsetCopy;
import io.varve.broker.state.ClusterState;
import io.varve.metadata.Controller;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.internal.v1.MarkerHold;
import io.varve.proto.internal.v1.UploadResult;
import io.varve.proto.internal.v1.UploadTarget;
import io.varve.proto.v1.OffsetQuery;
import io.varve.replication.AppendResult;
import io.varve.replication.LeaderState;
import io.varve.replication.OffsetAnswer;
import io.varve.storage.Arrivals;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * What backups need of their node. It is called on their loop, and must not block. Every future completes within a bounded time, on any thread. A list
 * has one result for each item of the request, in the same order.
 */
public interface BackupPort {
    /** Stands for an offset whose leader did not answer. */
    long UNKNOWN = -1;

    int nodeId();

    /** Returns the newest metadata of this node. */
    MetadataImage image();

    Controller controller();

    /** Two nodes may believe this at the same time. */
    boolean isActiveController();

    /** Asks the leaders for offsets. */
    CompletableFuture<List<Long>> offsets(List<OffsetQuery> queries);

    /** Reads all consumer groups and queues that have offsets in these topics, without their other offsets. It fails unless it has read them all. */
    CompletableFuture<List<GroupOffsets>> readAllGroups(Set<String> topics);

    /** Reads one consumer group or queue, which need not exist. */
    CompletableFuture<GroupOffsets> readGroup(String name, boolean isQueue);

    /** Writes the offsets of a consumer group or a queue, whose dead-letter topic it creates if that is missing. The result is the reason for a failure, or empty. */
    CompletableFuture<String> commit(OffsetCopy copy);

    /** Returns empty unless this node leads the partition. */
    CompletableFuture<Optional<LeaderState>> leaderState(LogId log);

    /** Charges direct memory to the node's read budget, until the result is run. */
    Runnable charge(long bytes);

    /** As {@code PartitionWriter.appendCopy}, on this node's replica. The batches are copied before it returns. */
    CompletableFuture<AppendResult> append(LogId log, int leaderEpoch, List<ByteBuffer> batches);

    /** As {@code PartitionArrivals.adopt}, on this node's replica. */
    void adopt(LogId log, int leaderEpoch, Arrivals arrivals);

    /** As {@code Partition.trimCopy}, on this node's replica. */
    CompletableFuture<OffsetAnswer> trim(LogId log, int leaderEpoch, long offset);

    /** As {@link #readAllGroups}, without the queues. */
    CompletableFuture<List<GroupOffsets>> readConsumerGroups(Set<String> topics);

    /** Asks a transaction coordinator to start or release a hold, and returns its receipt (T30). */
    CompletableFuture<Long> holdMarkers(MarkerHold hold);

    /** As {@code ClusterUploads.upload}. */
    CompletableFuture<List<UploadResult>> upload(List<UploadTarget> targets, Duration wait);

    ClusterState state();

    /** Deletes the MQTT topic and route that this cluster has created by itself, and fails if they are in use. */
    default CompletableFuture<Void> releaseDefaultMqttTopic() {
        return CompletableFuture.completedFuture(null);
    }
}
