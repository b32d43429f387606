// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.cli.CommandFailure;
import io.varve.json.JsonWriter;
import io.varve.proto.AclWords;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;

/** The options that tell {@code produce} how to split its input into records. Confined to the thread of the command. */
final class InputOptions {
    @Option(
            names = {"-f", "--format"},
            paramLabel = "FORMAT",
            description =
                    "How to split the input into records: csv, which sends each row as a JSON object; objects, for JSON Lines or a JSON array;"
                            + " jsonl, for the output of `varve consume -o jsonl` and `varve debug dump-records`; or a format with the fields"
                            + " listed below (default: '%%v\\n', one record per line).")
    private @Nullable String format;

    @Option(
            names = "--key-field",
            paramLabel = "NAME",
            description =
                    "Take each key from this CSV column or JSON field, or from a JSON Pointer such as /customer/id. Without -f, it implies -f objects.")
    private @Nullable String keyField;

    @Option(
            names = "--encoding",
            paramLabel = "NAME",
            description = "The encoding of csv or objects, such as windows-1252 or UTF-16 (default: UTF-8).")
    private Charset encoding = StandardCharsets.UTF_8;

    @Option(
            names = "--keep-partitions",
            description =
                    "With -f jsonl, write each record to the partition that it was read from (default: keys are hashed"
                            + " again if the topic may have another number of partitions).")
    private boolean keepsPartitions;

    @Mixin
    private CsvOptions csv = new CsvOptions();

    private InputFormat template = InputFormat.LINES;

    /** Returns the name of the given option that chooses a format, or null. */
    @Nullable
    String given() {
        return format != null ? "--format" : keyField != null ? "--key-field" : null;
    }

    /** Returns whether messages name a record by its line. */
    boolean countsLines() {
        return format == null || readsFields();
    }

    void check(CommandSpec command) {
        try {
            template = countsLines() || isFormat("jsonl?") ? template : InputFormat.parse(String.valueOf(format));
        } catch (InvalidFormatException e) {
            throw CommandFailure.usage(
                    String.valueOf(e.getMessage()),
                    (isFormat("\\w+") ? "use -f csv, which also reads tabs, or -f objects for JSON Lines; " : "")
                            + "see varve produce --help");
        }
        CommandSpec ofCsv = CommandSpec.forAnnotatedObject(new CsvOptions());
        for (OptionSpec option : command.commandLine().getParseResult().matchedOptionsSet()) {
            String name = option.longestName();
            if (!isFormat("csv") && ofCsv.findOption(name) != null) {
                throw CommandFailure.usage(name + " applies only to CSV", "use -f csv");
            }
            if (!readsFields() && name.matches("--key-field|--encoding")) {
                throw CommandFailure.usage(
                        name + " applies only to -f csv and -f objects", "use -f objects for ordinary JSON Lines");
            }
        }
        if (keepsPartitions && !isFormat("jsonl?")) {
            throw CommandFailure.usage("--keep-partitions applies only to -f jsonl", "omit it");
        }
        csv.separator();
    }

    /** Needs a successful {@link #check}. */
    RecordSource source(
            CommandSpec command, RecordInput input, SchemaOptions schemas, int partitions, Consumer<String> notices)
            throws IOException {
        if (isFormat("jsonl?")) {
            String topic = command.positionalParameters().get(0).getValue();
            return new JsonInput(
                    input.stream(),
                    "varve" + ResumeHint.options(command.root(), option -> true) + " produce " + AclWords.shell(topic)
                            + " -f objects"
                            + ResumeHint.options(command, option -> !option.matches("--format|--keep-partitions")),
                    keepsPartitions ? 0 : partitions,
                    notices);
        }
        if (!readsFields()) {
            // Where the lines are read as JSON, a carriage return or a byte-order mark is harmless.
            boolean quiet = schemas.encodesValues() && format == null;
            return notingCsv(template.read(input.stream(), quiet ? notice -> {} : notices), input.name(), notices);
        }
        boolean hasDefaultKey = command.findOption("--key").getValue() != null;
        return new CheckedFile(
                input,
                (stream, to) -> fields(stream, schemas, hasDefaultKey, to),
                notices,
                CheckedFile.MAX_SPOOL_BYTES);
    }

    private RecordSource fields(
            InputStream stream, SchemaOptions schemas, boolean hasDefaultKey, Consumer<String> notices)
            throws IOException {
        TextInput text = new TextInput(stream, encoding);
        CsvInput table = isFormat("csv") ? new CsvInput(text, csv, schemas.fieldTypes(), notices) : null;
        KeyField key = keyField == null
                ? null
                : new KeyField(table == null ? keyField : table.column(keyField), hasDefaultKey, schemas.encodesKeys());
        JsonWriter writer = key == null ? new JsonWriter() : new JsonWriter(key::watching);
        if (table == null) {
            RecordSource values = new ObjectInput(text, writer);
            return key == null ? values : () -> key.addTo(values.next());
        }
        return key == null ? () -> table.next(writer) : () -> CsvInput.refuseRoundedKey(key.addTo(table.next(writer)));
    }

    /** Gives one notice if a format string splits what appears to be CSV: the file is named so, or a key ends within its quotes. */
    private RecordSource notingCsv(RecordSource source, String name, Consumer<String> notices) {
        if (!isFormat("%k([,;]|\\\\t)%v.*")) {
            return source;
        }
        boolean named = name.matches("(?i).*\\.[ct]sv");
        AtomicBoolean noted = new AtomicBoolean();
        return () -> {
            RecordSource.InputRecord next = source.next();
            byte[] key = next == null ? null : next.key();
            boolean cut = key != null && key.length > 0 && key[0] == '"' && key[key.length - 1] != '"';
            if ((named || cut) && !noted.getAndSet(true)) {
                notices.accept(
                        "this format sends a header as a record and ignores quotes; to read CSV, use -f csv --key-field COLUMN");
            }
            return next;
        };
    }

    private boolean readsFields() {
        return isFormat("csv|objects") || (format == null && keyField != null);
    }

    private boolean isFormat(String names) {
        return format != null && format.toLowerCase(Locale.ROOT).matches(names);
    }
}
