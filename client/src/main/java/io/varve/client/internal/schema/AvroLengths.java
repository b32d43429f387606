// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.schema;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import java.io.IOException;
import org.apache.avro.Schema;

/** Validates a value's lengths and depth before Avro reads it, because Avro may allocate any declared length and does not limit recursion. */
final class AvroLengths {
    private static final int MAX_DEPTH = 256;
    /** Nulls and records take no bytes, so the size of a value does not bound their number. */
    private static final int FREE_ITEMS = 100_000;

    private static final int ITEMS_PER_BYTE = 8;

    private final CodedInputStream in;
    private final long maxItems;
    private long items;

    private AvroLengths(byte[] bytes) {
        this.in = WireFormat.open(bytes);
        this.maxItems = FREE_ITEMS + (long) ITEMS_PER_BYTE * bytes.length;
    }

    static void check(Schema written, byte[] bytes) throws IOException {
        try {
            new AvroLengths(bytes).skip(written, 0);
        } catch (InvalidProtocolBufferException | ArithmeticException e) {
            throw new IOException("it claims more than the " + bytes.length + " bytes that it has", e);
        }
    }

    private void skip(Schema type, int depth) throws IOException {
        if (depth > MAX_DEPTH || ++items > maxItems) {
            throw new IOException(
                    "it has more than " + (depth > MAX_DEPTH ? MAX_DEPTH + " levels" : maxItems + " items"));
        }
        switch (type.getType()) {
            case NULL -> {}
            case BOOLEAN -> in.skipRawBytes(1);
            case INT, LONG, ENUM -> in.readSInt64();
            case FLOAT -> in.skipRawBytes(Float.BYTES);
            case DOUBLE -> in.skipRawBytes(Double.BYTES);
            case FIXED -> in.skipRawBytes(type.getFixedSize());
            case STRING, BYTES -> in.skipRawBytes(Math.toIntExact(in.readSInt64()));
            case UNION -> skip(type.getTypes().get(in.readSInt32()), depth);
            case RECORD -> {
                for (Schema.Field field : type.getFields()) {
                    skip(field.schema(), depth + 1);
                }
            }
            case ARRAY, MAP -> {
                for (long count = in.readSInt64(); count != 0; count = in.readSInt64()) {
                    skipBlock(type, count, depth + 1);
                }
            }
        }
    }

    private void skipBlock(Schema type, long count, int depth) throws IOException {
        long end = count < 0 ? in.readSInt64() + in.getTotalBytesRead() : 0;
        boolean isMap = type.getType() == Schema.Type.MAP;
        for (long left = Math.absExact(count); left > 0; left--) {
            if (isMap) {
                in.skipRawBytes(Math.toIntExact(in.readSInt64()));
            }
            skip(isMap ? type.getValueType() : type.getElementType(), depth);
        }
        // Avro skips an unwanted block by its size, and would then read bytes as lengths that were not checked.
        if (count < 0 && end != in.getTotalBytesRead()) {
            throw new IOException("a block of items does not have the size that it claims");
        }
    }
}
