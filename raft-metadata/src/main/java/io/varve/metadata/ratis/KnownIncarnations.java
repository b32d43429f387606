// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import io.varve.metadata.VoterIncarnation;
import io.varve.metadata.ratis.RaftDirectory.Note;
import io.varve.proto.Uuids;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Records the disk id and the last known incarnation of each other voter. A change is durable before the response is sent. <i>Thread-safe.</i>
 *
 * <p>A voter that returns under its old name with an empty disk has forgotten its votes and acknowledgements, and can help to elect a leader that
 * lacks committed entries. Only the other voters can detect that. Before its first start, a voter has its disk recorded by {@link #needed} of them.
 * Any two such sets share one voter, or two in a quorum of five. A reformatted voter therefore reaches one that recorded its old disk, and is
 * refused. This holds while the most up-to-date voter is down and, in a quorum of five, after one of the recording voters has also lost its disk.
 * The quorum itself does not survive more lost disks.
 *
 * <p>Asking whether the quorum has ever existed would be simpler, but would refuse a voter that merely starts last. A majority that answers no also
 * proves nothing: of three voters, the two that formed the quorum may be the reformatted one and one that is down.
 *
 * <p>A directory restored from an older copy has the same problem but the correct disk id. {@link VoterIncarnation} detects that case.
 */
final class KnownIncarnations {

    static final String NAME = "standings";

    private static final String INCARNATION = "life of ";

    private final Path directory;
    private final Map<String, String> values; // disk ids and incarnations by voter; guarded by this

    private KnownIncarnations(Path directory, Map<String, String> values) {
        this.directory = directory;
        this.values = values;
    }

    static KnownIncarnations none(Path directory) {
        return new KnownIncarnations(directory, new TreeMap<>());
    }

    static KnownIncarnations open(Path directory) throws IOException {
        return new KnownIncarnations(directory, RaftFiles.read(directory, NAME).orElseGet(TreeMap::new));
    }

    /** Returns how many other voters must record a disk. If the quorum tolerates f failures, up to f - 1 may be missing. */
    static int needed(int voters) {
        int mayFail = (voters - 1) / 2;
        return voters - 1 - (mayFail == 0 ? 0 : mayFail - 1);
    }

    /** Returns the last recorded incarnation of a voter. */
    synchronized long incarnation(VoterId voter) {
        return Long.parseLong(values.getOrDefault(INCARNATION + voter, Long.toString(VoterIncarnation.NONE)));
    }

    /** Records a voter's disk and new incarnation, unless they conflict with what is already recorded. */
    synchronized Note note(VoterId voter, UUID diskId, long previous, long incarnation) throws IOException {
        var key = voter.toString();
        var disk = Uuids.toText(diskId);
        if (!disk.equals(values.getOrDefault(key, disk))) {
            return Note.OTHER_DISK;
        }
        long noted = incarnation(voter);
        if (incarnation != VoterIncarnation.NONE && VoterIncarnation.isOlderCopy(noted, previous, incarnation)) {
            return Note.OLDER_COPY;
        }
        var next = new TreeMap<>(values);
        next.put(key, disk);
        if (incarnation > noted) {
            next.put(INCARNATION + voter, Long.toString(incarnation));
        }
        if (!next.equals(values)) {
            RaftFiles.write(directory, NAME, next);
            values.putAll(next);
        }
        return Note.NOTED;
    }
}
