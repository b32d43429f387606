// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import io.varve.cli.Console;
import io.varve.cli.LoginOptions;
import io.varve.client.internal.messages.PasswordVerifiers;
import io.varve.proto.v1.PasswordVerifier;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option that supplies a user's new password. Confined to the thread of the command. */
final class NewPassword {
    @Option(
            names = "--new-password-file",
            paramLabel = "FILE",
            description = "Read the new password from the first line of this file (default:"
                    + " VARVE_NEW_PASSWORD_FILE, then VARVE_NEW_PASSWORD, then a prompt).")
    private @Nullable Path file;

    List<PasswordVerifier> verifiers(Console console, String name) {
        String password = LoginOptions.password(console, file, "VARVE_NEW_PASSWORD", "New password for " + name);
        return PasswordVerifiers.of(password.toCharArray());
    }
}
