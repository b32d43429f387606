// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import java.nio.ByteBuffer;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.protocol.ByteBufferAccessor;

/**
 * A response as Kafka's generated classes read it, with a limit on the number of fields (X25). One byte of a response can become an object of dozens
 * of bytes, so a limit on its size alone would not protect the heap. Every element of an array reads at least one field.
 */
final class BoundedReader extends ByteBufferAccessor {
    private static final int FIELDS_PER_CLOCK_CHECK = 1_024;

    private final ByteBuffer buffer;
    private final int fieldsMax;
    private final BooleanSupplier overdue;
    private int fieldsLeft;

    /** @param overdue ends the parsing. Kafka's keyed collections take quadratic time for elements with equal keys. */
    BoundedReader(ByteBuffer buffer, int fieldsMax, BooleanSupplier overdue) {
        super(buffer);
        this.buffer = buffer;
        this.fieldsMax = fieldsMax;
        this.overdue = overdue;
        this.fieldsLeft = fieldsMax;
    }

    /** Returns whether a failure to parse is due to the limit. It can come before the last field, at an array that would pass the limit. */
    boolean reachedLimit() {
        return fieldsLeft < fieldsMax / 10 && buffer.hasRemaining();
    }

    private void count() {
        if (--fieldsLeft < 0) {
            throw new IllegalStateException("it has too many fields");
        }
        if (fieldsLeft % FIELDS_PER_CLOCK_CHECK == 0 && overdue.getAsBoolean()) {
            throw new IllegalStateException("it takes too long to parse");
        }
    }

    /** The generated classes compare an array's length with this before they allocate the array. */
    @Override
    public int remaining() {
        return Math.min(buffer.remaining(), fieldsLeft);
    }

    @Override
    public byte[] readArray(int length) {
        count();
        if (length < 0 || length > buffer.remaining()) {
            throw new IndexOutOfBoundsException(
                    "a field has " + length + " bytes, but only " + buffer.remaining() + " remain");
        }
        byte[] bytes = new byte[length];
        buffer.get(bytes);
        return bytes;
    }

    @Override
    public byte readByte() {
        count();
        return super.readByte();
    }

    @Override
    public short readShort() {
        count();
        return super.readShort();
    }

    @Override
    public int readInt() {
        count();
        return super.readInt();
    }

    @Override
    public long readLong() {
        count();
        return super.readLong();
    }

    @Override
    public int readUnsignedVarint() {
        count();
        return super.readUnsignedVarint();
    }
}
