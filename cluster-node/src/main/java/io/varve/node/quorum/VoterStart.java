// SPDX-License-Identifier: Apache-2.0
package io.varve.node.quorum;

import io.varve.metadata.VoterIncarnation;
import io.varve.metadata.ratis.RaftDirectory;
import io.varve.metadata.ratis.RaftStartException;
import io.varve.metadata.ratis.RaftStartException.Kind;
import io.varve.metadata.ratis.VoterId;
import io.varve.node.config.VoterAddress;
import io.varve.node.peer.PeerChannels;
import io.varve.node.peer.PeerChannels.Use;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.NoteDiskRequest;
import io.varve.proto.internal.v1.NoteDiskResponse;
import io.varve.proto.internal.v1.VoterServiceGrpc;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Asks the other voters whether this one may start. A voter cannot detect by itself that its disk is empty or an older copy, and that it has lost
 * votes and acknowledged entries. The others record its disk and incarnation for the next check. <i>Thread-safe.</i>
 */
public final class VoterStart {

    private static final long PAUSE_MILLIS = 100;

    /** The extra wait for voters that are also starting, which may know more than those that responded first. */
    private static final long GRACE_MILLIS = 2_000;

    /** A machine that is off does not answer at all. */
    private static final long CALL_MILLIS = GRACE_MILLIS;

    private final RaftDirectory directory;
    private final Supplier<List<VoterAddress>> voters;
    private final PeerChannels channels;
    private List<VoterAddress> others = List.of(); // guarded by this, like all fields below
    private final Map<Integer, VoterAddress> missing = new TreeMap<>();
    private final Map<Integer, Boolean> setBack = new TreeMap<>(); // as each voter last reported of itself
    private long lastIncarnation;
    private long incarnation;
    private long laterIncarnation;

    /** The result of the check. */
    public enum Outcome {
        /** The voter may take part. */
        MAY_START,
        /** The voter's directory was restored from an older copy, so it needs {@link VoterRecovery}. */
        SET_BACK,
        /** The node is stopping. */
        STOPPED
    }

    /** @param voters the currently known voters, which may include this one */
    public VoterStart(RaftDirectory directory, Supplier<List<VoterAddress>> voters, PeerChannels channels) {
        this.directory = directory;
        this.voters = voters;
        this.channels = channels;
    }

