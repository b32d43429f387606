// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import io.varve.proto.v1.SchemaTextFormat;
import io.varve.schemas.format.FormatException;
import io.varve.schemas.format.JsonText;
import io.varve.schemas.format.ParsedSchema;
import io.varve.schemas.format.SchemaSource;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A JSON schema. It retains only text: a tree is many times larger, and decoding needs none. */
public final class JsonSchema implements ParsedSchema {
    private final String text;
    private final Map<String, String> dependencies;

    private JsonSchema(String text, Map<String, String> dependencies) {
        this.text = text;
        this.dependencies = dependencies;
    }

    /** Parses a schema, or throws {@link FormatException}. */
    public static ParsedSchema parse(SchemaSource source) {
        JsonNode document = JsonText.read(source.text());
        if (!document.isObject() && !document.isBoolean()) {
            throw new FormatException("a JSON schema must be an object or a boolean, such as {\"type\": \"string\"}");
        }
        String text = JsonText.compact(document);
        if (source.isNew()) {
            var index = new SchemaIndex(document, source.dependencies());
            index.checkReferences();
            index.removeExamples();
            try {
                Draft.ofDocument(document, Draft.V7).validate(document);
            } catch (FormatException e) {
                // Schemas for draft 7 often use $defs, and then need not meet the later meta-schema.
                Draft.of(document, Draft.V7).validate(document);
            }
        }
        return new JsonSchema(text, source.dependencies());
    }

    @Override
    public String print(boolean normalize) {
        return normalize ? JsonText.compact(JsonText.sorted(JsonText.read(text))) : text;
    }

    @Override
    public @Nullable String format(SchemaTextFormat format) {
        return format == SchemaTextFormat.SCHEMA_TEXT_FORMAT_INDENTED ? JsonText.indented(JsonText.read(text)) : null;
    }

    @Override
    public List<String> problemsReading(ParsedSchema writer, String readerName, String writerName) {
        return compare((JsonSchema) writer, readerName, writerName, false);
    }

    @Override
    public List<String> warningsReading(ParsedSchema writer, String readerName, String writerName) {
        List<String> strict = compare((JsonSchema) writer, readerName, writerName, true);
        return strict.isEmpty()
                        || problemsReading(writer, readerName, writerName).isEmpty()
                ? strict
                : List.of();
    }

    private List<String> compare(JsonSchema other, String readerName, String writerName, boolean strict) {
        if (text.equals(other.text) && dependencies.equals(other.dependencies)) {
            return List.of();
        }
        try {
            return new Comparison(readerName, writerName, strict).problems(compile(strict), other.compile(strict));
        } catch (FormatException limit) {
            return List.of(
                    strict
                            ? "some values of " + writerName + " may be invalid in " + readerName
                                    + ", which is too complex to check exactly"
                            : readerName + " cannot be compared with " + writerName + ": " + limit.getMessage());
        }
    }

    private Subschema compile(boolean strict) {
        return SchemaCompiler.compile(JsonText.read(text), dependencies, strict);
    }

    @Override
    public String decode(ByteString payload, Consumer<String> warning) {
        return JsonPayload.compact(payload).toStringUtf8();
    }

    @Override
    public ByteString encode(String json, String messageType) {
        return JsonPayload.compact(ByteString.copyFromUtf8(json));
    }
}
