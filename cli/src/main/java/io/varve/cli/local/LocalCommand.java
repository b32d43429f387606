// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.local;

import io.varve.cli.ParentCommand;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "local",
        description = "Run a cluster on this machine for development and testing.",
        subcommands = {LocalUp.class, LocalStatus.class, LocalDown.class})
public final class LocalCommand extends ParentCommand {
    /** The {@code --dir} option of the subcommands. */
    static final class DirectoryOption {
        @Option(
                names = "--dir",
                paramLabel = "DIR",
                defaultValue = LocalNodes.DEFAULT,
                description =
                        "The directory for the cluster's configuration, data and logs (default: ${DEFAULT-VALUE}).")
        private Path directory = LocalNodes.DEFAULT_DIRECTORY;

        LocalDirectory open() {
            return new LocalDirectory(directory);
        }

        /** Returns the text to append to a suggested command so that it uses this directory. */
        String argument() {
            return isDefault() ? "" : " --dir " + directory;
        }

        boolean isDefault() {
            return directory.equals(LocalNodes.DEFAULT_DIRECTORY);
        }
    }
}
