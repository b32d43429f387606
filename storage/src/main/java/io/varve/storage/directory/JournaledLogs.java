// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.directory;

import io.varve.storage.LogException;
import io.varve.storage.LogId;
import io.varve.storage.journal.Journal;
import io.varve.storage.segment.LogHome;
import io.varve.storage.segment.SegmentedLog;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Gives the journal access to the logs of its directory.
 *
 * <p><i>Thread-safe.</i>
 */
record JournaledLogs(Map<LogId, SegmentedLog> logs, LogHome home) implements Journal.Logs {

    @Override
    public CompletableFuture<Void> flush(LogId id, long endOffset) {
        SegmentedLog log = logs.get(id);
        return log == null || log.isSegmentFlushedTo(endOffset) ? CompletableFuture.completedFuture(null) : log.flush();
    }

    @Override
    public void goOffline(LogException cause) {
        home.goOffline(cause);
    }
}
