// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.error.Futures;
import io.varve.broker.peer.PeerCalls;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.LossEstimate;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.NodeReport;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.image.ReplicaReport;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.DescribeReplicaRequest;
import io.varve.proto.internal.v1.DescribeReplicaResponse;
import io.varve.proto.v1.RecoveryReplica;
import io.varve.proto.v1.RecoveryReplicaState;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Asks the replicas of partitions without a leader what their logs contain (P31). It serves one request. <i>Thread-safe.</i> */
final class ReplicaSurvey {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private final MetadataImage image;
    private final PeerCalls peers;

    /** These nodes are not asked again, so that each costs a request only one timeout. */
    private final Set<Integer> unreachable = ConcurrentHashMap.newKeySet();

    ReplicaSurvey(MetadataImage image, PeerCalls peers) {
        this.image = image;
        this.peers = peers;
    }

    /** @param report present if the replica is available */
    record Answer(
            int node, RecoveryReplicaState state, @Nullable NodeReport report) {}

    /** One answer for each replica of the partition, in the order of its assignment. */
    record Result(ReplicaId id, PartitionImage partition, List<Answer> answers) {
        List<NodeReport> reports() {
            return answers.stream()
                    .flatMap(answer -> Optional.ofNullable(answer.report()).stream())
                    .toList();
        }

        /** A silent or damaged replica on a live node may have the best log, so only an operator's own choice passes over it (H9). */
        Optional<Answer> awaited() {
            return answers.stream()
                    .filter(answer -> answer.state() == RecoveryReplicaState.RECOVERY_REPLICA_STATE_SILENT
                            || answer.state() == RecoveryReplicaState.RECOVERY_REPLICA_STATE_DAMAGED)
                    .findFirst();
        }

        /** The node with the latest epoch, then the longest log, or 0 if there is none to recommend. */
        int recommended() {
            return awaited().isPresent()
                    ? 0
                    : NodeReport.comparable(partition, reports()).stream()
                            .reduce((a, b) -> b.report().hasMoreThan(a.report()) ? b : a)
                            .map(NodeReport::nodeId)
                            .orElse(0);
        }

        RecoveryReplica describe(Answer answer) {
            int node = answer.node();
            var replica = RecoveryReplica.newBuilder()
                    .setNodeId(node)
                    .setState(answer.state())
                    .setComplete(answer.state() != RecoveryReplicaState.RECOVERY_REPLICA_STATE_DAMAGED
                            && (partition.isr().contains(node)
                                    || partition.elr().contains(node)));
            NodeReport report = answer.report();
            if (report != null) {
                LossEstimate loss = LossEstimate.of(partition, node, reports());
                replica.setLastEpoch(report.report().lastEpoch())
                        .setLogEndOffset(loss.logEndOffset())
                        .setHighWatermark(report.report().highWatermarkCheckpoint())
                        .setFirstOffsetAtRisk(loss.firstOffsetAtRisk())
                        .setKnownLostRecords(loss.knownLostRecords());
            }
            return replica.build();
        }
    }

    /** The future never fails. */
    CompletableFuture<Result> ask(ReplicaId id, PartitionImage partition) {
        return Futures.all(
                        partition.replicas().stream().map(node -> ask(id, node)).toList())
                .thenApply(answers -> new Result(id, partition, answers));
    }

    private CompletableFuture<Answer> ask(ReplicaId id, int node) {
        BrokerImage broker = image.broker(node).filter(BrokerImage::eligible).orElse(null);
        if (broker == null) {
            return CompletableFuture.completedFuture(
                    new Answer(node, RecoveryReplicaState.RECOVERY_REPLICA_STATE_DOWN, null));
        }
        Answer damaged = new Answer(node, RecoveryReplicaState.RECOVERY_REPLICA_STATE_DAMAGED, null);
        Answer silent = new Answer(node, RecoveryReplicaState.RECOVERY_REPLICA_STATE_SILENT, null);
        if (broker.isDamaged(id) || unreachable.contains(node)) {
            return CompletableFuture.completedFuture(broker.isDamaged(id) ? damaged : silent);
        }
        var request = DescribeReplicaRequest.newBuilder()
                .setBrokerEpoch(broker.epoch())
                .setTopicId(Uuids.toBytes(id.topicId()))
                .setPartition(id.partition())
                .build();
        return peers.call(node, request, DescribeReplicaResponse.class, TIMEOUT)
                .thenApply(response -> switch (response.getOutcomeCase()) {
                    case CONTENT -> available(broker, response);
                    case UNUSABLE -> damaged;
                    case OUTCOME_NOT_SET -> silent;
                })
                .exceptionally(failure -> {
                    unreachable.add(node);
                    return silent;
                });
    }

    private static Answer available(BrokerImage broker, DescribeReplicaResponse response) {
        var log = response.getContent();
        var report = new ReplicaReport(log.getLastEpoch(), log.getLogEndOffset(), log.getHighWatermarkCheckpoint());
        return new Answer(
                broker.id(),
                RecoveryReplicaState.RECOVERY_REPLICA_STATE_AVAILABLE,
                new NodeReport(broker.id(), broker.epoch(), report));
    }
}
