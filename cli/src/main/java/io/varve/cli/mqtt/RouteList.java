// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mqtt;

import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.proto.v1.ListMqttRoutesRequest;
import io.varve.proto.v1.ListMqttRoutesResponse;
import picocli.CommandLine.Command;

@Command(
        name = "list",
        aliases = "ls",
        description = {
            "List the routes in the order in which they are tried.",
            "The first device that connects creates the route # and its topic mqtt, unless one of them exists."
        },
        footerHeading = "%nExamples:%n",
        footer = {"  varve mqtt route list", "  varve mqtt route list -o json"})
final class RouteList extends MqttSubcommand {

    RouteList(Console console) {
        super(console);
    }

    @Override
    public Integer call() {
        ListMqttRoutesResponse answer = ask(mqtt -> mqtt.listRoutes(ListMqttRoutesRequest.getDefaultInstance()));
        print(answer, () -> MqttReport.routes(answer.getRoutesList()));
        return ExitStatus.OK.code();
    }
}
