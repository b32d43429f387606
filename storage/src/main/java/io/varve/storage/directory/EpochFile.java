// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.directory;

import io.varve.storage.EpochEntry;
import io.varve.storage.LogId;
import io.varve.storage.file.FileStore;
import io.varve.storage.segment.EpochChain;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The epoch chains of all logs. An entry either adds a leader epoch to one log's chain or truncates that chain.
 *
 * <pre>
 * 0  kind       int32  1 an epoch starts at the offset, 2 the epochs from the offset on are removed
 * 4  topic id   16 bytes
 * 20 partition  int32
 * 24 epoch      int32  0 for a truncation
 * 28 offset     int64
 * </pre>
 *
 * <p><i>Thread-safe.</i>
 */
final class EpochFile implements AutoCloseable {
    private static final long MAGIC = 0x5652_5645_504f_4331L; // VRVEPOC1
    private static final int PAYLOAD_BYTES = 36;
    private static final int STARTED = 1;
    private static final int TRUNCATED = 2;

    private final EntryFile entries;
    private final Map<LogId, EpochChain> chains = new TreeMap<>();

    private EpochFile(EntryFile entries) {
        this.entries = entries;
        if (!entries.damaged()) {
            entries.loadedEntries().forEach(this::replay);
        }
    }

    static void create(FileStore files, Path path) throws IOException {
        EntryFile.create(files, path, MAGIC, PAYLOAD_BYTES);
    }

    static EpochFile open(FileStore files, Path path) throws IOException {
        return new EpochFile(EntryFile.open(files, path, MAGIC, PAYLOAD_BYTES));
    }

    /** Reads the file without changing it. */
    static EpochFile inspect(FileStore files, Path path) throws IOException {
        return new EpochFile(EntryFile.inspect(files, path, MAGIC, PAYLOAD_BYTES));
    }

    private void replay(ByteBuffer entry) {
        LogId id = LogId.read(entry.slice(4, LogId.BYTES));
        EpochChain chain = chains.getOrDefault(id, EpochChain.EMPTY);
        long offset = entry.getLong(28);
        chains.put(
                id,
                entry.getInt(0) == STARTED
                        ? chain.with(new EpochEntry(entry.getInt(24), offset))
                        : chain.truncatedTo(offset));
    }

    /** Returns whether the file is damaged, in which case the chains are rebuilt from the batches. */
    boolean damaged() {
        return entries.damaged();
    }

    /** Returns the log's chain as it was when the file was opened. */
    EpochChain chain(LogId id) {
        return chains.getOrDefault(id, EpochChain.EMPTY);
    }

    void append(LogId id, EpochEntry epoch) throws IOException {
        entries.append(entry(STARTED, id, epoch.leaderEpoch(), epoch.startOffset()));
    }

    void truncate(LogId id, long endOffset) throws IOException {
        entries.append(entry(TRUNCATED, id, 0, endOffset));
    }

    /**
     * Rewrites the file with the {@code live} chains if it is damaged, is mostly obsolete, has chains of removed logs, or if {@code force}
     * is set.
     */
    void compact(Map<LogId, List<EpochEntry>> live, boolean force) throws IOException {
        List<ByteBuffer> kept = new ArrayList<>();
        live.forEach((id, chain) ->
                chain.forEach(epoch -> kept.add(entry(STARTED, id, epoch.leaderEpoch(), epoch.startOffset()))));
        boolean hasRemovedLogs = chains.entrySet().stream()
                .anyMatch(each -> !each.getValue().entries().isEmpty() && !live.containsKey(each.getKey()));
        if (force || damaged() || hasRemovedLogs || entries.loadedEntries().size() > 2 * kept.size() + 64) {
            entries.rewrite(kept);
        }
        chains.clear(); // each log now has its own chain
        entries.releaseLoadedEntries();
    }

    private static ByteBuffer entry(int kind, LogId id, int epoch, long offset) {
        return id.writeTo(ByteBuffer.allocate(PAYLOAD_BYTES).putInt(kind))
                .putInt(epoch)
                .putLong(offset)
                .flip();
    }

    /** See {@link EntryFile#scrub}. */
    boolean scrub() throws IOException {
        return entries.scrub();
    }

    @Override
    public void close() throws IOException {
        entries.close();
    }
}
