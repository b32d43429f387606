// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.peer.PeerCalls;
import io.varve.metadata.Controller;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody.ElectLeaders;
import io.varve.metadata.command.CommandBody.ElectionType;
import io.varve.metadata.command.CommandBody.PartitionToElect;
import io.varve.metadata.command.CommandBody.UncleanChoice;
import io.varve.metadata.image.CommandResult.PartitionResult;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.NodeReport;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.ReplicaId;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.OfflinePartition;
import io.varve.proto.v1.PartitionRecovery;
import io.varve.proto.v1.RecoveryPlan;
import io.varve.proto.v1.RecoveryReplica;
import io.varve.proto.v1.RecoveryResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Plans and runs the unclean elections of one request, from one image (P31). The metadata machine checks each election again. */
final class UncleanElections {
    /** The replicas of this many partitions are asked at a time. */
    private static final int PARTITIONS_IN_FLIGHT = 100;

    private final MetadataImage image;
    private final ReplicaSurvey survey;

    UncleanElections(MetadataImage image, PeerCalls peers) {
        this.image = image;
        this.survey = new ReplicaSurvey(image, peers);
    }

    /** @param election null if the result already has its error */
    private record Choice(RecoveryResult result, @Nullable PartitionToElect election) {}

    CompletableFuture<List<RecoveryPlan>> plan(List<OfflinePartition> partitions) {
        return inTurns(partitions, one -> {
            var plan = RecoveryPlan.newBuilder().setTopic(one.getTopic()).setPartition(one.getPartition());
            return ask(one.getTopic(), one.getPartition())
                    .thenApply(found -> plan.setPartitionEpoch(found.partition().partitionEpoch())
                            .addAllReplicas(found.answers().stream()
                                    .map(found::describe)
                                    .toList())
                            .setRecommendedNodeId(found.recommended())
                            .build())
                    .exceptionally(failure ->
                            plan.setError(BrokerException.errorOf(failure)).build());
        });
    }

    CompletableFuture<List<RecoveryResult>> recover(Controller controller, List<PartitionRecovery> partitions) {
        return inTurns(
                        partitions,
                        one -> ask(one.getTopic(), one.getPartition())
                                .thenApply(found -> choose(one, found))
                                .exceptionally(
                                        failure -> new Choice(failed(one, BrokerException.errorOf(failure)), null)))
                .thenCompose(choices -> submit(controller, choices));
    }

    static RecoveryResult failed(PartitionRecovery one, Error error) {
        return resultOf(one).setError(error).build();
    }

    private static RecoveryResult.Builder resultOf(PartitionRecovery one) {
        return RecoveryResult.newBuilder().setTopic(one.getTopic()).setPartition(one.getPartition());
    }

    private CompletableFuture<ReplicaSurvey.Result> ask(String name, int number) {
        Optional<TopicImage> topic = image.topic(name);
        PartitionImage partition =
                topic.flatMap(found -> found.partition(number)).orElse(null);
        if (partition == null) {
            return CompletableFuture.failedFuture(
                    new BrokerException(AdminErrors.unknownPartition(topic, name, number)));
        }
        if (partition.hasLeader()) {
            return CompletableFuture.failedFuture(new BrokerException(
                    ErrorReason.ERROR_REASON_ELECTION_NOT_NEEDED,
                    "partition %s:%d needs no recovery, because node %d leads it"
                            .formatted(name, number, partition.leader()),
                    "list its replicas with `varve partition state %s:%d`".formatted(name, number)));
        }
        return survey.ask(new ReplicaId(topic.orElseThrow().id(), number), partition);
    }

