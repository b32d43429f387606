// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.admin;

import io.varve.client.DataLossNotice;
import io.varve.client.RecoveryPlan;
import io.varve.client.TopicPartition;
import io.varve.proto.v1.PartitionRecovery;
import io.varve.proto.v1.RecoveryReplica;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/** Converts between the messages of the recovery service and the client's types. */
final class RecoveryAnswers {

    private RecoveryAnswers() {}

    static RecoveryPlan plan(io.varve.proto.v1.RecoveryPlan plan) {
        Answers.throwIf(plan.hasError(), plan.getError());
        return new RecoveryPlan(
                TopicPartition.of(plan.getTopic(), plan.getPartition()),
                plan.getPartitionEpoch(),
                plan.getReplicasList().stream().map(RecoveryAnswers::replica).toList(),
                plan.getRecommendedNodeId() == 0 ? OptionalInt.empty() : OptionalInt.of(plan.getRecommendedNodeId()));
    }

    private static RecoveryPlan.Replica replica(RecoveryReplica replica) {
        var state = Answers.constant(RecoveryPlan.State.class, "RECOVERY_REPLICA_STATE_", replica.getState());
        var log = new RecoveryPlan.Log(
                replica.getLastEpoch(),
                replica.getLogEndOffset(),
                replica.getHighWatermark(),
                replica.getFirstOffsetAtRisk(),
                replica.getKnownLostRecords());
        return new RecoveryPlan.Replica(
                replica.getNodeId(),
                state,
                replica.getComplete(),
                state == RecoveryPlan.State.AVAILABLE ? Optional.of(log) : Optional.empty());
    }

    /** Builds the request. A replica without a log in the plan gets the end offset -1, so an uninspected log is never elected. */
    static PartitionRecovery request(RecoveryPlan plan, int nodeId) {
        return PartitionRecovery.newBuilder()
                .setTopic(plan.partition().topic())
                .setPartition(plan.partition().partition())
                .setNodeId(nodeId)
                .setPartitionEpoch(plan.partitionEpoch())
                .setLogEndOffset(plan.replicas().stream()
                        .filter(replica -> replica.nodeId() == nodeId)
                        .flatMap(replica -> replica.log().stream())
                        .mapToLong(RecoveryPlan.Log::logEndOffset)
                        .findFirst()
                        .orElse(-1))
                .build();
    }

    static List<DataLossNotice> notices(List<io.varve.proto.v1.DataLossNotice> notices) {
        return notices.stream()
                .map(notice -> new DataLossNotice(
                        TopicPartition.of(notice.getTopic(), notice.getPartition()),
                        Instant.ofEpochMilli(notice.getTimeMs()),
                        notice.getLeader(),
                        notice.getLeaderEpoch(),
                        notice.getElections(),
                        notice.getFirstOffsetAtRisk(),
                        notice.getLogEndOffset(),
                        notice.getKnownLostRecords(),
                        notice.getAbandonedOffsets()))
                .toList();
    }
}
