// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata;

import io.varve.metadata.VoterSet.Voter;
import io.varve.metadata.image.MetadataError;
import io.varve.proto.v1.ErrorReason;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Computes the leader's next step in a change of voters. Each step is derived from the current state, so an interrupted change can be resumed.
 * <i>Stateless.</i>
 */
public final class VoterPlan {

    private VoterPlan() {}

    /**
     * A request to remove a voter, add one, or both.
     *
     * @param remove node id, 0 for none
     * @param add node id, 0 for none; the same as {@code remove} if the node has lost its Raft disk
     * @param again whether this resumes a change that has already begun
     */
    public record ChangeRequest(int remove, int add, boolean again) {

        /** Returns whether both requests name the same nodes. */
        public boolean isSame(ChangeRequest other) {
            return remove == other.remove && add == other.add;
        }

        @Override
        public String toString() {
            return remove == 0
                    ? "node " + add + " becomes a voter"
                    : add == 0
                            ? "node " + remove + " is removed as a voter"
                            : "node " + add + " replaces node " + remove + " as a voter";
        }
    }

    /**
     * The leader's view of the quorum.
     *
     * @param self the leader's voter name
     * @param reachable node ids of the leader and of the voters that have responded recently
     * @param newcomer the current or prepared voter identity of the node to add; empty if none is added
     */
    public record View(VoterSet voters, String self, Set<Integer> reachable, Optional<Voter> newcomer) {}

    /** The next step. */
    public sealed interface Step {}

    /** There is nothing left to do. */
    public record Done(String message) implements Step {}

    /** The change is not allowed. */
    public record Refused(MetadataError why) implements Step {}

    /** Transfer the leadership first, because the leader cannot remove itself. */
    public record HandOver(Voter to) implements Step {}

    /** Replace the set of voters. */
    public record Change(List<Voter> to) implements Step {}

    /** Returns why the change cannot begin, regardless of the new voter's state, or empty if it can. */
    public static Optional<MetadataError> refusal(ChangeRequest request, VoterSet voters) {
        Optional<Voter> leaving = voters.on(request.remove());
        if (request.add() == 0 && request.remove() == 0) {
            return Optional.of(MetadataError.of(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST, "the request names no voter to add or remove"));
        }
        boolean isGone = request.remove() != 0 && leaving.isEmpty();
        boolean wasDone = request.again() || voters.on(request.add()).isPresent();
        if (isGone && !wasDone) {
            return Optional.of(MetadataError.of(
                    ErrorReason.ERROR_REASON_VOTER_NOT_FOUND,
                    "node " + request.remove() + " is not a voter; the metadata quorum consists of " + nodes(voters),
                    request.add() == 0
                            ? ""
                            : "to make node " + request.add() + " a voter, run varve quorum add " + request.add()));
        }
        if (request.add() == 0 && voters.voters().size() == 1 && leaving.isPresent()) {
            return Optional.of(MetadataError.of(
                    ErrorReason.ERROR_REASON_NOT_ENOUGH_VOTERS,
                    "node " + request.remove() + " is the last voter of the metadata quorum and cannot be removed",
                    "move its vote to another node with varve quorum replace " + request.remove() + " NODE"));
        }
        boolean bothVote = leaving.isPresent()
                && request.add() != request.remove()
                && voters.on(request.add()).isPresent();
        if (bothVote && !request.again()) {
            return Optional.of(MetadataError.of(
                    ErrorReason.ERROR_REASON_DUPLICATE_VOTER,
                    "node " + request.add() + " is already a voter, so it cannot replace node " + request.remove(),
                    "to remove the voter without a replacement, run varve quorum remove " + request.remove()));
        }
        return Optional.empty();
    }

    public static Step next(ChangeRequest request, View view) {
        VoterSet now = view.voters();
        Optional<MetadataError> refusal = refusal(request, now);
        if (refusal.isPresent()) {
            return new Refused(refusal.get());
        }
        Optional<Voter> added = view.newcomer().filter(voter -> !now.contains(voter.name()));
        if (request.remove() != request.add()
                && request.add() != 0
                && added.isPresent()
                && now.on(request.add()).isPresent()) {
            return new Refused(MetadataError.of(
                    ErrorReason.ERROR_REASON_DUPLICATE_VOTER,
                    "node " + request.add()
                            + " is already a voter of the metadata quorum, but with a disk that it no longer has",
                    "make it a voter with its current disk: varve quorum replace " + request.add()));
        }
        // A node that already votes with its current disk needs no replacement.
        Optional<Voter> removed = now.voters().stream()
                .filter(voter -> voter.nodeId() == request.remove())
                .filter(voter -> !view.newcomer().map(Voter::name).equals(Optional.of(voter.name())))
                .findFirst();
        if (added.isEmpty() && removed.isEmpty()) {
            return done(request, now);
        }
        List<Voter> to = new ArrayList<>(now.voters());
        // Ratis changes fewer than half of the voters at once. With three or more, a single step avoids a temporarily
        // larger majority.
        boolean atOnce = now.voters().size() > 2 || added.isEmpty();
        added.ifPresent(to::add);
        if (atOnce) {
            removed.ifPresent(to::remove);
            if (removed.filter(voter -> voter.name().equals(view.self())).isPresent()) {
                return handOver(to, view);
            }
        }
        return majority(to, view, added).<Step>map(Refused::new).orElseGet(() -> new Change(to));
    }

    private static Step handOver(List<Voter> to, View view) {
        return to.stream()
                .filter(voter ->
                        view.voters().contains(voter.name()) && view.reachable().contains(voter.nodeId()))
                .findFirst()
                .<Step>map(HandOver::new)
                .orElseGet(() -> new Refused(MetadataError.of(
                        ErrorReason.ERROR_REASON_NOT_ENOUGH_VOTERS,
                        "the leader of the metadata quorum cannot be removed, because no other voter that could lead"
                                + " is reachable",
                        "start the other voters first")));
    }

    private static Optional<MetadataError> majority(List<Voter> to, View view, Optional<Voter> added) {
        List<Voter> silent = to.stream()
                .filter(voter -> !view.reachable().contains(voter.nodeId()))
                .filter(voter -> !added.equals(Optional.of(voter)))
                .toList();
        int needed = VoterSet.majority(to.size());
        return to.size() - silent.size() >= needed
                ? Optional.empty()
                : Optional.of(MetadataError.of(
                        ErrorReason.ERROR_REASON_NOT_ENOUGH_VOTERS,
                        "the new quorum would have " + to.size() + " voters, of which " + needed
                                + " must be running, but " + list(silent) + " cannot be reached",
                        "start them first, or replace them one at a time: varve quorum replace "
                                + silent.get(0).nodeId()));
    }

    private static Done done(ChangeRequest request, VoterSet now) {
        String what = request.add() == 0
                ? "node " + request.remove() + " is no longer a voter"
                : "node " + request.add() + " is a voter with its current disk";
        return new Done(what + "; the metadata quorum consists of " + nodes(now));
    }

    private static String nodes(VoterSet voters) {
        return list(voters.voters());
    }

    private static String list(List<Voter> voters) {
        return (voters.size() == 1 ? "node " : "nodes ")
                + voters.stream().map(voter -> Integer.toString(voter.nodeId())).collect(Collectors.joining(", "));
    }
}
