// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import com.google.common.collect.Lists;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.inspection.LeaderQueries;
import io.varve.metadata.Controller;
import io.varve.metadata.command.CommandBody.AlterReassignments;
import io.varve.metadata.command.CommandBody.MoveKind;
import io.varve.metadata.command.CommandBody.PartitionToMove;
import io.varve.metadata.image.CommandResult.PartitionResult;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.PartitionImage.Move;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.internal.v1.InspectPartitionResponse;
import io.varve.proto.v1.AlterReassignmentsRequest;
import io.varve.proto.v1.AlterReassignmentsResponse;
import io.varve.proto.v1.ListReassignmentsRequest;
import io.varve.proto.v1.ListReassignmentsResponse;
import io.varve.proto.v1.PartitionReassignment;
import io.varve.proto.v1.PinPartitionsRequest;
import io.varve.proto.v1.PinPartitionsResponse;
import io.varve.proto.v1.PinnedPartitions;
import io.varve.proto.v1.ReassignmentListing;
import io.varve.proto.v1.ReassignmentResult;
import io.varve.proto.v1.ReassignmentTarget;
import io.varve.proto.v1.ReplicaState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** Starts, cancels and lists partition reassignments, and pins partitions. <i>Thread-safe.</i> */
record Reassignments(LeaderQueries leaders) {

    /** This many partitions fill less than half of the largest metadata command. */
    static final int MAX_PARTITIONS = 10_000;

    private static final long UNKNOWN = -1;

    static CompletableFuture<AlterReassignmentsResponse> alter(
            Controller controller, MetadataImage image, AlterReassignmentsRequest request) {
        int count = request.getPartitionsCount();
        if (count < 1 || count > MAX_PARTITIONS) {
            throw AdminErrors.invalid(
                    "partitions must have 1 to %d elements, but has %d".formatted(MAX_PARTITIONS, count));
        }
        if (request.getBytesPerSecond() < 0) {
            throw AdminErrors.invalid("bytes_per_second must be 0 or more, but is " + request.getBytesPerSecond());
        }
        MoveKind kind = request.getKeepPins() ? MoveKind.KEEP_PIN : MoveKind.OPERATOR;
        var response = AlterReassignmentsResponse.newBuilder();
        List<PartitionToMove> moves = new ArrayList<>();
        List<ReassignmentResult.Builder> pending = new ArrayList<>();
        for (PartitionReassignment one : request.getPartitionsList()) {
            var result = response.addResultsBuilder().setTopic(one.getTopic()).setPartition(one.getPartition());
            try {
                UUID topicId = AdminErrors.requirePartition(image, one.getTopic(), one.getPartition())
                        .id();
                moves.add(new PartitionToMove(
                        topicId, one.getPartition(), one.getReplicasList(), request.getBytesPerSecond(), kind, 0));
                pending.add(result);
            } catch (BrokerException refused) {
                result.setError(refused.error());
            }
        }
        if (moves.isEmpty()) {
            return CompletableFuture.completedFuture(response.build());
        }
        return controller.alterReassignments(new AlterReassignments(moves)).thenApply(results -> {
            for (int i = 0; i < pending.size(); i++) {
                report(results.get(i), moves.get(i).replicas(), pending.get(i));
            }
            return response.build();
        });
    }

    static CompletableFuture<PinPartitionsResponse> pin(
            Controller controller, MetadataImage image, PinPartitionsRequest request) {
        if (request.getTopicsCount() == 0) {
            throw AdminErrors.invalid("topics must have at least 1 element, but has 0");
        }
        Set<PartitionToMove> selected = new LinkedHashSet<>();
        for (PinnedPartitions one : request.getTopicsList()) {
            TopicImage topic = AdminErrors.requireTopic(image, one.getTopic());
            List<Integer> numbers = one.getPartitionsCount() > 0
                    ? one.getPartitionsList()
                    : topic.partitions().stream().map(PartitionImage::partition).toList();
            for (int number : numbers) {
                AdminErrors.requirePartition(image, topic.name(), number);
                selected.add(PartitionToMove.pin(topic.id(), number, request.getPinned()));
            }
        }
        List<PartitionToMove> pins = List.copyOf(selected);

        return submitInParts(controller, pins)
                .thenApply(all -> PinPartitionsResponse.newBuilder()
                        .setPartitions(pins.size())
                        .build());
    }

