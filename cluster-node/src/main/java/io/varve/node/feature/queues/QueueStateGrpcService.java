// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.queues;

import io.grpc.BindableService;
import io.varve.broker.queue.admin.QueueLeaderCalls;
import io.varve.broker.queue.hold.HeldPartitions;
import io.varve.broker.queue.state.LocalQueueStates;
import io.varve.grpc.call.ServiceBinder;
import io.varve.proto.internal.v1.QueueStateServiceGrpc;

/** {@code varve.internal.v1.QueueStateService}. */
public final class QueueStateGrpcService {
    private QueueStateGrpcService() {}

    /** Writes are on the path of every acknowledgement, so the loop that completes a call also sends its response, which saves a thread switch. */
    public static BindableService of(LocalQueueStates states, QueueLeaderCalls leader, HeldPartitions held) {
        return new ServiceBinder(QueueStateServiceGrpc.getServiceDescriptor(), Runnable::run)
                .peer(QueueStateServiceGrpc.getOpenQueueStateMethod(), states::open)
                .peer(QueueStateServiceGrpc.getReadQueuePagesMethod(), states::readPages)
                .peer(QueueStateServiceGrpc.getWriteQueueStatesMethod(), states::write)
                .peer(QueueStateServiceGrpc.getAdministerQueueStateMethod(), states::administer)
                .peer(QueueStateServiceGrpc.getDescribeQueueHoldsMethod(), held::describe)
                .peer(QueueStateServiceGrpc.getAdministerQueueLeaderMethod(), leader::administer);
    }
}
