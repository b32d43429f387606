// SPDX-License-Identifier: Apache-2.0
package io.varve.node.data;

import io.netty.buffer.ByteBuf;
import io.varve.kafka.port.AppendOptions;
import io.varve.metadata.topic.TopicNames;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.record.BatchCheck;
import io.varve.record.InvalidBatchException;
import io.varve.record.ProducedHeader;
import io.varve.replication.AckLevel;
import io.varve.replication.Append;
import io.varve.replication.AppendCompletion;
import io.varve.replication.Partition;
import io.varve.replication.RejectReason;
import io.varve.storage.Chunk;
import io.varve.transport.ProduceBatch;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The way of a received batch to its partition, on the event loop that received it. Size, fields and CRC are checked here and not on the partition's
 * loop: the bytes were just copied and are still in this core's cache, connections spread over the event loops while a partition has only one loop, and
 * damaged batches never take a turn of it. Order is kept, since one event loop posts everything that a stream brings. *Thread-safe.*
 */
final class BatchIntake {
    private final PartitionLookup lookup;
    private final AppendGate gate;
    private final DataLimits limits;

    BatchIntake(DataPlane plane) {
        this.lookup = plane.lookup();
        this.gate = plane.gate();
        this.limits = plane.limits();
    }

    /**
     * Takes over the batch's buffer. What became of it is heard once, now or later.
     *
     * @param refused hears why it did not come to its partition
     */
    void submit(ProduceBatch batch, AppendOptions options, AppendCompletion completion, Consumer<Error> refused) {
        ByteBuf bytes = batch.batch();
        Partition partition = lookup.find(batch.topicId(), batch.partition());
        if (partition == null) {
            bytes.release();
            refused.accept(lookup.whyMissing(batch.topicId(), batch.partition()));
            return;
        }
        AckLevel acks = acks(batch.acks());
        Error refusal = acks == null ? badAcks(partition, batch) : check(partition, batch, options);
        if (refusal != null || acks == null) {
            bytes.release();
            refused.accept(refusal == null ? badAcks(partition, batch) : refusal);
            return;
        }
        long deadline = System.nanoTime() + timeoutNanos(batch.timeoutMs());
        partition.append(new Append(
                Chunk.of(bytes), acks, batch.leaderEpoch(), deadline, completion, options.resumesSequence()));
    }

    private @Nullable Error check(Partition partition, ProduceBatch batch, AppendOptions options) {
        return batch.timeoutMs() < 0
                ? StatusMapper.refused(
                        ErrorReason.ERROR_REASON_INVALID_REQUEST,
                        "partition " + partition.name() + ": timeout_ms " + batch.timeoutMs() + " is below 0")
                : admit(partition, batch.batch(), options);
    }

    private static Error badAcks(Partition partition, ProduceBatch batch) {
        return StatusMapper.refused(
                ErrorReason.ERROR_REASON_INVALID_REQUIRED_ACKS,
                "partition " + partition.name() + ": acks " + batch.acks() + " is none of NONE, LEADER, ALL");
    }

    /** Returns why the batch must not be appended, or null after normalizing its header in place. Borrows the bytes. */
    @Nullable
    Error admit(Partition partition, ByteBuf bytes, AppendOptions options) {
        if (isOfReservedTopic(partition.name())) {
            return StatusMapper.refused(
                    ErrorReason.ERROR_REASON_INVALID_TOPIC_EXCEPTION,
                    "partition " + partition.name() + " belongs to the cluster itself, which alone writes to it");
        }
        String full = gate.refusal();
        if (full != null) {
            return StatusMapper.refused(RejectReason.DISK_FULL, full);
        }
        int size = bytes.readableBytes();
        ByteBuffer batch = bytes.nioBuffer();
        BatchCheck check =
                BatchCheck.checkProduced(batch, 0, size, Math.min(partition.maxBatchBytes(), limits.maxBatchBytes()));
        if (!check.isValid()) {
            return StatusMapper.of(check, partition.name());
        }
        try {
            ProducedHeader.normalize(batch, 0, System.currentTimeMillis(), options.verifiesMaxTimestamp());
            return null;
        } catch (InvalidBatchException e) {
            return StatusMapper.refused(
                    ErrorReason.ERROR_REASON_INVALID_RECORD,
                    "partition " + partition.name() + ": the records cannot be read: " + e.getMessage());
        }
    }

    /** Allocates nothing for a name without the prefix that all reserved names have. */
    private static boolean isOfReservedTopic(String partition) {
        return partition.startsWith("__") && TopicNames.isReserved(partition.substring(0, partition.lastIndexOf('-')));
    }

    private long timeoutNanos(int timeoutMs) {
        return timeoutMs == 0
                ? limits.defaultTimeout().toNanos()
                : Math.min(TimeUnit.MILLISECONDS.toNanos(timeoutMs), DataLimits.TIMEOUT_MAX.toNanos());
    }

    static @Nullable AckLevel acks(io.varve.proto.v1.Acks wanted) {
        return switch (wanted) {
            case ACKS_NONE -> AckLevel.NONE;
            case ACKS_LEADER -> AckLevel.LEADER;
            case ACKS_ALL -> AckLevel.ALL;
            case ACKS_UNSPECIFIED, UNRECOGNIZED -> null;
        };
    }
}
