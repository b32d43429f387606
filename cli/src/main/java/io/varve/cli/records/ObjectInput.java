// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.io.JsonEOFException;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Reads JSON objects, one after another or in an array, as the values of records. Confined to one thread. */
final class ObjectInput implements RecordSource {
    static final JsonFactory JSON = JsonFactory.builder()
            .enable(JsonWriteFeature.COMBINE_UNICODE_SURROGATES_IN_UTF8)
            .build();

    private final TextInput text;
    private final JsonParser parser;

    ObjectInput(TextInput text) throws IOException {
        this.text = text;
        parser = JSON.createParser(text).enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION.mappedFeature());
    }

    @Override
    public @Nullable InputRecord next() throws IOException {
        long line = 0;
        try {
            JsonToken token = parser.nextToken();
            while (token == JsonToken.END_ARRAY
                    || (token == JsonToken.START_ARRAY
                            && parser.getParsingContext().getNestingDepth() == 1)) {
                token = parser.nextToken();
            }
            if (token == null) {
                return null;
            }
            line = parser.currentTokenLocation().getLineNr();
            if (token != JsonToken.START_OBJECT) {
                throw new InvalidInputException(
                        "line " + line + " has a value that is not a JSON object",
                        "use -f csv for CSV, or -f '%v\\n' to send each line unchanged");
            }
            text.beginRecord(line);
            return InputRecord.ofLine(line, null, compact(parser));
        } catch (JsonProcessingException e) {
            // The library's messages end with advice for programmers.
            String cause = e instanceof JsonEOFException
                    ? "the input ends before a closing quote or bracket"
                    : e.getOriginalMessage().replaceFirst("(: enable `| \\(for | \\(not recognized).*", "");
            throw new InvalidInputException(
                    "line " + (line > 0 ? line : parser.currentLocation().getLineNr()) + ": the JSON is not valid: "
                            + cause,
                    "correct it, or use -f csv if the input is CSV");
        }
    }

    /** Copies the value at the parser's position without white space. A number keeps its spelling, so it loses no digit. */
    static byte[] compact(JsonParser from) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (JsonGenerator to = JSON.createGenerator(bytes)) {
            do {
                if (from.currentToken().isNumeric()) {
                    to.writeNumber(from.getText());
                } else {
                    to.copyCurrentEvent(from);
                }
            } while (!to.getOutputContext().inRoot() && from.nextToken() != null);
        }
        return bytes.toByteArray();
    }
}
