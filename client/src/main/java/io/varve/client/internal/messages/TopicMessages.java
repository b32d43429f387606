// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

import io.varve.client.internal.ClientContext;
import io.varve.proto.v1.CreatePartitionsRequest;
import io.varve.proto.v1.CreatePartitionsResponse;
import io.varve.proto.v1.DescribeTopicsRequest;
import io.varve.proto.v1.DescribeTopicsResponse;
import io.varve.proto.v1.ListTopicsRequest;
import io.varve.proto.v1.ListTopicsResponse;
import io.varve.proto.v1.TopicServiceGrpc;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Calls of the topic service, see {@code topic_service.proto}. <i>Thread-safe.</i> */
public final class TopicMessages {
    private final MessageCalls calls;

    public TopicMessages(ClientContext context) {
        this.calls = new MessageCalls(context);
    }

    public CompletableFuture<ListTopicsResponse> list(boolean includeInternal) {
        var request = ListTopicsRequest.newBuilder().setIncludeInternal(includeInternal);
        return calls.question(TopicServiceGrpc.getListTopicsMethod(), request.build());
    }

    public CompletableFuture<DescribeTopicsResponse> describe(List<String> names) {
        var request = DescribeTopicsRequest.newBuilder().addAllNames(names);
        return calls.question(TopicServiceGrpc.getDescribeTopicsMethod(), request.build());
    }

    public CompletableFuture<CreatePartitionsResponse> createPartitions(CreatePartitionsRequest request) {
        return calls.change(TopicServiceGrpc.getCreatePartitionsMethod(), request);
    }
}
