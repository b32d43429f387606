// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.engine;

import io.varve.metadata.VoterIncarnation;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What a voter of the {@link IdealLog} has on its disk: how much of the log, which life it has begun, and the lives of the others that it has noted. May be
 * set back to an older copy, like the node's logs.
 */
final class VoterDisk {
    private final String voter;
    private int stored; // commits of the log
    private long life = VoterIncarnation.NONE;
    private long admittedLife = VoterIncarnation.NONE;
    private long laterLife = VoterIncarnation.NONE; // that others know
    private Map<String, Long> noted = new TreeMap<>();
    private @Nullable VoterDisk remembered;
    private boolean admitted;
    private boolean forgetful;

    VoterDisk(String voter) {
        this.voter = voter;
    }

    int stored() {
        return stored;
    }

    void store(int commits) {
        stored = Math.max(stored, commits);
    }

    /** In a new process. */
    void begin(long incarnation) {
        if (life == admittedLife) {
            life = VoterIncarnation.after(life, (int) incarnation);
        }
        admitted = false;
        forgetful = false; // it only knows what it is told
    }

    /** It says to all other voters that it can reach that it has begun, and hears whether one of them knows better. */
    void announceTo(List<VoterDisk> others) {
        for (VoterDisk other : others) {
            long known = other.noted.getOrDefault(voter, VoterIncarnation.NONE);
            if (!admitted && VoterIncarnation.isOlderCopy(known, admittedLife, life)) {
                laterLife = Math.max(laterLife, known);
                forgetful = true;
            }
        }
        if (!forgetful && !others.isEmpty()) {
            admit(life);
            others.forEach(other -> other.noted.merge(voter, life, Long::max));
        }
    }

    /** Whether it knows that it has forgotten what it promised, and takes no part. */
    boolean isForgetful() {
        return forgetful;
    }

    /** The others have told it everything. */
    void recover(int commits) {
        forgetful = false;
        admit(Math.max(life, laterLife));
        stored = commits;
    }

    private void admit(long as) {
        admitted = true;
        life = as;
        admittedLife = as;
    }

    void remember() {
        VoterDisk copy = new VoterDisk(voter);
        copy.stored = stored;
        copy.life = life;
        copy.admittedLife = admittedLife;
        copy.noted = new TreeMap<>(noted);
        remembered = copy;
    }

    /**
     * Whether this voter could tell that the other one was set back to the copy that it remembers, or does not need its
     * help to know everything. It may have been down for all lives since the copy was made: then nobody can tell, and
     * docs/reference/metadata-quorum.md promises nothing.
     */
    boolean sees(VoterDisk other, int commits) {
        VoterDisk copy = other.remembered;
        return copy == null
                || stored == commits
                || VoterIncarnation.isOlderCopy(
                        noted.getOrDefault(other.voter, VoterIncarnation.NONE),
                        copy.admittedLife,
                        VoterIncarnation.NONE);
    }

    void restore() {
        VoterDisk copy = remembered;
        if (copy != null) {
            stored = copy.stored;
            life = copy.life;
            admittedLife = copy.admittedLife;
            noted = copy.noted;
            remembered = null;
        }
    }

    /** The quorum has forgotten what came after: so does everybody, sooner or later. */
    void cut(int commits) {
        stored = Math.min(stored, commits);
    }
}
