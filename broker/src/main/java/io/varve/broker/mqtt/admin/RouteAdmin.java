// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mqtt.admin;

import io.varve.broker.admin.AdminContext;
import io.varve.broker.admin.AdminErrors;
import io.varve.broker.data.PartitionQueries;
import io.varve.broker.error.BrokerException;
import io.varve.broker.mqtt.MqttSetup;
import io.varve.broker.security.AuditLog;
import io.varve.broker.security.Caller;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MqttRoute;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicConfigCatalog;
import io.varve.proto.v1.AddMqttRouteRequest;
import io.varve.proto.v1.AddMqttRouteResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Isolation;
import io.varve.proto.v1.ListMqttRoutesResponse;
import io.varve.proto.v1.MqttDirection;
import io.varve.proto.v1.MqttRouteListing;
import io.varve.proto.v1.OffsetQuery;
import io.varve.proto.v1.OffsetResult;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Outcome;
import io.varve.proto.v1.RemoveMqttRouteResponse;
import io.varve.proto.v1.Resource;
import io.varve.storage.Durability;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Adds, lists and removes routes. The metadata machine validates their filters and orders them. <i>Thread-safe.</i> */
record RouteAdmin(AdminContext context, PartitionQueries offsets, AuditLog audit) {
    CompletableFuture<AddMqttRouteResponse> add(Caller caller, AddMqttRouteRequest request) {
        MqttRoute.Direction direction = direction(request.getDirection());
        if (request.getTopic().isEmpty()) {
            throw AdminErrors.invalid("a route needs the name of a topic, but the name is empty");
        }
        if (request.getPublisherOrder() && !direction.inward()) {
            throw AdminErrors.invalid("a route with the direction out has no publishers whose order it could keep");
        }
        // Devices need no permission on the topic, so the caller must have those that the route passes on to them.
        if (direction.inward()) {
            caller.require(Operation.OPERATION_WRITE, Resource.RESOURCE_TOPIC, request.getTopic());
        }
        if (direction.outward()) {
            caller.require(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, request.getTopic());
        }
        MetadataImage image = context.image().get();

        TopicImage topic = AdminErrors.requireTopic(image, request.getTopic());
        if (direction.inward() && TopicConfigCatalog.hasKeyConditions(topic.configs())) { // T32
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_CONFIG,
                    "topic " + topic.name() + " cannot receive MQTT messages, because it has key.conditions",
                    "choose another topic, or only deliver its records with --direction out");
        }
        if (!request.getForce() && !topic.internal()) { // The machine refuses an internal topic, even with force.
            requireLossless(topic);
        }
        CompletableFuture<List<Long>> starts =
                direction.outward() ? endOffsets(caller, topic) : CompletableFuture.completedFuture(List.of());
        return starts.thenApply(found -> new MqttRoute(
                        request.getFilter(), topic.id(), topic.name(), direction, found, request.getPublisherOrder()))
                .thenComposeAsync(route -> submit(caller, route), context.calls());
    }

    private CompletableFuture<AddMqttRouteResponse> submit(Caller caller, MqttRoute route) {
        return context.controller().by(caller.principal()).addMqttRoute(route).thenApply(added -> {
            String direction = route.direction().name().toLowerCase(Locale.ROOT);
            audit.changed(
                    caller,
                    "added MQTT route " + route.filter() + " for topic " + route.topicName() + ", direction "
                            + direction + (route.publisherOrder() ? ", publisher order" : ""));
            return AddMqttRouteResponse.newBuilder()
                    .setRoute(listing(context.image().get(), route))
                    .build();
        });
    }

    ListMqttRoutesResponse list() {
        MetadataImage image = context.image().get();
        return ListMqttRoutesResponse.newBuilder()
                .addAllRoutes(image.mqttRoutes().list().stream()
                        .map(route -> listing(image, route))
                        .toList())
                .build();
    }

    CompletableFuture<RemoveMqttRouteResponse> remove(Caller caller, String filter) {
        return context.controller()
                .by(caller.principal())
                .removeMqttRoute(filter)
                .thenRun(() -> audit.changed(caller, "removed MQTT route " + filter))
                .thenApply(removed -> RemoveMqttRouteResponse.getDefaultInstance());
    }

    /** The topic is checked again once it has no route, because a device may have published meanwhile. */
    CompletableFuture<Void> releaseDefaultTopic() {
        MetadataImage image = context.image().get();
        if (!MqttSetup.hasAutomaticTopic(image)) {
            return CompletableFuture.completedFuture(null);
        }
        TopicImage topic = image.topic(MqttSetup.DEFAULT_TOPIC).orElseThrow();
        Caller cluster = Caller.cluster().during("MQTT", "", Duration.ofSeconds(20));
        return endOffsets(cluster, topic)
                .thenAccept(RouteAdmin::requireUnused)
                .thenCompose(empty -> remove(cluster, MqttRoute.EVERYTHING))
                .thenCompose(removed -> endOffsets(cluster, topic))
                .thenAccept(RouteAdmin::requireUnused)
                .thenCompose(empty -> context.controller().deleteTopics(List.of(topic.name())))
                .thenAccept(results -> results.get(0).error().ifPresent(error -> {
                    throw new BrokerException(BrokerException.errorOf(error, Outcome.OUTCOME_NOT_APPLIED));
                }));
    }

    private static void requireUnused(List<Long> ends) {
        if (ends.stream().anyMatch(end -> end > 0)) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_TOPIC_ALREADY_EXISTS,
                    "devices have already published to this cluster's own topic mqtt, whose name the copy needs",
                    "stop them, save their messages with varve consume mqtt -o jsonl, and run varve topic delete mqtt");
        }
    }

    private static void requireLossless(TopicImage topic) {
        boolean compacted = TopicConfigCatalog.isCompacted(topic);
        if (compacted || topic.durability() == Durability.WRITTEN) {
            String cause = compacted ? "is compacted, so compaction" : "has durability=written, so a power loss";
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_INVALID_CONFIG,
                    "topic " + topic.name() + " " + cause + " can remove acknowledged messages of QoS 1 and 2",
                    "choose another topic, or accept this with --force");
        }
    }

    /** Returns the last stable offsets, since devices read only committed records (T16). */
    private CompletableFuture<List<Long>> endOffsets(Caller caller, TopicImage topic) {
        List<OffsetQuery> queries = IntStream.range(0, topic.partitions().size())
                .mapToObj(partition -> PartitionQueries.query(topic.name(), partition)
                        .setEnd(true)
                        .setIsolation(Isolation.ISOLATION_READ_COMMITTED)
                        .build())
                .toList();
        return offsets.find(queries, caller.timeLeft().dividedBy(2))
                .thenApply(results -> results.stream().map(RouteAdmin::offset).toList());
    }

    private static long offset(OffsetResult result) {
        if (result.hasError()) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_LEADER_NOT_AVAILABLE,
                    "a route starts at the end of its topic, and the end of %s-%d is unknown: %s"
                            .formatted(
                                    result.getTopic(),
                                    result.getPartition(),
                                    result.getError().getMessage()),
                    "find the cause with varve why " + result.getTopic() + ":" + result.getPartition());
        }
        return result.getOffset();
    }

    private static MqttRoute.Direction direction(MqttDirection direction) {
        return switch (direction) {
            case MQTT_DIRECTION_IN -> MqttRoute.Direction.IN;
            case MQTT_DIRECTION_OUT -> MqttRoute.Direction.OUT;
            case MQTT_DIRECTION_BOTH, MQTT_DIRECTION_UNSPECIFIED -> MqttRoute.Direction.BOTH;
            case UNRECOGNIZED ->
                throw AdminErrors.invalid(
                        "direction must be MQTT_DIRECTION_IN, MQTT_DIRECTION_OUT or MQTT_DIRECTION_BOTH");
        };
    }

    private static MqttRouteListing listing(MetadataImage image, MqttRoute route) {
        return MqttRouteListing.newBuilder()
                .setFilter(route.filter())
                .setTopic(route.topicName())
                .setDirection(
                        switch (route.direction()) {
                            case IN -> MqttDirection.MQTT_DIRECTION_IN;
                            case OUT -> MqttDirection.MQTT_DIRECTION_OUT;
                            case BOTH -> MqttDirection.MQTT_DIRECTION_BOTH;
                        })
                .setPublisherOrder(route.publisherOrder())
                .setTopicDeleted(image.topic(route.topicId()).isEmpty())
                .build();
    }
}
