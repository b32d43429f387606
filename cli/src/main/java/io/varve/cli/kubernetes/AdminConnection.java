// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.kubernetes;

import io.varve.cli.CommandFailure;
import io.varve.cli.ConnectionMixin;
import io.varve.cli.ConnectionOptions;
import io.varve.cli.Console;
import io.varve.client.VarveClient;
import io.varve.proto.SecretFile;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The usual connection options, and the login that the chart's secret holds. Confined to the thread of the command. */
final class AdminConnection implements ConnectionMixin {
    private static final String HINT = "write NAME:PASSWORD to the first line of the file";

    @Mixin
    private ConnectionOptions connection = new ConnectionOptions();

    @Option(
            names = "--admin-file",
            paramLabel = "FILE",
            description =
                    "Authenticate with the NAME:PASSWORD in this file, which has the format of a node's admin.file.")
    private @Nullable Path adminFile;

    /** Reads the file for each client, so that a changed secret takes effect. */
    VarveClient client(Console console) {
        if (adminFile == null) {
            return connection.client(console);
        }
        String[] login;
        try {
            login = SecretFile.firstLine(adminFile).split(":", 2);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()), HINT);
        }
        if (login.length < 2) {
            throw CommandFailure.usage(adminFile + " has no password", HINT);
        }
        Map<String, String> environment = new HashMap<>(console.environment());
        environment.put("VARVE_USER", login[0].strip());
        environment.put("VARVE_PASSWORD", login[1]);
        return connection.client(
                new Console(console.in(), console.out(), console.err(), console.terminals(), environment));
    }
}
