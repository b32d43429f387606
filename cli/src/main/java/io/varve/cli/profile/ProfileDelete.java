// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.profile;

import io.varve.cli.Confirmation;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "delete",
        aliases = "rm",
        description = "Delete a profile. Its password, certificate and key files are kept.",
        footerHeading = "%nExamples:%n",
        footer = "  varve profile delete test")
final class ProfileDelete implements Callable<Integer> {

    private final Console console;

    @Mixin
    private Confirmation confirmation = new Confirmation();

    @Parameters(paramLabel = "NAME", description = "The name of the profile.")
    private String name = "";

    ProfileDelete(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        if (confirmation.given(console, "This deletes the profile " + name + ".")) {
            new Profiles(console).delete(name);
            console.println("deleted " + name);
        } else {
            console.println("nothing was done");
        }
        return ExitStatus.OK.code();
    }
}
