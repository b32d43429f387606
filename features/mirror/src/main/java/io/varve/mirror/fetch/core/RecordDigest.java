// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.fetch.core;

import io.varve.record.BatchCopy;
import io.varve.record.BatchHeader;
import io.varve.record.BatchReader;
import io.varve.record.LogRecord;
import io.varve.record.RecordHeader;
import io.varve.record.TransactionMarker;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** A checksum of everything in a record that a copy preserves. <i>Confined to one thread.</i> */
final class RecordDigest {
    private final CRC32C crc = new CRC32C();
    private final ByteBuffer number = ByteBuffer.allocate(Long.BYTES);

    /** @param record the one that the reader returned last */
    int of(LogRecord record, BatchReader reader) {
        crc.reset();
        add(record.timestampMs());
        // X7: an adopted log has the original ids, and its source has the copied ones.
        add(reader.isTransactional() ? BatchCopy.copiedProducerId(reader.producerId()) : BatchHeader.NO_PRODUCER_ID);
        TransactionMarker marker = reader.marker();
        if (marker != null) {
            add(marker.commit() ? 1 : 0);
        } else {
            add(record.key());
            add(record.value());
            for (RecordHeader header : record.headers()) {
                add(StandardCharsets.UTF_8.encode(header.key()));
                add(header.value());
            }
        }
        return (int) crc.getValue();
    }

    private void add(long value) {
        crc.update(number.putLong(0, value).array());
    }

    private void add(@Nullable ByteBuffer bytes) {
        add(bytes == null ? -1 : bytes.remaining());
        if (bytes != null) {
            crc.update(bytes.duplicate());
        }
    }
}
