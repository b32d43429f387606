// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mqtt;

import static io.varve.proto.v1.MqttServiceGrpc.getDeleteMqttSessionsMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.Confirmation;
import io.varve.proto.v1.DeleteMqttSessionsRequest;
import io.varve.proto.v1.DeleteMqttSessionsResponse;
import io.varve.proto.v1.MqttDeletion;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "delete",
        aliases = "rm",
        description = {
            "Delete sessions with their subscriptions and undelivered messages.",
            "Their clients are disconnected, and their wills are published. A client can connect again"
                    + " at once, and then gets a new session."
        },
        footer = {"  varve mqtt session delete sensor-42 sensor-43"})
final class SessionDelete extends MqttSubcommand {
    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Parameters(paramLabel = "CLIENT_ID", arity = "1..*", description = "The client ids.")
    private List<String> clientIds = List.of();

    @Override
    protected int run() throws IOException {
        List<String> names = clientIds.stream().distinct().toList();
        String plan = "This deletes " + MqttReport.some("session", names)
                + " with all undelivered messages, and publishes any will.";
        if (!confirmation.given(console(), plan)) {
            return declined();
        }
        AdminCalls calls = connect();
        List<MqttDeletion> results = deleteAll(names, part -> {
            var request = DeleteMqttSessionsRequest.newBuilder().addAllClientIds(part);
            return calls.call(getDeleteMqttSessionsMethod(), request.build()).getResultsList();
        });
        return finishDeletions(DeleteMqttSessionsResponse.newBuilder().addAllResults(results), results);
    }
}
