// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import io.varve.metadata.VoterIncarnation;
import io.varve.metadata.VoterSet;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.ratis.RaftStartException.Kind;
import io.varve.proto.Uuids;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.ratis.util.AtomicFileOutputStream;
import org.apache.ratis.util.FileUtils;
import org.jspecify.annotations.Nullable;

/**
 * The Raft directory of one voter.
 *
 * <pre>
 * meta.properties     its owner, written by {@link #format}
 * lock                held while a process uses it, its pid inside
 * everStarted         written once the first configuration was committed here
 * noted               written once enough of the other voters had recorded this disk
 * life                the last incarnation ({@link VoterIncarnation}), the last one that the other voters admitted, and the later one
 *                   that they know if this is an older copy
 * voters              the last applied set of voters, with their addresses
 * standings           the first disk id and the last incarnation of each other voter
 * rebuilding          while this voter's state is being rebuilt from the quorum's
 * recovery/           while {@link RaftRecovery} moves its files into place; before-recovery/ is the log that it replaced
 * damaged/            the files of the last vote that was replaced because they were damaged
 * CLUSTER-ID/         what Ratis keeps: current/ (log, term and vote), sm/ (snapshots); and {@code applied}: the last index known to be flushed
 * </pre>
 *
 * <p>{@code everStarted} without {@code CLUSTER-ID/} means that the Raft state was lost. Ratis would start such a voter, which could then
 * vote twice in a term or lack entries that it has acknowledged.
 */
public final class RaftDirectory implements Closeable {

    private static final String LOCK = "lock";
    private static final String EVER_STARTED = "everStarted";
    private static final String NOTED = "noted";
    static final String INCARNATION = "life";
    private static final String ADMITTED = "admitted";
    private static final String LATER = "later";

    private final Path directory;
    private final RaftIdentity identity;
    private final RaftFormat format;
    private final KnownIncarnations incarnations;
    private final @Nullable FileChannel lock;
    private volatile VoterSet voters; // volatile: written under the lock, read by every thread

    /** The response to a voter that asks whether it may start. */
    public enum Note {
        /** Nothing recorded on this node conflicts with the start. */
        NOTED,
        /** The voter was recorded with another disk. */
        OTHER_DISK,
        /** The voter has had a later incarnation than its directory shows. */
        OLDER_COPY
    }

    private RaftDirectory(
            Path directory,
            RaftFormat format,
            VoterSet voters,
            KnownIncarnations incarnations,
            @Nullable FileChannel lock) {
        this.voters = voters;
        this.directory = directory;
        this.identity = format.identity();
        this.format = format;
        this.incarnations = incarnations;
        this.lock = lock;
    }

