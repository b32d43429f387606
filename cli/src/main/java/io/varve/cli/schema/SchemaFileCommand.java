// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.schema;

import static io.varve.cli.schema.SchemaCommand.word;
import static io.varve.proto.v1.SchemaServiceGrpc.getCheckSchemaMethod;
import static io.varve.proto.v1.SchemaServiceGrpc.getListSubjectsMethod;
import static io.varve.proto.v1.SchemaServiceGrpc.getRegisterSchemaMethod;

import io.varve.cli.CommandFailure;
import io.varve.cli.EncodingOption;
import io.varve.cli.ExitStatus;
import io.varve.cli.InputFile;
import io.varve.cli.ReportCommand;
import io.varve.cli.Table;
import io.varve.proto.v1.CheckSchemaRequest;
import io.varve.proto.v1.ListSubjectsRequest;
import io.varve.proto.v1.RegisterSchemaRequest;
import io.varve.proto.v1.Schema;
import io.varve.proto.v1.SchemaType;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that send a schema file to a subject. Confined to one thread. */
abstract class SchemaFileCommand extends ReportCommand {
    /** Above the registry's limit even in UTF-32, so that the registry decides. */
    private static final int MAX_FILE_BYTES = 2 << 20;

    @Parameters(index = "0", paramLabel = "SUBJECT", description = "The subject, such as TOPIC-value.")
    String subject = "";

    @Parameters(index = "1", paramLabel = "FILE", description = "The schema file, or - for standard input.")
    Path file = Path.of("-");

    @Option(
            names = "--type",
            paramLabel = "avro|protobuf|json",
            description =
                    "The schema's language (default: detected from the extension .avsc or .proto, or from the content).")
    private @Nullable String type;

    @Option(
            names = "--reference",
            paramLabel = "NAME=SUBJECT[:VERSION]",
            description =
                    "A registered schema that this one uses. NAME is the full name of the Avro type, the path of the"
                            + " Protobuf import, or the URI in the $ref. May be repeated.")
    private List<String> references = new ArrayList<>();

    @Option(
            names = "--normalize",
            description =
                    "Normalize the schema, so that the order of its properties, imports and options does not matter.")
    boolean normalize;

    @Mixin
    private EncodingOption encoding = new EncodingOption();

    final Schema schema() throws IOException {
        Schema.Builder schema = Schema.newBuilder();
        for (String reference : references) {
            String[] parts = reference.split("=", 2);
            if (parts.length < 2 || parts[0].isEmpty() || parts[1].isEmpty()) {
                throw CommandFailure.usage(
                        "the reference '" + reference + "' is not NAME=SUBJECT[:VERSION]",
                        "write it as in --reference money.proto=money:1");
            }
            VersionName target = VersionName.parse(parts[1]);
            needs.subject("read", target.subject());
            schema.addReferencesBuilder()
                    .setName(parts[0])
                    .setSubject(target.subject())
                    .setVersion(target.version());
        }
        if (file.toString().equals("-") && console().inputIsTerminal()) {
            printlnToErr("reading the schema from the terminal; press Ctrl-D to finish");
        }
        String text = InputFile.read(file, encoding.charset(), console(), MAX_FILE_BYTES);
        if (text.isBlank()) {
            throw CommandFailure.usage(InputFile.name(file) + " is empty", "give a file that contains a schema");
        }
        return schema.setText(text)
                .setType(
                        type == null
                                ? TypeDetection.of(InputFile.name(file), text)
                                : SchemaCommand.constant(SchemaType.class, "schema type", type))
                .build();
    }

    @Command(
            name = "create",
            aliases = "register",
            description = {
                "Register a schema as the next version of a subject.",
                "The schema must meet the subject's compatibility level. If the subject already has it, nothing changes."
            },
            footer = {
                "  varve schema create orders-value order.avsc",
                "  varve schema create bills-value bill.proto --reference money.proto=money:1"
            })
    static final class Create extends SchemaFileCommand {
        @Override
        protected int run() throws IOException {
            needs.subject("write", subject);
            var request = RegisterSchemaRequest.newBuilder()
                    .setSubject(subject)
                    .setSchema(schema())
                    .setNormalize(normalize);
            var answer = connect().call(getRegisterSchemaMethod(), request.build());
            print(
                    answer,
                    () -> (answer.getCreated() ? "created " : "already registered as ")
                            + VersionName.of(answer.getVersion()) + " with id "
                            + answer.getVersion().getId() + " ("
                            + word(request.getSchema().getType()) + ")\n"
                            + SchemaCommand.warnings(answer.getWarningsList()));
            return ExitStatus.OK.code();
        }
    }

    @Command(
            name = "check",
            description = {
                "Test whether a schema is compatible with a subject, without registering it.",
                "The exit code is 4 if it is incompatible. SUBJECT:VERSION compares it with that version only."
            },
            footer = {"  varve schema check orders-value order.avsc"})
    static final class Check extends SchemaFileCommand {
        @Override
        protected int run() throws IOException {
            VersionName name = VersionName.parse(subject);
            needs.subject("read", name.subject());
            var request = CheckSchemaRequest.newBuilder()
                    .setSubject(name.subject())
                    .setSchema(schema())
                    .setNormalize(normalize);
            if (!name.subject().equals(subject)) {
                request.setVersion(name.version());
            }
            var answer = connect().call(getCheckSchemaMethod(), request.build());
            boolean isCompatible = answer.getProblemsCount() == 0;
            StringBuilder text = new StringBuilder(isCompatible ? "compatible" : "incompatible");
            text.append(" with " + Table.printable(subject) + " (" + word(answer.getCompatibility()) + ")\n");
            answer.getProblemsList().forEach(problem -> text.append("  " + Table.printable(problem) + "\n"));
            print(answer, () -> text + SchemaCommand.warnings(answer.getWarningsList()));
            if (isCompatible && !output.json() && !exists(name.subject())) {
                note("subject " + Table.printable(subject) + " does not exist yet, so any valid schema is compatible");
            }
            return (isCompatible ? ExitStatus.OK : ExitStatus.CONFLICT).code();
        }

        /** Returns whether the subject exists. A misspelled subject would otherwise pass the check unnoticed. */
        private boolean exists(String name) {
            var request = ListSubjectsRequest.newBuilder().setPrefix(name).setLimit(1);
            return connect().call(getListSubjectsMethod(), request.build()).getSubjectsList().stream()
                    .anyMatch(one -> one.getSubject().equals(name));
        }
    }
}
