// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mqtt;

import static io.varve.proto.v1.MqttServiceGrpc.getAddMqttRouteMethod;

import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.client.MqttRoute;
import io.varve.proto.MqttFilters;
import io.varve.proto.v1.AddMqttRouteRequest;
import io.varve.proto.v1.AddMqttRouteResponse;
import io.varve.proto.v1.MqttDirection;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "add",
        aliases = "create",
        description = {
            "Map MQTT topics to an existing topic of the log.",
            "A record's key is the MQTT topic name, or the level that {key} matches. A narrower route"
                    + " takes precedence over a wider one. Devices receive only the records that are appended"
                    + " from now on.",
            "A route opens its topic to devices. It needs ALTER on the cluster, and on the topic WRITE"
                    + " for the direction in and READ for the direction out."
        },
        footer = {
            "  # Store telemetry with the device as the key, without delivering it.",
            "  varve mqtt route add 'dev/{key}/telemetry/#' telemetry --direction in",
            "  # Deliver a record with the key 42 as dev/42/cmd.",
            "  varve mqtt route add 'dev/{key}/cmd' commands --direction out",
            "  # Keep the order of each Sparkplug edge node's messages across their topic names.",
            "  varve mqtt route add 'spBv1.0/#' sparkplug --order publisher"
        })
final class RouteAdd extends MqttSubcommand {
    enum Order {
        KEY,
        PUBLISHER
    }

    @Parameters(
            index = "0",
            paramLabel = "FILTER",
            description = "An MQTT topic filter, in quotes. One level may be {key}, which matches like +.")
    private String filter = "";

    @Parameters(index = "1", paramLabel = "TOPIC", description = "The topic of the log.")
    private String topic = "";

    @Option(
            names = "--direction",
            paramLabel = "in|out|both",
            description =
                    "Whether devices publish to the topic (in), receive its records (out), or both (the default).")
    private MqttRoute.Direction direction = MqttRoute.Direction.BOTH;

    @Option(
            names = "--order",
            paramLabel = "key|publisher",
            description =
                    "Whether the route keeps the order of each key (the default), or the order of each publisher's messages"
                            + " across topic names.")
    private Order order = Order.KEY;

    @Option(
            names = "--force",
            description = "Accept a compacted topic or one with durability=written, which weakens QoS 1 and 2.")
    private boolean force;

    @Override
    protected int run() {
        if (topic.contains("/") || MqttFilters.hasWildcard(topic)) {
            throw CommandFailure.usage(
                    MqttReport.word(topic) + " is an MQTT topic filter, not the name of a topic of the log",
                    "give the filter first: varve mqtt route add FILTER TOPIC");
        }
        needs.cluster("alter");
        if (direction != MqttRoute.Direction.OUT) {
            needs.topic("write", topic);
        }
        if (direction != MqttRoute.Direction.IN) {
            needs.topic("read", topic);
        }
        var request = AddMqttRouteRequest.newBuilder()
                .setFilter(filter)
                .setTopic(topic)
                .setDirection(MqttDirection.valueOf("MQTT_DIRECTION_" + direction))
                .setPublisherOrder(order == Order.PUBLISHER)
                .setForce(force);
        AddMqttRouteResponse answer = connect().call(getAddMqttRouteMethod(), request.build());
        print(
                answer,
                () -> "added the route " + MqttReport.word(filter) + " for topic " + topic + ", direction "
                        + MqttReport.direction(answer.getRoute()) + "\n");
        return ExitStatus.OK.code();
    }
}
