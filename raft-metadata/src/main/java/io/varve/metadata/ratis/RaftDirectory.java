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

/**
 * The Raft directory of one voter.
 *
 * <pre>
 * meta.properties     who it belongs to, written by {@link #format}
 * lock                held while a process uses it, its pid inside
 * everStarted         written once the first configuration was committed here
 * noted               written once enough of the other voters had noted this disk
 * life                which life of this directory is the last ({@link VoterIncarnation}), the last that the others admitted, and
 *                     the one that they know if this is an older copy
 * voters              who votes, as far as this voter has applied it, and where they are
 * standings           which disk each of the other voters had when it was first heard of, and its last life
 * rebuilding          while what others decided is put in place of what this voter has forgotten
 * recovery/           while {@link RaftRecovery} moves its files into place; before-recovery/ is the log that it replaced
 * CLUSTER-ID/         what Ratis keeps: current/ (log, term and vote), sm/ (snapshots); and {@code applied}: up to
 *                     where its log was certainly flushed
 * </pre>
 *
 * <p>{@code everStarted} without the last means that the disk lost what this voter has promised: coming back empty
 * under the same name, it could vote twice or acknowledge what it no longer has. Ratis alone would start it.
 */
public final class RaftDirectory implements Closeable {

    private static final String LOCK = "lock";
    private static final String EVER_STARTED = "everStarted";
    private static final String NOTED = "noted";
    private static final String LIFE = "life";
    private static final String ADMITTED = "admitted";
    private static final String LATER = "later";

    private final Path directory;
    private final RaftIdentity identity;
    private final RaftFormat format;
    private final KnownIncarnations standings;
    private final FileChannel lock;
    private volatile VoterSet voters; // volatile: written under the lock, read by every thread

    /** What comes of a voter's question whether it may start. */
    public enum Note {
        /** As far as is known here. */
        NOTED,
        /** It was here before with another disk. */
        OTHER_DISK,
        /** It has had a later life than its directory knows. */
        OLDER_COPY
    }

    private RaftDirectory(
            Path directory, RaftFormat format, VoterSet voters, KnownIncarnations standings, FileChannel lock) {
        this.voters = voters;
        this.directory = directory;
        this.identity = format.identity();
        this.format = format;
        this.standings = standings;
        this.lock = lock;
    }

    /**
     * Writes the identity of a node's voter, or of a node that has none, into a directory, which is made if it is not
     * there. Formatting again with the same identity and voters does nothing.
     *
     * @param voters of the quorum's formation; a node that is not one of them does not vote
     * @throws RaftStartException if the directory was formatted as something else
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

    /** What it was formatted as; empty if it never was. */
    public static Optional<RaftFormat> formatOf(Path directory) throws IOException {
        return IdentityFile.read(directory);
    }

    /** Whose directory it is; empty if it was never formatted. */
    public static Optional<RaftIdentity> identity(Path directory) throws IOException {
        return IdentityFile.read(directory).map(RaftFormat::identity);
    }

    /** Whether a configuration of the quorum was ever committed in this directory. */
    public static boolean hasStarted(Path directory) {
        return Files.exists(directory.resolve(EVER_STARTED));
    }

    /** Takes the lock, after checking that this voter may start here at all. */
    public static RaftDirectory open(Path directory, RaftIdentity identity, long freeSpaceMinBytes) throws IOException {
        var present = IdentityFile.read(directory);
        if (present.isEmpty()) {
            throw new RaftStartException(
                    Kind.NOT_FORMATTED,
                    "the Raft directory " + directory + " is not formatted",
                    "format it with varve node format");
        }
        if (!present.get().identity().equals(identity)) {
            throw foreign(directory, present.get().identity(), identity);
        }
        RaftRecovery.requireFinished(directory);
        checkGroups(directory, identity);
        if (Files.exists(directory.resolve(EVER_STARTED)) && !Files.isDirectory(group(directory, identity))) {
            throw new RaftStartException(
                    Kind.DISK_LOST,
                    "the Raft log of node " + identity.nodeId() + " is missing from " + directory,
                    "restore it, or format a new directory and let this node join again");
        }
        long free = Files.getFileStore(directory).getUsableSpace();
        if (free < freeSpaceMinBytes) {
            throw new RaftStartException(
                    Kind.DISK_FULL,
                    "the disk of the Raft directory " + directory + " has " + free + " bytes free, but "
                            + freeSpaceMinBytes + " are needed",
                    "free up space on that disk");
        }
        var lock = lock(directory);
        try {
            return underLock(directory, present.get(), lock);
        } catch (IOException | RuntimeException e) {
            lock.close();
            throw e;
        }
    }

