// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import static io.varve.proto.v1.SecurityServiceGrpc.getSetUserMethod;
import static io.varve.proto.v1.SecurityServiceGrpc.getWhoAmIMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.ClientCommand;
import io.varve.cli.ExitStatus;
import io.varve.proto.v1.SetUserRequest;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "password",
        description = "Change the password of a user.",
        footer = {
            "  # Change your own password.",
            "  varve user password",
            "  varve user password billing --new-password-file billing.password"
        })
final class UserPassword extends ClientCommand {
    @Mixin
    private NewPassword password = new NewPassword();

    @Parameters(
            arity = "0..1",
            paramLabel = "NAME",
            description = "The user name (default: the user that runs this command).")
    private @Nullable String name;

    @Override
    protected int run() {
        AdminCalls calls = connect();
        String principalName = name != null
                ? name
                : AclSyntax.principalName(calls.call(getWhoAmIMethod()).getPrincipal());
        SetUserRequest request = SetUserRequest.newBuilder()
                .setName(principalName)
                .setMustExist(true)
                .addAllVerifiers(password.verifiers(console(), principalName))
                .build();
        calls.call(getSetUserMethod(), request);
        println("changed the password of " + principalName + "; the old password is no longer valid");
        return ExitStatus.OK.code();
    }
}
