// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.command;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.varve.metadata.command.CommandBody.AddMqttRoute;
import io.varve.metadata.command.CommandBody.CreateDefaultMqttRoute;
import io.varve.metadata.command.CommandBody.OfMqtt;
import io.varve.metadata.command.CommandBody.RemoveMqttRoute;
import io.varve.metadata.image.MqttRouteCodec;
import io.varve.proto.metadata.v1.CommandType;

/** The payloads of commands about MQTT routes. */
final class MqttBodyCodec {
    private MqttBodyCodec() {}

    static CommandType type(OfMqtt body) {
        if (body instanceof AddMqttRoute) {
            return CommandType.COMMAND_TYPE_ADD_MQTT_ROUTE;
        } else if (body instanceof RemoveMqttRoute) {
            return CommandType.COMMAND_TYPE_REMOVE_MQTT_ROUTE;
        }
        return CommandType.COMMAND_TYPE_CREATE_DEFAULT_MQTT_ROUTE;
    }

    static MessageLite encode(OfMqtt body) {
        if (body instanceof AddMqttRoute c) {
            return io.varve.proto.metadata.v1.AddMqttRoute.newBuilder()
                    .setRoute(MqttRouteCodec.route(c.route()))
                    .build();
        } else if (body instanceof RemoveMqttRoute c) {
            return io.varve.proto.metadata.v1.RemoveMqttRoute.newBuilder()
                    .setFilter(c.filter())
                    .build();
        }
        return io.varve.proto.metadata.v1.CreateDefaultMqttRoute.newBuilder()
                .setTopic(TopicBodyCodec.topic(((CreateDefaultMqttRoute) body).topic()))
                .build();
    }

    static AddMqttRoute add(ByteString payload) throws InvalidProtocolBufferException {
        var in = io.varve.proto.metadata.v1.AddMqttRoute.parseFrom(payload);
        return new AddMqttRoute(MqttRouteCodec.route(in.getRoute()));
    }

    static RemoveMqttRoute remove(ByteString payload) throws InvalidProtocolBufferException {
        var in = io.varve.proto.metadata.v1.RemoveMqttRoute.parseFrom(payload);
        return new RemoveMqttRoute(in.getFilter());
    }

    static CreateDefaultMqttRoute createDefault(ByteString payload) throws InvalidProtocolBufferException {
        var in = io.varve.proto.metadata.v1.CreateDefaultMqttRoute.parseFrom(payload);
        return new CreateDefaultMqttRoute(TopicBodyCodec.topic(in.getTopic()));
    }
}
