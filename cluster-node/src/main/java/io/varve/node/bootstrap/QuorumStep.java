// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.metadata.MetadataQuorum;
import io.varve.metadata.QuorumListener;
import io.varve.metadata.VoterSet;
import io.varve.metadata.machine.Generations;
import io.varve.metadata.ratis.RaftDirectory;
import io.varve.metadata.ratis.RaftFormat;
import io.varve.metadata.ratis.RaftIdentity;
import io.varve.metadata.ratis.RaftStartException;
import io.varve.metadata.ratis.RaftStartException.Kind;
import io.varve.metadata.ratis.RaftVote;
import io.varve.metadata.ratis.RatisQuorum;
import io.varve.metadata.ratis.VoterFile;
import io.varve.metadata.ratis.VoterId;
import io.varve.node.bootstrap.StartFailure.Reason;
import io.varve.node.config.NodeConfig;
import io.varve.node.config.QuorumConfig;
import io.varve.node.config.VoterAddress;
import io.varve.node.feature.NodeStep;
import io.varve.node.health.NodeHealth;
import io.varve.node.quorum.KnownVoters;
import io.varve.node.quorum.VoteGrpcService;
import io.varve.node.quorum.VoterChanges;
import io.varve.node.quorum.VoterPoll;
import io.varve.proto.Uuids;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's vote in the metadata quorum, if it has one. It may get one while it runs, and lose it: the parts that depend on it
 * listen.
 */
final class QuorumStep implements NodeStep {

    static final String COMPONENT = "metadata quorum";

    private static final Logger LOG = LoggerFactory.getLogger(QuorumStep.class);
    private static final String VOTE = "vote";
    private static final Duration POLL = Duration.ofSeconds(3);

    private final NodeConfig config;
    private final AddressesStep addresses;
    private final ThreadsStep threads;
    private final DataDirectoryStep data;
    private final PeerListenerStep peers;
    private final NodeHealth health;
    private final BooleanSupplier stopWanted;
    private final Consumer<Throwable> onFatal;
    private final List<Listener> listeners = new ArrayList<>(); // guarded by this
    private @Nullable KnownVoters known;
    private @Nullable VoterChanges changes;
    private @Nullable ExecutorService turns; // whatever changes this node's vote, one after the other
    private @Nullable ExecutorService changing; // where this node, as the leader, changes who votes
    private @Nullable Runnable pollEnd;
    private volatile boolean stopping; // volatile: set by whoever stops, read in turns
    private volatile boolean
            heardWhoVotes; // volatile: whether another node has said who votes since this one has no vote
    private volatile @Nullable LocalVoter own; // volatile: written in turns, read by every thread
    private volatile @Nullable MetadataQuorum quorum; // volatile: written in turns, read by every thread

    /** A part that depends on this node's vote. Called one at a time. */
    interface Listener {

        /** From now on this node votes. Also called at once if it does. */
        void gained(MetadataQuorum quorum);

        /** It does no more. */
        void lost();
    }

    /**
     * @param stopWanted asked while other voters are waited for
     * @param onFatal hears when this node's voter is dead
     */
    QuorumStep(
            NodeConfig config,
            AddressesStep addresses,
            ThreadsStep threads,
            DataDirectoryStep data,
            PeerListenerStep peers,
            NodeHealth health,
            BooleanSupplier stopWanted,
            Consumer<Throwable> onFatal) {
        this.config = config;
        this.addresses = addresses;
        this.threads = threads;
        this.data = data;
        this.peers = peers;
        this.health = health;
        this.stopWanted = stopWanted;
        this.onFatal = onFatal;
    }

    @Override
    public String name() {
        return COMPONENT;
    }

    @Override
    public void start() throws StartFailure, InterruptedException {
        KnownVoters voters = new KnownVoters(addresses.quorum());
        known = voters;
        turns = ThreadPools.fixed("voter", 1);
        changing = ThreadPools.fixed("voter-change", 1);
        voters.listen(() -> peers.channels()
                .votersChanged(voters.voters().stream()
                        .filter(voter -> voter.peer().port() != 0)
                        .collect(Collectors.toMap(VoterAddress::nodeId, VoterAddress::peer, (a, b) -> a))));
        Optional<RaftFormat> format = Identities.raftFormat(config);
        try {
            voters.learn(VoterFile.read(path()));
            String clusterId = Uuids.toText(identity().clusterId());
            VoterChanges leading =
                    new VoterChanges(identity().nodeId(), clusterId, () -> quorum, peers.channels(), changing);
            changes = leading;
            peers.listener().add(new VoteGrpcService(clusterId, voters, () -> quorum, this::grant, turns(), leading));
            VoterPoll poll = new VoterPoll(identity().nodeId(), clusterId, voters, peers.channels());
            pollEnd = threads.timer().every("polling the voter set", POLL, () -> look(poll));
            if (votes(format)) {
                startVoter();
            } else {
                LOG.info(
                        "node {} is not a voter of the metadata quorum; it replicates the metadata from the voters",
                        config.identity().id());
            }
        } catch (RaftStartException e) {
            throw RaftFailures.toStartFailure(path(), e);
        } catch (IOException e) {
            throw unusable(e);
        }
    }

