// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mirror;

import static io.varve.proto.v1.MirrorServiceGrpc.getDeleteMirrorMethod;

import io.varve.cli.Confirmation;
import io.varve.cli.ExitStatus;
import io.varve.proto.v1.DeleteMirrorRequest;
import io.varve.proto.v1.DeleteMirrorResponse;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "delete",
        aliases = "rm",
        description = {
            "Delete a link.",
            "Promote or delete its mirror topics first. The command deletes no topic and no offset."
        },
        footer = {"  varve mirror delete old"})
final class MirrorDelete extends LinkCommand {
    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Override
    protected int run() throws IOException {
        if (!confirmation.given(
                console(), "This deletes link " + link + ", which then no longer reports writes to its source.")) {
            return declined();
        }
        var request = DeleteMirrorRequest.newBuilder().setName(link);
        DeleteMirrorResponse response = connect().call(getDeleteMirrorMethod(), request.build());
        print(response, () -> (response.getDeleted() ? "deleted link " : "there is no link ") + link + "\n");
        return ExitStatus.OK.code();
    }
}
