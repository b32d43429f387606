// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.consume;

import io.varve.client.TopicPartition;
import io.varve.client.internal.ClientContext;
import io.varve.client.internal.Errors;
import io.varve.client.internal.Exceptions;
import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.FetchOffsetsRequest;
import io.varve.proto.v1.FetchOffsetsResponse;
import io.varve.proto.v1.GroupServiceGrpc;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Fetches a group's committed offsets. <i>Thread-safe.</i> */
final class StoredOffsets {
    private static final long UNSTABLE_PAUSE_NANOS = 20_000_000;

    private final ClientContext context;
    private final String group;
    private final boolean stable;

    /** @param stable whether an offset that is part of an open transaction fails with UNSTABLE_OFFSET_COMMIT (T22) */
    StoredOffsets(ClientContext context, String group, boolean stable) {
        this.stable = stable;
        this.context = context;
        this.group = group;
    }

    /** Fetches the offsets, omitting partitions that have none. The future completes on any client thread. */
    CompletableFuture<Map<TopicPartition, CommittedOffset>> find(Collection<TopicPartition> partitions) {
        if (partitions.isEmpty()) { // An empty request would return all partitions.
            return CompletableFuture.completedFuture(Map.of());
        }
        FetchOffsetsRequest.Builder request =
                FetchOffsetsRequest.newBuilder().setGroup(group).setRequireStable(stable);
        partitions.forEach(
                p -> request.addPartitionsBuilder().setTopic(p.topic()).setPartition(p.partition()));
        return fetch(
                request.build(),
                System.nanoTime() + context.settings().requestTimeout().toNanos());
    }

    /** Retries while an open transaction holds an offset. The node waits up to a second before it reports that. */
    private CompletableFuture<Map<TopicPartition, CommittedOffset>> fetch(
            FetchOffsetsRequest request, long deadlineNanos) {
        return context.cluster()
                .askAny(GroupServiceGrpc.getFetchOffsetsMethod(), request, true)
                .thenCompose(answer -> {
                    boolean unstable = answer.getOffsetsList().stream()
                            .anyMatch(offset ->
                                    offset.getError().getReason() == ErrorReason.ERROR_REASON_UNSTABLE_OFFSET_COMMIT);
                    if (!unstable || System.nanoTime() - deadlineNanos >= 0) {
                        return CompletableFuture.completedFuture(found(answer));
                    }
                    CompletableFuture<Void> pause = context.cluster().untilClosed(new CompletableFuture<>());
                    context.timer().after(UNSTABLE_PAUSE_NANOS, () -> pause.complete(null));
                    return pause.thenCompose(over -> fetch(request, deadlineNanos));
                });
    }

    private static Map<TopicPartition, CommittedOffset> found(FetchOffsetsResponse answer) {
        Map<TopicPartition, CommittedOffset> found = new HashMap<>();
        for (CommittedOffset offset : answer.getOffsetsList()) {
            if (offset.hasError()) {
                throw Exceptions.of(Errors.of(offset.getError()));
            }
            if (offset.getOffset() >= 0) {
                found.put(new TopicPartition(offset.getTopic(), offset.getPartition()), offset);
            }
        }
        return found;
    }
}
