// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.directory;

import io.varve.storage.LogId;
import io.varve.storage.file.FileStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The list of the logs in a storage directory. Each entry records that a log was added or removed. A log that is recreated under the same
 * id gets a higher incarnation.
 *
 * <pre>
 * 0  kind         int32  1 added, 2 removed
 * 4  topic id     16 bytes
 * 20 partition    int32
 * 24 incarnation  int64  unique within the directory
 * </pre>
 *
 * <p><i>Thread-safe.</i>
 */
final class Catalogue implements AutoCloseable {
    private static final long MAGIC = 0x5652_5643_4154_4131L; // VRVCATA1
    private static final int PAYLOAD_BYTES = 32;
    private static final int ADDED = 1;
    private static final int REMOVED = 2;

    private final EntryFile entries;
    private final Map<LogId, Long> incarnations = new TreeMap<>(); // guarded by this
    private final Set<LogId> removed = new TreeSet<>();
    private long lastIncarnation; // guarded by this

    private Catalogue(EntryFile entries) {
        this.entries = entries;
        entries.loadedEntries().forEach(this::replay);
    }

    static void create(FileStore files, Path path) throws IOException {
        EntryFile.create(files, path, MAGIC, PAYLOAD_BYTES);
    }

    static Catalogue open(FileStore files, Path path) throws IOException {
        return new Catalogue(EntryFile.open(files, path, MAGIC, PAYLOAD_BYTES));
    }

    /** Reads the file without changing it. */
    static Catalogue inspect(FileStore files, Path path) throws IOException {
        return new Catalogue(EntryFile.inspect(files, path, MAGIC, PAYLOAD_BYTES));
    }

    private synchronized void replay(ByteBuffer entry) {
        LogId id = id(entry);
        lastIncarnation = Math.max(lastIncarnation, entry.getLong(24));
        if (entry.getInt(0) == ADDED) {
            incarnations.put(id, entry.getLong(24));
            removed.remove(id);
        } else {
            incarnations.remove(id);
            removed.add(id);
        }
    }

    boolean damaged() {
        return entries.damaged();
    }

    /** See {@link EntryFile#hasOnlyHoles}. */
    boolean hasOnlyHoles() {
        return entries.hasOnlyHoles();
    }

    synchronized List<LogId> ids() {
        return List.copyOf(incarnations.keySet());
    }

    /** Returns whether the log's last entry was a removal when the file was opened. Any remaining files of such a log must be deleted. */
    boolean wasRemoved(LogId id) {
        return removed.contains(id);
    }

    /** Durably adds the logs. */
    void add(Collection<LogId> ids) throws IOException {
        List<ByteBuffer> added = new ArrayList<>();
        synchronized (this) {
            ids.forEach(id -> added.add(entry(ADDED, id, ++lastIncarnation)));
        }
        entries.appendAll(added);
        synchronized (this) {
            added.forEach(entry -> incarnations.put(id(entry), entry.getLong(24)));
        }
    }

    /** Durably removes the log. */
    void remove(LogId id) throws IOException {
        entries.append(entry(REMOVED, id, 0));
        synchronized (this) {
            incarnations.remove(id);
        }
    }

    /**
     * Rewrites the file without its obsolete entries if they are the majority, if the file is damaged, if logs are adopted, or if
     * {@code force} is set.
     *
     * @param adopted the logs that were found on disk without an entry
     */
    synchronized void compact(List<LogId> adopted, boolean force) throws IOException {
        for (LogId id : adopted) {
            incarnations.put(id, ++lastIncarnation);
        }
        boolean mostlyObsolete = entries.loadedEntries().size() > 2 * incarnations.size() + 64;
        entries.releaseLoadedEntries();
        if (!force && !damaged() && !mostlyObsolete && adopted.isEmpty()) {
            return;
        }
        List<ByteBuffer> kept = new ArrayList<>();
        incarnations.forEach((id, incarnation) -> kept.add(entry(ADDED, id, incarnation)));
        entries.rewrite(kept);
    }

    private static LogId id(ByteBuffer entry) {
        return LogId.read(entry.slice(4, LogId.BYTES));
    }

    private static ByteBuffer entry(int kind, LogId id, long incarnation) {
        return id.writeTo(ByteBuffer.allocate(PAYLOAD_BYTES).putInt(kind))
                .putLong(incarnation)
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
