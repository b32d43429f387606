// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.schema;

import static io.varve.cli.schema.SchemaCommand.word;
import static io.varve.proto.v1.SchemaServiceGrpc.getGetSchemaMethod;
import static io.varve.proto.v1.SchemaServiceGrpc.getGetSchemaVersionMethod;

import com.google.protobuf.MessageOrBuilder;
import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.proto.v1.GetSchemaRequest;
import io.varve.proto.v1.Schema;
import io.varve.proto.v1.SchemaTextFormat;
import io.varve.proto.v1.SchemaVersion;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "get",
        aliases = "describe",
        description = {
            "Print a schema.",
            "Only the schema goes to standard output. Its id, version and references go to standard error."
        },
        footer = {
            "  varve schema get orders-value",
            "  varve schema get orders-value:1 > order.avsc",
            "  varve schema get --id 42"
        })
final class SchemaGet extends ReportCommand {
    @Parameters(
            paramLabel = "SUBJECT[:VERSION]",
            arity = "0..1",
            description = "The version to print (default: the subject's latest).")
    private @Nullable String name;

    @Option(names = "--id", paramLabel = "N", description = "Print the schema with this id instead.")
    private @Nullable Integer id;

    @Option(names = "--deleted", description = "Also find a soft-deleted version.")
    private boolean deleted;

    @Override
    protected int run() {
        SchemaTextFormat format = output.json()
                ? SchemaTextFormat.SCHEMA_TEXT_FORMAT_UNSPECIFIED
                : SchemaTextFormat.SCHEMA_TEXT_FORMAT_INDENTED;
        if (name != null && id == null) {
            var request =
                    VersionName.parse(name).request().setIncludeDeleted(deleted).setFormat(format);
            var answer = connect().call(getGetSchemaVersionMethod(), request.build());
            SchemaVersion found = answer.getVersion();
            show(answer, found.getId(), found.getSchema(), List.of(found));
        } else if (id != null && name == null) {
            var request = GetSchemaRequest.newBuilder()
                    .setId(id)
                    .setIncludeVersions(true)
                    .setFormat(format);
            var answer = connect().call(getGetSchemaMethod(), request.build());
            show(answer, id, answer.getSchema(), answer.getVersionsList());
        } else {
            throw CommandFailure.usage("give either a subject or --id", "varve schema list shows the subjects");
        }
        return ExitStatus.OK.code();
    }

    private void show(MessageOrBuilder answer, int schemaId, Schema schema, List<SchemaVersion> versions) {
        if (!output.json()) {
            versions.forEach(one -> printlnToErr(VersionName.of(one) + "  id " + schemaId + "  "
                    + word(schema.getType()) + (one.getDeleted() ? "  deleted" : "")));
            schema.getReferencesList()
                    .forEach(one ->
                            printlnToErr("reference " + Table.printable(one.getName()) + "=" + VersionName.of(one)));
        }
        print(answer, () -> Table.printableDocument(schema.getText().stripTrailing()) + "\n");
    }
}
