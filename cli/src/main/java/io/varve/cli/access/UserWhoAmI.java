// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import static io.varve.proto.v1.SecurityServiceGrpc.getWhoAmIMethod;

import io.varve.cli.ClientCommand;
import io.varve.cli.ExitStatus;
import io.varve.proto.v1.WhoAmIResponse;
import picocli.CommandLine.Command;

@Command(
        name = "whoami",
        description = "Show the principal that you are authenticated as.",
        footer = {"  varve user whoami"})
final class UserWhoAmI extends ClientCommand {
    @Override
    protected int run() {
        WhoAmIResponse me = connect().call(getWhoAmIMethod());
        println(AclSyntax.principalName(me.getPrincipal()) + (me.getSuperUser() ? ", a super user" : ""));
        return ExitStatus.OK.code();
    }
}