    /** If nobody may have added it yet, the node does not wait for it. */
    private void startVoter() throws StartFailure, InterruptedException, IOException {
        boolean waits = !joins();
        Future<?> begun = turns().submit(() -> {
            begin();
            return null;
        });
        if (!waits) {
            return;
        }
        try {
            begun.get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof StartFailure told) {
                throw told;
            } else if (e.getCause() instanceof RaftStartException told) {
                throw told;
            } else if (e.getCause() instanceof IOException failed) {
                throw failed;
            }
            throw new IllegalStateException("this node's voter did not start", e.getCause());
        }
    }

    /** What the configuration says has to agree with what the Raft directory was formatted as, until the quorum is formed. */
    private boolean votes(Optional<RaftFormat> format) throws StartFailure {
        int self = config.identity().id();
        boolean voter = format.map(RaftFormat::votes).orElse(false);
        boolean forms =
                voter && format.get().joinedAs().isEmpty() && !known().decided().isKnown();
        if (forms && !sameNodes(format.get(), config.quorum())) {
            throw new StartFailure(
                    Reason.INVALID_CONFIG,
                    "node %d was formatted for the voters %s, but quorum.voters names %s"
                            .formatted(
                                    self, format.get().voters(), config.quorum().voters()),
                    "set quorum.voters to the nodes that the quorum was formatted with");
        }
        // A voter without a formatted directory is refused when that is opened.
        return voter || (format.isEmpty() && config.quorum().isVoter(self));
    }

    private static boolean sameNodes(RaftFormat format, QuorumConfig quorum) {
        return format.voters().stream()
                .map(VoterId::nodeId)
                .collect(Collectors.toSet())
                .equals(quorum.voters().stream().map(VoterAddress::nodeId).collect(Collectors.toSet()));
    }

    /** Whether the quorum was there before this node's vote, which counts only when its log says so. */
    private boolean joins() throws StartFailure {
        return Identities.raftFormat(config).flatMap(RaftFormat::joinedAs).isPresent()
                && !RaftDirectory.hasStarted(path());
    }

    /** Starts this node's voter, which waits for others if it has to. Without a vote when it turns out that it has none. */
    private void begin() throws StartFailure, InterruptedException, IOException {
        boolean joins = joins();
        LocalVoter starting = new LocalVoter(config, addresses, threads, data, peers, health, known(), this::mustStop);
        own = starting;
        try {
            RatisQuorum started = starting.start();
            started.addListener(new Watch(started));
            if (!joins || started.voters().contains(started.name())) {
                seat(started);
            }
        } catch (RaftStartException e) {
            starting.stop();
            heardWhoVotes = false;
            own = null;
            if (e.kind() != Kind.NO_VOTE && !isEmptyDisk(e)) {
                throw e;
            }
            LOG.warn("{}; the node continues as a non-voter ({})", e.getMessage(), e.hint());
            RaftVote.giveUp(path(), identity());
        }
    }

    /**
     * A voter that never started has promised nothing. Its vote went with the disk that was here before; what that one promised
     * still counts until the others are told to go on without it.
     */
    private boolean isEmptyDisk(RaftStartException e) {
        return e.kind() == Kind.DISK_LOST && !RaftDirectory.hasStarted(path());
    }

    private synchronized void seat(MetadataQuorum voter) {
        if (quorum == voter) {
            return;
        }
        quorum = voter;
        health.clear(VOTE);
        listeners.forEach(listener -> listener.gained(voter));
    }

    private synchronized void unseat() {
        if (quorum != null) {
            quorum = null;
            listeners.forEach(Listener::lost);
        }
    }

    /** The listener hears at once if this node votes. */
    synchronized void listen(Listener listener) {
        listeners.add(listener);
        if (quorum != null) {
            listener.gained(quorum);
        }
    }

    /** The quorum's leader wants this node to vote: in turns. Returns as whom it does, or will when it is added. */
    private VoterSet.Voter grant(VoterSet voters) throws StartFailure, InterruptedException, IOException {
        known().learn(voters);
        Optional<RatisQuorum> present = Optional.ofNullable(own).flatMap(LocalVoter::quorum);
        if (present.isPresent()) {
            present.get().noteVoters(voters);
        } else {
            VoteAddresses.requireReachable(config, addresses);
            Optional<RaftFormat> former = Identities.raftFormat(config).filter(RaftFormat::votes);
            if (former.filter(format -> voters.contains(format.self().peerName()))
                    .isEmpty()) {
                if (former.isPresent()) {
                    RaftVote.giveUp(path(), identity()); // it never ran, and nobody knows it
                }
                RaftVote.give(path(), identity(), voters);
            }
            begin();
        }
        String name = Optional.ofNullable(own)
                .flatMap(LocalVoter::quorum)
                .map(RatisQuorum::name)
                .orElseThrow(() -> new StartFailure(
                        Reason.QUORUM_UNAVAILABLE,
                        "node %d could not become a voter".formatted(identity().nodeId()),
                        "try again"));
        return VoteAddresses.voter(name, config, addresses);
    }

    /** Ended by Ratis, or by what other voters say: they are asked once more before anything is given up. */
    private void leave(RatisQuorum voter) {
        LocalVoter leaving = own;
        if (mustStop() || leaving == null || !leaving.quorum().equals(Optional.of(voter))) {
            return;
        }
        unseat();
        leaving.stop();
        own = null;
        try {
            begin();
        } catch (StartFailure | IOException | RuntimeException e) {
            if (!mustStop()) {
                onFatal.accept(e);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private final class Watch implements QuorumListener {

        private final RatisQuorum voter;

        Watch(RatisQuorum voter) {
            this.voter = voter;
        }

        @Override
        public void onVoters(VoterSet voters) {
            inTurn(() -> {
                known().learn(voters);
                LocalVoter present = own;
                if (voters.contains(voter.name())
                        && present != null
                        && present.quorum().equals(Optional.of(voter))) {
                    seat(voter);
                }
            });
        }

        @Override
        public void onFatal(Throwable cause) {
            if (cause instanceof RaftStartException told && told.kind() == Kind.NO_VOTE) {
                inTurn(() -> leave(voter));
            } else {
                onFatal.accept(cause);
            }
        }
    }

    /** Now and then: what voters learn from their log, others are told. */
    private void look(VoterPoll poll) {
        if (quorum != null) {
            poll.ask(this::leaveIfRecovered);
            return;
        }
        poll.ask(voters -> {
            if (known().learn(voters)) {
                inTurn(() -> keep(voters));
            }
            heardWhoVotes = true;
        });
        int self = config.identity().id();
        if (heardWhoVotes && own == null && known().decided().on(self).isPresent()) {
            health.warn(
                    VOTE,
                    "DISK_LOST",
                    "the node has lost the disk that it had as a voter of the metadata quorum; if that disk is"
                            + " gone permanently, run varve quorum replace "
                            + self + "; if a majority of the voters lost their disks, see docs/operations/recovery.md");
        } else {
            health.clear(VOTE);
        }
    }

    /** P50: voters that missed a forced recovery can form their old quorum again, until they reach a node of the new one. */
    private void leaveIfRecovered(VoterSet told) {
        inTurn(() -> {
            VoterSet newest = told.index() > known().decided().index() ? told : known().decided();
            Optional.ofNullable(own)
                    .flatMap(LocalVoter::quorum)
                    .filter(voter -> Generations.of(newest.index())
                            > Generations.of(voter.voters().index()))
                    .ifPresent(voter -> {
                        known().learn(newest);
                        leave(voter);
                        keep(newest);
                    });
        });
    }

    private void keep(VoterSet voters) {
        try {
            if (own == null && known().decided().equals(voters)) {
                VoterFile.write(path(), voters);
            }
        } catch (IOException e) {
            LOG.warn("could not write the voter set to disk: {}", e.toString());
        }
    }

    /** Runs it after what is under way; not at all if the node stops. */
    void inTurn(Runnable change) {
        try {
            turns().execute(change);
        } catch (RejectedExecutionException e) {
            LOG.debug("ignoring a voter change because the node is shutting down");
        }
    }

    private boolean mustStop() {
        return stopping || stopWanted.getAsBoolean();
    }

    private StartFailure unusable(IOException e) {
        return new StartFailure(
                Reason.DIRECTORY_UNUSABLE,
                "cannot use the raft directory %s: %s".formatted(path(), e.getMessage()),
                "make sure that it is a directory and that this user can write to it",
                e);
    }

    private Path path() {
        return config.storage().raftDirectory();
    }

    private RaftIdentity identity() {
        return Identities.raftIdentity(data.directory().identity());
    }

    private ExecutorService turns() {
        return Objects.requireNonNull(turns);
    }

    /** Who votes, as far as this node knows. */
    KnownVoters known() {
        return Objects.requireNonNull(known);
    }

    /** What this node does when it leads the quorum and others are to vote. */
    VoterChanges changes() {
        return Objects.requireNonNull(changes);
    }

    /** This node's voter; empty while it has none. */
    Optional<MetadataQuorum> voter() {
        return Optional.ofNullable(quorum);
    }

    @Override
    public void stop() throws InterruptedException {
        stopping = true;
        if (pollEnd != null) {
            pollEnd.run();
        }
        if (changing != null) {
            changing.shutdownNow(); // it waits for others
        }
        if (turns != null) {
            ThreadPools.stop("voter", turns);
        }
        LocalVoter last = own;
        if (last != null) {
            last.stop();
        }
    }
}
