// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mqtt;

import static io.varve.proto.v1.MqttServiceGrpc.getDescribeMqttSessionMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.ExitStatus;
import io.varve.cli.WatchOptions;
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

    @Override
    protected int run() {
        var request = DescribeMqttSessionRequest.newBuilder().setClientId(clientId);
        AdminCalls calls = connect();
        return watch.run(console(), () -> {
            DescribeMqttSessionResponse answer = calls.call(getDescribeMqttSessionMethod(), request.build());
            print(answer, () -> MqttReport.session(answer, System.currentTimeMillis()));
            return ExitStatus.OK.code();
        });
    }
}
