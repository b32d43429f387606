// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.fetch.core;

import io.varve.record.BatchHeader;
import java.nio.ByteBuffer;

/** Looks at the framing of unchecked bytes from the source, which all message formats share. */
public final class FetchedBatches {
    private FetchedBatches() {}

    /** Whether the bytes are not merely the beginning of a batch that the response's size limit has cut off. */
    static boolean hasWholeBatch(ByteBuffer records) {
        return records.remaining() >= BatchHeader.PREFIX_BYTES
                && BatchHeader.sizeInBytes(records, records.position()) <= records.remaining();
    }

    /** Returns the base offset of the first batch, or {@code otherwise} if it has an older format, whose header does not tell it. */
    public static long firstOffset(ByteBuffer records, long otherwise) {
        return hasHeader(records, records.position()) ? BatchHeader.baseOffset(records, records.position()) : otherwise;
    }

    /** Whether a batch with records begins below the offset and ends above it. */
    static boolean spans(ByteBuffer records, long offset) {
        int at = records.position();
        while (hasHeader(records, at) && BatchHeader.baseOffset(records, at) < offset) {
            if (BatchHeader.nextOffset(records, at) > offset) {
                return BatchHeader.recordCount(records, at) > 0;
            }
            int sizeBytes = BatchHeader.sizeInBytes(records, at);
            if (sizeBytes < BatchHeader.SIZE_BYTES || sizeBytes > records.limit() - at) {
                break;
            }
            at += sizeBytes;
        }
        return false;
    }

    private static boolean hasHeader(ByteBuffer records, int at) {
        return records.limit() - at >= BatchHeader.SIZE_BYTES && BatchHeader.magic(records, at) == BatchHeader.MAGIC;
    }
}
