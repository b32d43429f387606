// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue.dead;

import com.google.protobuf.UnsafeByteOperations;
import io.varve.broker.data.AppendOrigin;
import io.varve.broker.data.Appender;
import io.varve.broker.data.DataPlane;
import io.varve.broker.data.TopicAccess;
import io.varve.broker.error.BrokerException;
import io.varve.broker.peer.LeaderRouter.Effect;
import io.varve.broker.security.Caller;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.ForwardBatchRequest;
import io.varve.proto.internal.v1.ForwardBatchResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import java.nio.ByteBuffer;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** Appends a batch of dead letters on the leader of its target partition (Q12). <i>Thread-safe</i>; it does not block. */
public final class DeadLetterAppends {
    static final int TIMEOUT_MILLIS = 8_000;

    private DeadLetterAppends() {}

    /** Calls {@link #append} on the partition's leader. */
    public static CompletableFuture<ForwardBatchResponse> send(
            DataPlane plane, UUID topicId, int partition, ByteBuffer batch) {
        ForwardBatchRequest request = ForwardBatchRequest.newBuilder()
                .setTopicId(Uuids.toBytes(topicId))
                .setPartition(partition)
                .setBatch(UnsafeByteOperations.unsafeWrap(batch))
                .build();
        return plane.router()
                .toPartition(topicId, partition)
                .call(
                        request,
                        ForwardBatchResponse.class,
                        DeadLetterWriter.STEP_TIMEOUT,
                        Effect.CHANGE,
                        same -> append(plane, same));
    }

    /** Completes on any thread when the batch, or an earlier copy of it, is committed. It fails with a {@link BrokerException}. */
    public static CompletableFuture<ForwardBatchResponse> append(DataPlane plane, ForwardBatchRequest request) {
        UUID topicId = Uuids.fromBytes(request.getTopicId());
        try (Appender appender = plane.appender(Caller.cluster(), AppendOrigin.DEAD_LETTER)) {
            TopicAccess topic = appender.topic("", topicId);
            if (!topic.exists()) { // UNKNOWN_TOPIC_ID would abandon a batch whose first attempt may still succeed.
                return CompletableFuture.failedFuture(new BrokerException(
                        ErrorReason.ERROR_REASON_LEADER_NOT_AVAILABLE,
                        "the leader does not know the topic with id " + Uuids.toText(topicId) + " yet",
                        "try again soon"));
            }
            return appender.commit(topic, request.getPartition(), request.getBatch(), TIMEOUT_MILLIS, 0)
                    .handle((_, failure) -> {
                        Error error = failure == null ? null : BrokerException.errorOf(failure);
                        // A core sends a producer's next batch only after this one is committed, so a forgotten batch
                        // is committed.
                        if (error != null && error.getReason() != ErrorReason.ERROR_REASON_DUPLICATE_SEQUENCE_NUMBER) {
                            throw new BrokerException(error);
                        }
                        return ForwardBatchResponse.getDefaultInstance();
                    });
        }
    }
}
