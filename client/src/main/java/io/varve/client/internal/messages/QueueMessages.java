// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

import io.varve.client.internal.ClientContext;
import io.varve.proto.v1.AlterQueueRequest;
import io.varve.proto.v1.AlterQueueResponse;
import io.varve.proto.v1.CreateQueueRequest;
import io.varve.proto.v1.CreateQueueResponse;
import io.varve.proto.v1.DeleteQueuesRequest;
import io.varve.proto.v1.DeleteQueuesResponse;
import io.varve.proto.v1.DescribeQueuesRequest;
import io.varve.proto.v1.DescribeQueuesResponse;
import io.varve.proto.v1.ListQueuesRequest;
import io.varve.proto.v1.ListQueuesResponse;
import io.varve.proto.v1.QueueServiceGrpc;
import io.varve.proto.v1.RedriveRequest;
import io.varve.proto.v1.RedriveResponse;
import io.varve.proto.v1.ResetQueueRequest;
import io.varve.proto.v1.ResetQueueResponse;
import java.util.concurrent.CompletableFuture;

/** The administrative calls of {@code queue_service.proto}. <i>Thread-safe.</i> */
public final class QueueMessages {
    private final MessageCalls calls;

    public QueueMessages(ClientContext context) {
        this.calls = new MessageCalls(context);
    }

    public CompletableFuture<CreateQueueResponse> create(CreateQueueRequest request) {
        return calls.change(QueueServiceGrpc.getCreateQueueMethod(), request);
    }

    public CompletableFuture<AlterQueueResponse> alter(AlterQueueRequest request) {
        return request.getValidateOnly()
                ? calls.question(QueueServiceGrpc.getAlterQueueMethod(), request)
                : calls.change(QueueServiceGrpc.getAlterQueueMethod(), request);
    }

    public CompletableFuture<ListQueuesResponse> list(ListQueuesRequest request) {
        return calls.question(QueueServiceGrpc.getListQueuesMethod(), request);
    }

    public CompletableFuture<DescribeQueuesResponse> describe(DescribeQueuesRequest request) {
        return calls.question(QueueServiceGrpc.getDescribeQueuesMethod(), request);
    }

    public CompletableFuture<ResetQueueResponse> reset(ResetQueueRequest request) {
        return request.getDryRun()
                ? calls.question(QueueServiceGrpc.getResetQueueMethod(), request)
                : calls.change(QueueServiceGrpc.getResetQueueMethod(), request);
    }

    public CompletableFuture<DeleteQueuesResponse> delete(DeleteQueuesRequest request) {
        return calls.change(QueueServiceGrpc.getDeleteQueuesMethod(), request);
    }

    /** Makes one call, which examines a limited number of dead letters. */
    public CompletableFuture<RedriveResponse> redrive(RedriveRequest request) {
        return request.getDryRun()
                ? calls.question(QueueServiceGrpc.getRedriveMethod(), request)
                : calls.change(QueueServiceGrpc.getRedriveMethod(), request);
    }
}
