// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.schema;

import com.google.protobuf.CodedInputStream;
import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.client.errors.SerializationException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A key or value is a zero byte, a schema's id in four bytes, Protobuf's message indexes, and the payload. */
final class WireFormat {
    static final int HEADER_BYTES = 5;

    private WireFormat() {}

    /** Returns a buffer with the header, and room for the given number of further bytes. */
    static ByteBuffer begin(int id, int bytes) {
        return ByteBuffer.allocate(HEADER_BYTES + bytes).put((byte) 0).putInt(id);
    }

    static byte[] frame(int id, byte[] payload) {
        return begin(id, payload.length).put(payload).array();
    }

    static int id(byte[] bytes) {
        requireHeader(bytes);
        return ByteBuffer.wrap(bytes).getInt(1);
    }

    static byte[] payload(byte[] bytes) {
        requireHeader(bytes);
        return Arrays.copyOfRange(bytes, HEADER_BYTES, bytes.length);
    }

    /** Reads what follows the header. Avro's numbers and the message indexes are Protobuf's signed varints. */
    static CodedInputStream open(byte[] bytes) {
        requireHeader(bytes);
        return CodedInputStream.newInstance(bytes, HEADER_BYTES, bytes.length - HEADER_BYTES);
    }

    private static void requireHeader(byte[] bytes) {
        if (bytes.length < HEADER_BYTES || bytes[0] != 0 || bytes[1] < 0) {
            throw invalid(
                    "the data does not begin with a zero byte and a schema id, so it was written without a schema",
                    null);
        }
    }

    static SerializationException invalid(String message, @Nullable Throwable cause) {
        return new SerializationException(new ErrorDetails(
                ErrorCode.INVALID_ARGUMENT, "SERIALIZATION", message, "", false, Outcome.NOT_APPLIED, Map.of(), cause));
    }
}
