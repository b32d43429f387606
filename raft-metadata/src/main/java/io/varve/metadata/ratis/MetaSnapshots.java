// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.util.AtomicFileOutputStream;
import org.apache.ratis.util.FileUtils;
import org.apache.ratis.util.MD5FileUtil;
import org.jspecify.annotations.Nullable;

/**
 * A voter's snapshot storage. It makes a received snapshot durable before Ratis drops the log that it replaces. Ratis does not flush such a
 * snapshot, and would replace the whole snapshot directory. It therefore gets a separate directory to replace, and the snapshot is first moved into
 * {@code sm}, beside the older ones.
 */
final class MetaSnapshots extends SimpleStateMachineStorage {
    private static final String RECEIVED = "received";
    static final String RECEIVING = "receiving";

    private final Path snapshots;
    private volatile @Nullable SingleFileSnapshotInfo latest;

    MetaSnapshots(Path snapshots) {
        this.snapshots = snapshots;
    }

    @Override
    public void init(RaftStorage storage) throws IOException {
        super.init(storage);
        loadLatestSnapshot();
    }

    /** Returns a cached value. Ratis calls this for every request to a follower, and would list the directory while it has no snapshot. */
    @Override
    public @Nullable SingleFileSnapshotInfo getLatestSnapshot() {
        return latest;
    }

    @Override
    public synchronized @Nullable SingleFileSnapshotInfo updateLatestSnapshot(@Nullable SingleFileSnapshotInfo found) {
        latest = super.updateLatestSnapshot(found);
        return latest;
    }

    /** Returns the otherwise unused directory that Ratis replaces when it installs a snapshot. */
    @Override
    public File getSnapshotDir() {
        return snapshots.resolveSibling(RECEIVED).toFile();
    }

    @Override
    public File getTmpDir() {
        return snapshots.resolveSibling(RECEIVING).toFile();
    }

    /** Durably writes a snapshot and its checksum, without which it is invalid. Ratis may purge the log afterwards. */
    static MD5Hash write(File file, byte[] bytes) throws IOException {
        var md5 = MD5Hash.newInstance(MD5FileUtil.newMD5().digest(bytes));
        AtomicFileOutputStream.replace(file, bytes);
        MD5FileUtil.saveMD5File(file, md5);
        RaftFiles.forceDirectory(file.toPath().resolveSibling(""));
        return md5;
    }

    /** Durably moves a received and verified snapshot into the snapshot directory. */
    void keepReceived() throws IOException {
        var found = newestReceived();
        if (found.isEmpty()) {
            return;
        }
        var file = found.get();
        try (var channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.force(true);
        }
        for (var one : List.of(file, md5(file))) { // A snapshot is invalid without its checksum.
            Files.move(one, snapshots.resolve(one.getFileName()), StandardCopyOption.ATOMIC_MOVE);
        }
        RaftFiles.forceDirectory(snapshots);
    }

    private Optional<Path> newestReceived() throws IOException {
        var receiving = getTmpDir().toPath();
        if (!Files.isDirectory(receiving)) {
            return Optional.empty();
        }
        try (var files = Files.walk(receiving)) {
            return files.filter(f ->
                            SNAPSHOT_REGEX.matcher(f.getFileName().toString()).matches())
                    .filter(f -> Files.exists(md5(f)))
                    .max(Comparator.comparingLong(
                            f -> getTermIndexFromSnapshotFile(f.toFile()).getIndex()));
        }
    }

    private static Path md5(Path snapshot) {
        return snapshot.resolveSibling(snapshot.getFileName() + MD5FileUtil.MD5_SUFFIX);
    }

    /**
     * Deletes the leftovers of snapshot installations before a start. If Ratis was interrupted after it had moved the snapshot directory away, that
     * directory is restored.
     */
    static void tidy(Path snapshots) throws IOException {
        var old = snapshots.getFileName() + ".tmp";
        for (var one : beside(snapshots)) {
            var name = one.getFileName().toString();
            if (name.startsWith(old) && !Files.exists(snapshots)) {
                Files.move(one, snapshots);
            } else if (name.startsWith(old) || name.startsWith(RECEIVED) || name.startsWith(RECEIVING)) {
                FileUtils.deleteFully(one);
            }
        }
        RaftFiles.forceDirectory(snapshots.resolveSibling(""));
    }

    private static List<Path> beside(Path snapshots) throws IOException {
        try (var entries = Files.list(snapshots.resolveSibling(""))) {
            return entries.sorted(Comparator.reverseOrder()).toList(); // The names end with a timestamp.
        }
    }
}
