// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.metadata.ratis.RaftDirectory;
import io.varve.metadata.ratis.RaftFormat;
import io.varve.metadata.ratis.RaftSettings;
import io.varve.metadata.ratis.RaftStartException;
import io.varve.metadata.ratis.RaftStartException.Kind;
import io.varve.metadata.ratis.RatisQuorum;
import io.varve.metadata.ratis.VoterId;
import io.varve.node.bootstrap.StartFailure.Reason;
import io.varve.node.config.HostPort;
import io.varve.node.config.NodeConfig;
import io.varve.node.config.VoterAddress;
import io.varve.node.control.VoterStartResponder;
import io.varve.node.health.NodeHealth;
import io.varve.node.logging.NodeLogging;
import io.varve.node.quorum.KnownVoters;
import io.varve.node.quorum.LeaderWatch;
import io.varve.node.quorum.VoterRecovery;
import io.varve.node.quorum.VoterRecovery.Decided;
import io.varve.node.quorum.VoterStart;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The life cycle of this node's voter. It opens the Raft directory, asks the other voters whether it may start, recovers lost metadata, and sends
 * them liveness notes periodically. <i>Confined to the thread that starts and stops it.</i>
 */
final class LocalVoter {

    private static final Logger LOG = LoggerFactory.getLogger(LocalVoter.class);
    private static final String COMPONENT = QuorumStep.COMPONENT;
    private static final Duration LEADER_CHECK = Duration.ofSeconds(1);
    private static final Duration RENEWAL = Duration.ofMinutes(1);
    private static final long LOG_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final NodeConfig config;
    private final AddressesStep addresses;
    private final ThreadsStep threads;
    private final DataDirectoryStep data;
    private final PeerListenerStep peers;
    private final NodeHealth health;
    private final KnownVoters known;
    private final BooleanSupplier stopWanted;
    private boolean isServing;
    private long lastLogNanos = System.nanoTime();
    private @Nullable VoterStartResponder notes;
    private @Nullable RatisQuorum quorum;
    private @Nullable Runnable cancelLeaderWatch;
    private @Nullable Runnable cancelRenewal;

    /** @param stopWanted polled while this voter waits for the others */
    LocalVoter(
            NodeConfig config,
            AddressesStep addresses,
            ThreadsStep threads,
            DataDirectoryStep data,
            PeerListenerStep peers,
            NodeHealth health,
            KnownVoters known,
            BooleanSupplier stopWanted) {
        this.config = config;
        this.addresses = addresses;
        this.threads = threads;
        this.data = data;
        this.peers = peers;
        this.health = health;
        this.known = known;
        this.stopWanted = stopWanted;
    }

    /**
     * Starts the voter. It blocks for as long as too few other voters are reachable.
     *
     * @param isServing whether the node runs without this voter, so that the wait must not make it unready
     * @throws RaftStartException if it must not vote: NO_VOTE if it was removed from the quorum, DISK_LOST if it has lost its disk
     */
    RatisQuorum start(boolean isServing) throws StartFailure, InterruptedException, IOException {
        this.isServing = isServing;
        RaftSettings.Tuning tuning =
                RaftSettings.Tuning.DEFAULT.scaled(config.cluster().membership().timeoutFactor());
        RaftDirectory directory = RaftDirectory.open(
                config.storage().raftDirectory(),
                Identities.raftIdentity(data.directory().identity()),
                tuning.freeSpaceMinBytes());
        VoterStart handshake;
        try {
            requireVote(directory);
            handshake = awaitConfirmation(directory);
        } catch (StartFailure | InterruptedException | IOException | RuntimeException e) {
            directory.close();
            throw e;
        }
        RatisQuorum started = RatisQuorum.start(settings(directory.format(), tuning), directory);
        quorum = started;
        cancelRenewal = scheduleLivenessNotes(handshake, started);
        LeaderWatch watch =
                new LeaderWatch(() -> started.leader().nodeId(), known::voters, health, COMPONENT, System::nanoTime);
        cancelLeaderWatch = threads.timer().every("monitoring the quorum leader", LEADER_CHECK, watch::run);
        return started;
    }

    /** Fails if the newest voter set, from the directory or from other nodes, lacks this voter, unless it is still joining. */
    private void requireVote(RaftDirectory directory) {
        var newest = known.decided().index() > directory.voters().index() ? known.decided() : directory.voters();
        boolean joins = directory.format().joinedAs().isPresent() && !directory.isEstablished();
        if (newest.isKnown() && !newest.contains(directory.voterName()) && !joins) {
            throw new RaftStartException(
                    Kind.NO_VOTE,
                    "this node is no longer a voter of the metadata quorum",
                    "to make it a voter again, use varve quorum add");
        }
    }

    private VoterStart awaitConfirmation(RaftDirectory directory)
            throws StartFailure, InterruptedException, IOException {
        VoterStartResponder responder = new VoterStartResponder(directory, threads.voterNotes());
        notes = responder;
        peers.listener().add(responder);
        VoterStart handshake = new VoterStart(directory, () -> voters(directory), peers.channels());
        VoterStart.Outcome outcome = directory.isRebuilding()
                ? VoterStart.Outcome.SET_BACK
                : handshake.await(stopWanted, missing -> waitingFor(missing, directory));
        while (outcome == VoterStart.Outcome.SET_BACK) {
            responder.setBack(true);
            responder.setBack(!recover(directory, handshake));
            outcome = handshake.await(stopWanted, missing -> waitingFor(missing, directory));
        }
        if (outcome == VoterStart.Outcome.STOPPED) {
            throw stoppedWaiting();
        }
        health.clear(COMPONENT);
        return handshake;
    }

