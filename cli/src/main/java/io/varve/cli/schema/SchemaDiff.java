// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.schema;

import static io.varve.proto.v1.SchemaServiceGrpc.getDiffSchemaVersionsMethod;

import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.proto.v1.DiffSchemaVersionsRequest;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "diff",
        description = "Show the difference between two versions of a subject.",
        footer = {"  varve schema diff orders-value", "  varve schema diff orders-value 1 3"})
final class SchemaDiff extends ReportCommand {
    @Parameters(index = "0", paramLabel = "SUBJECT", description = "The subject.")
    private String subject = "";

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "FROM",
            description = "The number of the older version (default: the one before the latest).")
    private @Nullable String from;

    @Parameters(index = "2", arity = "0..1", paramLabel = "TO", description = "The newer version (default: latest).")
    private String to = "latest";

    @Override
    protected int run() {
        if ("latest".equalsIgnoreCase(from)) {
            throw CommandFailure.usage("FROM must be a number, not latest", "name the older version first");
        }
        var request = DiffSchemaVersionsRequest.newBuilder()
                .setSubject(subject)
                .setFromVersion(from == null ? 0 : VersionName.number(from))
                .setToVersion(VersionName.number(to));
        var answer = connect().call(getDiffSchemaVersionsMethod(), request.build());
        String older = Table.printable(subject) + ":" + answer.getFromVersion();
        String newer = Table.printable(subject) + ":" + answer.getToVersion();
        print(
                answer,
                () -> answer.getLinesCount() == 0
                        ? older + " and " + newer + " have the same text\n"
                        : "--- " + older + "\n+++ " + newer + "\n"
                                + Table.printableDocument(String.join("\n", answer.getLinesList())) + "\n");
        return ExitStatus.OK.code();
    }
}
