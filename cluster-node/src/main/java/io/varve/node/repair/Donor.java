// SPDX-License-Identifier: Apache-2.0
package io.varve.node.repair;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.RepairReadRequest;
import io.varve.proto.internal.v1.RepairReadResponse;
import io.varve.proto.internal.v1.ScrubReplicaRequest;
import io.varve.proto.internal.v1.ScrubReplicaResponse;
import io.varve.replication.Partition;
import io.varve.storage.Donation;
import io.varve.storage.Hole;
import io.varve.storage.LogException;
import io.varve.storage.LogId;
import io.varve.storage.PartitionLog;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Serves this node's copies of a log to the repairs of any replica (H5). It needs no leader, and no method blocks. <i>Thread-safe.</i> */
public record Donor(RepairNode node) {
    private static final int READ_BYTES = 2 << 20;
    private static final int SCRUB_BYTES = 8 << 20;
    private static final int SCRUB_STEPS_MAX = 256;

    /** Tries the replica, then its replaced copies, and then the object store. The future fails if a copy may exist but cannot be read now. */
    public CompletableFuture<RepairReadResponse> read(RepairReadRequest request) {
        LogId id = id(request.getTopicId(), request.getPartition());
        if (request.getOffset() == request.getEndOffset()) {
            return producers(id, request.getOffset(), request.getLeaderEpoch());
        }
        return node.onDisk(() -> readFiles(id, request))
                .thenCompose(found -> node.replicas()
                        .apply(id)
                        .filter(replica -> found.isEmpty())
                        .map(replica -> replica.repair().donateRemote(request.getOffset()))
                        .orElseGet(() -> CompletableFuture.completedFuture(found)))
                .thenApply(found -> found.map(donation -> RepairReadResponse.newBuilder()
                                .setBatches(UnsafeByteOperations.unsafeWrap(donation.batches()))
                                .setCompactedEndOffset(donation.compactedEndOffset()))
                        .orElseGet(() -> RepairReadResponse.newBuilder()
                                .setMissingEndOffset(missingEnd(id, request.getOffset())))
                        .build());
    }

    private Optional<Donation> readFiles(LogId id, RepairReadRequest request) throws LogException {
        long offset = request.getOffset();
        PartitionLog log = node.directory().find(id).orElse(null);
        Optional<Donation> found = log == null
                ? Optional.empty()
                : inService(log).repair().donate(offset, request.getEndOffset(), request.getLeaderEpoch(), READ_BYTES);
        return found.isPresent()
                ? found
                : node.directory()
                        .donateReplaced(id, offset, request.getEndOffset(), request.getLeaderEpoch(), READ_BYTES);
    }

    private static PartitionLog inService(PartitionLog log) throws LogException {
        if (log.damage().isPresent()) {
            throw new LogException(
                    LogException.Kind.CLOSED,
                    "log " + log.id() + " is out of service: "
                            + log.damage().get().detail());
        }
        return log;
    }

    private long missingEnd(LogId id, long offset) {
        PartitionLog log = node.directory().find(id).orElse(null);
        if (log == null || offset < log.logStartOffset()) {
            return log == null ? 0 : log.logStartOffset();
        }
        return log.holes().stream()
                .filter(hole -> hole.baseOffset() <= offset && offset < hole.endOffset())
                .mapToLong(Hole::endOffset)
                .findFirst()
                .orElse(0);
    }

    private CompletableFuture<RepairReadResponse> producers(LogId id, long offset, int leaderEpoch) {
        PartitionLog log = node.directory().find(id).orElse(null);
        if (log == null || log.holes().stream().anyMatch(Hole::isStartSnapshot)) {
            return CompletableFuture.completedFuture(RepairReadResponse.getDefaultInstance());
        }
        Partition replica = node.replicas().apply(id).orElse(null);
        if (replica == null || log.damage().isPresent()) {
            return CompletableFuture.failedFuture(
                    new LogException(LogException.Kind.CLOSED, "log " + id + " is not in service"));
        }
        return replica.repair()
                .donateProducers(offset, leaderEpoch)
                .thenApply(found -> found.map(snapshot -> RepairReadResponse.newBuilder()
                                .setProducers(UnsafeByteOperations.unsafeWrap(snapshot.state()))
                                .setProducersOffset(snapshot.endOffset())
                                .build())
                        .orElse(RepairReadResponse.getDefaultInstance()));
    }

    /** Verifies the next part of a log. The future fails if this node does not have the log in service. */
    public CompletableFuture<ScrubReplicaResponse> scrub(ScrubReplicaRequest request) {
        LogId id = id(request.getTopicId(), request.getPartition());
        return node.onDisk(() -> {
            PartitionLog log = inService(node.directory()
                    .find(id)
                    .orElseThrow(() -> new LogException(LogException.Kind.CLOSED, "this node has no log " + id)));
            var total = ScrubReplicaResponse.newBuilder().setNextOffset(request.getOffset());
            for (int steps = 0;
                    steps < SCRUB_STEPS_MAX && !total.getFinished() && total.getBytes() < SCRUB_BYTES;
                    steps++) {
                PartitionLog.Scrubbed step = log.scrub(total.getNextOffset(), (int) (SCRUB_BYTES - total.getBytes()));
                total.setNextOffset(step.nextOffset())
                        .setBytes(total.getBytes() + step.bytes())
                        .setDamaged(total.getDamaged() + step.damaged())
                        .setFinished(step.finished());
            }
            return total.setLogStartOffset(log.logStartOffset())
                    .setLogEndOffset(log.writtenEndOffset())
                    .setHoles(log.holes().size())
                    .build();
        });
    }

    private static LogId id(ByteString topicId, int partition) {
        return new LogId(Uuids.fromBytes(topicId), partition);
    }
}
