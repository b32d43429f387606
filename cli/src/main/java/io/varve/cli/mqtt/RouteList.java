// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mqtt;

import static io.varve.proto.v1.MqttServiceGrpc.getListMqttRoutesMethod;

import io.varve.cli.ExitStatus;
import io.varve.proto.v1.ListMqttRoutesResponse;
import picocli.CommandLine.Command;

@Command(
        name = "list",
        aliases = "ls",
        description = {
            "List the routes in the order in which they are tried.",
            "The first device that connects creates the route # and its topic mqtt, unless one of them exists."
        },
        footer = {"  varve mqtt route list", "  varve mqtt route list -o json"})
final class RouteList extends MqttSubcommand {
    @Override
    protected int run() {
        ListMqttRoutesResponse answer = connect().call(getListMqttRoutesMethod());
        print(answer, () -> MqttReport.routes(answer.getRoutesList()));
        return ExitStatus.OK.code();
    }
}
