// SPDX-License-Identifier: Apache-2.0
package io.varve.node.control;

import io.grpc.stub.StreamObserver;
import io.varve.metadata.controller.ReplicaAnswer;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.image.ReplicaReport;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.DescribeReplicaRequest;
import io.varve.proto.internal.v1.DescribeReplicaResponse;
import io.varve.proto.internal.v1.ReplicaContent;
import io.varve.proto.internal.v1.ReplicaServiceGrpc.ReplicaServiceImplBase;

/** Reports the logs of this node's replicas, which the controller needs for partitions without a leader. <i>Thread-safe.</i> */
public final class ReplicaGrpcService extends ReplicaServiceImplBase {

    private final Replicas replicas;

    /** Reports the state of this node's replicas to the controller. */
    @FunctionalInterface
    public interface Replicas {

        /** Returns Unreachable if the epoch is not this node's, or if the node cannot report on the replica yet. Must not block. */
        ReplicaAnswer report(long brokerEpoch, ReplicaId replica);
    }

    public ReplicaGrpcService(Replicas replicas) {
        this.replicas = replicas;
    }

    @Override
    public void describeReplica(DescribeReplicaRequest request, StreamObserver<DescribeReplicaResponse> answers) {
        ReplicaId id = new ReplicaId(Uuids.fromBytes(request.getTopicId()), request.getPartition());
        var response = DescribeReplicaResponse.newBuilder();
        ReplicaAnswer answer = replicas.report(request.getBrokerEpoch(), id);
        if (answer instanceof ReplicaAnswer.Report report) {
            ReplicaReport content = report.report();
            response.setContent(ReplicaContent.newBuilder()
                    .setLastEpoch(content.lastEpoch())
                    .setLogEndOffset(content.logEndOffset())
                    .setHighWatermarkCheckpoint(content.highWatermarkCheckpoint()));
        } else if (answer instanceof ReplicaAnswer.Unusable unusable) {
            response.setUnusable(unusable.why());
        }
        answers.onNext(response.build());
        answers.onCompleted();
    }
}
