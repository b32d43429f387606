// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.remote;

import static io.varve.proto.v1.RemoteServiceGrpc.getListRemotePrefixesMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.CommandFailure;
import io.varve.cli.Confirmation;
import io.varve.cli.ExitStatus;
import io.varve.cli.ProgressLine;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.client.internal.messages.RemotePolling;
import io.varve.proto.v1.ListRemotePrefixesRequest;
import io.varve.proto.v1.PurgeRemotePrefixRequest;
import io.varve.proto.v1.PurgeRemotePrefixResponse;
import io.varve.proto.v1.RemotePrefixDescription;
import io.varve.proto.v1.RemotePrefixState;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "purge",
        description = {
            "Delete all objects of a prefix in the remote store.",
            "The prefix must be deleted, or unowned and idle for a day. Its topic cannot be restored afterwards. The cluster purges its own"
                    + " deleted prefixes after remote.delete.delay.ms without this command."
        },
        footer = {
            "  varve remote purge 3fW2qkVdQ0m7Yx1cLbT9Zg.0",
            "  # After the loss of the store, and the deletion of its topics.",
            "  varve remote purge --forget"
        })
final class RemotePurge extends ReportCommand {
    @Parameters(
            paramLabel = "ID",
            arity = "0..1",
            description =
                    "The prefix, as varve remote list shows it, or clusters/WRITER for the state of a lost cluster.")
    private @Nullable String id;

    @Option(
            names = "--forget",
            description =
                    "Delete no object, and only stop waiting for the purge of a deleted prefix, or without ID of all of them. Use this when"
                            + " the store is lost: the cluster accepts another store only when it has no prefix left.")
    private boolean forget;

    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Override
    protected int run() throws IOException {
        if (id == null ? !forget : id.isBlank()) {
            throw CommandFailure.usage("the id of the prefix is missing", "varve remote list shows the ids");
        }
        var request = PurgeRemotePrefixRequest.newBuilder()
                .setId(id == null ? "" : id)
                .setForget(forget)
                .build();
        return forget ? forget(request) : purge(request);
    }

    private int forget(PurgeRemotePrefixRequest request) throws IOException {
        String what = request.getId().isEmpty() ? "all deleted prefixes" : "prefix " + Table.printable(request.getId());
        if (!confirmation.given(
                console(),
                "This makes the cluster forget " + what + ", whose objects it then never purges by itself.")) {
            return declined();
        }
        AdminCalls calls = connect();
        print(
                calls.join("the controller", RemotePolling.purge(calls.messages(), request, progress -> {})),
                () -> "forgot " + what + "\n");
        return ExitStatus.OK.code();
    }

    private int purge(PurgeRemotePrefixRequest request) throws IOException {
        AdminCalls calls = connect();
        var lookup = ListRemotePrefixesRequest.newBuilder().setId(request.getId());
        RemotePrefixDescription prefix = request.getId().strip().matches("\\w+/\\w+/?")
                ? RemotePrefixDescription.newBuilder()
                        .setId(request.getId().strip())
                        .build()
                : calls.longCall("the prefix", getListRemotePrefixesMethod(), lookup.build())
                        .getPrefixes(0);
        boolean isInUse = prefix.getState() == RemotePrefixState.REMOTE_PREFIX_STATE_LIVE
                || prefix.getState() == RemotePrefixState.REMOTE_PREFIX_STATE_RESTORING;
        String what = prefix.getTopic().isEmpty()
                ? (prefix.getId().contains("/")
                                ? "the restore points, users, ACLs and other state in "
                                : "all objects of prefix ")
                        + prefix.getId()
                : "the backup of topic " + Table.printable(prefix.getTopic()) + " (" + prefix.getId() + ", "
                        + Units.humanBytes(prefix.getSizeBytes()) + ")";
        if (isInUse) {
            throw new CommandFailure(
                    ExitStatus.CONFLICT,
                    "REMOTE_PREFIX_IN_USE",
                    "prefix " + prefix.getId() + " belongs to topic " + Table.printable(prefix.getTopic()),
                    "delete the topic or disable its tiering first");
        }
        if (!confirmation.given(console(), "This deletes " + what + ", and cannot be undone.")) {
            return declined();
        }
        PurgeRemotePrefixResponse purged;
        try (ProgressLine line = new ProgressLine(console(), output.json())) {
            purged = RemotePolling.purge(calls.messages(), request, progress -> {
                        if (!progress.getDone()) {
                            line.show("purging: deleted " + deleted(progress));
                        }
                    })
                    .join();
        }
        print(purged, () -> "purged " + prefix.getId() + ": deleted " + deleted(purged) + "\n");
        return ExitStatus.OK.code();
    }

    private static String deleted(PurgeRemotePrefixResponse progress) {
        return Units.counted(progress.getDeletedObjects(), "object") + " ("
                + Units.humanBytes(progress.getDeletedBytes()) + ")";
    }
}