    static CompletableFuture<?> submitInParts(Controller controller, List<PartitionToMove> changes) {
        return Futures.inOrder(
                Lists.partition(changes, MAX_PARTITIONS),
                part -> controller.alterReassignments(new AlterReassignments(part)));
    }

    /** The metadata machine refuses a reassignment to the replicas that a partition has. As in Kafka, the client gets a success. */
    private static void report(PartitionResult applied, List<Integer> wanted, ReassignmentResult.Builder result) {
        Optional<PartitionImage> now = applied.state();
        if (applied.error().isEmpty()) {
            now.flatMap(p -> MinIsrWarning.of(result.getTopic(), p, wanted)).ifPresent(result::setWarning);
        } else if (now.filter(p -> p.move().isEmpty() && p.replicas().equals(wanted))
                .isPresent()) {
            result.setUnchanged(true);
        } else {
            result.setError(AdminErrors.of(applied.error().get()));
        }
    }

    CompletableFuture<ListReassignmentsResponse> list(MetadataImage image, ListReassignmentsRequest request) {
        request.getTopicsList().forEach(name -> AdminErrors.requireTopic(image, name));
        List<CompletableFuture<ReassignmentListing>> moving = new ArrayList<>();
        List<TopicImage> topics = image.topics().all().stream()
                .filter(topic ->
                        request.getTopicsCount() == 0 || request.getTopicsList().contains(topic.name()))
                .sorted(Comparator.comparing(TopicImage::name))
                .toList();
        topics.forEach(topic -> topic.partitions().stream()
                .filter(p -> p.move().isPresent())
                .forEach(p -> moving.add(list(image, topic, p))));
        List<PinnedPartitions> pinned = request.getIncludePinned() ? pinned(topics) : List.of();
        return Futures.all(moving)
                .thenApply(listings -> ListReassignmentsResponse.newBuilder()
                        .addAllReassignments(listings)
                        .addAllPinned(pinned)
                        .build());
    }

    private static List<PinnedPartitions> pinned(List<TopicImage> topics) {
        return topics.stream()
                .map(topic -> PinnedPartitions.newBuilder()
                        .setTopic(topic.name())
                        .addAllPartitions(topic.partitions().stream()
                                .filter(PartitionImage::pinned)
                                .map(PartitionImage::partition)
                                .toList())
                        .build())
                .filter(one -> one.getPartitionsCount() > 0)
                .toList();
    }

    private CompletableFuture<ReassignmentListing> list(MetadataImage image, TopicImage topic, PartitionImage p) {
        Move move = p.move().orElseThrow();
        var listing = ReassignmentListing.newBuilder()
                .setTopic(topic.name())
                .setPartition(p.partition())
                .addAllFrom(move.from())
                .addAllTo(move.to())
                .setLeader(p.leader())
                .setAutomatic(move.automatic())
                .setBytesPerSecond(move.bytesPerSecond())
                .setWaitsFor(WaitReasons.ofMove(image, p));
        CompletableFuture<InspectPartitionResponse> fromLeader = p.hasLeader()
                ? leaders.partition(topic.id(), p)
                : CompletableFuture.completedFuture(InspectPartitionResponse.getDefaultInstance());
        return fromLeader.thenApply(answer -> {
            move.added().forEach(node -> listing.addTargets(target(p, node, answer)));
            List<Integer> tooSlow = answer.getReplicasList().stream()
                    .filter(ReplicaState::getFallsBehind)
                    .map(ReplicaState::getNodeId)
                    .toList();
            if (!tooSlow.isEmpty()) {
                listing.setWaitsFor(WaitReasons.named(tooSlow)
                        + " to catch up, but producers write faster than the data is copied"
                        + (move.bytesPerSecond() > 0 ? ": raise the throttle to let the reassignment finish" : ""));
            }
            return listing.build();
        });
    }

    private static ReassignmentTarget target(PartitionImage p, int node, InspectPartitionResponse fromLeader) {
        boolean inSync = p.isr().contains(node);
        long total = fromLeader.hasView() ? fromLeader.getView().getSizeBytes() : UNKNOWN;
        Optional<ReplicaState> seen = fromLeader.getReplicasList().stream()
                .filter(replica -> replica.getNodeId() == node)
                .findFirst();
        // Until the leader has found where the logs match, the replica may lack every record.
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
}
