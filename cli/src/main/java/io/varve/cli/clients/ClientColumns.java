// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.clients;

import io.varve.cli.Table;
import io.varve.proto.AclWords;
import io.varve.proto.v1.ClientIdentity;
import java.util.stream.Stream;

/** The columns that identify a client. Most of their text is the client's own. */
final class ClientColumns {
    private ClientColumns() {}

    static Table table(String... further) {
        return new Table(
                Stream.concat(Stream.of("PROTOCOL", "USER", "HOST", "CLIENT-ID", "SOFTWARE"), Stream.of(further))
                        .toArray(String[]::new));
    }

    static void add(Table table, ClientIdentity client, Object... further) {
        Stream<String> identity = Stream.of(
                        client.getProtocol(),
                        client.getPrincipal().isEmpty() ? "(others)" : AclWords.name(client.getPrincipal()),
                        client.getHost(),
                        client.getClientId(),
                        (client.getSoftware() + " " + client.getSoftwareVersion()).strip())
                .map(text -> Table.orDash(Table.printable(text)));
        table.row(Stream.concat(identity, Stream.of(further)).toArray());
    }
}
