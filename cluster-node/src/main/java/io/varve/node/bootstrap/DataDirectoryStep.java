// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.metadata.topic.PartitionCosts;
import io.varve.node.config.MemoryConfig;
import io.varve.node.config.NodeConfig;
import io.varve.node.feature.NodeStep;
import io.varve.node.progress.ThreadWatch;
import io.varve.node.registration.BrokerEpochs;
import io.varve.storage.DataDirectory;
import io.varve.storage.DirectoryIdentity;
import io.varve.storage.DirectorySettings;
import io.varve.storage.JournalSettings;
import io.varve.storage.LogException;
import io.varve.storage.file.FileStore;
import io.varve.storage.file.TimedFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Locks the data directory and recovers its logs, several at a time. */
final class DataDirectoryStep implements NodeStep {

    private static final Logger LOG = LoggerFactory.getLogger(DataDirectoryStep.class);

    private final NodeConfig config;
    private final FileStore files;
    private final ExecutorService io;
    private final ThreadWatch watch;
    private final InstantSource clock;
    private volatile long lastFlushNanos = System.nanoTime(); // volatile: written by the I/O threads

    private @Nullable DataDirectory directory;
    private @Nullable BrokerEpochs epochs;
    private boolean stoppedCleanly;

    /** @param onFlush receives the duration of each flush in nanoseconds */
    DataDirectoryStep(
            NodeConfig config, FileStore files, LongConsumer onFlush, ThreadWatch watch, InstantSource clock) {
        this.watch = watch;
        this.clock = clock;
        this.config = config;
        this.files = new TimedFiles(files, nanos -> {
            lastFlushNanos = System.nanoTime();
            onFlush.accept(nanos);
        });
        this.io = ThreadPools.fixed("log-io", config.threads().io());
    }

    @Override
    public String name() {
        return "recover logs";
    }

    @Override
    public void start() throws StartFailure {
        Path path = config.storage().directory();
        try {
            DirectoryIdentity identity = DataDirectory.identify(files, path);
            Identities.requireNode(path, identity, config.identity().id());
            Identities.requireCluster(path, identity, config.cluster().clusterId());
            long replicas = DataDirectory.countLogs(files, path);
            StoredStateCheck.require(
                    config.identity().id(), replicas * (PartitionCosts.REPLICA_BYTES + PartitionCosts.PARTITION_BYTES));
            epochs = new BrokerEpochs(files, path, identity.directoryId());
            // P29: remove the clean-stop marker before any log is opened for writing. This is safe without the lock,
            // because a process that holds the lock has already removed the marker.
            stoppedCleanly = epochs.takeCleanStop();
            directory = DataDirectory.open(
                    files,
                    path,
                    DirectorySettings.of(watch.watchPool(io))
                            .withClock(clock)
                            .withJournal(journalSettings(config.memory())));
        } catch (LogException e) {
            throw StorageFailures.toStartFailure(path, e);
        } catch (IOException e) {
            throw StorageFailures.toStartFailure(path, LogException.of("directory " + path, e));
        }
        LOG.info(
                "storage directory {}: last shutdown {}, {} logs, {} of them damaged",
                path,
                stoppedCleanly ? "clean" : "unclean (or this is the first start)",
                directory().logs().size(),
                directory().logs().values().stream()
                        .filter(log -> log.damage().isPresent())
                        .count());
    }

    /** The batches that wait for their segments are mostly in the tail cache as well, and share its buffers. */
    static JournalSettings journalSettings(MemoryConfig memory) {
        JournalSettings defaults = JournalSettings.DEFAULT;
        return defaults.withWriteBehindBytes(
                Math.min(memory.tailCacheBytes() / 2, defaults.fileBytes() * defaults.files() / 2));
    }

    DataDirectory directory() {
        return Objects.requireNonNull(directory);
    }

    /** Returns when a flush last finished. */
    long lastFlushNanos() {
        return lastFlushNanos;
    }

    BrokerEpochs epochs() {
        return Objects.requireNonNull(epochs);
    }

    /** Returns whether the previous process left the clean-stop marker, which proves that it flushed all logs. */
    boolean stoppedCleanly() {
        return stoppedCleanly;
    }

    @Override
    public void stop() throws Exception {
        try {
            if (directory != null) {
                boolean healthy = directory.failure().isEmpty();
                directory.close();
                if (healthy) {
                    epochs().noteCleanStop();
                }
            }
        } finally {
            ThreadPools.stop("log-io", io);
        }
    }
}
