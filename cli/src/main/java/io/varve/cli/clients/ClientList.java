// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.clients;

import static io.varve.proto.v1.ClientServiceGrpc.getListClientsMethod;

import io.varve.cli.ItemFailures;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.proto.v1.ClientListing;
import io.varve.proto.v1.ListClientsRequest;
import io.varve.proto.v1.ListClientsResponse;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "list",
        aliases = "ls",
        description = {
            "List the clients of all protocols, those with the most traffic first.",
            "Connections with the same user, host, client id and software are one client. It stays listed for a minute after its"
                    + " last connection. The rates cover the last 5 to 10 seconds."
        },
        footer = {"  varve client list", "  varve client list --topic orders"})
final class ClientList extends ReportCommand {

    @Option(
            names = "--topic",
            paramLabel = "TOPIC",
            description = "List only the clients of this topic, with their traffic in it.")
    private String topic = "";

    @Option(
            names = "--limit",
            paramLabel = "N",
            defaultValue = "100",
            description = "The most clients to list, up to 10000 (default: ${DEFAULT-VALUE}).")
    private int limit;

    @Override
    protected int run() {
        needs.cluster("describe");
        if (!topic.isEmpty()) {
            needs.topic("describe", topic);
        }
        var request = ListClientsRequest.newBuilder().setTopic(topic).setLimit(limit);
        ListClientsResponse answer = connect().call(getListClientsMethod(), request.build());
        Table table = ClientColumns.table(">CONNECTIONS", ">WRITES", ">READS", "TOPICS");
        for (ClientListing one : answer.getClientsList()) {
            ClientColumns.add(
                    table,
                    one.getClient(),
                    one.getConnections(),
                    rate(one.getProduceBytesPerSecond()),
                    rate(one.getConsumeBytesPerSecond()),
                    Table.orDash(String.join(",", one.getTopicsList())));
        }
        print(answer, table::render);
        if (answer.getTruncated()) {
            note("these are the first " + Units.grouped(answer.getClientsCount()) + " clients, and all have "
                    + Units.grouped(answer.getConnections()) + " connections; raise --limit, or select a --topic");
        }
        return ItemFailures.ofPartialList(answer.getErrorsList()).finish(output.json(), console());
    }

    private static String rate(long bytesPerSecond) {
        return bytesPerSecond == 0 ? "-" : Units.humanBytes((double) bytesPerSecond) + "/s";
    }
}