    /** Opens a directory without any check, for a caller that holds its lock. */
    static RaftDirectory underLock(Path directory, RaftFormat format, FileChannel lock) throws IOException {
        return new RaftDirectory(directory, format, VoterFile.read(directory), KnownIncarnations.open(directory), lock);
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
            // This very process holds it: told as below.
        }
        var holder = Files.readString(file).strip();
        channel.close();
        throw new RaftStartException(
                Kind.LOCKED,
                "the Raft directory " + directory + " is in use by process " + holder,
                "stop that process, or use another raft.directory");
    }

    /** What it was formatted as. */
    public RaftFormat format() {
        return format;
    }

    /** The name of this voter within the quorum. */
    public String voterName() {
        return format.self().peerName();
    }

    /** Who votes, as far as is known here; {@link VoterSet#NONE} before the quorum has decided anything. */
    public VoterSet voters() {
        return voters;
    }

    /** Returns whether that is news. */
    synchronized boolean noteVoters(VoterSet next) throws IOException {
        if (next.index() <= voters.index()) {
            return false;
        }
        VoterFile.write(directory, next);
        voters = next;
        return true;
    }

    /**
     * Answers another voter that is about to start, as far as this one can know, and notes what it said. Writes to disk.
     * Thread-safe.
     *
     * @param lastLife what its directory knew of itself before the life that begins
     * @param life {@link VoterIncarnation#NONE} if the voter does not count them
     */
    public Note note(VoterId voter, UUID diskId, long lastLife, long life) throws IOException {
        return standings.note(voter, diskId, lastLife, life);
    }

    /** The last life that was noted of another voter. */
    public long notedLife(VoterId voter) {
        return standings.life(voter);
    }

    /**
     * How many of the others must have noted this voter's disk and life before it starts. For the first start that is
     * what {@link KnownIncarnations} says; later, as many as it takes with itself to decide anything: without these it could not
     * do more than wait.
     */
    public int notesNeeded() {
        int all = voters.isKnown() ? voters.voters().size() : format.voters().size();
        // One that joins is new to everybody, and counts from then on.
        boolean joins = voters.isKnown() && !voters.contains(voterName());
        return format.joinedAs().isPresent() || wasNoted()
                ? (joins ? all + 1 : all) / 2
                : KnownIncarnations.needed(all);
    }

    private boolean wasNoted() {
        return !firstStart() || Files.exists(directory.resolve(NOTED));
    }

    /** So many others have noted this disk. */
    public void markNoted() throws IOException {
        if (!wasNoted()) {
            RaftFiles.replace(directory, NOTED, "");
        }
    }

    /** The last life of this directory; {@link VoterIncarnation#NONE} if it did not count them yet. */
    public long life() throws IOException {
        return lifeOr(LIFE, VoterIncarnation.NONE);
    }

    /** The last one with which this voter took part. */
    public long admittedLife() throws IOException {
        return lifeOr(ADMITTED, life());
    }

    /** The last one that another voter knows; {@link VoterIncarnation#NONE} if that is not known to be later than these. */
    public long laterLife() throws IOException {
        return lifeOr(LATER, VoterIncarnation.NONE);
    }

    /**
     * Another voter knows that this directory is an older copy. That is remembered until {@link #admitLife}: at the next
     * start those that know may be down.
     */
    public void noteLaterLife(long life) throws IOException {
        RaftFiles.write(
                directory,
                LIFE,
                Map.of(
                        LIFE,
                        Long.toString(life()),
                        ADMITTED,
                        Long.toString(admittedLife()),
                        LATER,
                        Long.toString(life)));
    }

    private long lifeOr(String key, long missing) throws IOException {
        return RaftFiles.read(directory, LIFE)
                .map(values -> values.get(key))
                .map(Long::parseLong)
                .orElse(missing);
    }

    /**
     * Begins another life, durably: nobody else may hear of it before. One that was never admitted goes on instead: if
     * each attempt counted, an older copy would only have to be started often enough to pass for a newer one.
     */
    public long beginLife() throws IOException {
        long last = life();
        if (last != admittedLife()) {
            return last;
        }
        long next = VoterIncarnation.after(last, ThreadLocalRandom.current().nextInt());
        RaftFiles.write(directory, LIFE, Map.of(LIFE, Long.toString(next), ADMITTED, Long.toString(last)));
        return next;
    }

    /** This voter takes part with this life, the last one that it began or that others know of it. */
    public void admitLife(long life) throws IOException {
        RaftFiles.write(directory, LIFE, Map.of(LIFE, Long.toString(life), ADMITTED, Long.toString(life)));
    }

    /** From now on this voter does not start before a {@link #rebuild}. */
    void wantRebuild() throws IOException {
        RaftRebuild.want(this);
    }

    /** Whether a {@link #rebuild} is wanted, or began and did not end. */
    public boolean isRebuilding() {
        return RaftRebuild.isUnfinished(this);
    }

    /** Whether a {@link #rebuild} began and did not end: there is nothing left to take part with. */
    public boolean isEmptied() throws IOException {
        return RaftRebuild.hasBegun(this);
    }

    /** This voter takes part with what it has, though it has forgotten something: nobody has anything better. */
    public void keep(long life) throws IOException {
        admitLife(life);
        RaftRebuild.cancel(this);
    }

    /**
     * Puts what the quorum has decided in place of everything that this voter knew. It may vote again afterwards, if a
     * majority without it had confirmed the image's last entry while it did not take part: what it may have promised and
     * forgotten was to one of these, or is void.
     *
     * @param voters at that entry or later; {@link VoterSet#NONE} if they never changed
     * @param life the last one that others know of this voter
     */
    public void rebuild(MetadataImage image, VoterSet voters, long life) throws IOException {
        new RaftRebuild(this).run(image, voters, life);
    }

    /** Whether this voter has never got so far that a configuration was committed here. */
    boolean firstStart() {
        return !Files.exists(directory.resolve(EVER_STARTED));
    }

    /** Whether this voter is about to form the quorum, with the others that it was formatted for. */
    boolean isFormation() {
        return firstStart() && format.joinedAs().isEmpty();
    }

    /** Whether the quorum knows, as far as this voter has applied its log, that it votes. */
    public boolean isEstablished() {
        return !firstStart();
    }

    /** From now on a missing log is a lost log. Idempotent. */
    void markStarted() throws IOException {
        if (firstStart()) {
            RaftFiles.forceDirectory(directory);
            RaftFiles.replace(directory, EVER_STARTED, "");
        }
    }

    /** What a start that was interrupted before anything was promised has left. */
    void removeUnusedGroup() throws IOException {
        var group = group();
        if (!firstStart() || !Files.isDirectory(group) || Files.exists(current().resolve("raft-meta"))) {
            return;
        }
        try (var entries = Files.walk(group)) {
            for (var entry : entries.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(entry);
            }
        }
    }

    boolean hasGroup() {
        return Files.isDirectory(group());
    }

    Path root() {
        return directory;
    }

    /** Where Ratis keeps log, term and vote. */
    Path current() {
        return group().resolve("current");
    }

    /** Where the snapshots are. */
    Path snapshots() {
        return group().resolve("sm");
    }

    private Path group() {
        return group(directory, identity);
    }

    static Path group(Path directory, RaftIdentity identity) {
        return directory.resolve(identity.clusterId().toString());
    }

    static RaftStartException foreign(Path directory, RaftIdentity present, RaftIdentity expected) {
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
        lock.close();
    }
}
