// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.journal;

import io.varve.storage.LogId;
import io.varve.storage.file.FileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;

/** Locates the batches in the journal of a directory that is not open. It is stateless and changes no file. */
public final class JournalDump {
    private JournalDump() {}

    /** Returns each log's batches in the order of their offsets. */
    public static Function<LogId, List<JournaledBatch>> read(FileStore files, Path journal, UUID directoryId)
            throws IOException {
        JournalScan scan = new JournalScan(files, directoryId);
        if (files.exists(journal)) {
            scan.read(files.list(journal).stream()
                    .filter(name -> name.endsWith(".journal"))
                    .map(journal::resolve)
                    .toList());
        }
        return scan::of;
    }
}
