// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import java.nio.ByteBuffer;
import java.util.UUID;

/**
 * Identifies the log of one partition. Its text form, which is also the name of its directory, is the topic id in base64 (22 URL-safe
 * characters), a dash and the partition number.
 *
 * <p><i>Immutable.</i>
 */
public record LogId(UUID topicId, int partition) implements Comparable<LogId> {
    /** The size of the binary form: the topic id, and the partition as an int32. */
    public static final int BYTES = 2 * Long.BYTES + Integer.BYTES;

    private static final int ID_CHARS = 22;

    public LogId {
        if (partition < 0) {
            throw new IllegalArgumentException("partition " + partition + " is negative");
        }
    }

    /** Parses the result of {@link #toString()}, and throws {@link IllegalArgumentException} for any other text. */
    public static LogId parse(String text) {
        if (text.length() < ID_CHARS + 2 || text.charAt(ID_CHARS) != '-') {
            throw new IllegalArgumentException("\"" + text + "\" is not a valid log name");
        }
        LogId parsed = new LogId(
                DirectoryIdentity.parseId(text.substring(0, ID_CHARS)), Integer.parseInt(text.substring(ID_CHARS + 1)));
        if (!parsed.toString().equals(text)) { // refuses "+1", "01" and stray bits in the last character
            throw new IllegalArgumentException("\"" + text + "\" is not a valid log name");
        }
        return parsed;
    }

    /** Reads the binary form, and advances the buffer. */
    public static LogId read(ByteBuffer in) {
        return new LogId(new UUID(in.getLong(), in.getLong()), in.getInt());
    }

    /** Writes the binary form, and returns the advanced buffer. */
    public ByteBuffer writeTo(ByteBuffer out) {
        return out.putLong(topicId.getMostSignificantBits())
                .putLong(topicId.getLeastSignificantBits())
                .putInt(partition);
    }

    @Override
    public int compareTo(LogId other) {
        int byTopic = topicId.compareTo(other.topicId);
        return byTopic != 0 ? byTopic : Integer.compare(partition, other.partition);
    }

    @Override
    public String toString() {
        return DirectoryIdentity.idText(topicId) + "-" + partition;
    }
}