    private static Choice choose(PartitionRecovery wanted, ReplicaSurvey.Result found) {
        String name = wanted.getTopic() + ":" + wanted.getPartition();
        int node = wanted.getNodeId() == 0 ? recommended(name, found) : wanted.getNodeId();
        ReplicaSurvey.Answer answer = found.answers().stream()
                .filter(one -> one.node() == node)
                .findFirst()
                .orElseThrow(() -> unavailable(
                        name,
                        "node %d has no replica of it; its replicas are on nodes %s"
                                .formatted(
                                        node,
                                        WaitReasons.nodes(found.partition().replicas()))));
        NodeReport report = answer.report();
        if (report == null) {
            throw unavailable(name, whyNot(answer));
        }
        RecoveryReplica replica = found.describe(answer);
        int epoch = found.partition().partitionEpoch();
        if ((wanted.hasPartitionEpoch() && wanted.getPartitionEpoch() != epoch)
                || (wanted.hasLogEndOffset() && wanted.getLogEndOffset() != replica.getLogEndOffset())) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_UPDATE_VERSION,
                    "partition %s or its replica on node %d has changed since the recovery was planned"
                            .formatted(name, node),
                    hint(name));
        }
        var choice = new UncleanChoice(new BrokerRef(node, report.brokerEpoch()), epoch, List.of(), found.reports());
        return new Choice(
                resultOf(wanted).setLeader(replica).build(),
                new PartitionToElect(found.id().topicId(), found.id().partition(), Optional.of(choice)));
    }

    private static int recommended(String name, ReplicaSurvey.Result found) {
        if (found.recommended() == 0) {
            throw unavailable(
                    name,
                    found.awaited()
                            .map(one -> whyNot(one)
                                    + ", and that replica may be the best one; try again, or name the node to elect")
                            .orElse("all of its replicas are down"));
        }
        return found.recommended();
    }

    private static String whyNot(ReplicaSurvey.Answer answer) {
        return switch (answer.state()) {
            case RECOVERY_REPLICA_STATE_DAMAGED -> "its replica on node " + answer.node() + " is damaged";
            case RECOVERY_REPLICA_STATE_SILENT ->
                "node " + answer.node() + " is not fenced, but did not describe its log";
            default -> "node " + answer.node() + " is down";
        };
    }

    private static BrokerException unavailable(String name, String why) {
        return new BrokerException(
                ErrorReason.ERROR_REASON_ELIGIBLE_LEADERS_NOT_AVAILABLE,
                "partition " + name + " was not recovered: " + why,
                hint(name));
    }

    private static String hint(String name) {
        return "list its replicas with `varve partition recover " + name + "`";
    }

    private static CompletableFuture<List<RecoveryResult>> submit(Controller controller, List<Choice> choices) {
        List<PartitionToElect> elections = choices.stream()
                .flatMap(choice -> Optional.ofNullable(choice.election()).stream())
                .toList();
        CompletableFuture<List<PartitionResult>> elected = elections.isEmpty()
                ? CompletableFuture.completedFuture(List.of())
                : controller.electLeaders(new ElectLeaders(ElectionType.UNCLEAN, elections));
        return elected.thenApply(outcomes -> {
            var next = outcomes.iterator();
            List<RecoveryResult> results = new ArrayList<>();
            choices.forEach(choice ->
                    results.add(choice.election() == null ? choice.result() : finish(choice.result(), next.next())));
            return results;
        });
    }

    private static RecoveryResult finish(RecoveryResult chosen, PartitionResult outcome) {
        Error error = outcome.error().map(AdminErrors::of).orElse(null);
        if (error == null) {
            return chosen.toBuilder()
                    .setLeaderEpoch(outcome.state().orElseThrow().leaderEpoch())
                    .build();
        }
        // The machine also says "not needed" while a complete replica is shutting down. Clients take that reason for a
        // success.
        boolean offline = outcome.state().filter(now -> !now.hasLeader()).isPresent();
        if (offline && error.getReason() == ErrorReason.ERROR_REASON_ELECTION_NOT_NEEDED) {
            error = unavailable(
                            chosen.getTopic() + ":" + chosen.getPartition(),
                            "a replica with every committed record is on a node that is not fenced yet")
                    .error();
        }
        return chosen.toBuilder().clearLeader().setError(error).build();
    }

    private static <I, R> CompletableFuture<List<R>> inTurns(List<I> items, Function<I, CompletableFuture<R>> ask) {
        int count = Math.min(items.size(), PARTITIONS_IN_FLIGHT);
        CompletableFuture<List<R>> first =
                Futures.all(items.subList(0, count).stream().map(ask).toList());
        return count == items.size()
                ? first
                : first.thenCompose(done -> inTurns(items.subList(count, items.size()), ask)
                        .thenApply(rest ->
                                Stream.concat(done.stream(), rest.stream()).toList()));
    }
}
