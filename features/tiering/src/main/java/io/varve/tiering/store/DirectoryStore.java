// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.store;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import com.google.common.hash.Hashing;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.varve.tiering.store.ObjectStore.Listed;
import io.varve.tiering.store.ObjectStore.Listing;
import io.varve.tiering.store.ObjectStore.Stored;
import io.varve.tiering.store.StoreException.Kind;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A store in a directory that all nodes share. An object is written to a temporary file, flushed and renamed, so it appears whole or not at all. A
 * conditional write compares and renames under a file lock, and a version is the SHA-256 of the content. Names that begin with a dot are not objects.
 */
final class DirectoryStore implements BlockingStore {
    private static final String TEMPORARY = ".tmp-";
    private static final long ABANDONED_MILLIS = TimeUnit.HOURS.toMillis(1);
    /** The JDK copies heap bytes through a direct buffer of the same size, which the thread then keeps. */
    private static final int HEAP_PIECE_BYTES = 64 << 10;

    private static final int PIECES_PER_WRITE = 4;

    /** File locks belong to the process, so its threads take turns first. All releases must map a key to the same lock file. */
    private static final List<Lock> LOCKS =
            Stream.<Lock>generate(ReentrantLock::new).limit(256).toList();

    private interface Content {
        void writeTo(FileChannel file) throws IOException;
    }

    private final Path root;

    DirectoryStore(Path root) {
        this.root = root;
    }

    @Override
    public void put(String key, ByteBuf bytes) throws IOException {
        publish(key, file -> write(bytes, file));
    }

    @Override
    public void copy(String fromKey, String toKey) throws IOException {
        try (FileChannel source = open(fromKey)) {
            publish(toKey, file -> {
                for (long at = 0; at < source.size(); ) {
                    at += source.transferTo(at, source.size() - at, file);
                }
            });
        }
    }

    private void publish(String key, Content content) throws IOException {
        Path target = path(key);
        Path temporary = stage(target, content);
        try {
            Files.move(temporary, target, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(temporary);
        }
        flush(parent(target));
    }

    @Override
    public String putIf(String key, byte[] bytes, @Nullable String version) throws IOException {
        Path target = path(key);
        requireVersion(key, version); // A write that cannot succeed creates no directory, and needs no space.
        // Nothing is flushed under the lock, because a node that pauses there blocks the others.
        Path temporary = stage(target, file -> write(Unpooled.wrappedBuffer(bytes), file));
        try {
            renameIf(key, version, temporary);
        } catch (InterruptedException e) {
            throw new InterruptedIOException("another process holds its lock");
        } finally {
            Files.deleteIfExists(temporary);
        }
        if (version == null) { // Another writer may have created the directories without having flushed them yet.
            flushAncestors(parent(target));
        }
        flush(parent(target));
        return versionOf(bytes);
    }

    private void renameIf(String key, @Nullable String version, Path temporary)
            throws IOException, InterruptedException {
        int stripe = Math.floorMod(key.hashCode(), LOCKS.size());
        Path lockFile = Files.createDirectories(root.resolve(".locks")).resolve(Integer.toString(stripe));
        Lock turn = LOCKS.get(stripe);
        turn.lockInterruptibly();
        try (FileChannel lock = FileChannel.open(lockFile, CREATE, WRITE)) {
            // A blocking lock can fail with a false deadlock, because the kernel does not tell threads apart.
            while (lock.tryLock() == null) {
                Thread.sleep(2);
            }
            requireVersion(key, version);
            Files.move(temporary, path(key), StandardCopyOption.ATOMIC_MOVE);
        } finally {
            turn.unlock();
        }
    }

    private void requireVersion(String key, @Nullable String version) throws IOException {
        String actual = null;
        try {
            actual = get(key).version();
        } catch (StoreException e) {
            if (e.kind() != Kind.NOT_FOUND) {
                throw e;
            }
        }
        if (!Objects.equals(actual, version)) {
            throw StoreException.conditionFailed(key);
        }
    }

    /** Returns a flushed temporary file next to the target. */
    private Path stage(Path target, Content content) throws IOException {
        Path temporary = target.resolveSibling(TEMPORARY + UUID.randomUUID());
        try (FileChannel file = create(temporary)) {
            content.writeTo(file);
            file.force(false);
            return temporary;
        } catch (IOException e) {
            Files.deleteIfExists(temporary);
            throw e;
        }
    }

    private FileChannel create(Path file) throws IOException {
        for (int attempt = 0; ; attempt++) {
            try {
                if (attempt > 0) {
                    Files.createDirectories(parent(file));
                    flushAncestors(parent(file));
                }
                return FileChannel.open(file, CREATE_NEW, WRITE);
            } catch (NoSuchFileException e) { // The directory is new, or a concurrent delete has just removed it.
                requireRoot();
                if (attempt == 10) {
                    throw e;
                }
            }
        }
    }

    private static void write(ByteBuf bytes, FileChannel file) throws IOException {
        List<ByteBuffer> pieces = new ArrayList<>();
        for (ByteBuffer part : bytes.nioBuffers()) {
            for (int at = part.position(); at < part.limit(); at += HEAP_PIECE_BYTES) {
                pieces.add(part.slice(at, Math.min(part.limit() - at, HEAP_PIECE_BYTES)));
            }
        }
        ByteBuffer[] all = pieces.toArray(ByteBuffer[]::new);
        for (int i = 0; i < all.length; i++) {
            while (all[i].hasRemaining()) {
                file.write(all, i, Math.min(PIECES_PER_WRITE, all.length - i));
            }
        }
    }

    private void flushAncestors(Path directory) throws IOException {
        for (Path each = directory; !each.equals(root); each = parent(each)) {
            flush(parent(each));
        }
    }

    private static void flush(Path directory) throws IOException {
        try (FileChannel channel = FileChannel.open(directory, READ)) {
            channel.force(true);
        }
    }

    @Override
    public Stored get(String key) throws IOException {
        try (FileChannel file = open(key)) {
            byte[] bytes = new byte[BlockingStore.checkedSize(key, file.size())];
            fill(key, file, 0, Unpooled.wrappedBuffer(bytes).clear());
            return new Stored(bytes, versionOf(bytes));
        }
    }

    @Override
    public void read(String key, long position, ByteBuf into) throws IOException {
        try (FileChannel file = open(key)) {
            fill(key, file, position, into);
        }
    }

    private static void fill(String key, FileChannel file, long position, ByteBuf into) throws IOException {
        long end = position + into.writableBytes();
        while (into.isWritable()) {
            int size = into.isDirect() ? into.writableBytes() : Math.min(into.writableBytes(), HEAP_PIECE_BYTES);
            if (into.writeBytes(file, end - into.writableBytes(), size) < 0) {
                if (!file.isOpen()) { // Netty reports a closed channel as the end of the file.
                    throw new InterruptedIOException("the read was interrupted");
                }
                throw StoreException.tooShort(key, end);
            }
        }
    }

    private FileChannel open(String key) throws IOException {
        try {
            return FileChannel.open(path(key), READ);
        } catch (NoSuchFileException e) {
            requireRoot();
            throw StoreException.notFound(key);
        }
    }

    /** Also deletes the temporary files that a crash has left in this directory. */
    @Override
    public Listing list(String prefix, @Nullable String next) throws IOException {
        Path directory = prefix.isEmpty() ? root : path(prefix);
        TreeSet<String> names = new TreeSet<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
            for (Path file : files) {
                String name = file.getFileName().toString();
                if (name.startsWith(TEMPORARY)) {
                    deleteIfAbandoned(file);
                } else if (!name.startsWith(".") && (next == null || name.compareTo(next) > 0)) {
                    names.add(name);
                    if (names.size() > LISTING_ENTRIES_MAX) {
                        names.pollLast();
                    }
                }
            }
        } catch (NoSuchFileException e) {
            requireRoot();
        }
        List<Listed> entries = new ArrayList<>();
        for (String name : names) {
            BasicFileAttributes file = attributes(directory.resolve(name));
            if (file != null) {
                entries.add(
                        file.isDirectory()
                                ? new Listed(prefix + name + "/", 0, 0)
                                : new Listed(
                                        prefix + name,
                                        file.size(),
                                        file.lastModifiedTime().toMillis()));
            }
        }
        entries.sort(Comparator.comparing(Listed::key));
        return new Listing(entries, names.size() == LISTING_ENTRIES_MAX ? names.last() : null);
    }

