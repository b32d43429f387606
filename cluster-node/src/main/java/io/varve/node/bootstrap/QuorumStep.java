// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.metadata.MetadataQuorum;
import io.varve.metadata.QuorumListener;
import io.varve.metadata.VoterSet;
import io.varve.metadata.machine.Generations;
import io.varve.metadata.ratis.RaftDirectory;
import io.varve.metadata.ratis.RaftFormat;
import io.varve.metadata.ratis.RaftIdentity;
import io.varve.metadata.ratis.RaftSpace;
import io.varve.metadata.ratis.RaftStartException;
import io.varve.metadata.ratis.RaftStartException.Kind;
import io.varve.metadata.ratis.RaftVote;
import io.varve.metadata.ratis.RatisQuorum;
import io.varve.node.bootstrap.StartFailure.Reason;
import io.varve.node.config.NodeConfig;
import io.varve.node.config.VoterAddress;
import io.varve.node.feature.NodeStep;
import io.varve.node.health.NodeHealth;
import io.varve.node.quorum.KnownVoters;
import io.varve.node.quorum.VoteGrpcService;
import io.varve.node.quorum.VoterChanges;
import io.varve.node.quorum.VoterPoll;
import io.varve.proto.HealthReason;
import io.varve.proto.Uuids;
import io.varve.storage.file.DescriptorShortage;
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

/** Runs this node's voter in the metadata quorum, if it has one. A running node can gain or lose its vote, which listeners are notified of. */
final class QuorumStep implements NodeStep {

    static final String COMPONENT = "metadata quorum";

    private static final Logger LOG = LoggerFactory.getLogger(QuorumStep.class);
    private static final String VOTE = "vote";
    private static final Duration POLL = Duration.ofSeconds(3);
    private static final Duration END_POLL = Duration.ofMillis(50);
    private static final Duration DISK_POLL = Duration.ofSeconds(1);

    private final NodeConfig config;
    private final AddressesStep addresses;
    private final ThreadsStep threads;
    private final DataDirectoryStep data;
    private final PeerListenerStep peers;
    private final NodeHealth health;
    private final BooleanSupplier stopWanted;
    private final Consumer<Throwable> onFatal;
    private final ExecutorService voterThread = ThreadPools.fixed("voter", 1); // serializes changes of its vote
    private final ExecutorService changeThread = ThreadPools.fixed("voter-change", 1); // changes the voter set
    private final List<Listener> listeners = new ArrayList<>(); // guarded by this
    private @Nullable KnownVoters known;
    private @Nullable VoterDamage damage;
    private @Nullable VoterDisk disk;
    private @Nullable VoterChanges changes;
    private @Nullable Runnable cancelPoll;
    private volatile boolean stopping; // volatile: set by the stopping thread, read by the voter thread
    private volatile boolean hasPolledVoters; // volatile: whether a poll was answered since the vote was lost
    private volatile @Nullable LocalVoter own; // volatile: written by the voter thread, read by any
    private volatile @Nullable MetadataQuorum quorum; // volatile: written by the voter thread, read by any

    /** A component that depends on this node's vote. Its methods are never called concurrently. */
    interface Listener {

        /** Reports that this node has become a voter, or already is one when the listener is added. */
        void gained(MetadataQuorum quorum);

        /** Reports that this node is no longer a voter. */
        void lost();
    }

