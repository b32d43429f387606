// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.transaction;

import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.group.GroupSettings;
import io.varve.proto.ErrorReasons;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.Marker;
import io.varve.proto.internal.v1.MarkerResult;
import io.varve.proto.internal.v1.WriteMarkersRequest;
import io.varve.proto.internal.v1.WriteMarkersResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.record.CoordinatorPosition;
import io.varve.record.TransactionMarker;
import io.varve.replication.AppendResult;
import io.varve.replication.Partition;
import io.varve.replication.RejectReason;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes the markers that a coordinator sends to this node (T12, T13). No method blocks. <i>Thread-safe.</i>
 *
 * @param replicas returns this node's replica of a partition, or null
 * @param nanoTime the clock of the partitions' loops
 */
public record MarkerWriter(
        BiFunction<UUID, Integer, @Nullable Partition> replicas, OffsetMarkers offsets, LongSupplier nanoTime) {
    /** How long a marker may take to be committed before its coordinator is told to try again. */
    static final Duration TIMEOUT = Duration.ofSeconds(8);

    /** The group coordinator, which is the only writer of the offsets topic (T21). */
    public interface OffsetMarkers {
        /** Completes when the marker is committed. It fails with an exception that {@link BrokerException#errorOf} knows. */
        CompletableFuture<?> write(int shard, int leaderEpoch, TransactionMarker marker, CoordinatorPosition position);
    }

    /** Completes when every marker has its result. The future does not fail. */
    public CompletableFuture<WriteMarkersResponse> write(WriteMarkersRequest request) {
        return Futures.all(request.getMarkersList().stream().map(this::write).toList())
                .thenApply(results ->
                        WriteMarkersResponse.newBuilder().addAllResults(results).build());
    }

    private CompletableFuture<MarkerResult> write(Marker sent) {
        Partition partition = replicas.apply(Uuids.fromBytes(sent.getTopicId()), sent.getPartition());
        if (partition == null) {
            return CompletableFuture.completedFuture(
                    failed(RejectReason.NOT_LEADER_OR_FOLLOWER, "the leader has no replica of the partition yet"));
        }
        TransactionMarker marker = new TransactionMarker(
                sent.getProducerId(), (short) sent.getProducerEpoch(), sent.getCommit(), sent.getCoordinatorEpoch());
        CoordinatorPosition position = new CoordinatorPosition(sent.getCoordinatorEpoch(), sent.getCoordinatorOffset());
        if (partition.name().equals(GroupSettings.TOPIC.partitionName(sent.getPartition()))) {
            return offsets.write(sent.getPartition(), sent.getLeaderEpoch(), marker, position)
                    .handle((written, failure) -> failure == null
                            ? MarkerResult.getDefaultInstance()
                            : failed(BrokerException.errorOf(failure)));
        }
        CompletableFuture<MarkerResult> result = new CompletableFuture<>();
        partition.appendMarker(
                marker,
                position,
                sent.getLeaderEpoch(),
                nanoTime.getAsLong() + TIMEOUT.toNanos(),
                appended -> result.complete(resultOf(appended)));
        return result;
    }

    private static MarkerResult resultOf(AppendResult result) {
        return switch (result) {
            case AppendResult.Appended _ -> MarkerResult.getDefaultInstance();
            case AppendResult.Rejected rejected -> failed(rejected.reason(), rejected.message());
            case AppendResult.Indeterminate unknown -> failed(unknown.reason(), unknown.message());
        };
    }

    private static MarkerResult failed(RejectReason reason, String message) {
        return failed(ErrorReasons.error(ErrorReason.valueOf("ERROR_REASON_" + reason.name()), message));
    }

    private static MarkerResult failed(Error error) {
        return MarkerResult.newBuilder().setError(error).build();
    }
}
