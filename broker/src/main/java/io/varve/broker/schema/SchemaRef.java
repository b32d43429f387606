// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.schema;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * How a key or value names its schema: a zero byte and the id in four bytes, or the byte 1 and a GUID in 16. These bytes begin the content, unless the
 * record has a header with them. <i>Immutable.</i>
 *
 * @param guid null if the id counts
 */
public record SchemaRef(int id, @Nullable UUID guid) {
    public static final String KEY_HEADER = "__key_schema_id";
    public static final String VALUE_HEADER = "__value_schema_id";
    public static final int ID_BYTES = 5;
    public static final int GUID_BYTES = 17;

    public static SchemaRef of(int id) {
        return new SchemaRef(id, null);
    }

    /** Returns what the bytes begin with, or null if that names no schema. */
    public static @Nullable SchemaRef read(ByteBuffer bytes, int at, int length) {
        if (length >= ID_BYTES && bytes.get(at) == 0) {
            return bytes.getInt(at + 1) < 0 ? null : of(bytes.getInt(at + 1));
        }
        return length >= GUID_BYTES && bytes.get(at) == 1
                ? new SchemaRef(0, new UUID(bytes.getLong(at + 1), bytes.getLong(at + 1 + Long.BYTES)))
                : null;
    }

    public static @Nullable SchemaRef read(ByteString bytes) {
        ByteBuffer start =
                bytes.substring(0, Math.min(bytes.size(), GUID_BYTES)).asReadOnlyByteBuffer();
        return read(start, start.position(), start.remaining());
    }

    /** Whether {@link #read} would return this. */
    public boolean isAt(ByteBuffer bytes, int at, int length) {
        if (length < sizeBytes() || bytes.get(at) != (guid == null ? 0 : 1)) {
            return false;
        }
        return guid == null
                ? bytes.getInt(at + 1) == id
                : bytes.getLong(at + 1) == guid.getMostSignificantBits()
                        && bytes.getLong(at + 1 + Long.BYTES) == guid.getLeastSignificantBits();
    }

    public int sizeBytes() {
        return guid == null ? ID_BYTES : GUID_BYTES;
    }

    @Override
    public String toString() {
        return guid == null ? Integer.toString(id) : guid.toString();
    }
}
