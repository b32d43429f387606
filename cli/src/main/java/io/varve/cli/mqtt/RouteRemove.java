// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mqtt;

import io.varve.cli.Confirmation;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.proto.v1.RemoveMqttRouteRequest;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "remove",
        aliases = {"rm", "delete"},
        description = {
            "Remove a route.",
            "Its topic is kept, but sessions lose the route's undelivered messages. New messages take the"
                    + " next route that matches, and are refused if there is none."
        },
        footerHeading = "%nExamples:%n",
        footer = {"  varve mqtt route remove 'dev/{key}/cmd'"})
final class RouteRemove extends MqttSubcommand {
    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Parameters(paramLabel = "FILTER", description = "The route's filter, exactly as it is listed.")
    private String filter = "";

    RouteRemove(Console console) {
        super(console);
    }

    @Override
    public Integer call() throws IOException {
        String route = "the route " + MqttReport.word(filter);
        if (!confirmation.given(console, "This removes " + route + ", and sessions lose its undelivered messages.")) {
            return declined();
        }
        var request = RemoveMqttRouteRequest.newBuilder().setFilter(filter);
        print(ask(mqtt -> mqtt.removeRoute(request.build())), () -> "removed " + route + "\n");
        return ExitStatus.OK.code();
    }
}
