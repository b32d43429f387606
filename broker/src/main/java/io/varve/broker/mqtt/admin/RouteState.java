// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mqtt.admin;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.varve.broker.admin.AdminContext;
import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Futures;
import io.varve.broker.mqtt.MqttViews;
import io.varve.broker.state.Omission;
import io.varve.broker.state.StateKind;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.MqttRoute;
import io.varve.metadata.image.MqttRouteCodec;
import io.varve.metadata.image.MqttRoutes;
import io.varve.proto.Uuids;
import io.varve.proto.state.v1.StateEntry;
import io.varve.proto.state.v1.StatePage;
import io.varve.proto.v1.Outcome;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** Copies the routes whose topics exist, in their order. <i>Thread-safe.</i> */
record RouteState(AdminContext context) implements StateKind {
    private static final String PREFIX = "route ";

    @Override
    public String name() {
        return "mqtt-routes";
    }

    @Override
    public boolean needsAuthentication() {
        return true;
    }

    @Override
    public Stage stage() {
        return Stage.AFTER_RECORDS;
    }

    @Override
    public CompletableFuture<StatePage> read(ByteString cursor) {
        MetadataImage image = context.image().get();
        StatePage.Builder page = StatePage.newBuilder();
        for (MqttRoute route : image.mqttRoutes().list()) {
            if (image.topic(route.topicId()).isPresent()) {
                var value = MqttRouteCodec.route(route).toBuilder().clearTopicId();
                page.addEntriesBuilder()
                        .setKey(PREFIX + route.filter())
                        .setValue(value.build().toByteString());
            }
        }
        return CompletableFuture.completedFuture(page.build());
    }

    @Override
    public CompletableFuture<Map<String, Omission>> put(List<StateEntry> entries, String link) {
        Map<String, Omission> leftOut = new ConcurrentHashMap<>();
        List<MqttRoute> wanted = new ArrayList<>();
        for (StateEntry entry : entries) {
            try {
                var copy = io.varve.proto.metadata.v1.MqttRoute.parseFrom(entry.getValue()).toBuilder();
                // Another topic of that name must not be opened to devices.
                var topic = context.image()
                        .get()
                        .topic(copy.getTopicName())
                        .filter(found -> MqttViews.copiedBy(found).equals(Optional.of(link)));
                if (topic.isPresent()) {
                    wanted.add(MqttRouteCodec.route(
                            copy.setTopicId(Uuids.toBytes(topic.get().id())).build()));
                } else {
                    leftOut.put(
                            entry.getKey(), Omission.refused("its topic " + copy.getTopicName() + " was not copied"));
                }
            } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
                leftOut.put(entry.getKey(), Omission.refused("its copy is damaged"));
            }
        }
        return Futures.inOrder(wanted, route -> add(route, leftOut))
                .thenCompose(added -> reorder(wanted, leftOut))
                .thenApply(done -> leftOut);
    }

    /** No route covers a later one, so adding routes in their order reproduces that order. */
    private CompletableFuture<Void> reorder(List<MqttRoute> wanted, Map<String, Omission> leftOut) {
        List<MqttRoute> actual =
                routes().list().stream().filter(wanted::contains).toList();
        List<MqttRoute> moved = wanted.stream().filter(actual::contains).toList();
        int first = Arrays.mismatch(actual.toArray(), moved.toArray());
        List<MqttRoute> rest = first < 0 ? List.of() : moved.subList(first, moved.size());
        return Futures.inOrder(rest, route -> removeRoute(route.filter()))
                .thenCompose(removed -> Futures.inOrder(rest, route -> add(route, leftOut)));
    }

    private CompletableFuture<Void> add(MqttRoute route, Map<String, Omission> leftOut) {
        if (routes().list().contains(route)) {
            return CompletableFuture.completedFuture(null);
        }
        return removeRoute(route.filter())
                .thenCompose(removed -> context.controller().addMqttRoute(route))
                .exceptionally(failure -> {
                    var error = BrokerException.errorOf(failure);
                    if (error.getRetriable() || error.getOutcome() == Outcome.OUTCOME_INDETERMINATE) {
                        throw new BrokerException(error);
                    }
                    leftOut.put(PREFIX + route.filter(), Omission.refused(error.getMessage()));
                    return null;
                });
    }

    @Override
    public CompletableFuture<Map<String, Omission>> remove(List<StateEntry> entries) {
        return Futures.inOrder(entries, entry -> removeRoute(entry.getKey().substring(PREFIX.length())))
                .thenApply(done -> Map.of());
    }

    private CompletableFuture<Void> removeRoute(String filter) {
        return routes().find(filter).isEmpty()
                ? CompletableFuture.completedFuture(null)
                : context.controller().removeMqttRoute(filter);
    }

    private MqttRoutes routes() {
        return context.image().get().mqttRoutes();
    }
}
