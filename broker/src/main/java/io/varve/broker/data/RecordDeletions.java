// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.peer.LeaderRouter.Effect;
import io.varve.broker.peer.LeaderRouter.Route;
import io.varve.broker.schema.RegistryTopic;
import io.varve.broker.security.Caller;
import io.varve.metadata.topic.TopicNames;
import io.varve.proto.internal.v1.ForwardDeleteRecordsRequest;
import io.varve.proto.internal.v1.ForwardDeleteRecordsResponse;
import io.varve.proto.v1.DeleteRecordsRequest;
import io.varve.proto.v1.DeleteRecordsResponse;
import io.varve.proto.v1.DeleteRecordsResult;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.RecordsToDelete;
import io.varve.replication.Append;
import io.varve.replication.Partition;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Deletes the records before an offset, through each partition's leader. It checks no ACLs. <i>Thread-safe</i>; no method blocks. */
public final class RecordDeletions {
    private final DataPlane plane;

    public RecordDeletions(DataPlane plane) {
        this.plane = plane;
    }

    /** The future has one result per partition, in the same order, and never fails. */
    public CompletableFuture<DeleteRecordsResponse> delete(DeleteRecordsRequest request, Duration timeout) {
        boolean forward = !request.hasAllowForward() || request.getAllowForward();
        return plane.router()
                .scatter(
                        request.getPartitionsList(),
                        item -> plane.router().toPartition(item.getTopic(), item.getPartition(), forward),
                        (route, part) -> route.isLocal()
                                ? Futures.all(part.stream().map(this::local).toList())
                                : remote(route, part, timeout),
                        RecordDeletions::failed)
                .thenApply(results -> DeleteRecordsResponse.newBuilder()
                        .addAllResults(results)
                        .build());
    }

    private CompletableFuture<List<DeleteRecordsResult>> remote(
            Route route, List<RecordsToDelete> items, Duration timeout) {
        var request = ForwardDeleteRecordsRequest.newBuilder()
                .setRequest(DeleteRecordsRequest.newBuilder().addAllPartitions(items));
        return route.forward(request.build(), ForwardDeleteRecordsResponse.class, timeout, Effect.CHANGE)
                .thenApply(response -> response.getResponse().getResultsList());
    }

    private CompletableFuture<DeleteRecordsResult> local(RecordsToDelete item) {
        var target = new PartitionQueries.Target(item.getTopic(), item.getPartition(), Append.ANY_EPOCH);
        return plane.queries()
                .ask(Caller.cluster(), Operation.OPERATION_DELETE, target, partition -> trim(partition, item))
                .exceptionally(failure -> failed(item, BrokerException.errorOf(failure)));
    }

    private CompletableFuture<DeleteRecordsResult> trim(Partition partition, RecordsToDelete item) {
        if (TopicNames.isReserved(item.getTopic())) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_TOPIC_EXCEPTION,
                    "partition " + partition.name() + " belongs to an internal topic, whose records cannot be deleted");
        }
        RegistryTopic.removalRefusal(plane.lookup.topic(item.getTopic())).ifPresent(BrokerException::throwIfSet);
        if (item.getBeforeOffset() < Partition.HIGH_WATERMARK) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "partition " + partition.name() + ": before_offset must be -1 or more, but is "
                            + item.getBeforeOffset());
        }
        long freedBytes = partition.bytesFreedByTrim(item.getBeforeOffset());
        return plane.queries()
                .found(partition, partition.trim(item.getBeforeOffset()))
                .thenApply(start -> result(item)
                        .setLogStartOffset(start.offset())
                        .setFreedBytes(freedBytes)
                        .build());
    }

    private static DeleteRecordsResult failed(RecordsToDelete item, Error why) {
        return result(item).setLogStartOffset(-1).setError(why).build();
    }

    private static DeleteRecordsResult.Builder result(RecordsToDelete item) {
        return DeleteRecordsResult.newBuilder().setTopic(item.getTopic()).setPartition(item.getPartition());
    }
}
