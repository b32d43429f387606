// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.segment.recovery;

import io.varve.storage.file.FileStore;
import io.varve.storage.file.StoreFile;
import io.varve.storage.journal.JournaledBatch;
import io.varve.storage.segment.SegmentNames;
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

    /** Saves the intact batches in the format of a segment. Their offsets can have gaps. */
    static void save(FileStore files, Path directory, List<JournaledBatch> batches) throws IOException {
        if (batches.isEmpty()) {
            return;
        }
        String name = SegmentNames.of(batches.get(0).baseOffset(), SegmentNames.SALVAGED);
        Path temporary = directory.resolve(name + SegmentNames.TEMPORARY);
        try (StoreFile file = files.open(temporary, FileStore.Mode.REPLACE)) {
            long position = 0;
            for (JournaledBatch batch : batches) {
                ByteBuffer bytes = batch.readIntact(files);
                if (bytes != null) {
                    file.writeFully(bytes, position);
                    position += batch.sizeBytes();
                }
            }
            file.force();
        }
        files.rename(temporary, directory.resolve(name));
        files.forceDirectory(directory);
    }
}
