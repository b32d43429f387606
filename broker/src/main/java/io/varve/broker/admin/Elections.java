// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.error.BrokerException;
import io.varve.metadata.Controller;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.CommandBody.ElectLeaders;
import io.varve.metadata.command.CommandBody.PartitionToElect;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.ElectLeadersRequest;
import io.varve.proto.v1.ElectLeadersResponse;
import io.varve.proto.v1.ElectionResult;
import io.varve.proto.v1.ElectionType;
import io.varve.proto.v1.PartitionElection;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** Runs the leader elections that an operator requests. */
final class Elections {

    private Elections() {}

    static CompletableFuture<ElectLeadersResponse> elect(
            Controller controller, MetadataImage image, ElectLeadersRequest request) {
        boolean transfer = request.getType() == ElectionType.ELECTION_TYPE_TRANSFER;
        if (!transfer && request.getType() != ElectionType.ELECTION_TYPE_PREFERRED) {
            throw AdminErrors.invalid("type must be PREFERRED or TRANSFER");
        }
        if (transfer && request.getPartitionsCount() == 0) {
            throw AdminErrors.invalid("a transfer must name its partitions");
        }
        if (request.getPartitionsCount() > AdminErrors.MAX_ITEMS) {
            throw AdminErrors.invalid("partitions must have at most %d elements, but has %d"
                    .formatted(AdminErrors.MAX_ITEMS, request.getPartitionsCount()));
        }
        var response = ElectLeadersResponse.newBuilder();
        List<PartitionToElect> elections = new ArrayList<>();
        List<ElectionResult.Builder> pending = new ArrayList<>();
        for (PartitionElection one :
                request.getPartitionsCount() == 0 ? notPreferred(image, false) : request.getPartitionsList()) {
            var result = response.addResultsBuilder().setTopic(one.getTopic()).setPartition(one.getPartition());
            try {
                elections.add(election(image, one, transfer));
                pending.add(result);
            } catch (BrokerException refused) {
                result.setError(refused.error());
            }
        }
        if (elections.isEmpty()) {
            return CompletableFuture.completedFuture(response.build());
        }
        var type = transfer ? CommandBody.ElectionType.TRANSFER : CommandBody.ElectionType.PREFERRED;
        // An operator who names a leader wants it to stay the leader.
        return controller
                .electLeaders(new ElectLeaders(type, elections, transfer))
                .thenApply(results -> {
                    for (int i = 0; i < pending.size(); i++) {
                        ElectionResult.Builder result = pending.get(i);
                        results.get(i)
                                .state()
                                .ifPresent(now -> result.setLeader(now.leader()).setLeaderEpoch(now.leaderEpoch()));
                        results.get(i).error().map(AdminErrors::of).ifPresent(result::setError);
                    }
                    return response.build();
                });
    }

    private static PartitionToElect election(MetadataImage image, PartitionElection one, boolean transfer) {
        UUID topicId = AdminErrors.requirePartition(image, one.getTopic(), one.getPartition())
                .id();
        if (!transfer) {
            return new PartitionToElect(topicId, one.getPartition(), Optional.empty());
        }
        BrokerImage target = AdminErrors.requireNode(
                image, one.getTarget(), ", so it cannot lead " + one.getTopic() + ":" + one.getPartition());
        return PartitionToElect.transfer(topicId, one.getPartition(), new BrokerRef(target.id(), target.epoch()));
    }

    /**
     * Returns as many of the partitions that their preferred replica does not lead as one request may have.
     *
     * @param includeOutOfSync whether those whose preferred replica is not in the ISR follow the others
     */
    static List<PartitionElection> notPreferred(MetadataImage image, boolean includeOutOfSync) {
        List<PartitionElection> found = new ArrayList<>();
        List<PartitionElection> outOfSync = new ArrayList<>();
        image.topics().all().stream()
                .sorted(Comparator.comparing(TopicImage::name))
                .forEach(topic -> topic.partitions().stream()
                        .filter(p -> p.leader() != p.replicas().get(0))
                        .forEach(p -> (p.hasLeader()
                                                && p.isr().contains(p.replicas().get(0))
                                        ? found
                                        : outOfSync)
                                .add(PartitionElection.newBuilder()
                                        .setTopic(topic.name())
                                        .setPartition(p.partition())
                                        .build())));
        if (includeOutOfSync) {
            found.addAll(outOfSync);
        }
        return found.subList(0, Math.min(found.size(), AdminErrors.MAX_ITEMS));
    }
}
