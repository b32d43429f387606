// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.error.Futures;
import io.varve.broker.security.Caller;
import io.varve.metadata.command.CommandBody.AlterEntityConfigs;
import io.varve.metadata.command.CommandBody.MoveKind;
import io.varve.metadata.command.CommandBody.PartitionToMove;
import io.varve.metadata.image.ClusterConfigCatalog;
import io.varve.metadata.image.ClusterConfigs;
import io.varve.metadata.image.EntityType;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.PartitionImage.Move;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigKey;
import io.varve.proto.v1.AlterReassignmentsRequest;
import io.varve.proto.v1.AlterReassignmentsResponse;
import io.varve.proto.v1.PartitionReassignment;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** Gives reassignments the throttle that Kafka's replication configs describe. <i>Confined to one request.</i> */
final class KafkaThrottles {

    private static final long UNLIMITED = Long.MAX_VALUE;

    private final MetadataImage image;
    private final Map<String, Set<String>> parsedLists = new HashMap<>();

    private KafkaThrottles(MetadataImage image) {
        this.image = image;
    }

    /** The caller is authorized already. */
    static CompletableFuture<AlterReassignmentsResponse> submit(
            AdminContext context,
            Caller caller,
            AlterReassignmentsRequest request,
            Authorized<AlterReassignmentsRequest, AlterReassignmentsResponse> alter) {
        return caughtUp(context, caller)
                .thenComposeAsync(
                        done -> Futures.all(new KafkaThrottles(context.image().get())
                                .byRate(request).values().stream()
                                        .map(part -> alter.submit(part.build()))
                                        .toList()),
                        context.calls())
                .thenApply(parts -> {
                    var response = AlterReassignmentsResponse.newBuilder();
                    parts.forEach(part -> response.addAllResults(part.getResultsList()));
                    return response.build();
                });
    }

    /** Gives the reassignments in progress the rate that the configs describe now, unless theirs differs from what they described before. */
    static CompletableFuture<?> follow(AdminContext context, Caller caller, MetadataImage before) {
        MetadataImage now = context.image().get();

        var former = new KafkaThrottles(before);
        var current = new KafkaThrottles(now);
        List<PartitionToMove> changes = new ArrayList<>();
        for (TopicImage topic : now.topics().all()) {
            for (PartitionImage p : topic.partitions()) {
                p.move().ifPresent(move -> {
                    long old = former.rate(before.topic(topic.id()).orElse(topic), p, move.to());
                    long rate = current.rate(topic, p, move.to());
                    if (rate != old && move.bytesPerSecond() == old) {
                        changes.add(
                                new PartitionToMove(topic.id(), p.partition(), List.of(), rate, MoveKind.THROTTLE, 0));
                    }
                });
            }
        }
        return Reassignments.submitInParts(context.controllerFor(caller), changes);
    }

    /** Kafka's tool has just set the throttles through other nodes. Once this node has applied an empty change, its image has them. */
    private static CompletableFuture<Void> caughtUp(AdminContext context, Caller caller) {
        return context.controllerFor(caller)
                .alterEntityConfigs(new AlterEntityConfigs(EntityType.CLUSTER, "", false, new TreeMap<>()));
    }

    private Map<Long, AlterReassignmentsRequest.Builder> byRate(AlterReassignmentsRequest request) {
        Map<Long, AlterReassignmentsRequest.Builder> parts = new TreeMap<>();
        for (PartitionReassignment one : request.getPartitionsList()) {
            long rate = image.topic(one.getTopic())
                    .flatMap(topic ->
                            topic.partition(one.getPartition()).map(p -> rate(topic, p, one.getReplicasList())))
                    .orElse(0L);
            parts.computeIfAbsent(
                            rate, r -> AlterReassignmentsRequest.newBuilder().setBytesPerSecond(r))
                    .addPartitions(one);
        }
        return parts;
    }

    private long rate(TopicImage topic, PartitionImage p, List<Integer> target) {
        List<Integer> from = p.move().map(Move::from).orElse(p.replicas());
        List<Integer> added =
                target.stream().filter(node -> !from.contains(node)).toList();
        long lowest = Math.min(
                lowest(topic, p, from, "leader.replication.throttled.replicas", ClusterConfigCatalog.LEADER_THROTTLE),
                lowest(
                        topic,
                        p,
                        added,
                        "follower.replication.throttled.replicas",
                        ClusterConfigCatalog.FOLLOWER_THROTTLE));
        // For Kafka, 0 is the slowest rate; for a reassignment, it is no limit.
        return lowest == UNLIMITED ? 0 : Math.max(1, lowest);
    }

    private long lowest(TopicImage topic, PartitionImage p, List<Integer> nodes, String list, String rate) {
        Set<String> listed = parsedLists.computeIfAbsent(
                topic.configs().getOrDefault(list, ""), text -> Set.copyOf(TopicConfigKey.items(text)));
        return nodes.stream()
                .filter(node -> listed.contains("*") || listed.contains(p.partition() + ":" + node))
                .mapToLong(node -> ClusterConfigs.of(image).number(node, rate, UNLIMITED))
                .min()
                .orElse(UNLIMITED);
    }
}
