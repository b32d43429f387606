// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.profile;

import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.Subcommand;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "use",
        description = {
            "Set the profile that commands use by default.",
            "A command ignores this profile if -b, --profile, --owner or their environment variables select a cluster."
        },
        footer = {"  varve profile use prod", "  varve profile use --none"})
final class ProfileUse extends Subcommand {
    @Parameters(
            arity = "0..1",
            paramLabel = "NAME",
            description = "The name of the profile. Required unless you give --none.")
    private @Nullable String name;

    @Option(names = "--none", description = "Stop using a profile by default.")
    private boolean none;

    @Override
    public Integer call() throws IOException {
        if (none == (name != null)) {
            throw CommandFailure.usage(
                    "give either the name of a profile or --none", "list the profiles with varve profile list");
        }
        Profiles profiles = new Profiles(console());
        if (name == null) {
            profiles.useNone();
            println("no profile is in use");
        } else {
            String bootstrap = profiles.get(name).bootstrap();
            profiles.use(name);
            println("commands now connect to " + bootstrap);
        }
        return ExitStatus.OK.code();
    }
}