    /**
     * @param stopWanted polled while this node waits for other voters
     * @param onFatal called if this node's voter fails permanently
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
        voters.listen(() -> peers.channels()
                .votersChanged(voters.voters().stream()
                        .filter(voter -> voter.peer().port() != 0)
                        .collect(Collectors.toMap(VoterAddress::nodeId, VoterAddress::peer, (a, b) -> a))));
        damage = new VoterDamage(path(), identity(), voters);
        disk = new VoterDisk(path(), identity());
        try {
            damage().readCommonFiles();
            String clusterId = Uuids.toText(identity().clusterId());
            VoterChanges leading =
                    new VoterChanges(identity().nodeId(), clusterId, () -> quorum, peers.channels(), changeThread);
            changes = leading;
            peers.listener()
                    .add(new VoteGrpcService(clusterId, voters, () -> quorum, this::grant, voterThread, leading));
            VoterPoll poll = new VoterPoll(identity().nodeId(), clusterId, voters, peers.channels());
            cancelPoll = threads.timer().every("polling the voter set", POLL, () -> pollVoters(poll));
            if (damage().problem() == null && votes(Identities.raftFormat(config))) {
                startVoter();
            } else {
                LOG.info(
                        "node {} is not a voter of the metadata quorum; it replicates the metadata from the voters",
                        config.identity().id());
            }
        } catch (RaftStartException e) {
            throw RaftFailures.toStartFailure(path(), e);
        } catch (IOException e) {
            throw RaftFailures.unusable(path(), e);
        }
    }

    /** Starts the voter and waits for it, unless it is joining: the quorum may not have added it yet. */
    private void startVoter() throws StartFailure, InterruptedException, IOException {
        boolean waits = !joins();
        Future<?> begun = voterThread.submit(() -> {
            try {
                begin(false);
            } catch (IOException | RaftStartException e) {
                // A voter that has never run has nothing to serve, so its operator gets the error.
                if (!RaftDirectory.hasStarted(path()) || !RaftSpace.isCauseOf(e) || !disk().tolerates(e)) {
                    throw e;
                }
                runOnVoterThread(() -> restartWhen(() -> true));
            }
            return null;
        });
        if (!waits) {
            return;
        }
        try {
            begun.get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof StartFailure reported) {
                throw reported;
            } else if (e.getCause() instanceof RaftStartException reported) {
                throw reported;
            } else if (e.getCause() instanceof IOException failed) {
                throw failed;
            }
            throw new IllegalStateException("this node's voter did not start", e.getCause());
        }
    }

    /** Returns whether to start a voter. Until the quorum has formed, {@code quorum.voters} must match the Raft directory's initial voters. */
    private boolean votes(Optional<RaftFormat> format) throws StartFailure {
        int self = config.identity().id();
        boolean voter = format.map(RaftFormat::votes).orElse(false);
        boolean forms =
                voter && format.get().joinedAs().isEmpty() && !known().decided().isKnown();
        if (forms && !Identities.hasVoters(format.get(), config.quorum())) {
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

    /** Returns whether this voter is joining an existing quorum. Its vote counts only once its log lists it as a voter. */
    private boolean joins() throws StartFailure {
        return Identities.raftFormat(config).flatMap(RaftFormat::joinedAs).isPresent()
                && !RaftDirectory.hasStarted(path());
    }

    /** Starts this node's voter, which may wait for other voters. If it turns out to have no vote, the node continues as an observer. */
    private void begin(boolean isServing) throws StartFailure, InterruptedException, IOException {
        boolean joins = joins();
        LocalVoter starting = new LocalVoter(config, addresses, threads, data, peers, health, known(), this::mustStop);
        own = starting;
        try {
            RatisQuorum started = starting.start(isServing);
            started.addListener(new Watch(started));
            if (!joins || started.voters().contains(started.name())) {
                activate(started);
            }
        } catch (RaftStartException | IOException e) {
            starting.stop();
            hasPolledVoters = false;
            own = null;
            if (e instanceof RaftStartException refusal
                    && (refusal.kind() == Kind.NO_VOTE || damage().isEmptyDisk(refusal))) {
                LOG.warn("{}; the node continues as a non-voter ({})", e.getMessage(), refusal.hint());
                RaftVote.giveUp(path(), identity());
            } else if (!damage().tolerates(e)) {
                throw e;
            }
        }
    }

    private synchronized void activate(MetadataQuorum voter) {
        if (quorum == voter) {
            return;
        }
        quorum = voter;
        health.clear(VOTE);
        listeners.forEach(listener -> listener.gained(voter));
    }

    private synchronized void deactivate() {
        if (quorum != null) {
            quorum = null;
            listeners.forEach(Listener::lost);
        }
    }

    /** Adds a listener, and calls it at once if this node is a voter. */
    synchronized void listen(Listener listener) {
        listeners.add(listener);
        if (quorum != null) {
            listener.gained(quorum);
        }
    }

    /** Starts a voter at the request of the quorum's leader, and returns the identity to add to the voter set. It runs on the voter thread. */
    private VoterSet.Voter grant(VoterSet voters) throws StartFailure, InterruptedException, IOException {
        known().learn(voters);
        Optional<RatisQuorum> present = running();
        if (present.isPresent()) {
            present.get().noteVoters(voters);
        } else {
            VoteAddresses.requireReachable(config, addresses);
            damage().setAside();
            Optional<RaftFormat> former = Identities.raftFormat(config).filter(RaftFormat::votes);
            if (former.filter(format -> voters.contains(format.self().peerName()))
                    .isEmpty()) {
                if (former.isPresent()) {
                    RaftVote.giveUp(path(), identity()); // That voter is neither running nor in the voter set.
                }
                RaftVote.give(path(), identity(), voters);
            }
            begin(true);
        }
        String name = running()
                .map(RatisQuorum::name)
                .orElseThrow(() -> new StartFailure(
                        Reason.QUORUM_UNAVAILABLE,
                        "node %d could not become a voter".formatted(identity().nodeId()),
                        "try again"));
        return VoteAddresses.voter(name, config, addresses);
    }

    /** Restarts a voter after a transient failure or an apparent removal. The restart checks a removal before the node gives up its vote. */
    private void leave(RatisQuorum voter, Kind why) {
        LocalVoter leaving = own;
        if (mustStop() || leaving == null || !leaving.quorum().equals(Optional.of(voter))) {
            return;
        }
        deactivate();
        leaving.stop();
        own = null;
        // P50: the node may exit before Ratis has closed its connections, so a lost vote is given up without that wait.
        restartWhen(why == Kind.NO_VOTE ? () -> true : voter::hasEnded);
    }

    private void restartWhen(BooleanSupplier isDirectoryFree) {
        try {
            beginWhen(isDirectoryFree);
        } catch (StartFailure | IOException | RuntimeException e) {
            if (!mustStop()) {
                onFatal.accept(e);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Starts the next voter once the directory is free, and keeps trying while file descriptors are short or the disk takes no writes. */
    private void beginWhen(BooleanSupplier isDirectoryFree) throws StartFailure, InterruptedException, IOException {
        do { // A node that is stopping must still give up a lost vote.
            try {
                if (isDirectoryFree.getAsBoolean() && !DescriptorShortage.isPresent() && disk().isWritable()) {
                    begin(true);
                    return;
                }
                Thread.sleep((disk().problem() == null ? END_POLL : DISK_POLL).toMillis());
            } catch (IOException | RuntimeException e) {
                if (DescriptorShortage.isCauseOf(e)) {
                    DescriptorShortage.report(e);
                } else if (!disk().tolerates(e)) {
                    throw e;
                }
                Optional.ofNullable(own).ifPresent(LocalVoter::stop);
                own = null;
                Thread.sleep(POLL.toMillis());
            }
        } while (!mustStop());
    }

    private final class Watch implements QuorumListener {

        private final RatisQuorum voter;

        Watch(RatisQuorum voter) {
            this.voter = voter;
        }

        @Override
        public void onVoters(VoterSet voters) {
            runOnVoterThread(() -> {
                known().learn(voters);
                if (voters.contains(voter.name()) && running().equals(Optional.of(voter))) {
                    activate(voter);
                }
            });
        }

        @Override
        public void onFatal(Throwable cause) {
            if (cause instanceof RaftStartException reported
                    && (reported.kind() == Kind.NO_VOTE || reported.kind() == Kind.TRANSIENT)) {
                runOnVoterThread(() -> leave(voter, reported.kind()));
            } else if (cause instanceof RaftStartException failed && failed.kind() == Kind.UNWRITABLE) {
                runOnVoterThread(() -> {
                    disk().tolerates(failed);
                    reportVote();
                    leave(voter, Kind.UNWRITABLE);
                });
            } else {
                onFatal.accept(cause);
            }
        }
    }

    /** Polls other nodes for the voter set. An observer learns the set this way, and a voter detects a forced recovery. */
    private void pollVoters(VoterPoll poll) {
        if (quorum != null) {
            poll.ask(this::leaveIfRecovered);
            return;
        }
        poll.ask(voters -> {
            if (known().learn(voters) || damage().problem() != null) {
                runOnVoterThread(() -> persist(voters));
            }
            hasPolledVoters = true;
        });
        reportVote();
    }

    private void reportVote() {
        int self = config.identity().id();
        String damaged = damage().problem();
        String unwritable = disk().problem();
        if (damaged != null) {
            health.warn(VOTE, HealthReason.DISK_LOST, damaged);
        } else if (unwritable != null && known().nodes().contains(self)) {
            health.warn(VOTE, HealthReason.VOTER_CANNOT_WRITE, unwritable);
        } else if (hasPolledVoters && own == null && known().decided().on(self).isPresent()) {
            health.warn(VOTE, HealthReason.DISK_LOST, damage().lostDisk());
        } else {
            health.clear(VOTE);
        }
    }

    /** P50: voters that missed a forced recovery can form their old quorum again, until they reach a node of the new one. */
    private void leaveIfRecovered(VoterSet reported) {
        runOnVoterThread(() -> {
            VoterSet newest = reported.index() > known().decided().index() ? reported : known().decided();
            running()
                    .filter(voter -> Generations.of(newest.index())
                            > Generations.of(voter.voters().index()))
                    .ifPresent(voter -> {
                        known().learn(newest);
                        leave(voter, Kind.NO_VOTE);
                        persist(newest);
                    });
        });
    }

    private void persist(VoterSet voters) {
        if (own == null && voters.isKnown() && known().decided().equals(voters)) {
            damage().store(voters);
        }
    }

    /** Queues a task on the voter thread, or drops it if the node is stopping. */
    void runOnVoterThread(Runnable change) {
        try {
            voterThread.execute(change);
        } catch (RejectedExecutionException e) {
            LOG.debug("ignoring a voter change because the node is shutting down");
        }
    }

    private boolean mustStop() {
        return stopping || stopWanted.getAsBoolean();
    }

    private Path path() {
        return config.storage().raftDirectory();
    }

    private RaftIdentity identity() {
        return Identities.raftIdentity(data.directory().identity());
    }

    /** Returns the voter that has started on this node, even if it has no vote yet. */
    private Optional<RatisQuorum> running() {
        return Optional.ofNullable(own).flatMap(LocalVoter::quorum);
    }

    private VoterDamage damage() {
        return Objects.requireNonNull(damage);
    }

    private VoterDisk disk() {
        return Objects.requireNonNull(disk);
    }

    KnownVoters known() {
        return Objects.requireNonNull(known);
    }

    /** Returns the handler that changes the voter set while this node leads the quorum. */
    VoterChanges changes() {
        return Objects.requireNonNull(changes);
    }

    /** Returns this node's voter, or empty on an observer. */
    Optional<MetadataQuorum> voter() {
        return Optional.ofNullable(quorum);
    }

    @Override
    public void stop() throws InterruptedException {
        stopping = true;
        if (cancelPoll != null) {
            cancelPoll.run();
        }
        changeThread.shutdownNow(); // Its task may be waiting for other nodes.
        ThreadPools.stop("voter", voterThread);
        LocalVoter last = own;
        if (last != null) {
            last.stop();
        }
    }
}
