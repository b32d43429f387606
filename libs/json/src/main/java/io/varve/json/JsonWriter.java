// SPDX-License-Identifier: Apache-2.0
package io.varve.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.core.util.ByteArrayBuilder;
import java.io.IOException;
import java.util.function.UnaryOperator;

/** Writes JSON values one after another, each into an array of its own. It cannot be used after a failure. Confined to one thread. */
public final class JsonWriter {
    public static final JsonFactory JSON = JsonFactory.builder()
            .enable(JsonWriteFeature.COMBINE_UNICODE_SURROGATES_IN_UTF8)
            .build()
            .setRootValueSeparator(null);

    private final ByteArrayBuilder bytes = new ByteArrayBuilder();
    private final JsonGenerator generator;

    public JsonWriter() throws IOException {
        this(UnaryOperator.identity());
    }

    public JsonWriter(UnaryOperator<JsonGenerator> wrapper) throws IOException {
        generator = wrapper.apply(JSON.createGenerator(bytes));
    }

    public JsonGenerator generator() {
        return generator;
    }

    /** Returns what the generator has written since the last call. */
    public byte[] take() throws IOException {
        generator.flush();
        byte[] value = bytes.toByteArray();
        bytes.reset();
        return value;
    }

    /** Copies the value at the parser's position without white space. A number keeps its spelling, so it loses no digit. */
    public byte[] compact(JsonParser from) throws IOException {
        do {
            if (from.currentToken().isNumeric()) {
                generator.writeNumber(from.getTextCharacters(), from.getTextOffset(), from.getTextLength());
            } else {
                generator.copyCurrentEvent(from);
            }
        } while (!generator.getOutputContext().inRoot() && from.nextToken() != null);
        return take();
    }
}
