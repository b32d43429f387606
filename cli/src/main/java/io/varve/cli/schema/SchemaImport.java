// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.schema;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.LoginOptions;
import io.varve.cli.ProgressLine;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.cli.Units;
import java.net.URI;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "import",
        description = {
            "Copy a running schema registry, with its ids and versions unchanged.",
            "The command reads the source's REST API from this machine, and changes nothing there. It copies all versions,"
                    + " including soft-deleted ones, and the compatibility levels, and then verifies the copy. Stop registrations on the source first.",
            "Until the copy is verified, this cluster's registry is in the mode IMPORT, and assigns no ids. After an"
                    + " interruption, or to copy newer versions, run the command again."
        },
        footer = {
            "  varve schema import http://old-registry:8081",
            "  varve schema import https://old-registry --source-user admin --source-ca ca.pem"
        })
final class SchemaImport extends ReportCommand {
    @Parameters(
            paramLabel = "URL",
            description = "The address of a registry with Confluent's REST API, such as Karapace.")
    private String url = "";

    @Option(
            names = "--source-user",
            paramLabel = "NAME",
            description = "The user or API key for basic authentication at the source.")
    private @Nullable String user;

    @Option(
            names = "--source-password-file",
            paramLabel = "FILE",
            description = "Read that user's password from the first line of this file (default:"
                    + " VARVE_SOURCE_PASSWORD_FILE, then VARVE_SOURCE_PASSWORD, then a prompt).")
    private @Nullable Path passwordFile;

    @Option(
            names = "--source-ca",
            paramLabel = "FILE",
            description = "Trust the CA certificates in this PEM file for the source (default: Java's trust store).")
    private @Nullable Path ca;

    @Option(
            names = "--force",
            description = "Import although this registry has versions that the source lacks. They are kept, but the"
                    + " source's compatibility levels replace those of this registry.")
    private boolean force;

    @Override
    protected int run() throws InterruptedException {
        if (passwordFile != null && user == null) {
            throw CommandFailure.usage("--source-password-file needs a user", "add --source-user NAME");
        }
        URI address = SourceHttp.address(url);
        String login = user == null
                ? null
                : user + ":"
                        + LoginOptions.password(
                                console(),
                                passwordFile,
                                "VARVE_SOURCE_PASSWORD",
                                "Password of " + user + " at the source");
        SourceHttp http = new SourceHttp(address, login, ca, connection.timeout(console()));
        RegistryCopy.Result result;
        try (ProgressLine progress = new ProgressLine(console(), output.json())) {
            result = new RegistryCopy(
                            new SourceRegistry(http, progress), connect().messages(), progress)
                    .run(force);
        }
        if (output.json()) {
            println(Table.printableDocument(
                    new ObjectMapper().valueToTree(result).toPrettyString()));
        } else {
            result.warnings().forEach(warning -> println("warning: " + Table.printable(warning)));
            result.problems().forEach(problem -> println("problem: " + Table.printable(problem)));
            println("imported " + Units.counted(result.imported(), "version") + "; verified "
                    + Units.grouped(result.verified()) + " of " + Units.counted(result.versions(), "version") + " in "
                    + Units.counted(result.subjects(), "subject"));
        }
        if (!result.problems().isEmpty()) {
            throw new CommandFailure(
                    ExitStatus.PARTIAL,
                    "IMPORT_INCOMPLETE",
                    "the import has " + Units.counted(result.problems().size(), "problem"),
                    RegistryCopy.RESUME);
        }
        return ExitStatus.OK.code();
    }
}
