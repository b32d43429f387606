// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cert;

import java.nio.file.Path;
import picocli.CommandLine.Option;

/** {@code --dir} of commands that sign. Confined to the thread of the command. */
final class AuthorityOption {

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            defaultValue = Authority.DIRECTORY,
            description = "Where ca.crt and ca.key are, and the new files go, too (default: ${DEFAULT-VALUE}).")
    private Path directory = Path.of(Authority.DIRECTORY);

    Authority open() {
        return Authority.open(directory);
    }

    Path place(Subject subject) {
        return subject.place(directory);
    }
}
