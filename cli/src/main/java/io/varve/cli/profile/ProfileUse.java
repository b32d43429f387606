// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.profile;

import io.varve.cli.CommandFailure;
import io.varve.cli.Console;
import io.varve.cli.ExitStatus;
import java.io.IOException;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "use", description = "Take a profile for all commands that name no cluster.")
final class ProfileUse implements Callable<Integer> {

    private final Console console;

    @Parameters(arity = "0..1", paramLabel = "NAME", description = "Of the profile.")
    private @Nullable String name;

    @Option(names = "--none", description = "Take none any more.")
    private boolean none;

    ProfileUse(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        if (none == (name != null)) {
            throw CommandFailure.usage("give the name of a profile, or --none", "varve profile list shows them");
        }
        Profiles profiles = new Profiles(console);
        if (name == null) {
            profiles.useNone();
            console.println("no profile is in use");
        } else {
            String bootstrap = profiles.get(name).bootstrap();
            profiles.use(name);
            console.println("commands go to " + bootstrap + " from now on");
        }
        return ExitStatus.OK.code();
    }
}
