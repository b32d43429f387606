// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mqtt;

import static io.varve.proto.v1.MqttServiceGrpc.getDeleteMqttRetainedMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.CommandFailure;
import io.varve.cli.Confirmation;
import io.varve.cli.Failures;
import io.varve.client.internal.messages.Pages;
import io.varve.proto.MqttFilters;
import io.varve.proto.v1.DeleteMqttRetainedRequest;
import io.varve.proto.v1.DeleteMqttRetainedResponse;
import io.varve.proto.v1.ListMqttRetainedResponse;
import io.varve.proto.v1.MqttDeletion;
import io.varve.proto.v1.MqttRetainedListing;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "delete",
        aliases = "rm",
        description = {"Delete retained messages.", "Their records remain in the log, and subscribers are not notified."
        },
        footer = {"  varve mqtt retained delete dev/42/status", "  varve mqtt retained delete 'dev/42/#'"})
final class RetainedDelete extends MqttSubcommand {
    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Parameters(paramLabel = "FILTER", arity = "1..*", description = "MQTT topic names or topic filters.")
    private List<String> filters = List.of();

    @Override
    protected int run() throws IOException {
        needs.cluster("alter");
        for (String filter : filters) {
            String problem = MqttFilters.filterProblem(filter);
            if (problem != null) {
                throw CommandFailure.usage(
                        MqttReport.word(filter) + " is not an MQTT topic filter: " + problem,
                        "use a name such as dev/42/status, or a filter such as 'dev/+/status'");
            }
        }
        AdminCalls calls = connect();
        List<String> names = filters.stream()
                .flatMap(filter -> namesOf(calls, filter))
                .distinct()
                .toList();
        if (!confirmation.given(console(), "This deletes " + MqttReport.some("retained message", names) + ".")) {
            return declined();
        }
        List<MqttDeletion> results = deleteAll(names, part -> {
            var request = DeleteMqttRetainedRequest.newBuilder().addAllTopics(part);
            return calls.call(getDeleteMqttRetainedMethod(), request.build()).getResultsList();
        });
        return finishDeletions(DeleteMqttRetainedResponse.newBuilder().addAllResults(results), results);
    }

    /** Expands a filter before the confirmation, so that only the confirmed names are deleted. */
    private Stream<String> namesOf(AdminCalls calls, String filter) {
        if (!MqttFilters.hasWildcard(filter)) {
            return Stream.of(filter);
        }
        ListMqttRetainedResponse found = calls.fetch(admin -> Pages.mqttRetained(admin, filter, Integer.MAX_VALUE));
        if (found.getErrorsCount() > 0) {
            throw Failures.of(found.getErrors(0));
        }
        if (found.getMessagesCount() == 0) {
            throw CommandFailure.notFound(
                    "no retained message matches " + MqttReport.word(filter) + ", so nothing was deleted",
                    "list the retained messages with varve mqtt retained list");
        }
        return found.getMessagesList().stream().map(MqttRetainedListing::getTopic);
    }
}
