// SPDX-License-Identifier: Apache-2.0
package io.varve.http;

import com.fasterxml.jackson.core.JsonGenerator;
import io.netty.buffer.ByteBuf;
import io.varve.broker.pubsub.TopicReader;
import io.varve.proto.v1.StoredRecord;
import java.io.IOException;

/** Encodes what a reader returns, and charges it to the reader. */
record RecordParts(Request request, TopicReader reader, String topic, int partitionCount) {
    ByteBuf part(Request.Content content) {
        ByteBuf bytes = request.part(content);
        reader.sending(bytes.readableBytes());
        return bytes;
    }

    void write(JsonGenerator json, int partition, StoredRecord record) throws IOException {
        json.writeStartObject();
        Request.write(json, topic, partition, partitionCount, 0, record);
        json.writeEndObject();
    }
}
