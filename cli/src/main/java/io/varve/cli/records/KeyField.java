// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.filter.FilteringParserDelegate;
import com.fasterxml.jackson.core.filter.JsonPointerBasedFilter;
import com.fasterxml.jackson.core.filter.TokenFilter;
import com.fasterxml.jackson.core.util.JsonGeneratorDelegate;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.varve.cli.records.RecordSource.InputRecord;
import io.varve.cli.records.RecordSource.InvalidInputException;
import io.varve.client.Serde;
import io.varve.client.errors.SerializationException;
import io.varve.json.JsonWriter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** Gives each record a key from its value, which is a JSON object. Confined to one thread. */
final class KeyField {
    private final String name;
    private final TokenFilter filter;
    /** The names that lead to the field, from the innermost. */
    private final List<String> path = new ArrayList<>();

    private final boolean optional;
    private final boolean asJson;
    private final JsonWriter writer = new JsonWriter();
    /** The field's text in the latest value, if {@link #watching} has seen it and it is the key as it stands. */
    private String seen = "";

    /**
     * @param name a field's name, or a JSON Pointer
     * @param optional whether the field may be missing, null or empty
     * @param asJson whether a string keeps its quotes, which a key's schema expects
     */
    KeyField(String name, boolean optional, boolean asJson) throws IOException {
        JsonPointer pointer = JsonPointer.compile(
                name.startsWith("/") ? name : "/" + name.replace("~", "~0").replace("/", "~1"));
        for (JsonPointer rest = pointer; !rest.matches(); rest = rest.tail()) {
            path.addFirst(rest.getMatchingProperty());
        }
        this.name = name;
        this.filter = new JsonPointerBasedFilter(pointer);
        this.optional = optional;
        this.asJson = asJson;
    }

    /** Wraps the generator of the values, so that a value whose key is a string or a number need not be parsed again. */
    JsonGenerator watching(JsonGenerator values) {
        return new JsonGeneratorDelegate(values, false) {
            @Override
            public void writeString(String text) throws IOException {
                seen = !asJson && isAtField(values) ? text : seen;
                values.writeString(text);
            }

            @Override
            public void writeString(char[] text, int offset, int length) throws IOException {
                seen = !asJson && isAtField(values) ? new String(text, offset, length) : seen;
                values.writeString(text, offset, length);
            }

            @Override
            public void writeNumber(String text) throws IOException {
                seen = isAtField(values) ? text : seen;
                values.writeNumber(text);
            }

            @Override
            public void writeNumber(char[] text, int offset, int length) throws IOException {
                seen = isAtField(values) ? new String(text, offset, length) : seen;
                values.writeNumber(text, offset, length);
            }
        };
    }

    private boolean isAtField(JsonGenerator values) {
        JsonStreamContext context = values.getOutputContext();
        for (int i = 0; i < path.size(); i++, context = context.getParent()) {
            if (!context.inObject() || !path.get(i).equals(context.getCurrentName())) {
                return false;
            }
        }
        return context.inRoot();
    }

    /** @param next the record whose value was written last, or null at the end of the input */
    @Nullable
    InputRecord addTo(@Nullable InputRecord next) throws IOException {
        byte[] value = next == null ? null : next.value();
        if (next == null || value == null) {
            return next;
        }
        String text = seen;
        seen = "";
        return InputRecord.ofLine(
                next.line(), text.isEmpty() ? key(value, next.line()) : utf8(text, next.line()), value);
    }

    private byte @Nullable [] key(byte[] value, long line) throws IOException {
        try (JsonParser field = new FilteringParserDelegate(
                JsonWriter.JSON.createParser(value), filter, TokenFilter.Inclusion.ONLY_INCLUDE_ALL, false)) {
            JsonToken token = field.nextToken();
            if (token == null || token == JsonToken.VALUE_NULL || field.getTextLength() == 0) {
                if (optional) {
                    return null;
                }
                StringJoiner names = new StringJoiner(", ");
                new ObjectMapper().readTree(value).fieldNames().forEachRemaining(names::add);
                throw new InvalidInputException(
                        noKey(line) + (token == null ? "is not among its fields: " + names : "is empty"),
                        "check --key-field, or give such records a default key with -k KEY");
            }
            if (token != JsonToken.VALUE_STRING || asJson) {
                return writer.compact(field);
            }
            return utf8(field.getText(), line);
        }
    }

    private byte[] utf8(String text, long line) throws IOException {
        try {
            return Serde.string().serialize("", text);
        } catch (SerializationException e) {
            throw new InvalidInputException(noKey(line) + "contains an incomplete character", "correct its \\u escape");
        }
    }

    private String noKey(long line) {
        return "line " + line + " has no key, because '" + name + "' ";
    }
}
