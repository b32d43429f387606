// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mqtt;

import static io.varve.proto.v1.MqttServiceGrpc.getRemoveMqttRouteMethod;

import io.varve.cli.Confirmation;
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
        footer = {"  varve mqtt route remove 'dev/{key}/cmd'"})
final class RouteRemove extends MqttSubcommand {
    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Parameters(paramLabel = "FILTER", description = "The route's filter, exactly as it is listed.")
    private String filter = "";

    @Override
    protected int run() throws IOException {
        String route = "the route " + MqttReport.word(filter);
        if (!confirmation.given(console(), "This removes " + route + ", and sessions lose its undelivered messages.")) {
            return declined();
        }
        var request = RemoveMqttRouteRequest.newBuilder().setFilter(filter);
        print(connect().call(getRemoveMqttRouteMethod(), request.build()), () -> "removed " + route + "\n");
        return ExitStatus.OK.code();
    }
}
