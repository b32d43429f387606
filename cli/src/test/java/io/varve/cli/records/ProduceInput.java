// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** Reads input as {@code varve produce orders OPTIONS} does, without a node. */
final class ProduceInput {
    private ProduceInput() {}

    static List<String> read(String text, String options) throws IOException {
        return read(new ByteArrayInputStream(text.getBytes(UTF_8)), options);
    }

    static List<String> read(InputStream in, String options) throws IOException {
        return read(new RecordInput(in, "standard input", 0), options);
    }

    /** Returns each record as {@code KEY VALUE}, each notice, and at last the refusal, if any, as {@code MESSAGE (HINT)}. */
    static List<String> read(RecordInput input, String options) throws IOException {
        CommandLine varve = new CommandLine(CommandSpec.create())
                .addSubcommand(new ProduceCommand())
                .setCaseInsensitiveEnumValuesAllowed(true);
        varve.parseArgs(("produce orders " + options).split(" +"));
        CommandSpec command =
                Objects.requireNonNull(varve.getSubcommands().get("produce")).getCommandSpec();
        InputOptions formats = (InputOptions) mixin(command, "formats");
        formats.check(command);
        List<String> results = new ArrayList<>();
        try (input;
                RecordSource source =
                        formats.source(command, input, (SchemaOptions) mixin(command, "schemas"), 1, results::add)) {
            for (var next = source.next(); next != null; next = source.next()) {
                byte[] key = next.key();
                results.add((key == null ? "" : new String(key, UTF_8) + " ")
                        + new String(Objects.requireNonNull(next.value()), UTF_8));
            }
        } catch (RecordSource.InvalidInputException e) {
            results.add(e.getMessage() + " (" + e.hint() + ")");
        }
        return results;
    }

    private static Object mixin(CommandSpec command, String name) {
        return Objects.requireNonNull(command.mixins().get(name)).userObject();
    }
}
