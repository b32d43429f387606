// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.pubsub;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.varve.broker.error.BrokerException;
import io.varve.broker.security.ClientText;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.StoredRecord;
import java.io.IOException;
import java.util.Arrays;
import java.util.Base64;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * A reader's position in all partitions of a topic, or in one. The client keeps it as text, so any node can continue. It needs no signature, because
 * each request is authorized for the topic that it names. <i>Confined to one thread at a time.</i>
 */
public final class ReadCursor {
    /** The text must fit into a URL. */
    static final int PARTITIONS_MAX = 500;

    private static final int VERSION = 1;
    private static final Pattern FORM = Pattern.compile("A[\\w-]{22,}");

    final UUID topicId;

    /** The only partition, or -1 for all. */
    final int only;

    /** The index of the entry that is read next, so that short requests reach every partition. */
    int turn;

    private long[] offsets = {};

    /** The leader epoch of the record before each offset, or 0 (P32). */
    private int[] epochs = {};

    ReadCursor(UUID topicId, int only) {
        this.topicId = topicId;
        this.only = only;
    }

    /** Returns whether the text is meant as a cursor. It may still be invalid. */
    public static boolean resembles(String text) {
        return FORM.matcher(text).matches();
    }

    /** @throws BrokerException if the text is not a cursor */
    public static ReadCursor parse(String text) {
        try {
            CodedInputStream in =
                    CodedInputStream.newInstance(Base64.getUrlDecoder().decode(text));
            if (in.readUInt32() == VERSION) {
                var cursor = new ReadCursor(new UUID(in.readFixed64(), in.readFixed64()), in.readSInt32());
                cursor.turn = Math.max(0, in.readUInt32());
                int size = in.readUInt32();
                cursor.extend(Math.clamp(size, 1, cursor.only < 0 ? PARTITIONS_MAX : 1));
                for (int i = 0; i < cursor.size(); i++) {
                    cursor.offsets[i] = in.readUInt64();
                    cursor.epochs[i] = in.readUInt32();
                }
                if (in.isAtEnd() && size == cursor.size()) {
                    return cursor;
                }
            }
        } catch (IOException | IllegalArgumentException e) {
            // The refusal below covers this case too.
        }
        throw new BrokerException(
                ErrorReason.ERROR_REASON_INVALID_REQUEST,
                "\"" + ClientText.escaped(text, 40) + "\" is not a complete cursor",
                "pass the cursor of a response unchanged");
    }

    public int size() {
        return offsets.length;
    }

    int partition(int index) {
        return only < 0 ? index : only;
    }

    long offset(int index) {
        return offsets[index];
    }

    int epoch(int index) {
        return epochs[index];
    }

    void set(int index, long offset, int epoch) {
        offsets[index] = offset;
        epochs[index] = epoch;
    }

    /** Moves behind a record of this partition. */
    public void pass(int partition, StoredRecord record) {
        set(only < 0 ? partition : 0, record.getOffset() + 1, record.getLeaderEpoch());
    }

    /** An added partition begins at offset 0. */
    void extend(int size) {
        offsets = Arrays.copyOf(offsets, size);
        epochs = Arrays.copyOf(epochs, size);
    }

    ReadCursor copy() {
        ReadCursor copy = new ReadCursor(topicId, only);
        copy.turn = turn;
        copy.offsets = offsets.clone();
        copy.epochs = epochs.clone();
        return copy;
    }

    @Override
    public String toString() {
        byte[] bytes = new byte[32 + 20 * size()];
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        try {
            out.writeUInt32NoTag(VERSION);
            out.writeFixed64NoTag(topicId.getMostSignificantBits());
            out.writeFixed64NoTag(topicId.getLeastSignificantBits());
            out.writeSInt32NoTag(only);
            out.writeUInt32NoTag(turn);
            out.writeUInt32NoTag(size());
            for (int i = 0; i < size(); i++) {
                out.writeUInt64NoTag(offsets[i]);
                out.writeUInt32NoTag(epochs[i]);
            }
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
        return Base64.getUrlEncoder().withoutPadding().encodeToString(Arrays.copyOf(bytes, out.getTotalBytesWritten()));
    }
}
