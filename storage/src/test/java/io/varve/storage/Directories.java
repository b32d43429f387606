// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import io.varve.loop.Ages;
import io.varve.storage.file.FileStore;
import io.varve.storage.testkit.SimFs;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** Data directories for tests. */
final class Directories {
    static final Path ROOT = Path.of("/data");
    static final LogId LOG = new LogId(new UUID(1, 2), 0);
    static final Path FOLDER = ROOT.resolve("logs").resolve(LOG.toString());
    static final DirectoryIdentity IDENTITY =
            new DirectoryIdentity(new UUID(3, 4), 1, new UUID(5, 6), DirectoryIdentity.FORMAT_VERSION);

    private Directories() {}

    static DataDirectory format(FileStore files, Path path, LogSettings settings) throws LogException {
        DataDirectory.format(files, path, IDENTITY);
        return open(files, path, settings);
    }

    static DataDirectory open(FileStore files, Path path, LogSettings settings) throws LogException {
        return open(files, path, settings, IoPool.of(Runnable::run));
    }

    static DataDirectory open(FileStore files, Path path, LogSettings settings, IoPool ioPool) throws LogException {
        return open(files, path, settings, ioPool, JournalSettings.OFF);
    }

    static DataDirectory open(FileStore files, Path path, LogSettings settings, IoPool ioPool, JournalSettings journal)
            throws LogException {
        InstantSource clock = InstantSource.fixed(Instant.ofEpochMilli(1_000_000));
        return DataDirectory.open(files, path, new DirectorySettings(ioPool, settings, clock, journal));
    }

    /** Puts the files of a zipped resource under {@link #ROOT}. */
    static void unpack(String resource, SimFs files) throws IOException {
        try (var zip = new ZipInputStream(Objects.requireNonNull(Directories.class.getResourceAsStream(resource)))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Path path = ROOT.resolve(entry.getName());
                files.createDirectories(path.getParent());
                files.put(path, zip.readAllBytes());
            }
        }
    }

    static void deleteBallast(SimFs files) {
        files.remove(ROOT.resolve(".ballast"));
        files.remove(ROOT.resolve(".snapshots.ballast"));
    }

    /** One pass of retention, as a leader makes it. */
    static long retain(PartitionLog log, long nowMillis, long highWatermark) throws LogException {
        return expireBelow(log, log.retentionStart(Ages.at(nowMillis), highWatermark), highWatermark)
                .join();
    }

    /** Notes what a log tells. */
    static final class Listener implements LogListener {
        final List<String> heard = new ArrayList<>();
        final List<Damage> damage = new ArrayList<>();

        @Override
        public synchronized void onProgress(long writtenEndOffset, long flushedEndOffset) {
            heard.add("progress " + writtenEndOffset + " " + flushedEndOffset);
        }

        @Override
        public synchronized void onFailure(LogException cause, long writtenEndOffset, long flushedEndOffset) {
            heard.add("failure " + cause.kind() + " " + writtenEndOffset + " " + flushedEndOffset);
        }

        @Override
        public synchronized void onDamageFound(Damage found) {
            damage.add(found);
        }

        @Override
        public synchronized void onRoll(long baseOffset) {
            heard.add("roll " + baseOffset);
        }
    }

    /** Returns settings with which one or two logs use the journal and soon reach all its limits. */
    static JournalSettings smallJournal(Random random) {
        return new JournalSettings(
                random.nextInt(8) * 1000,
                12_000 + random.nextInt(20_000),
                2 + random.nextInt(4),
                random.nextInt(5) * 8000,
                0);
    }

    /** Advances the log start offset as retention does, without a checkpoint of its own. */
    static CompletableFuture<Long> expireBelow(PartitionLog log, long offset, long highWatermark) {
        return log.advanceLogStart(() -> offset, highWatermark, false);
    }
}
