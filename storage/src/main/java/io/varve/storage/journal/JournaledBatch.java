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
 * A batch that the journal has of a log.
 *
 * @param crc the batch's own
 * @param proven a later group exists, so this one was flushed: that its batch is whole is certain, and if it is not, it was damaged
 *     <p><i>immutable</i>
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
