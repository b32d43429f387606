// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment;

import io.varve.record.BatchHeader;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.StoreFile;
import io.varve.storage.journal.JournaledBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/**
 * Copies the newest batches of a damaged log from the journal into the log's directory. Recovery does not write to the
 * segments of such a log, and the journal may have the node's only copy of these batches.
 */
final class JournalSalvage {
    private JournalSalvage() {}

    /** Saves the last run of consecutive intact batches, in the format of a segment. */
    static void save(FileStore files, Path directory, List<JournaledBatch> batches) throws IOException {
        if (batches.isEmpty()) {
            return;
        }
        Path temporary = directory.resolve(SegmentNames.of(0, SegmentNames.SALVAGED + SegmentNames.TEMPORARY));
        long baseOffset = 0;
        try (StoreFile file = files.open(temporary, FileStore.Mode.REPLACE)) {
            long nextOffset = 0;
            long position = 0;
            for (JournaledBatch batch : batches) {
                ByteBuffer bytes = batch.readIntact(files);
                if (bytes == null) {
                    continue;
                }
                if (batch.baseOffset() != nextOffset) {
                    baseOffset = batch.baseOffset();
                    position = 0;
                }
                nextOffset = BatchHeader.nextOffset(bytes, 0);
                file.writeFully(bytes, position);
                position += batch.sizeBytes();
            }
            file.truncate(position);
            file.force();
        }
        files.rename(temporary, directory.resolve(SegmentNames.of(baseOffset, SegmentNames.SALVAGED)));
        files.forceDirectory(directory);
    }
}
