// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.schema;

import io.varve.client.Header;
import io.varve.client.Serde;
import io.varve.client.internal.messages.SchemaHeaders;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;

/** A serde that reads the wire format. */
public interface SchemaSerde<T> extends Serde<T> {

    /** Returns the id that a GUID stands for. A serde that needs no writer's schema returns any. */
    default int id(String topic, UUID guid) {
        return 0;
    }

    /** Deserializes a key or value with any serde, and with the one of the {@link SchemaHeaders} that has this name if the serde uses schemas. */
    static <T> T deserialize(Serde<T> serde, String topic, byte[] content, List<Header> headers, String name) {
        if (!(serde instanceof SchemaSerde<T> framed)
                || !(SchemaHeaders.joined(headers, name, content) instanceof byte[] bytes)) {
            return serde.deserialize(topic, content);
        }
        ByteBuffer rest = ByteBuffer.wrap(bytes);
        if (rest.remaining() <= 2 * Long.BYTES || rest.get() != 1) {
            return serde.deserialize(topic, bytes);
        }
        int id = framed.id(topic, new UUID(rest.getLong(), rest.getLong()));
        return serde.deserialize(
                topic, WireFormat.begin(id, rest.remaining()).put(rest).array());
    }
}
