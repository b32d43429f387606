// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.directory;

import io.varve.storage.LogId;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.SmallFile;
import io.varve.storage.segment.Checkpoint;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The checkpoint file. For each log it stores the topic id, the partition (int32), and the high watermark, recovery point and log start
 * offset (each int64).
 *
 * <p><i>Thread-safe.</i>
 */
final class Checkpoints {
    private static final long MAGIC = 0x5652_5643_484b_5031L; // VRVCHKP1
    private static final int ENTRY_BYTES = LogId.BYTES + 3 * Long.BYTES;

    /** The logs whose checkpoints the file stores. */
    interface Source {
        /** Returns the checkpoints to store now. */
        Map<LogId, Checkpoint> currentCheckpoints();

        /** Reports that one of them is durable, before any later ones are collected. */
        default void checkpointStored(LogId id, Checkpoint checkpoint) {}
    }

    private final FileStore files;
    private final Path path;
    private final AtomicLong requests = new AtomicLong();
    /** The removed logs that the file may still list. */
    private final Set<LogId> removedLogs = ConcurrentHashMap.newKeySet();

    private long coveredRequest; // guarded by this; the last request that a completed write covers
    private @Nullable ByteBuffer lastContent; // guarded by this

    Checkpoints(FileStore files, Path directory) {
        this.files = files;
        path = directory.resolve("checkpoints");
    }

    /** Returns the stored checkpoints, or empty if the file is missing or damaged. */
    Optional<Map<LogId, Checkpoint>> read() throws IOException {
        Optional<ByteBuffer> content = SmallFile.read(files, path, MAGIC);
        if (content.isEmpty()) {
            return Optional.empty();
        }
        ByteBuffer bytes = content.get();
        Map<LogId, Checkpoint> found = new TreeMap<>();
        while (bytes.remaining() >= ENTRY_BYTES) {
            LogId id = LogId.read(bytes);
            found.put(id, new Checkpoint(bytes.getLong(), bytes.getLong(), bytes.getLong()));
        }
        return Optional.of(found);
    }

    /**
     * Durably writes the checkpoints. Callers that wait for a write in progress share the next one, so many logs that delete segments at
     * the same time need few writes.
     */
    void write(Source logs) throws IOException {
        long request = requests.incrementAndGet();
        synchronized (this) {
            if (request <= coveredRequest) {
                return;
            }
            long lastRequest = requests.get(); // must be read before the checkpoints are collected
            List<LogId> removed = List.copyOf(removedLogs);
            Map<LogId, Checkpoint> current = logs.currentCheckpoints();
            replaceIfChanged(current);
            current.forEach(logs::checkpointStored);
            removed.forEach(removedLogs::remove);
            coveredRequest = lastRequest;
        }
    }

    /** Records that a log was removed. The file is not written now, because removing thousands of logs would rewrite it for each of them. */
    void markRemoved(LogId id) {
        removedLogs.add(id);
    }

    /** Ensures that the file has no checkpoint of an earlier log with this id, which would make the new, empty log look damaged. */
    void purge(LogId id, Source logs) throws IOException {
        if (removedLogs.contains(id)) {
            write(logs);
        }
    }

    private void replaceIfChanged(Map<LogId, Checkpoint> checkpoints) throws IOException { // holds this
        ByteBuffer content = ByteBuffer.allocate(checkpoints.size() * ENTRY_BYTES);
        checkpoints.forEach((id, checkpoint) -> id.writeTo(content)
                .putLong(checkpoint.highWatermark())
                .putLong(checkpoint.recoveryPoint())
                .putLong(checkpoint.logStartOffset()));
        content.flip();
        if (content.equals(lastContent)) {
            return;
        }
        lastContent = null; // after a failure, the file may have the old or the new content
        SmallFile.replace(files, path, MAGIC, content);
        lastContent = content;
    }

    /** Returns the size of the checkpoints that were written last. */
    synchronized int sizeBytes() {
        return lastContent == null ? 0 : lastContent.limit();
    }

    /** Returns whether the file can be read. If not, the next {@link #write} replaces it even if no checkpoint has changed. */
    synchronized boolean isIntact() throws IOException {
        boolean intact = SmallFile.read(files, path, MAGIC).isPresent();
        if (!intact) {
            lastContent = null;
        }
        return intact;
    }
}
