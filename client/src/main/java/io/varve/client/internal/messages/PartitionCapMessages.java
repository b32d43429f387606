// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

import io.varve.proto.v1.ListPartitionCapsRequest;
import io.varve.proto.v1.ListPartitionCapsResponse;
import io.varve.proto.v1.PartitionCapServiceGrpc;
import io.varve.proto.v1.RemovePartitionCapRequest;
import io.varve.proto.v1.RemovePartitionCapResponse;
import io.varve.proto.v1.SetPartitionCapRequest;
import io.varve.proto.v1.SetPartitionCapResponse;
import java.util.concurrent.CompletableFuture;

/** The calls of {@code partition_cap_service.proto}. <i>Thread-safe.</i> */
public final class PartitionCapMessages {
    private final MessageCalls calls;

    PartitionCapMessages(MessageCalls calls) {
        this.calls = calls;
    }

    public CompletableFuture<ListPartitionCapsResponse> list() {
        return calls.question(
                PartitionCapServiceGrpc.getListPartitionCapsMethod(), ListPartitionCapsRequest.getDefaultInstance());
    }

    public CompletableFuture<SetPartitionCapResponse> set(String prefix, int maxPartitions) {
        return calls.change(
                PartitionCapServiceGrpc.getSetPartitionCapMethod(),
                SetPartitionCapRequest.newBuilder()
                        .setPrefix(prefix)
                        .setMaxPartitions(maxPartitions)
                        .build());
    }

    public CompletableFuture<RemovePartitionCapResponse> remove(String prefix) {
        return calls.change(
                PartitionCapServiceGrpc.getRemovePartitionCapMethod(),
                RemovePartitionCapRequest.newBuilder().setPrefix(prefix).build());
    }
}
