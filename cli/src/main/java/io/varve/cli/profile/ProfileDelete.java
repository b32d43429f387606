// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.profile;

import io.varve.cli.Confirmation;
import io.varve.cli.ExitStatus;
import io.varve.cli.Subcommand;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "delete",
        aliases = "rm",
        description = "Delete a profile. Its password, certificate and key files are kept.",
        footer = "  varve profile delete test")
final class ProfileDelete extends Subcommand {
    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Parameters(paramLabel = "NAME", description = "The name of the profile.")
    private String name = "";

    @Override
    public Integer call() throws IOException {
        if (!confirmation.given(console(), "This deletes the profile " + name + ".")) {
            return declined();
        }
        new Profiles(console()).delete(name);
        println("deleted " + name);
        return ExitStatus.OK.code();
    }
}
