// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.util.MinimalPrettyPrinter;
import io.varve.client.ConsumerRecord;
import io.varve.client.Header;
import io.varve.record.Murmur2;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Prints records as JSON that {@link JsonInput} can read. A key or value is a string if it is valid UTF-8, and otherwise base64 in
 * {@code keyBase64} or {@code valueBase64}. A null stays null. Unlike in the API's JSON, offsets are numbers, so that {@code jq} compares them
 * numerically. Confined to one thread.
 */
final class JsonPrinter implements RecordPrinter {
    private final JsonGenerator json;
    private final boolean lines;
    private final CharsetDecoder utf8 = StandardCharsets.UTF_8
            .newDecoder()
            .onMalformedInput(CodingErrorAction.REPORT)
            .onUnmappableCharacter(CodingErrorAction.REPORT);
    private boolean began;

    private JsonPrinter(OutputStream out, boolean lines) throws IOException {
        JsonFactory factory = JsonFactory.builder()
                // The console decides when to flush.
                .disable(com.fasterxml.jackson.core.StreamWriteFeature.FLUSH_PASSED_TO_STREAM)
                .build();
        this.json = factory.createGenerator(out);
        this.lines = lines;
        json.setPrettyPrinter(new MinimalPrettyPrinter(""));
    }

    /** Returns a printer that writes one object per line. */
    static JsonPrinter lines(OutputStream out) throws IOException {
        return new JsonPrinter(out, true);
    }

    /** Returns a printer that writes one array, which {@link #end} closes. */
    static JsonPrinter array(OutputStream out) throws IOException {
        return new JsonPrinter(out, false);
    }

    @Override
    public void print(ReadRecord printed) throws IOException {
        ConsumerRecord<byte[], byte[]> from = printed.record();
        begin();
        json.writeStartObject();
        json.writeStringField("topic", from.topic());
        json.writeNumberField("partition", from.partition());
        byte[] key = from.key();
        int count = printed.log().partitionCount();
        if (key != null && count > 0 && Murmur2.partitionOf(key, count) != from.partition()) {
            json.writeNumberField(
                    "partitionCount", count); // Hashing would move this key even in a topic of the same size.
        }
        json.writeNumberField("offset", from.offset());
        json.writeNumberField("leaderEpoch", from.leaderEpoch());
        if (printed.deliveryCount() > 0) {
            json.writeNumberField("deliveryCount", printed.deliveryCount());
        }
        json.writeStringField("timestamp", RecordFormat.rfc3339(from.timestampMs()));
        bytes("key", key);
        json.writeArrayFieldStart("headers");
        for (Header header : from.headers()) {
            json.writeStartObject();
            json.writeStringField("key", header.key());
            bytes("value", header.value());
            json.writeEndObject();
        }
        json.writeEndArray();
        bytes("value", from.value());
        json.writeEndObject();
        json.flush();
        if (lines) {
            json.writeRaw('\n');
            json.flush();
        }
    }

    @Override
    public void end() throws IOException {
        if (!lines) {
            begin();
            json.writeEndArray();
            json.writeRaw('\n');
        }
        json.flush();
    }

    private void begin() throws IOException {
        if (!began && !lines) {
            json.writeStartArray();
        }
        began = true;
    }

    private void bytes(String name, byte @Nullable [] content) throws IOException {
        if (content == null) {
            json.writeNullField(name);
            return;
        }
        try {
            json.writeStringField(name, utf8.decode(ByteBuffer.wrap(content)).toString());
        } catch (CharacterCodingException e) {
            json.writeBinaryField(name + "Base64", content);
        }
    }
}