    private void deleteIfAbandoned(Path temporary) throws IOException {
        BasicFileAttributes file = attributes(temporary);
        if (file != null && System.currentTimeMillis() - file.lastModifiedTime().toMillis() > ABANDONED_MILLIS) {
            Files.deleteIfExists(temporary);
            prune(parent(temporary));
        }
    }

    private static @Nullable BasicFileAttributes attributes(Path file) throws IOException {
        try {
            return Files.readAttributes(file, BasicFileAttributes.class);
        } catch (NoSuchFileException deletedMeanwhile) {
            return null;
        }
    }

    /** A deletion is not flushed: an object that returns after a power loss is an orphan (O13). */
    @Override
    public void delete(String key) throws IOException {
        if (!Files.deleteIfExists(path(key))) {
            requireRoot();
        }
        prune(parent(path(key)));
    }

    private void prune(Path directory) {
        Path each = directory;
        while (!each.equals(root) && each.toFile().delete()) { // which fails unless the directory is empty
            each = parent(each);
        }
    }

    private Path path(String key) {
        if (key.isEmpty() || key.startsWith("/") || key.startsWith(".") || key.contains("/.")) {
            throw new IllegalArgumentException("\"" + key + "\" is not a valid key");
        }
        return root.resolve(key);
    }

    private static Path parent(Path path) {
        return Objects.requireNonNull(path.getParent());
    }

    /** The root is never created, so that an unmounted share does not look like an empty store. */
    private void requireRoot() {
        if (!Files.isDirectory(root)) {
            throw new StoreException(
                    Kind.MISCONFIGURED,
                    "the directory " + root + " of the remote store does not exist; create or mount it, or correct"
                            + " remote.url");
        }
    }

    private static String versionOf(byte[] bytes) {
        return Hashing.sha256().hashBytes(bytes).toString();
    }

    @Override
    public StoreException explain(String key, Throwable failure) {
        if (failure instanceof AccessDeniedException denied) {
            return new StoreException(
                    Kind.MISCONFIGURED,
                    "the user " + System.getProperty("user.name") + " may not access " + denied.getFile()
                            + " in the remote store; give that user read and write access to " + root,
                    failure);
        }
        return new StoreException(
                Kind.UNAVAILABLE,
                "the remote store " + root + " failed at \"" + key + "\" ("
                        + Objects.requireNonNullElse(failure.getMessage(), failure.toString())
                        + "); check its file system",
                failure);
    }
}
