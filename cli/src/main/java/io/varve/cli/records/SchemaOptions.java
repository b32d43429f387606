// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import io.varve.cli.AdminCalls;
import io.varve.cli.CommandFailure;
import io.varve.cli.schema.ValueEncoder;
import io.varve.cli.schema.VersionName;
import java.io.IOException;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options with which {@code produce} encodes JSON. Confined to the thread of the command. */
final class SchemaOptions {
    @Option(
            names = "--schema",
            paramLabel = "SUBJECT[:VERSION]",
            description =
                    "Read each value as JSON, and encode it with this registered schema. Without a version, the one"
                            + " that is the latest at the start is used.")
    private @Nullable String valueSchema;

    @Option(names = "--key-schema", paramLabel = "SUBJECT[:VERSION]", description = "Encode each key in the same way.")
    private @Nullable String keySchema;

    @Option(
            names = "--message-type",
            paramLabel = "NAME",
            description = "The Protobuf message of --schema to encode (default: its first message).")
    private String valueMessage = "";

    @Option(names = "--key-message-type", paramLabel = "NAME", description = "The same for --key-schema.")
    private String keyMessage = "";

    private @Nullable ValueEncoder values;

    void check() {
        if (valueSchema == null && !valueMessage.isEmpty()) {
            throw CommandFailure.usage("--message-type needs a schema", "add --schema SUBJECT");
        }
        if (keySchema == null && !keyMessage.isEmpty()) {
            throw CommandFailure.usage("--key-message-type needs a schema", "add --key-schema SUBJECT");
        }
    }

    boolean encodesValues() {
        return valueSchema != null;
    }

    boolean encodesKeys() {
        return keySchema != null;
    }

    /** Gives the JSON types of each field of a value: those in the schema that {@link #encoder} has fetched, or else string. */
    Function<String, Set<String>> fieldTypes() throws IOException {
        return values == null ? field -> Set.of("string") : values.fieldTypes();
    }

    /** Returns null if the records are to be sent unchanged. */
    @Nullable
    RecordEncoder encoder(AdminCalls calls, boolean readsLines) {
        values = valueSchema == null ? null : new ValueEncoder(calls, VersionName.parse(valueSchema), valueMessage);
        return keySchema == null && values == null
                ? null
                : new RecordEncoder(
                        keySchema == null
                                ? null
                                : new ValueEncoder(calls, VersionName.parse(keySchema), keyMessage)::start,
                        values == null ? null : values::start,
                        readsLines);
    }
}
