// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.engine;

import io.varve.metadata.VoterSet;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Who votes in the {@link IdealLog}. A name that was decided without a voter behind it is a disk that was lost. */
final class Electorate {
    private final Map<Integer, Voter> voters = new TreeMap<>(); // the one on each node, whether it counts or not
    private final IdealLog.Reach reach;
    private VoterSet decided = new VoterSet(0, List.of());

    Electorate(IdealLog.Reach reach) {
        this.reach = reach;
    }

    /** One of those that the quorum is formed of. */
    void form(Voter voter) {
        add(voter);
        decided = new VoterSet(
                0,
                Stream.concat(decided.voters().stream(), Stream.of(voter.self()))
                        .toList());
    }

    /** It does not count until that is decided. */
    void add(Voter voter) {
        remove(voter.node());
        voters.put(voter.node(), voter);
    }

    /** Its disk is gone, or it was told that it has no vote any more. */
    void remove(int node) {
        Voter gone = voters.remove(node);
        if (gone != null) {
            gone.retire();
        }
    }

    void decide(VoterSet next) {
        decided = next;
    }

    VoterSet decided() {
        return decided;
    }

    @Nullable
    Voter on(int node) {
        return voters.get(node);
    }

    Collection<Voter> all() {
        return voters.values();
    }

    List<Voter> counting() {
        return voters.values().stream().filter(this::counts).toList();
    }

    boolean counts(Voter voter) {
        return decided.contains(voter.name());
    }

    /** Whether no disk with a vote is lost, and a majority remains without one. */
    private boolean canSpareOne() {
        return counting().size() == decided.voters().size()
                && isMajority(decided.voters().size() - 1);
    }

    /** Whether all other voters have all commits, so that nothing is lost with this node's disk. */
    boolean outlives(int node, int commits) {
        Voter voter = on(node);
        return voter != null
                && canSpareOne()
                && counting().stream()
                        .allMatch(other -> other == voter
                                || (!other.disk().isForgetful() && other.disk().stored() == commits));
    }

    /** Whether all other voters would notice, or could do without, that this node's disk is restored from its older copy. */
    boolean outlivesRestoreOf(int node, int commits) {
        Voter voter = on(node);
        return voter == null
                || (canSpareOne()
                        && counting().stream()
                                .filter(other -> other != voter)
                                .allMatch(other -> other.disk().sees(voter.disk(), commits)));
    }

    /** From this index on, the voter on this node is the only one. */
    void keepOnly(int node, long index) {
        List.copyOf(voters.keySet()).stream().filter(other -> other != node).forEach(this::remove);
        decided = new VoterSet(index, voters.values().stream().map(Voter::self).toList());
    }

    boolean isMajority(int of) {
        return of >= VoterSet.majority(decided.voters().size());
    }

    /** Who would vote for this one, itself included. */
    List<Voter> followers(Voter of) {
        List<Voter> followers = new ArrayList<>();
        for (Voter voter : counting()) {
            if (voter.up() && (voter == of || follows(voter, of))) {
                voter.disk()
                        .announceTo(counting().stream()
                                .filter(other -> other != voter && other.up() && connected(voter, other))
                                .map(Voter::disk)
                                .toList());
                if (!voter.disk().isForgetful()) {
                    followers.add(voter);
                }
            }
        }
        return followers;
    }

    /** A majority without them has confirmed the leader. */
    void recoverTheForgetful(Voter leader, int commits) {
        for (Voter voter : counting()) {
            if (voter.up() && voter.disk().isForgetful() && connected(leader, voter)) {
                voter.disk().recover(commits);
            }
        }
    }

    boolean follows(Voter voter, Voter leader) {
        return connected(leader, voter) && voter.supports(leader);
    }

    boolean connected(Voter a, Voter b) {
        return reach.reaches(a.node(), b.node()) && reach.reaches(b.node(), a.node());
    }

    /** Whether a majority of those that would vote follows the leader, and each of them that is new has everything. */
    boolean agrees(Voter leader, VoterSet next, int commits) {
        int following = 0;
        for (Voter voter : voters.values()) {
            if (next.contains(voter.name())) {
                boolean follows = voter == leader
                        || (voter.up()
                                && connected(leader, voter)
                                && !voter.disk().isForgetful());
                if (!counts(voter) && (!follows || voter.disk().stored() < commits)) {
                    return false;
                }
                following += follows ? 1 : 0;
            }
        }
        return following >= VoterSet.majority(next.voters().size());
    }
}
