// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.io.JsonEOFException;
import io.varve.json.JsonWriter;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Reads JSON objects, one after another or in an array, as the values of records. Confined to one thread. */
final class ObjectInput implements RecordSource {
    private final JsonWriter writer;
    private final TextInput text;
    private final JsonParser parser;

    ObjectInput(TextInput text, JsonWriter writer) throws IOException {
        this.writer = writer;
        this.text = text;
        parser =
                JsonWriter.JSON.createParser(text).enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION.mappedFeature());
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
            return InputRecord.ofLine(line, null, writer.compact(parser));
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
}
