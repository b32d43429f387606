// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import io.varve.metadata.VoterSet;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.SnapshotCodec;
import io.varve.metadata.machine.ApplyContext;
import io.varve.metadata.machine.Generations;
import io.varve.metadata.machine.MetadataMachine;
import io.varve.metadata.ratis.RaftStartException.Kind;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.util.FileUtils;

/**
 * Turns the Raft directory of a stopped voter into that of the only voter of a new quorum (P50). It holds the directory's lock.
 *
 * <p>The new files are written to {@code recovery.tmp}, which is then renamed to {@code recovery}. Before that rename nothing has changed.
 * After it the node does not start until {@link #finish} has moved the files into place, which may be repeated. <i>Confined to one thread.</i>
 */
public final class RaftRecovery implements Closeable {
    private static final String STAGING = "recovery.tmp";
    private static final String COMMITTED = "recovery";
    private static final String BACKUP = "before-recovery";

    private final Path directory;
    private final RaftFormat format;
    private final FileChannel lock;

    /**
     * What a voter's directory holds.
     *
     * @param image the result of all entries in its log; some of the last ones may never have been committed
     * @param lastWritten when the newest file of the log or of a snapshot was written
     */
    public record Survivor(MetadataImage image, VoterSet voters, Instant lastWritten) {}

    private RaftRecovery(Path directory, RaftFormat format, FileChannel lock) {
        this.directory = directory;
        this.format = format;
        this.lock = lock;
    }

    /** @throws RaftStartException if the directory is not formatted, or a node is using it */
    public static RaftRecovery open(Path directory) throws IOException {
        RaftFormat format = IdentityFile.read(directory)
                .orElseThrow(() -> new RaftStartException(
                        Kind.NOT_FORMATTED,
                        "the Raft directory " + directory + " is not formatted",
                        "run this command on a voter that still has its disk"));
        return new RaftRecovery(directory, format, RaftDirectory.lock(directory));
    }

    /** @throws RaftStartException if a recovery of this directory was interrupted */
    static void requireFinished(Path directory) {
        if (isInterrupted(directory)) {
            throw new RaftStartException(
                    Kind.DAMAGED,
                    "the recovery of the metadata quorum in " + directory + " was interrupted",
                    "run varve node recover-quorum again to finish it");
        }
    }

    /** Returns whether an earlier recovery still needs {@link #finish}. */
    public boolean isInterrupted() {
        return isInterrupted(directory);
    }

    static boolean isInterrupted(Path directory) {
        return Files.exists(directory.resolve(COMMITTED));
    }

    /** Returns the directory that keeps the log and the snapshots from before each recovery. */
    public Path backup() {
        return directory.resolve(BACKUP);
    }

    /**
     * Replays the snapshot and the whole log. A follower's commit index lags, so an entry beyond it may have been committed. Like a start, this
     * cuts a torn end off the log.
     *
     * @throws RaftStartException if the node has no vote or no log, or the log is damaged
     */
    public Survivor read() throws IOException {
        Path group = RaftDirectory.group(directory, format.identity());
        if (!format.votes() || !RaftDirectory.hasStarted(directory) || !Files.isDirectory(group)) {
            throw new RaftStartException(
                    Kind.DISK_LOST,
                    "node " + format.identity().nodeId() + " has no metadata to recover from: " + directory
                            + (format.votes() ? " contains no log" : " does not belong to a voter"),
                    "run this command on a voter that still has its disk");
        }
        RaftDirectory opened = RaftDirectory.inspect(directory, format);
        Optional<Path> snapshot = new LogTailCheck(opened, RatisProperties.MAX_ENTRY_BYTES).run();
        MetadataImage image = MetadataImage.EMPTY;
        Instant lastWritten = Instant.EPOCH;
        if (snapshot.isPresent()) {
            image = SnapshotCodec.decode(Files.readAllBytes(snapshot.get()));
            lastWritten = Files.getLastModifiedTime(snapshot.get()).toInstant();
        }
        MetadataMachine machine = new MetadataMachine();
        for (LogSegmentFile segment : LogSegmentFile.in(opened.current())) {
            for (LogEntryProto entry : SegmentScan.entries(segment, RatisProperties.MAX_ENTRY_BYTES)) {
                if (entry.getIndex() > image.index() && entry.hasStateMachineLogEntry()) {
                    image = apply(machine, image, entry);
                }
            }
            Instant written = Files.getLastModifiedTime(segment.file()).toInstant();
            lastWritten = written.isAfter(lastWritten) ? written : lastWritten;
        }
        return new Survivor(image, opened.voters(), lastWritten);
    }

    private MetadataImage apply(MetadataMachine machine, MetadataImage image, LogEntryProto entry) {
        var applied = machine.apply(
                image,
                new ApplyContext(entry.getIndex(), entry.getTerm()),
                entry.getStateMachineLogEntry().getLogData().toByteArray());
        if (applied.fatal().isPresent()) {
            throw new RaftStartException(
                    Kind.DAMAGED,
                    "entry " + entry.getIndex() + " of the metadata log in " + directory + " cannot be applied: "
                            + applied.fatal().get(),
                    "run this command with the newest release that the cluster has run, or on another voter");
        }
        return applied.image();
    }

    /**
     * Commits the recovery; {@link #finish} must follow. The voter gets a new name, so no message of the old quorum is addressed to it.
     *
     * @param raft the address at which other voters reach this one
     * @param peer the address at which all nodes reach it; empty if {@code quorum.voters} gives it
     */
    public void commit(Survivor survivor, String raft, String peer) throws IOException {
        MetadataImage image = Generations.next(survivor.image());
        var renamed = new RaftFormat(format.identity(), List.of(), format.diskId(), Optional.of(UUID.randomUUID()));
        String name = renamed.self().peerName();
        var voters = new VoterSet(
                image.index(),
                List.of(new VoterSet.Voter(name, format.identity().nodeId(), raft, peer)));

        Path staging = directory.resolve(STAGING);
        FileUtils.deleteFully(staging);
        Files.createDirectory(staging);
        IdentityFile.write(staging, renamed);
        new RaftRebuild(RaftDirectory.underLock(staging, renamed, lock)).run(image, voters, 0);
        RaftFiles.forceDirectory(staging);
        move(staging, directory.resolve(COMMITTED));
    }

    /** Moves the files of a committed recovery into place. */
    public void finish() throws IOException {
        Path committed = directory.resolve(COMMITTED);
        Path group = RaftDirectory.group(directory, format.identity());
        Path newGroup = RaftDirectory.group(committed, format.identity());
        if (Files.exists(newGroup)) {
            if (Files.exists(group)) {
                Files.createDirectories(backup());
                move(group, backup().resolve("generation-" + generationBefore(committed)));
            }
            move(newGroup, group);
        }
        for (String name : List.of(KnownIncarnations.NAME, RaftRebuild.UNFINISHED)) {
            Files.deleteIfExists(directory.resolve(name));
        }
        try (var files = Files.list(committed)) {
            for (Path file : files.toList()) {
                move(file, directory.resolve(file.getFileName()));
            }
        }
        Files.delete(committed);
        RaftFiles.forceDirectory(directory);
    }

    private static int generationBefore(Path committed) throws IOException {
        return Generations.of(VoterFile.read(committed).index()) - 1;
    }

    private void move(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        RaftFiles.forceDirectory(directory);
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }
}