    /** Returns the voters in this voter's log, or the initial voters while the log names none. */
    private List<VoterAddress> voters(RaftDirectory directory) {
        return known.addresses(directory.voters());
    }

    private List<VoterAddress> others(RaftDirectory directory) {
        return voters(directory).stream()
                .filter(voter -> voter.nodeId() != config.identity().id())
                .toList();
    }

    /**
     * Recovers a directory that was restored from an older copy. The partition logs beside it may lack acknowledged records too. Returns true if
     * the metadata was rebuilt from the other voters, and false if they cannot form a majority without this voter's log.
     */
    private boolean recover(RaftDirectory directory, VoterStart handshake)
            throws StartFailure, InterruptedException, IOException {
        List<VoterAddress> others = others(directory);
        String message = ("this voter has lost committed metadata, probably because its raft directory %s was restored"
                        + " from an older copy; it rejoins automatically once the other voters (%s) have elected a"
                        + " leader without it")
                .formatted(config.storage().raftDirectory(), names(others));
        LOG.warn("{}", message);
        health.report(COMPONENT, "VOTER_SET_BACK", message);
        var recovery = new VoterRecovery(config.identity().id(), others, peers.channels(), handshake);
        data.epochs().store(0);
        Optional<Decided> decided = recovery.await(stopWanted);
        long incarnation = Math.max(directory.incarnation(), directory.laterIncarnation());
        if (decided.isPresent()) {
            directory.rebuild(decided.get().image(), decided.get().voters(), incarnation);
            requireVote(directory);
            LOG.info(
                    "this voter rebuilt its metadata log from the other voters at entry {}",
                    decided.get().image().index());
            return true;
        }
        if (stopWanted.getAsBoolean()) {
            throw stoppedWaiting();
        }
        LOG.warn("so many voters were restored from older copies that the others cannot form a majority; this"
                + " voter rejoins with the log that it has, and metadata changes since the oldest copy may be"
                + " lost");
        directory.keep(incarnation);
        return false;
    }

    private static StartFailure stoppedWaiting() {
        return new StartFailure(
                Reason.QUORUM_UNAVAILABLE, "the node was stopped while it waited for the other voters", "");
    }

    private Runnable scheduleLivenessNotes(VoterStart handshake, RatisQuorum voter) {
        VoterStartResponder responder = notes;
        Semaphore inFlight = new Semaphore(1); // A disk that hangs blocks only one of the pool's threads.
        return threads.timer().every("sending this voter's liveness note", RENEWAL, () -> {
            if (inFlight.tryAcquire()) {
                threads.voterNotes().execute(() -> {
                    try {
                        if (responder != null) {
                            responder.setBack(false); // Other restored voters have seen the flag by now.
                        }
                        renew(handshake, voter);
                    } finally {
                        inFlight.release();
                    }
                });
            }
        });
    }

    private static void renew(VoterStart handshake, RatisQuorum voter) {
        try {
            if (handshake.renew()) {
                voter.endAsOlderCopy();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RaftStartException e) {
            if (e.kind() == Kind.NO_VOTE) {
                voter.endWithoutVote();
            } else {
                LOG.warn("the other voters rejected this voter's liveness note: {}", e.getMessage());
            }
        } catch (IOException | RuntimeException e) {
            LOG.warn("could not send this voter's liveness note to the other voters: {}", e.toString());
        }
    }

    private static String names(List<VoterAddress> voters) {
        return voters.stream().map(VoterAddress::toString).sorted().collect(Collectors.joining(", "));
    }

    private void waitingFor(List<VoterAddress> missing, RaftDirectory directory) {
        requireVote(directory); // The voters that could report its removal may all be gone.
        String message = "too few other voters have confirmed that this voter may start; waiting for " + names(missing);
        if (!isServing) {
            health.report(COMPONENT, "WAITING_FOR_VOTERS", message);
        }
        long now = System.nanoTime();
        if (now - lastLogNanos > LOG_INTERVAL_NANOS) {
            lastLogNanos = now;
            LOG.info("{}", message);
        }
    }

    /** Builds the Raft settings. Only the first start uses their list of initial voters. */
    private RaftSettings settings(RaftFormat format, RaftSettings.Tuning tuning) {
        HostPort bind = addresses.raft();
        List<RaftSettings.Voter> voters = new ArrayList<>();
        for (VoterId voter : format.voters()) {
            addresses
                    .quorum()
                    .voter(voter.nodeId())
                    .map(VoterAddress::raft)
                    .ifPresent(raft -> voters.add(
                            new RaftSettings.Voter(voter.nodeId(), voter.directoryId(), raft.host(), raft.port())));
        }
        return new RaftSettings(
                format.identity(),
                config.storage().raftDirectory(),
                bind.host(),
                bind.port(),
                voters,
                tuning,
                Optional.of(peers.raftTls()));
    }

    Optional<RatisQuorum> quorum() {
        return Optional.ofNullable(quorum);
    }

    void stop() {
        if (cancelRenewal != null) {
            cancelRenewal.run();
        }
        if (notes != null) {
            notes.close();
        }
        if (cancelLeaderWatch != null) {
            cancelLeaderWatch.run();
        }
        if (quorum != null) {
            NodeLogging.quietRaftRequests();
            quorum.close();
        }
        health.clear(COMPONENT);
    }
}
