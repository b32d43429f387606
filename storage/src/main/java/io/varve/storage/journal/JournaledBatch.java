// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.journal;

import io.varve.record.BatchCheck;
import io.varve.record.BatchHeader;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.StoreFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The location of one batch in the journal.
 *
 * <p><i>Immutable.</i>
 *
 * @param crc the CRC in the batch's header
 * @param proven whether a later group exists, which proves that this batch was flushed; if it is invalid, it is then damaged and not merely
 *     torn
 */
public record JournaledBatch(long baseOffset, Path file, long position, int sizeBytes, int crc, boolean proven) {
    /** Reads the batch, or returns null if the journal does not have it intact. */
    public @Nullable ByteBuffer readIntact(FileStore files) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(sizeBytes);
        try (StoreFile journal = files.open(file, FileStore.Mode.READ)) {
            journal.read(bytes, position);
        }
        bytes.flip();
        boolean isIntact =
                BatchCheck.check(bytes, 0, bytes.limit(), Integer.MAX_VALUE).isValid()
                        && BatchHeader.crc(bytes, 0) == crc
                        && BatchHeader.baseOffset(bytes, 0) == baseOffset;
        return isIntact ? bytes : null;
    }
}
