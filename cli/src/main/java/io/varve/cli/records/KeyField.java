// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.filter.FilteringParserDelegate;
import com.fasterxml.jackson.core.filter.JsonPointerBasedFilter;
import com.fasterxml.jackson.core.filter.TokenFilter;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.varve.client.Serde;
import io.varve.client.errors.SerializationException;
import java.io.IOException;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** Gives each record of a source a key from its value, which is a JSON object. Confined to one thread. */
final class KeyField implements RecordSource {
    private final RecordSource source;
    private final String name;
    private final TokenFilter filter;
    private final boolean optional;
    private final boolean asJson;
    private final JsonWriter writer = new JsonWriter();

    /**
     * @param name a field's name, or a JSON Pointer
     * @param optional whether the field may be missing, null or empty
     * @param asJson whether a string keeps its quotes, which a key's schema expects
     */
    KeyField(RecordSource source, String name, boolean optional, boolean asJson) throws IOException {
        this.source = source;
        this.name = name;
        this.filter = new JsonPointerBasedFilter(
                name.startsWith("/") ? name : "/" + name.replace("~", "~0").replace("/", "~1"));
        this.optional = optional;
        this.asJson = asJson;
    }

    @Override
    public @Nullable InputRecord next() throws IOException {
        InputRecord next = source.next();
        byte[] value = next == null ? null : next.value();
        return next == null || value == null ? next : InputRecord.ofLine(next.line(), key(value, next.line()), value);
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
            return Serde.string().serialize("", field.getText());
        } catch (SerializationException e) {
            throw new InvalidInputException(noKey(line) + "contains an incomplete character", "correct its \\u escape");
        }
    }

    private String noKey(long line) {
        return "line " + line + " has no key, because '" + name + "' ";
    }
}
