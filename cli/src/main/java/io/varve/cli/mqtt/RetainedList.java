// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mqtt;

import io.varve.client.internal.messages.Pages;
import io.varve.proto.v1.ListMqttRetainedResponse;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "list",
        aliases = "ls",
        description = {"List retained messages.", "To read their payloads, subscribe with an MQTT client."},
        footer = {"  varve mqtt retained list", "  varve mqtt retained list 'dev/+/status' -o json"})
final class RetainedList extends MqttSubcommand {
    @Mixin
    private ListLimit limit = new ListLimit();

    @Parameters(
            paramLabel = "FILTER",
            arity = "0..1",
            description = "List only the names that match this MQTT topic filter.")
    private String filter = "";

    @Override
    protected int run() {
        int maxEntries = limit.value();
        ListMqttRetainedResponse answer = connect().fetch(admin -> Pages.mqttRetained(admin, filter, maxEntries));
        print(answer, () -> MqttReport.retained(answer.getMessagesList(), System.currentTimeMillis()));
        return finishList(!answer.getNextPageToken().isEmpty(), answer.getErrorsList());
    }
}
