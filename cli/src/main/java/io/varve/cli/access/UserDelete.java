// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import static io.varve.proto.v1.SecurityServiceGrpc.getDeleteUserMethod;

import io.varve.cli.ClientCommand;
import io.varve.cli.Confirmation;
import io.varve.cli.ExitStatus;
import io.varve.proto.v1.DeleteUserRequest;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "delete",
        aliases = "rm",
        description = "Delete a user and the user's ACLs.",
        footer = {"  varve user delete billing", "  varve user delete billing --keep-rules -y"})
final class UserDelete extends ClientCommand {
    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Parameters(paramLabel = "NAME", description = "The user name.")
    private String name = "";

    @Option(names = "--keep-rules", description = "Keep the user's ACLs. They apply to the next user with this name.")
    private boolean keepRules;

    @Override
    protected int run() throws IOException {
        String plan = "This deletes the user " + name + (keepRules ? "." : " and the user's ACLs.");
        if (!confirmation.given(console(), plan)) {
            return declined();
        }
        var request = DeleteUserRequest.newBuilder().setName(name).setKeepRules(keepRules);
        connect().call(getDeleteUserMethod(), request.build());
        println("deleted " + name);
        return ExitStatus.OK.code();
    }
}
