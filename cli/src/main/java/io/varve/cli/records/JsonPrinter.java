// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.records;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.util.MinimalPrettyPrinter;
import io.varve.client.ConsumerRecord;
import io.varve.json.JsonRecord;
import io.varve.json.JsonRecordWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;

/** Prints records as JSON that {@link JsonInput} can read. Confined to one thread. */
final class JsonPrinter implements RecordPrinter {
    private final JsonGenerator json;
    private final boolean lines;
    private final JsonRecordWriter records;
    private boolean began;

    private JsonPrinter(OutputStream out, boolean lines) throws IOException {
        JsonFactory factory = JsonFactory.builder()
                // The console decides when to flush.
                .disable(com.fasterxml.jackson.core.StreamWriteFeature.FLUSH_PASSED_TO_STREAM)
                .build();
        this.json = factory.createGenerator(out);
        this.lines = lines;
        this.records = new JsonRecordWriter(json, true);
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
        List<JsonRecord.Header> headers = new ArrayList<>();
        from.headers().forEach(header -> headers.add(new JsonRecord.Header(header.key(), header.value())));
        records.fields(
                new JsonRecordWriter.Source(
                        from.topic(),
                        from.partition(),
                        printed.log().partitionCount(),
                        from.offset(),
                        from.leaderEpoch(),
                        printed.deliveryCount()),
                from.timestampMs(),
                from.key(),
                headers,
                from.value());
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
}
