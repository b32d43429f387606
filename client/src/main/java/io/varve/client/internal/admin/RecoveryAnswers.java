// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.admin;

import io.varve.client.DataLossNotice;
import io.varve.client.RecoveryPlan;
import io.varve.client.TopicPartition;
import io.varve.client.internal.Errors;
import io.varve.client.internal.Exceptions;
import io.varve.proto.v1.PartitionRecovery;
import io.varve.proto.v1.RecoveryReplica;
import io.varve.proto.v1.RecoveryResult;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/** Converts between the messages of the recovery service and the client's types. */
final class RecoveryAnswers {

    private RecoveryAnswers() {}

    static RecoveryPlan plan(io.varve.proto.v1.RecoveryPlan plan) {
        if (plan.hasError()) {
            throw Exceptions.of(Errors.of(plan.getError()));
        }
        return new RecoveryPlan(
                TopicPartition.of(plan.getTopic(), plan.getPartition()),
                plan.getPartitionEpoch(),
                plan.getReplicasList().stream().map(RecoveryAnswers::replica).toList(),
                plan.getRecommendedNodeId() == 0 ? OptionalInt.empty() : OptionalInt.of(plan.getRecommendedNodeId()));
    }

    private static RecoveryPlan.Replica replica(RecoveryReplica replica) {
        RecoveryPlan.State state = switch (replica.getState()) {
            case RECOVERY_REPLICA_STATE_AVAILABLE -> RecoveryPlan.State.AVAILABLE;
            case RECOVERY_REPLICA_STATE_DOWN -> RecoveryPlan.State.DOWN;
            case RECOVERY_REPLICA_STATE_SILENT -> RecoveryPlan.State.SILENT;
            case RECOVERY_REPLICA_STATE_DAMAGED -> RecoveryPlan.State.DAMAGED;
            case RECOVERY_REPLICA_STATE_UNSPECIFIED, UNRECOGNIZED -> RecoveryPlan.State.UNKNOWN;
        };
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

    static void requireElected(RecoveryResult result) {
        if (result.hasError()) {
            throw Exceptions.of(Errors.of(result.getError()));
        }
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