    /**
     * Writes a node's identity into a directory, creating it if necessary. Repeating this with the same identity and voters has no effect.
     *
     * @param voters the initial voters; a node that is not one of them does not vote
     * @throws RaftStartException if the directory was formatted with another identity or other voters
     */
    public static void format(Path directory, RaftIdentity identity, List<VoterId> voters) throws IOException {
        if (!Files.isDirectory(directory)) {
            Files.createDirectories(
                    directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        }
        var sorted =
                voters.stream().sorted(Comparator.comparingInt(VoterId::nodeId)).toList();
        var present = IdentityFile.read(directory);
        if (present.isEmpty()) {
            IdentityFile.write(directory, new RaftFormat(identity, sorted, UUID.randomUUID(), Optional.empty()));
        } else if (!present.get().identity().equals(identity)) {
            throw foreign(directory, present.get().identity(), identity);
        } else if (!present.get().voters().equals(sorted)) {
            throw new RaftStartException(
                    Kind.FOREIGN,
                    "the Raft directory " + directory + " was formatted for the voters "
                            + present.get().voters() + ", not for " + sorted,
                    "use another raft.directory, or the voters that it was formatted for");
        }
    }

    /** Formats for the sole voter of a cluster. */
    public static void format(Path directory, RaftIdentity identity) throws IOException {
        format(directory, identity, List.of(new VoterId(identity.nodeId(), identity.directoryId())));
    }

    /** Returns the directory's format, or empty if it is not formatted. */
    public static Optional<RaftFormat> formatOf(Path directory) throws IOException {
        return IdentityFile.read(directory);
    }

    /** Returns the directory's owner, or empty if it is not formatted. */
    public static Optional<RaftIdentity> identity(Path directory) throws IOException {
        return IdentityFile.read(directory).map(RaftFormat::identity);
    }

    /** Returns whether a configuration of the quorum was ever committed in this directory. */
    public static boolean hasStarted(Path directory) {
        return Files.exists(directory.resolve(EVER_STARTED));
    }

    /** Takes the lock, after checking that this voter may start here at all. */
    public static RaftDirectory open(Path directory, RaftIdentity identity, long freeSpaceMinBytes) throws IOException {
        RaftFormat present = requireFormat(directory, identity);
        RaftRecovery.requireFinished(directory);
        checkGroups(directory, identity);
        if (Files.exists(directory.resolve(EVER_STARTED)) && !Files.isDirectory(group(directory, identity))) {
            throw new RaftStartException(
                    Kind.DISK_LOST,
                    "the Raft log of node " + identity.nodeId() + " is missing from " + directory,
                    RaftFiles.DAMAGE_HINT);
        }
        RaftSpace.require(directory, freeSpaceMinBytes);
        var lock = lock(directory);
        try {
            return underLock(directory, present, lock);
        } catch (IOException | RuntimeException e) {
            lock.close();
            throw e;
        }
    }

    /** Opens a directory without any check, for a caller that holds its lock. */
    static RaftDirectory underLock(Path directory, RaftFormat format, FileChannel lock) throws IOException {
        return new RaftDirectory(directory, format, VoterFile.read(directory), KnownIncarnations.open(directory), lock);
    }

    /** Opens a directory for access to its log, without a lock and even if its small files are damaged. */
    static RaftDirectory inspect(Path directory, RaftFormat format) throws IOException {
        VoterSet voters;
        try {
            voters = VoterFile.read(directory);
        } catch (RaftStartException damaged) {
            voters = VoterSet.NONE;
        }
        return new RaftDirectory(directory, format, voters, KnownIncarnations.none(directory), null);
    }

    /** Returns the directory's format, and throws unless it was formatted for this identity. */
    static RaftFormat requireFormat(Path directory, RaftIdentity identity) throws IOException {
        var present = IdentityFile.read(directory)
                .orElseThrow(() -> new RaftStartException(
                        Kind.NOT_FORMATTED,
                        "the Raft directory " + directory + " is not formatted",
                        "format it with varve node format"));
        if (!present.identity().equals(identity)) {
            throw foreign(directory, present.identity(), identity);
        }
        return present;
    }

    private static void checkGroups(Path directory, RaftIdentity identity) throws IOException {
        try (var entries = Files.list(directory)) {
            for (var entry : entries.filter(Files::isDirectory).toList()) {
                var id = uuid(entry.getFileName().toString());
                // Ratis would start every group that it finds.
                if (id.isPresent() && !id.get().equals(identity.clusterId())) {
                    throw new RaftStartException(
                            Kind.FOREIGN,
                            "the Raft directory " + directory + " contains the log of cluster " + Uuids.toText(id.get())
                                    + ", but this is cluster " + Uuids.toText(identity.clusterId()),
                            "use another raft.directory");
                }
            }
        }
    }

    private static Optional<UUID> uuid(String name) {
        try {
            return Optional.of(UUID.fromString(name));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    static FileChannel lock(Path directory) throws IOException {
        var file = directory.resolve(LOCK);
        var channel =
                FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
        try {
            if (channel.tryLock() != null) {
                var pid = Long.toString(ProcessHandle.current().pid());
                channel.truncate(0).write(ByteBuffer.wrap(pid.getBytes(StandardCharsets.US_ASCII)));
                return channel;
            }
        } catch (OverlappingFileLockException e) {
            // This process holds the lock, which is reported below.
        } catch (IOException e) {
            channel.close();
            throw e;
        }
        var holder = Files.readString(file).strip();
        channel.close();
        throw new RaftStartException(
                Kind.LOCKED,
                "the Raft directory " + directory + " is in use by process " + holder,
                "stop that process, or use another raft.directory");
    }

    public RaftFormat format() {
        return format;
    }

    /** Returns this voter's name in the quorum. */
    public String voterName() {
        return format.self().peerName();
    }

    /** Returns the last known voters, or {@link VoterSet#NONE}. */
    public VoterSet voters() {
        return voters;
    }

    /** Stores the set if it is newer than the known one, and returns whether it was. */
    synchronized boolean noteVoters(VoterSet next) throws IOException {
        if (next.index() <= voters.index()) {
            return false;
        }
        VoterFile.write(directory, next);
        voters = next;
        return true;
    }

    /**
     * Checks and durably records the disk and new incarnation of another voter. Thread-safe.
     *
     * @param previous the previous incarnation according to that voter's directory
     * @param incarnation {@link VoterIncarnation#NONE} if the voter does not track incarnations
     */
    public Note note(VoterId voter, UUID diskId, long previous, long incarnation) throws IOException {
        return incarnations.note(voter, diskId, previous, incarnation);
    }

    /** Returns the last recorded incarnation of another voter. */
    public long recordedIncarnation(VoterId voter) {
        return incarnations.incarnation(voter);
    }

    /**
     * Returns how many other voters must record this voter's disk and incarnation before it starts. {@link KnownIncarnations} defines that for the
     * first start. Later starts need a majority including this voter, without which the quorum could not work anyway.
     */
    public int notesNeeded() {
        int all = voters.isKnown() ? voters.voters().size() : format.voters().size();
        // A joining voter is not in the set yet, but counts towards its size.
        boolean joins = voters.isKnown() && !voters.contains(voterName());
        return format.joinedAs().isPresent() || wasNoted()
                ? (joins ? all + 1 : all) / 2
                : KnownIncarnations.needed(all);
    }

    private boolean wasNoted() {
        return !firstStart() || Files.exists(directory.resolve(NOTED));
    }

    /** Records that enough other voters have recorded this disk. */
    public void markNoted() throws IOException {
        if (!wasNoted()) {
            RaftFiles.replace(directory, NOTED, "");
        }
    }

    /** Returns this directory's last incarnation, or {@link VoterIncarnation#NONE}. */
    public long incarnation() throws IOException {
        return incarnationOr(INCARNATION, VoterIncarnation.NONE);
    }

    /** Returns the last incarnation with which this voter took part in the quorum. */
    public long admittedIncarnation() throws IOException {
        return incarnationOr(ADMITTED, incarnation());
    }

    /** Returns the later incarnation that another voter has reported for this one, or {@link VoterIncarnation#NONE}. */
    public long laterIncarnation() throws IOException {
        return incarnationOr(LATER, VoterIncarnation.NONE);
    }

    /**
     * Records another voter's report that this directory is an older copy. It is kept until {@link #admitIncarnation}, because that voter may be down at
     * the next start.
     */
    public void recordLaterIncarnation(long incarnation) throws IOException {
        RaftFiles.write(
                directory,
                INCARNATION,
                Map.of(
                        INCARNATION,
                        Long.toString(incarnation()),
                        ADMITTED,
                        Long.toString(admittedIncarnation()),
                        LATER,
                        Long.toString(incarnation)));
    }

    private long incarnationOr(String key, long missing) throws IOException {
        return RaftFiles.read(directory, INCARNATION)
                .map(values -> values.get(key))
                .map(Long::parseLong)
                .orElse(missing);
    }

    /**
     * Stores and returns a new incarnation, which must be durable before it is sent. One that was never admitted is reused, because otherwise an
     * older copy could pass for a newer one after enough restarts.
     */
    public long beginIncarnation() throws IOException {
        long last = incarnation();
        if (last != admittedIncarnation()) {
            return last;
        }
        long next = VoterIncarnation.after(last, ThreadLocalRandom.current().nextInt());
        RaftFiles.write(
                directory, INCARNATION, Map.of(INCARNATION, Long.toString(next), ADMITTED, Long.toString(last)));
        return next;
    }

    /** Stores the incarnation with which this voter takes part: the last one that it began, or that other voters know. */
    public void admitIncarnation(long incarnation) throws IOException {
        RaftFiles.write(
                directory,
                INCARNATION,
                Map.of(INCARNATION, Long.toString(incarnation), ADMITTED, Long.toString(incarnation)));
    }

    /** Requires a {@link #rebuild} before this voter starts again. */
    void wantRebuild() throws IOException {
        RaftRebuild.want(this);
    }

    /** Returns whether a {@link #rebuild} is required or was interrupted. */
    public boolean isRebuilding() {
        return RaftRebuild.isUnfinished(this);
    }

    /** Returns whether a {@link #rebuild} was interrupted, which leaves no usable log. */
    public boolean isEmptied() throws IOException {
        return RaftRebuild.hasBegun(this);
    }

    /** Cancels the rebuild and keeps the outdated log, for when no other voter has a better one. */
    public void keep(long incarnation) throws IOException {
        admitIncarnation(incarnation);
        RaftRebuild.cancel(this);
    }

    /**
     * Replaces this voter's state with the quorum's. It may vote again afterwards if a majority without it committed the image's last entry while
     * it was not taking part: any vote or acknowledgement that it has forgotten is then known to that majority, or obsolete.
     *
     * @param voters the voters at that entry or later; {@link VoterSet#NONE} if they never changed
     * @param incarnation this voter's last incarnation that the other voters know
     */
    public void rebuild(MetadataImage image, VoterSet voters, long incarnation) throws IOException {
        new RaftRebuild(this).run(image, voters, incarnation);
    }

    /** Returns whether this voter has yet to apply a configuration that includes it. */
    boolean firstStart() {
        return !Files.exists(directory.resolve(EVER_STARTED));
    }

    /** Returns whether this voter is about to form the quorum, with the others that it was formatted for. */
    boolean isFormation() {
        return firstStart() && format.joinedAs().isEmpty();
    }

    /** Returns whether this voter has applied a configuration that includes it. */
    public boolean isEstablished() {
        return !firstStart();
    }

    /** Records that the voter has started, so that a missing log counts as lost from now on. Idempotent. */
    void markStarted() throws IOException {
        if (firstStart()) {
            RaftFiles.forceDirectory(directory);
            RaftFiles.replace(directory, EVER_STARTED, "");
        }
    }

    /** Deletes the files of a first start that was interrupted before it stored a term or vote. */
    void removeUnusedGroup() throws IOException {
        if (firstStart() && hasGroup() && !Files.exists(current().resolve(TermFile.NAME))) {
            FileUtils.deleteFully(group());
        }
    }

    boolean hasGroup() {
        return Files.isDirectory(group());
    }

    Path root() {
        return directory;
    }

    /** Returns the directory in which Ratis keeps the log, term and vote. */
    Path current() {
        return group().resolve("current");
    }

    Path snapshots() {
        return group().resolve("sm");
    }

    private Path group() {
        return group(directory, identity);
    }

    static Path group(Path directory, RaftIdentity identity) {
        return directory.resolve(identity.clusterId().toString());
    }

    private static RaftStartException foreign(Path directory, RaftIdentity present, RaftIdentity expected) {
        var what = !present.clusterId().equals(expected.clusterId())
                ? "cluster " + Uuids.toText(present.clusterId()) + ", but this is cluster "
                        + Uuids.toText(expected.clusterId())
                : present.nodeId() != expected.nodeId()
                        ? "node " + present.nodeId() + ", but this is node " + expected.nodeId()
                        : "storage directory " + Uuids.toText(present.directoryId()) + ", but this is "
                                + Uuids.toText(expected.directoryId());
        return new RaftStartException(
                Kind.FOREIGN,
                "the Raft directory " + directory + " belongs to " + what,
                "use the directory that belongs to this node, or format a new one");
    }

    @Override
    public void close() throws IOException {
        if (lock != null) {
            if (lock.isOpen()) {
                AtomicFileOutputStream.unwatch(current());
            }
            lock.close();
        }
    }
}
