// SPDX-License-Identifier: Apache-2.0
package io.varve.json;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.UnsafeByteOperations;
import io.varve.record.Murmur2;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes the fields of records that {@link JsonRecordReader} can read. A key or value is a string if it is valid UTF-8, and otherwise base64 in
 * {@code keyBase64} or {@code valueBase64}. A null stays null. Unlike in the gRPC API's JSON, offsets are numbers, so that {@code jq} compares them
 * numerically. <i>Confined to one thread.</i>
 */
public final class JsonRecordWriter {
    private final JsonGenerator json;
    private final boolean escapesControls;

    /**
     * Where a record is stored.
     *
     * @param partitionCount that of the topic, or 0 if it is not known
     * @param deliveryCount 0 unless a queue has delivered the record
     */
    public record Source(
            String topic, int partition, int partitionCount, long offset, int leaderEpoch, int deliveryCount) {}

    /** @param escapesControls whether control characters other than white space count as text, where each takes six bytes */
    public JsonRecordWriter(JsonGenerator json, boolean escapesControls) {
        this.json = json;
        this.escapesControls = escapesControls;
    }

    /** Writes into an object that the caller opens and closes. */
    public void fields(
            Source source,
            long timestampMillis,
            byte @Nullable [] key,
            List<JsonRecord.Header> headers,
            byte @Nullable [] value)
            throws IOException {
        json.writeStringField("topic", source.topic);
        json.writeNumberField("partition", source.partition);
        // Hashing would move such a key even in a topic of the same size.
        if (key != null
                && source.partitionCount > 0
                && Murmur2.partitionOf(key, source.partitionCount) != source.partition) {
            json.writeNumberField("partitionCount", source.partitionCount);
        }
        json.writeNumberField("offset", source.offset);
        json.writeNumberField("leaderEpoch", source.leaderEpoch);
        if (source.deliveryCount > 0) {
            json.writeNumberField("deliveryCount", source.deliveryCount);
        }
        json.writeStringField("timestamp", Times.rfc3339(timestampMillis));
        bytes("key", key);
        json.writeArrayFieldStart("headers");
        for (JsonRecord.Header header : headers) {
            json.writeStartObject();
            json.writeStringField("key", header.key());
            bytes("value", header.value());
            json.writeEndObject();
        }
        json.writeEndArray();
        bytes("value", value);
    }

    private void bytes(String name, byte @Nullable [] content) throws IOException {
        if (content == null) {
            json.writeNullField(name);
        } else if (isText(content)) {
            json.writeFieldName(name);
            json.writeUTF8String(content, 0, content.length);
        } else {
            json.writeBinaryField(name + "Base64", content);
        }
    }

    private boolean isText(byte[] content) {
        for (int i = 0; !escapesControls && i < content.length; i++) {
            if (content[i] >= 0 && content[i] < ' ' && content[i] != '\t' && content[i] != '\n' && content[i] != '\r') {
                return false;
            }
        }
        return UnsafeByteOperations.unsafeWrap(content).isValidUtf8();
    }
}
