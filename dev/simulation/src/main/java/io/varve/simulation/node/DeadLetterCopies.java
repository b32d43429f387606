// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.ErrorReasons;
import io.varve.proto.Uuids;
import io.varve.proto.coordinator.v1.DeadLetterBatch;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.queue.core.DeadRecord;
import io.varve.queue.core.QueueCore;
import io.varve.queue.leader.OpenCore;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.replication.AckLevel;
import io.varve.replication.producer.InternalProducers;
import io.varve.simulation.check.BatchId;
import io.varve.simulation.client.ClientAnswer;
import io.varve.simulation.client.ClientRequest;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Appends the dead letters of one core to partition 0 of their topic, as an idempotent producer (Q12). A dead letter only names its original. */
final class DeadLetterCopies {
    private static final int RECORDS_MAX = 6;
    private static final int BATCH_BYTES_MAX = 2 << 10;
    private static final long APPEND_TIMEOUT_NANOS = 1_200_000_000L;
    private static final long CALL_TIMEOUT_NANOS = 1_500_000_000L;
    private static final long TIMESTAMP_MILLIS = 1_700_000_000_000L;

    /** The target has lost the producer's earlier batches. */
    private static final Set<String> FINAL_REASONS = Set.of("OUT_OF_ORDER_SEQUENCE_NUMBER", "UNKNOWN_PRODUCER_ID");

    private final NodeQueues queues;
    private final OpenCore core;

    DeadLetterCopies(NodeQueues queues, OpenCore core) {
        this.queues = queues;
        this.core = core;
    }

    void plan(String topic, List<DeadRecord> records, @Nullable DeadLetterBatch previous) {
        TopicImage target = queues.node.image().topic(topic).orElse(null);
        if (target == null) {
            fail("topic " + topic + " does not exist", false);
            return;
        }
        DeadLetterBatch.Builder batch =
                DeadLetterBatch.newBuilder().setTopic(topic).setTopicId(Uuids.toBytes(target.id()));
        records.stream().limit(RECORDS_MAX).forEach(record -> batch.addOffsets(record.offset()));
        if (previous != null && previous.getTopicId().equals(batch.getTopicId())) {
            batch.setProducerId(previous.getProducerId())
                    .setBaseSequence(previous.getBaseSequence() + previous.getOffsetsCount());
            core.post(open -> open.onCopyPlanned(batch.build()));
            return;
        }
        var unused = queues.producerIds.next().whenComplete((id, failure) -> {
            if (failure == null) {
                core.post(open -> open.onCopyPlanned(
                        batch.setProducerId(InternalProducers.idFor(id)).build()));
            } else {
                fail("there is no producer id", false);
            }
        });
    }

    void copy(DeadLetterBatch batch, List<DeadRecord> records) {
        UUID topicId = Uuids.fromBytes(batch.getTopicId());
        PartitionImage target = queues.node.image().partition(topicId, 0).orElse(null);
        if (target == null || !target.hasLeader() || !queues.node.isAlive()) {
            // The topic may also be newer than this node's metadata, and may already have the batch.
            fail("the topic has no leader", target == null && queues.isDeleted(topicId));
            return;
        }
        List<Long> offsets = records.stream().map(DeadRecord::offset).toList();
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, BATCH_BYTES_MAX);
        for (long offset : offsets) {
            String origin = core.partition().queue() + " " + core.partition().topicId() + "-"
                    + core.partition().partition() + " " + offset;
            builder.tryAppend(TIMESTAMP_MILLIS, null, origin.getBytes(StandardCharsets.UTF_8), List.of());
        }
        ByteBuffer bytes = builder.build(batch.getProducerId(), (short) 0, batch.getBaseSequence());
        queues.events().copying(BatchId.of(bytes, 0), core.partition(), offsets);
        queues.calls.call(
                target.leader(),
                new ClientRequest.Produce(topicId, 0, target.leaderEpoch(), AckLevel.ALL, APPEND_TIMEOUT_NANOS, bytes),
                CALL_TIMEOUT_NANOS,
                this::answered);
    }

    private void answered(@Nullable ClientAnswer answer) {
        String reason =
                answer instanceof ClientAnswer.Refused refused ? refused.error().reason() : "no response";
        if (answer instanceof ClientAnswer.Stored || reason.equals("DUPLICATE_SEQUENCE_NUMBER")) {
            core.post(QueueCore::onCopied);
        } else {
            fail(reason, FINAL_REASONS.contains(reason));
        }
    }

    private void fail(String why, boolean isAbandoned) {
        Error error = ErrorReasons.error(ErrorReason.ERROR_REASON_REQUEST_TIMED_OUT, why);
        core.post(open -> open.onCopyFailed(error, isAbandoned));
    }
}
