// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

import com.google.common.primitives.Bytes;
import io.varve.client.Header;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The headers in which Confluent's serializers can name a schema, instead of in front of the key or value. */
public final class SchemaHeaders {
    public static final String KEY = "__key_schema_id";
    public static final String VALUE = "__value_schema_id";

    private SchemaHeaders() {}

    /** Returns the value of the last header with this name in front of the content, or null if the record has no such header. */
    public static byte @Nullable [] joined(List<Header> headers, String name, byte[] content) {
        for (Header header : headers.reversed()) {
            if (header.key().equals(name) && header.value() != null) {
                return Bytes.concat(header.value(), content);
            }
        }
        return null;
    }
}
