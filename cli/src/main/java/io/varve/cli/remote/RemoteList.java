// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.remote;

import static io.varve.proto.v1.RemoteServiceGrpc.getListRemotePrefixesMethod;

import io.varve.cli.ItemFailures;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.proto.v1.ListRemotePrefixesRequest;
import io.varve.proto.v1.ListRemotePrefixesResponse;
import io.varve.proto.v1.RemotePrefixDescription;
import io.varve.proto.v1.RemotePrefixState;
import picocli.CommandLine.Command;

@Command(
        name = "list",
        aliases = "ls",
        description = {
            "List the prefixes in the remote store, with their restore points and the clusters that wrote them.",
            "A prefix is live, restoring, deleted (until it is purged) or unowned. An unowned prefix belongs to another cluster, or to a lost"
                    + " one. Every record that was acknowledged before the restore point can be restored."
        },
        footer = {"  varve remote list", "  varve remote list -o json"})
final class RemoteList extends ReportCommand {
    @Override
    protected int run() {
        ListRemotePrefixesResponse found = connect()
                .longCall(
                        "the list of the remote store",
                        getListRemotePrefixesMethod(),
                        ListRemotePrefixesRequest.getDefaultInstance());
        Table table = new Table("ID", "TOPIC", "STATE", "PARTITIONS", "SIZE", "RESTORE POINT", "WRITER");
        for (RemotePrefixDescription one : found.getPrefixesList()) {
            boolean isKnown = one.getPartitions() > 0 && !one.hasError();
            table.row(
                    one.getId(),
                    Table.orDash(Table.printable(one.getTopic())),
                    state(one),
                    isKnown ? one.getPartitions() : "-",
                    isKnown ? Units.humanBytes(one.getSizeBytes()) : "-",
                    one.hasError() ? "unreadable" : RemoteCommand.when(one.getRestorePointMs()),
                    Table.orDash(Table.printable(one.getWriter())));
        }
        return finish(
                ItemFailures.ofPartialList(found.getPrefixesList().stream()
                        .filter(RemotePrefixDescription::hasError)
                        .map(RemotePrefixDescription::getError)
                        .toList()),
                found,
                (found.getPrefixesCount() == 0 ? "the remote store has no topics\n" : table.render()) + writers(found));
    }

    private static String writers(ListRemotePrefixesResponse found) {
        Table table = new Table("WRITER", "CLUSTER ID", "RESTORED FROM", "CLUSTER RESTORE POINT", "CONSISTENT POINT");
        found.getWritersList()
                .forEach(one -> table.row(
                        Table.printable(one.getId()) + (one.getLocal() ? " (this cluster)" : ""),
                        Table.orDash(Table.printable(one.getClusterId())),
                        Table.orDash(Table.printable(one.getRestoredFrom())),
                        RemoteCommand.when(one.getRestorePointMs()),
                        RemoteCommand.when(one.getConsistentPointMs())));
        return found.getWritersCount() == 0 ? "" : "\n" + table.render();
    }

    private static String state(RemotePrefixDescription prefix) {
        String state = Table.word(prefix.getState(), "REMOTE_PREFIX_STATE_");
        return prefix.getState() == RemotePrefixState.REMOTE_PREFIX_STATE_UNOWNED && prefix.getDeletedMs() > 0
                ? state + ", deleted"
                : state;
    }
}
