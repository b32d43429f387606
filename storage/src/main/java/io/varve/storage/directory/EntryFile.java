// SPDX-License-Identifier: Apache-2.0
package io.varve.storage.directory;

import io.varve.storage.file.FileStore;
import io.varve.storage.file.FileStore.Mode;
import io.varve.storage.file.SmallFile;
import io.varve.storage.file.StoreFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * An append-only file of fixed-size entries. An entry is durable when its append returns, and concurrent appends share one flush.
 *
 * <pre>
 * 0   magic          int64   the file's type and version
 * 8   payload bytes  int32   per entry
 * 12  reserved       int32
 * 16  entries        payload, CRC32C of (index of the entry, payload) uint32
 * </pre>
 *
 * <p>The fixed size makes it possible to distinguish a torn write at the end from damage. A power loss keeps any subset of the sectors of
 * an append, and the others read as zeros, so valid entries may follow a hole. A hole may also be a durable sector that the disk lost, so
 * the owner recovers as from damage; {@link #hasOnlyHoles} tells it that a power loss is a possible cause.
 *
 * <p><i>Thread-safe.</i>
 */
final class EntryFile implements AutoCloseable {
    private static final int HEADER_BYTES = 16;
    private static final int CRC_BYTES = Integer.BYTES;
    private static final int SECTOR_BYTES = 512;

    /** The entries of one append in flight. */
    private static final class Pending {
        final List<ByteBuffer> payloads;
        boolean done; // guarded by writing

        @Nullable
        IOException failure; // guarded by writing

        Pending(List<ByteBuffer> payloads) {
            this.payloads = payloads;
        }
    }

    private final FileStore files;
    private final Path path;
    private final long magic;
    private final int entryBytes;
    private final ArrayList<ByteBuffer> loadedEntries = new ArrayList<>();
    /** The expected content of the file, up to the buffer's position. For a file that is damaged or only inspected, the actual content. */
    private ByteBuffer content = ByteBuffer.allocate(0); // guarded by writing

    private boolean damaged;
    private boolean onlyHoles;
    private final ReentrantLock writing = new ReentrantLock();
    private List<Pending> pending = new ArrayList<>(); // guarded by this
    private @Nullable StoreFile file; // guarded by writing
    private int count; // guarded by writing; the number of durable entries
    private boolean writeFailed; // guarded by writing
    private boolean flushFailed; // guarded by writing

    private EntryFile(FileStore files, Path path, long magic, int payloadBytes) {
        this.files = files;
        this.path = path;
        this.magic = magic;
        entryBytes = payloadBytes + CRC_BYTES;
    }

    /** Reads the file and truncates a torn write at its end. A missing file counts as damaged, because formatting the directory created it. */
    static EntryFile open(FileStore files, Path path, long magic, int payloadBytes) throws IOException {
        EntryFile opened = new EntryFile(files, path, magic, payloadBytes);
        opened.load();
        return opened;
    }

    /** Reads the file without changing it. The result accepts no appends. */
    static EntryFile inspect(FileStore files, Path path, long magic, int payloadBytes) throws IOException {
        EntryFile inspected = new EntryFile(files, path, magic, payloadBytes);
        inspected.parse();
        return inspected;
    }

    static void create(FileStore files, Path path, long magic, int payloadBytes) throws IOException {
        EntryFile created = new EntryFile(files, path, magic, payloadBytes);
        SmallFile.replaceRaw(files, path, created.bytes(List.of()));
    }

    /** Returns the valid entries that the file contained when it was opened, in order. */
    List<ByteBuffer> loadedEntries() {
        return loadedEntries;
    }

    /** Frees the {@link #loadedEntries} once the owner has replayed them. */
    void releaseLoadedEntries() {
        loadedEntries.clear();
        loadedEntries.trimToSize();
    }

    /** Returns whether entries were lost for another reason than a torn write at the end. */
    boolean damaged() {
        return damaged;
    }

    /** Returns whether a power loss during one append can explain all the damage. */
    boolean hasOnlyHoles() {
        return onlyHoles;
    }

    /** Fills {@link #loadedEntries} and {@link #content} without changing the file. */
    private void parse() throws IOException {
        ByteBuffer all = files.exists(path) ? SmallFile.readRaw(files, path) : ByteBuffer.allocate(0);
        if (all.limit() < HEADER_BYTES || all.getLong(0) != magic || all.getInt(8) != entryBytes - CRC_BYTES) {
            damaged = true;
            return;
        }
        int whole = (all.limit() - HEADER_BYTES) / entryBytes;
        int firstBad = whole;
        boolean corrupt = false;
        for (int i = 0; i < whole; i++) {
            int at = HEADER_BYTES + i * entryBytes;
            ByteBuffer payload = all.slice(at, entryBytes - CRC_BYTES);
            if (all.getInt(at + entryBytes - CRC_BYTES) == crc(i, payload)) {
                loadedEntries.add(payload);
            } else {
                firstBad = Math.min(firstBad, i);
                corrupt |= !isUnfinished(all, at);
            }
        }
        onlyHoles = !corrupt && loadedEntries.size() > firstBad;
        damaged = corrupt || onlyHoles;
        content = all;
    }

    /**
     * Returns whether an invalid entry has zeros in place of its end, or of the part in its first sector. An entry begins with its kind,
     * which is never zero.
     */
    private boolean isUnfinished(ByteBuffer all, int at) {
        int inFirstSector = Math.min(2 * Long.BYTES, SECTOR_BYTES - at % SECTOR_BYTES);
        return all.getInt(at + entryBytes - CRC_BYTES) == 0
                || all.slice(at, inFirstSector).equals(ByteBuffer.allocate(inFirstSector));
    }

    private void load() throws IOException {
        parse();
        if (damaged) {
            return; // the owner rebuilds the entries and rewrites the file
        }
        count = loadedEntries.size();
        content.position((int) position());
        StoreFile opened = files.open(path, Mode.WRITE);
        file = opened;
        if (opened.size() > position()) {
            opened.truncate(position());
            opened.force();
        }
    }

    private long position() {
        return HEADER_BYTES + (long) count * entryBytes;
    }

    private static int crc(int index, ByteBuffer payload) {
        CRC32C crc = new CRC32C();
        crc.update(ByteBuffer.allocate(Integer.BYTES).putInt(0, index));
        crc.update(payload.duplicate());
        return (int) crc.getValue();
    }

    private ByteBuffer bytes(List<ByteBuffer> payloads) {
        ByteBuffer all = ByteBuffer.allocate(HEADER_BYTES + payloads.size() * entryBytes);
        all.putLong(magic).putInt(entryBytes - CRC_BYTES).putInt(0);
        for (int i = 0; i < payloads.size(); i++) {
            put(all, i, payloads.get(i));
        }
        return all.flip();
    }

    private static void put(ByteBuffer into, int index, ByteBuffer payload) {
        into.put(payload.duplicate()).putInt(crc(index, payload));
    }

    /** Durably appends an entry. After a failed flush, every later append fails too (P36). */
    void append(ByteBuffer payload) throws IOException {
        appendAll(List.of(payload));
    }

    /** Durably appends several entries with one flush. */
    void appendAll(List<ByteBuffer> payloads) throws IOException {
        if (payloads.isEmpty()) {
            return;
        }
        Pending request = new Pending(payloads);
        synchronized (this) {
            pending.add(request);
        }
        writing.lock();
        try {
            if (!request.done) { // otherwise another thread's flush has included them
                writeGroup();
            }
            IOException failure = request.failure;
            if (failure != null) {
                throw new IOException(failure.getMessage(), failure);
            }
        } finally {
            writing.unlock();
        }
    }

    private void writeGroup() {
        List<Pending> group;
        synchronized (this) {
            group = pending;
            pending = new ArrayList<>();
        }
        @Nullable IOException failure = null;
        try {
            write(group.stream().flatMap(each -> each.payloads.stream()).toList());
        } catch (IOException e) {
            failure = e;
        }
        for (Pending each : group) {
            each.done = true;
            each.failure = failure;
        }
    }

    private void write(List<ByteBuffer> payloads) throws IOException {
        StoreFile open = file;
        if (flushFailed || open == null) {
            throw new IOException(path + " is closed or has already failed");
        }
        ByteBuffer bytes = ByteBuffer.allocate(payloads.size() * entryBytes);
        int index = count;
        for (ByteBuffer payload : payloads) {
            put(bytes, index++, payload);
        }
        if (writeFailed) { // the failed write may have left whole entries, which would be replayed after these
            open.truncate(position());
        }
        writeFailed = true;
        open.writeFully(bytes.flip(), position());
        writeFailed = false;
        try {
            open.force();
        } catch (IOException e) {
            flushFailed = true;
            throw e;
        }
        count = index;
        appendToContent(bytes.rewind());
    }

    private void appendToContent(ByteBuffer more) {
        if (content.capacity() - content.position() < more.remaining()) {
            ByteBuffer larger = ByteBuffer.allocate(2 * content.position() + more.remaining());
            content = larger.put(content.flip());
        }
        content.limit(content.capacity()).put(more);
    }

    /** Returns whether the file has its expected content, and rewrites it if not. It does nothing after a failed flush (P36). */
    boolean scrub() throws IOException {
        writing.lock();
        try {
            if (flushFailed || file == null || intact()) {
                return true;
            }
            replace(content.duplicate().flip(), count);
            return false;
        } finally {
            writing.unlock();
        }
    }

    private boolean intact() throws IOException {
        if (!files.exists(path)) {
            return false;
        }
        ByteBuffer expected = content.duplicate().flip();
        ByteBuffer actual = SmallFile.readRaw(files, path);
        return actual.limit() >= expected.limit()
                && actual.slice(0, expected.limit()).equals(expected);
    }

    /** Durably replaces the whole file. */
    void rewrite(List<ByteBuffer> payloads) throws IOException {
        writing.lock();
        try {
            replace(bytes(payloads), payloads.size());
        } finally {
            writing.unlock();
        }
    }

    private void replace(ByteBuffer all, int entries) throws IOException { // holds writing
        close();
        SmallFile.replaceRaw(files, path, all.duplicate());
        count = entries;
        content = all.position(all.limit());
        file = files.open(path, Mode.WRITE);
    }

    @Override
    public void close() throws IOException {
        writing.lock();
        try {
            StoreFile open = file;
            file = null;
            if (open != null) {
                open.close();
            }
        } finally {
            writing.unlock();
        }
    }
}