    /**
     * Blocks until it is known whether this voter may start.
     *
     * @param waitingFor periodically receives the voters that have not responded yet
     * @throws RaftStartException DISK_LOST if this voter had another disk before; NO_VOTE if it was removed from the quorum; FOREIGN if another
     *     voter was formatted for another cluster or other voters
     */
    public synchronized Outcome await(BooleanSupplier stopWanted, Consumer<List<VoterAddress>> waitingFor)
            throws InterruptedException, IOException {
        findOthers();
        beginIncarnation();
        int needed = directory.notesNeeded();
        long graceMillis = GRACE_MILLIS;
        while (true) {
            if (stopWanted.getAsBoolean()) {
                return Outcome.STOPPED;
            }
            long asked = System.nanoTime();
            ask(graceMillis);
            if (laterIncarnation != VoterIncarnation.NONE) {
                return Outcome.SET_BACK;
            }
            if (others.size() - missing.size() < needed) {
                waitingFor.accept(List.copyOf(missing.values()));
            } else {
                graceMillis -= TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - asked) + PAUSE_MILLIS;
                if (missing.isEmpty() || graceMillis <= 0) {
                    directory.markNoted();
                    directory.admitIncarnation(incarnation);
                    return Outcome.MAY_START;
                }
            }
            Thread.sleep(PAUSE_MILLIS);
        }
    }

    /**
     * Begins a new incarnation of the running voter and has the reachable voters record it, so that earlier copies of its directory are recognised
     * as old. Returns true if a voter that missed the start-up check reports that this voter is running on such a copy.
     */
    public synchronized boolean renew() throws InterruptedException, IOException {
        findOthers();
        beginIncarnation();
        ask(CALL_MILLIS);
        if (laterIncarnation == VoterIncarnation.NONE && missing.size() < others.size()) {
            directory.admitIncarnation(incarnation);
        }
        return laterIncarnation != VoterIncarnation.NONE;
    }

    /**
     * Returns whether the quorum needs this restored voter for a majority, because others were restored too. That happens when a whole cluster is
     * restored from copies taken at different times. It returns false unless all other voters respond.
     */
    public synchronized boolean isNeeded() throws InterruptedException, IOException {
        if (directory.isEmptied()) {
            return false;
        }
        findOthers();
        setBack.clear();
        others.forEach(other -> missing.put(other.nodeId(), other));
        ask(CALL_MILLIS);
        return setBack.size() == others.size()
                && isNeeded(directory.format().identity().nodeId(), setBack);
    }

    /**
     * Admits only as many restored voters as a majority needs, lowest node id first. More of them could commit entries without the intact voters.
     *
     * @param others whether each other voter was restored from an older copy
     */
    static boolean isNeeded(int self, Map<Integer, Boolean> others) {
        long before = others.entrySet().stream()
                .filter(other -> !other.getValue() || other.getKey() < self)
                .count();
        return before <= (others.size() + 1) / 2;
    }

    private void findOthers() {
        int self = directory.format().identity().nodeId();
        others = voters.get().stream().filter(voter -> voter.nodeId() != self).toList();
        missing.clear();
    }

    private void beginIncarnation() throws IOException {
        lastIncarnation = directory.admittedIncarnation();
        incarnation = directory.beginIncarnation();
        laterIncarnation = directory.laterIncarnation();
        others.forEach(other -> missing.put(other.nodeId(), other));
    }

    private void ask(long millis) throws InterruptedException, IOException {
        NoteDiskRequest request = request();
        List<Future<NoteDiskResponse>> calls = new ArrayList<>();
        for (int other : missing.keySet()) {
            channels.channel(other, Use.CALLS)
                    .ifPresent(channel -> calls.add(VoterServiceGrpc.newFutureStub(channel)
                            .withDeadlineAfter(millis, TimeUnit.MILLISECONDS)
                            .noteDisk(request)));
        }
        for (Future<NoteDiskResponse> call : calls) {
            try {
                take(call.get());
            } catch (ExecutionException e) {
                // The voter is down or still starting, and the next round asks it again.
            }
        }
    }

    private void take(NoteDiskResponse answer) throws IOException {
        setBack.put(answer.getNodeId(), answer.getSetBack());
        switch (answer.getVerdict()) {
            case VERDICT_NOTED -> missing.remove(answer.getNodeId());
            case VERDICT_OLDER_COPY -> {
                if (answer.getNotedLife() > laterIncarnation) {
                    laterIncarnation = answer.getNotedLife();
                    directory.recordLaterIncarnation(laterIncarnation);
                }
            }
            case VERDICT_OTHER_DISK ->
                throw new RaftStartException(
                        Kind.DISK_LOST,
                        "node %d was a voter of the metadata quorum with another disk (%s), and must not vote with this empty one"
                                .formatted(directory.format().identity().nodeId(), answer.getMessage()),
                        "restore the old disk, or replace the voter with varve quorum replace "
                                + directory.format().identity().nodeId());
            case VERDICT_NO_VOTE ->
                throw new RaftStartException(
                        Kind.NO_VOTE, answer.getMessage(), "to make it a voter again, use varve quorum add");
            case VERDICT_OTHER_CLUSTER ->
                throw foreign(
                        "this node was formatted for cluster "
                                + Uuids.toText(directory.format().identity().clusterId()),
                        answer);
            case VERDICT_OTHER_VOTERS ->
                throw foreign(
                        "this node was formatted for the voters "
                                + directory.format().voters(),
                        answer);
            default -> {
                // An unknown verdict from a newer release does not count as consent.
            }
        }
    }

    private static RaftStartException foreign(String own, NoteDiskResponse answer) {
        return new RaftStartException(
                Kind.FOREIGN,
                own + ", but " + answer.getMessage(),
                "format all voters with the same --cluster-id and --initial-voters");
    }

    private NoteDiskRequest request() {
        var format = directory.format();
        return NoteDiskRequest.newBuilder()
                .setClusterId(Uuids.toText(format.identity().clusterId()))
                .setNodeId(format.self().nodeId())
                .setDirectoryId(Uuids.toText(format.self().directoryId()))
                .setDiskId(Uuids.toText(format.diskId()))
                .addAllVoters(format.voters().stream().map(VoterId::toString).toList())
                .setLastLife(lastIncarnation)
                .setLife(incarnation)
                .setVotersKnown(directory.voters().index() + 1)
                .build();
    }
}
