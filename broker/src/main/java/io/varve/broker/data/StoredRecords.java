// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.varve.proto.v1.StoredRecord;
import io.varve.record.BatchCheck;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.record.LogRecord;
import io.varve.record.RecordHeader;
import java.nio.ByteBuffer;

/** Converts records for the unary calls, whose clients have no batch decoder. */
public final class StoredRecords {
    /** The most that a reader holds of a decompressed batch at a time. */
    public static final int DECOMPRESSED_MAX = BatchCheck.READABLE_BYTES;

    private StoredRecords() {}

    /** Returns a copy of a record of the batch at this position, which does not refer to the batch's memory. */
    public static StoredRecord of(LogRecord record, ByteBuffer batches, int at) {
        StoredRecord.Builder stored = StoredRecord.newBuilder()
                .setOffset(record.offset())
                .setTimestampMs(record.timestampMs())
                .setLeaderEpoch(BatchHeader.partitionLeaderEpoch(batches, at))
                .setTransactional(BatchHeader.isTransactional(batches, at));
        ByteBuffer key = record.key();
        if (key != null) {
            stored.setKey(ByteString.copyFrom(key.duplicate()));
        }
        ByteBuffer value = record.value();
        if (value != null) {
            // Decompressed records have an array of their own, and a small heap has no room for a large value twice.
            boolean isShared =
                    value.remaining() > DECOMPRESSED_MAX / 4 && BatchHeader.codec(batches, at) != BatchCodec.NONE;
            stored.setValue(
                    isShared
                            ? UnsafeByteOperations.unsafeWrap(value.duplicate())
                            : ByteString.copyFrom(value.duplicate()));
        }
        for (RecordHeader header : record.headers()) {
            io.varve.proto.v1.RecordHeader.Builder copy =
                    io.varve.proto.v1.RecordHeader.newBuilder().setKey(header.key());
            ByteBuffer headerValue = header.value();
            if (headerValue != null) {
                copy.setValue(ByteString.copyFrom(headerValue.duplicate()));
            }
            stored.addHeaders(copy);
        }
        return stored.build();
    }
}
