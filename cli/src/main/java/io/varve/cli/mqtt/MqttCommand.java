// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mqtt;

import io.varve.cli.ParentCommand;
import picocli.CommandLine.Command;

/** The routes, sessions and retained messages of MQTT. Confined to one thread. */
@Command(
        name = "mqtt",
        description = "Manage MQTT routes, sessions and retained messages.",
        subcommands = {MqttCommand.Route.class, MqttCommand.Session.class, MqttCommand.Retained.class, ShardStatus.class
        },
        footer = {"", "To publish and subscribe, use any MQTT client, such as mosquitto_pub and mosquitto_sub."})
public final class MqttCommand extends ParentCommand {
    @Command(
            name = "route",
            aliases = "routes",
            description = "Map MQTT topics to topics of the log.",
            subcommands = {RouteAdd.class, RouteList.class, RouteRemove.class})
    static final class Route extends ParentCommand {}

    @Command(
            name = "session",
            aliases = "sessions",
            description = "Inspect and delete the sessions of MQTT clients.",
            subcommands = {SessionList.class, SessionDescribe.class, SessionDelete.class})
    static final class Session extends ParentCommand {}

    @Command(
            name = "retained",
            description = "List and delete retained messages.",
            subcommands = {RetainedList.class, RetainedDelete.class})
    static final class Retained extends ParentCommand {}
}
