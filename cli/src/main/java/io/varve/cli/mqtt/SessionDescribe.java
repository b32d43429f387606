// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mqtt;

import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import io.varve.cli.WatchOptions;
import io.varve.client.VarveClient;
import io.varve.proto.v1.DescribeMqttSessionRequest;
import io.varve.proto.v1.DescribeMqttSessionResponse;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "describe",
        aliases = "get",
        description = {
            "Show a session's connection, will, subscriptions and backlog.",
            "OLDEST-OFFSET is the lowest offset that the session still needs. It loses messages when"
                    + " the topic's retention passes that offset."
        },
        footerHeading = "%nExamples:%n",
        footer = {
            "  varve mqtt session describe sensor-42",
            "  # Show a shared subscription and its members.",
            "  varve mqtt session describe '$share/workers/jobs/#' --watch"
        })
final class SessionDescribe extends MqttSubcommand {
    @Mixin
    private WatchOptions watch = new WatchOptions();

    @Parameters(paramLabel = "CLIENT_ID", description = "A client id, or the filter of a shared subscription.")
    private String clientId = "";

    SessionDescribe(Console console) {
        super(console);
    }

    @Override
    public Integer call() {
        var request = DescribeMqttSessionRequest.newBuilder().setClientId(clientId);
        try (VarveClient client = connection.client(console)) {
            return watch.run(console, () -> {
                DescribeMqttSessionResponse answer = ask(client, mqtt -> mqtt.describeSession(request.build()));
                print(answer, () -> MqttReport.session(answer, System.currentTimeMillis()));
                return ExitStatus.OK.code();
            });
        }
    }
}
