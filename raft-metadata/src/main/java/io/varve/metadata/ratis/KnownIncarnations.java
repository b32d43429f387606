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
 * Which disk each of the other voters has had since the quorum was formed, and its last life, as far as this one was
 * told. Kept in the Raft directory, durable before anybody hears the answer. *Thread-safe.*
 *
 * <p>Why: a voter that comes back on an empty disk under its old name has forgotten its votes and what it acknowledged,
 * and can help to elect a leader that lacks committed entries. It cannot know that it forgot; the others can.
 * Before its first start ever a voter has its disk noted by {@link #needed} of the others. Any two such sets have a
 * voter in common, and for five voters two, so whoever wipes a disk, formats it again and asks once more meets somebody
 * who has noted the old one, and is refused: also while the voter with everything is down, and also if one of those who
 * noted it (of five; of three, none of the other two can be missed) lost its disk as well. More lost disks than that are
 * more than the quorum itself outlives.
 *
 * <p>"Has the quorum ever existed?" would be the simpler question, but it refuses a voter that is merely the last to be
 * started, and a majority that says "never" proves nothing: of three, the two that formed the quorum may be the asker,
 * which forgot, and one that is down.
 *
 * <p>An older copy of a voter's directory has forgotten the same things since it was made. Its disk is the right one;
 * {@link VoterIncarnation} tells it from what it was.
 */
final class KnownIncarnations {

    static final String NAME = "standings";

    private static final String LIFE = "life of ";

    private final Path directory;
    private final Map<String, String> values; // disks by voter, lives by LIFE and voter; guarded by this

    private KnownIncarnations(Path directory, Map<String, String> values) {
        this.directory = directory;
        this.values = values;
    }

    static KnownIncarnations open(Path directory) throws IOException {
        return new KnownIncarnations(directory, RaftFiles.read(directory, NAME).orElseGet(TreeMap::new));
    }

    /** How many of the other voters must have noted a disk: all but one fewer than may fail. */
    static int needed(int voters) {
        int mayFail = (voters - 1) / 2;
        return voters - 1 - (mayFail == 0 ? 0 : mayFail - 1);
    }

    /** The last life that was noted of this voter. */
    synchronized long life(VoterId voter) {
        return Long.parseLong(values.getOrDefault(LIFE + voter, Long.toString(VoterIncarnation.NONE)));
    }

    /** Notes the disk if none was noted for this voter, and the life that it begins unless a later one is known. */
    synchronized Note note(VoterId voter, UUID diskId, long lastLife, long life) throws IOException {
        var key = voter.toString();
        var disk = Uuids.toText(diskId);
        if (!disk.equals(values.getOrDefault(key, disk))) {
            return Note.OTHER_DISK;
        }
        long noted = life(voter);
        if (life != VoterIncarnation.NONE && VoterIncarnation.isOlderCopy(noted, lastLife, life)) {
            return Note.OLDER_COPY;
        }
        var next = new TreeMap<>(values);
        next.put(key, disk);
        if (life > noted) {
            next.put(LIFE + voter, Long.toString(life));
        }
        if (!next.equals(values)) {
            RaftFiles.write(directory, NAME, next);
            values.putAll(next);
        }
        return Note.NOTED;
    }
}
