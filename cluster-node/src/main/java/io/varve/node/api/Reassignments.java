// SPDX-License-Identifier: Apache-2.0
package io.varve.node.api;

import io.varve.broker.error.BrokerException;
import io.varve.metadata.Controller;
import io.varve.metadata.command.CommandBody.AlterReassignments;
import io.varve.metadata.command.CommandBody.PartitionToMove;
import io.varve.metadata.image.CommandResult.PartitionResult;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.PartitionImage.Move;
import io.varve.metadata.image.TopicImage;
import io.varve.node.api.LeaderViews.LeaderAnswer;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.AlterReassignmentsRequest;
import io.varve.proto.v1.AlterReassignmentsResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.ListReassignmentsRequest;
import io.varve.proto.v1.ListReassignmentsResponse;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.PartitionReassignment;
import io.varve.proto.v1.ReassignmentListing;
import io.varve.proto.v1.ReassignmentResult;
import io.varve.proto.v1.ReassignmentTarget;
import io.varve.proto.v1.ReplicaState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Partitions that get other replicas, as an operator asks for it and sees it. <i>Thread-safe.</i> */
final class Reassignments {

    /** In one command of the metadata log, below half of what one may be in bytes. */
    static final int MAX_PARTITIONS = 10_000;

    private static final long UNKNOWN = -1;

    private final Controller controller;
    private final LeaderViews leaders;

    Reassignments(Controller controller, LeaderViews leaders) {
        this.controller = controller;
        this.leaders = leaders;
    }

    CompletableFuture<AlterReassignmentsResponse> alter(MetadataImage image, AlterReassignmentsRequest request) {
        int count = request.getPartitionsCount();
        if (count < 1 || count > MAX_PARTITIONS) {
            throw invalid("partitions must have 1 to %d elements, but has %d".formatted(MAX_PARTITIONS, count));
        }
        if (request.getBytesPerSecond() < 0) {
            throw invalid("bytes_per_second must be 0 or more, but is " + request.getBytesPerSecond());
        }
        List<Asked> asked = request.getPartitionsList().stream()
                .map(one -> ask(image, one, request.getBytesPerSecond()))
                .toList();
        List<PartitionToMove> moves =
                asked.stream().flatMap(one -> one.move().stream()).toList();
        CompletableFuture<List<PartitionResult>> results = moves.isEmpty()
                ? CompletableFuture.completedFuture(List.of())
                : controller.alterReassignments(new AlterReassignments(moves));
        return results.thenApply(done -> answer(asked, done.iterator()));
    }

    /** One that was asked for, and what of it goes to the controller. */
    private record Asked(PartitionReassignment wanted, Optional<PartitionToMove> move, Optional<Error> error) {}

    private static Asked ask(MetadataImage image, PartitionReassignment one, long bytesPerSecond) {
        Optional<TopicImage> topic = image.topic(one.getTopic());
        if (topic.isEmpty() || topic.get().partition(one.getPartition()).isEmpty()) {
            return new Asked(
                    one,
                    Optional.empty(),
                    Optional.of(PartitionDescriptions.missing(topic, one.getTopic(), one.getPartition())));
        }
        return new Asked(
                one,
                Optional.of(new PartitionToMove(
                        topic.get().id(), one.getPartition(), one.getReplicasList(), bytesPerSecond)),
                Optional.empty());
    }

    /** @param results of those that went to the controller */
    private static AlterReassignmentsResponse answer(List<Asked> asked, Iterator<PartitionResult> results) {
        var answer = AlterReassignmentsResponse.newBuilder();
        for (Asked one : asked) {
            var result = ReassignmentResult.newBuilder()
                    .setTopic(one.wanted().getTopic())
                    .setPartition(one.wanted().getPartition());
            one.error().ifPresent(result::setError);
            if (one.move().isPresent()) {
                results.next()
                        .error()
                        .ifPresent(why -> result.setError(BrokerException.errorOf(why, Outcome.OUTCOME_NOT_APPLIED)));
            }
            answer.addResults(result);
        }
        return answer.build();
    }

    CompletableFuture<ListReassignmentsResponse> list(MetadataImage image, ListReassignmentsRequest request) {
        for (String name : request.getTopicsList()) {
            if (image.topic(name).isEmpty()) {
                throw ErrorReasons.toStatus(TopicDescriptions.unknownTopic(name));
            }
        }
        // All leaders are asked before any answer is waited for.
        List<CompletableFuture<ReassignmentListing>> moving = new ArrayList<>();
        image.topics().all().stream()
                .filter(topic ->
                        request.getTopicsCount() == 0 || request.getTopicsList().contains(topic.name()))
                .sorted(Comparator.comparing(TopicImage::name))
                .forEach(topic -> topic.partitions().stream()
                        .filter(p -> p.move().isPresent())
                        .forEach(p -> moving.add(list(image, topic, p))));
        return CompletableFuture.allOf(moving.toArray(CompletableFuture[]::new))
                .thenApply(none -> ListReassignmentsResponse.newBuilder()
                        .addAllReassignments(
                                moving.stream().map(CompletableFuture::join).toList())
                        .build());
    }

    private CompletableFuture<ReassignmentListing> list(MetadataImage image, TopicImage topic, PartitionImage p) {
        Move move = p.move().orElseThrow();
        var listing = ReassignmentListing.newBuilder()
                .setTopic(topic.name())
                .setPartition(p.partition())
                .addAllFrom(move.from())
                .addAllTo(move.to())
                .setLeader(p.leader())
                .setBytesPerSecond(move.bytesPerSecond())
                .setWaitsFor(Waiting.ofMove(image, p));
        CompletableFuture<Optional<LeaderAnswer>> told = p.hasLeader()
                ? leaders.partition(topic.id(), p).thenApply(Optional::of)
                : CompletableFuture.completedFuture(Optional.empty());
        return told.thenApply(answer -> {
            move.added().forEach(node -> listing.addTargets(target(p, node, answer)));
            List<Integer> tooSlow = answer.stream()
                    .flatMap(of -> of.replicas().stream())
                    .filter(ReplicaState::getFallsBehind)
                    .map(ReplicaState::getNodeId)
                    .toList();
            if (!tooSlow.isEmpty()) {
                listing.setWaitsFor(Waiting.named(tooSlow) + " to catch up, but producers write faster than that"
                        + (move.bytesPerSecond() > 0 ? ": only a higher limit ends it" : ""));
            }
            return listing.build();
        });
    }

    private static ReassignmentTarget target(PartitionImage p, int node, Optional<LeaderAnswer> told) {
        boolean inSync = p.isr().contains(node);
        long total = told.flatMap(LeaderAnswer::view)
                .map(view -> view.getSizeBytes())
                .orElse(UNKNOWN);
        Optional<ReplicaState> seen = told.stream()
                .flatMap(answer -> answer.replicas().stream())
                .filter(replica -> replica.getNodeId() == node)
                .findFirst();
        // Before the leader has found where the logs agree, the replica may lack everything.
        long left = inSync
                ? 0
                : seen.map(ReplicaState::getLagBytes)
                        .filter(bytes -> bytes >= 0)
                        .orElse(total);
        return ReassignmentTarget.newBuilder()
                .setNodeId(node)
                .setInSync(inSync)
                .setTotalBytes(total)
                .setLeftBytes(left)
                .setBytesPerSecond(seen.map(ReplicaState::getBytesPerSecond).orElse(UNKNOWN))
                .build();
    }

    private static RuntimeException invalid(String message) {
        return ErrorReasons.toStatus(ErrorReasons.error(ErrorReason.ERROR_REASON_INVALID_REQUEST, message));
    }
}
