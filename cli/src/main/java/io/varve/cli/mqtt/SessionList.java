// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mqtt;

import io.varve.client.internal.messages.Pages;
import io.varve.proto.v1.ListMqttSessionsResponse;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "list",
        aliases = "ls",
        description = {
            "List sessions and shared subscriptions.",
            "IN-FLIGHT messages were sent and are not acknowledged. PENDING ones wait to be sent; a + means"
                    + " that more wait in the log."
        },
        footer = {
            "  varve mqtt session list",
            "  varve mqtt session list sensor- --limit 20",
            "  varve mqtt session list '$share/' -o json"
        })
final class SessionList extends MqttSubcommand {
    @Mixin
    private ListLimit limit = new ListLimit();

    @Parameters(
            paramLabel = "PREFIX",
            arity = "0..1",
            description = "List only the client ids that begin with this text.")
    private String prefix = "";

    @Override
    protected int run() {
        int maxEntries = limit.value();
        ListMqttSessionsResponse answer = connect().fetch(admin -> Pages.mqttSessions(admin, prefix, maxEntries));
        print(answer, () -> MqttReport.sessions(answer.getSessionsList(), System.currentTimeMillis()));
        return finishList(!answer.getNextPageToken().isEmpty(), answer.getErrorsList());
    }
}
