// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.command;

import io.varve.metadata.command.CommandBody.AddMqttRoute;
import io.varve.metadata.command.CommandBody.CreateDefaultMqttRoute;
import io.varve.metadata.command.CommandBody.RemoveMqttRoute;
import io.varve.metadata.image.MqttRouteCodec;
import io.varve.proto.metadata.v1.CommandType;

/** The payloads of commands about MQTT routes. */
public final class MqttPayloads {
    public static final BodyCodec<AddMqttRoute> ADD_MQTT_ROUTE = new BodyCodec<>(
            CommandType.COMMAND_TYPE_ADD_MQTT_ROUTE,
            AddMqttRoute.class,
            c -> io.varve.proto.metadata.v1.AddMqttRoute.newBuilder()
                    .setRoute(MqttRouteCodec.route(c.route()))
                    .build(),
            payload -> {
                var in = io.varve.proto.metadata.v1.AddMqttRoute.parseFrom(payload);
                return new AddMqttRoute(MqttRouteCodec.route(in.getRoute()));
            });

    public static final BodyCodec<RemoveMqttRoute> REMOVE_MQTT_ROUTE = new BodyCodec<>(
            CommandType.COMMAND_TYPE_REMOVE_MQTT_ROUTE,
            RemoveMqttRoute.class,
            c -> io.varve.proto.metadata.v1.RemoveMqttRoute.newBuilder()
                    .setFilter(c.filter())
                    .build(),
            payload -> {
                var in = io.varve.proto.metadata.v1.RemoveMqttRoute.parseFrom(payload);
                return new RemoveMqttRoute(in.getFilter());
            });

    public static final BodyCodec<CreateDefaultMqttRoute> CREATE_DEFAULT_MQTT_ROUTE = new BodyCodec<>(
            CommandType.COMMAND_TYPE_CREATE_DEFAULT_MQTT_ROUTE,
            CreateDefaultMqttRoute.class,
            c -> io.varve.proto.metadata.v1.CreateDefaultMqttRoute.newBuilder()
                    .setTopic(TopicPayloads.topic(c.topic()))
                    .build(),
            payload -> {
                var in = io.varve.proto.metadata.v1.CreateDefaultMqttRoute.parseFrom(payload);
                return new CreateDefaultMqttRoute(TopicPayloads.topic(in.getTopic()));
            });

    private MqttPayloads() {}
}
