// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import io.varve.loop.BoundedPool;
import io.varve.metadata.ApplyReply;
import io.varve.metadata.LeaderInfo;
import io.varve.metadata.MetadataQuorum;
import io.varve.metadata.MetadataRejection;
import io.varve.metadata.QuorumListener;
import io.varve.metadata.QuorumState;
import io.varve.metadata.VoterSet;
import io.varve.metadata.VoterSet.Voter;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.machine.CommandCodec;
import io.varve.metadata.progress.Backlog;
import io.varve.metadata.ratis.RaftStartException.Kind;
import io.varve.proto.v1.ErrorReason;
import io.varve.record.Sizes;
import io.varve.storage.file.DescriptorShortage;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.SnapshotManagementRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.LifeCycle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One voter on Apache Ratis. <i>Thread-safe.</i> */
public final class RatisQuorum implements MetadataQuorum {

    private static final Logger LOG = LoggerFactory.getLogger(RatisQuorum.class);
    private static final long TRANSFER_MILLIS = 3_000;
    private static final long SNAPSHOT_MILLIS = 10_000;
    private static final int MAX_QUEUED = 4_096;

    private final RaftGroupId group;
    private final RaftServer server;
    private final RaftServer.Division division;
    private final MetaStateMachine stateMachine;
    private final Listeners listeners;
    private final RaftDirectory directory;
    private final ClientId client = ClientId.randomId();
    // Ratis blocks the caller until the entry is in its log, but the caller must answer heartbeats. A single thread
    // preserves the order.
    private final Executor submitter = BoundedPool.of("raft-submit", 1, MAX_QUEUED);
    private final Watchdog watchdog;
    private final VoterConnections connections;
    private final RatisShutdown shutdown;
    private final AppendFilter filter;
    private final RequestGate gate;
    private final AbandonedElection election;
    // Volatile: closed by any thread, read by all.
    private volatile boolean closed;

    RatisQuorum(RaftServer.Division division, Parts parts, RaftSettings.Tuning tuning) {
        this.division = division;
        this.server = division.getRaftServer();
        this.group = division.getMemberId().getGroupId();
        this.stateMachine = parts.stateMachine();
        this.listeners = parts.listeners();
        this.directory = parts.directory();
        this.shutdown = parts.shutdown();
        this.filter = parts.filter();
        this.gate = parts.gate();
        this.election = parts.election();
        this.watchdog = new Watchdog(new Division(), tuning.snapshotInterval());
        this.connections = new VoterConnections(division);
    }

    record Parts(
            MetaStateMachine stateMachine,
            Listeners listeners,
            RaftDirectory directory,
            RatisShutdown shutdown,
            AppendFilter filter,
            RequestGate gate,
            AbandonedElection election) {}

    /**
     * Starts this voter. Returns when it runs, before there is a leader. The directory must have been formatted with
     * the same identity.
     *
     * @throws RaftStartException if it must not start, or cannot; then nothing of it runs
     */
    public static RatisQuorum start(RaftSettings settings) {
        return RatisStart.start(settings);
    }

    /** Starts this voter in a directory that is already open. The directory is closed with the voter. */
    public static RatisQuorum start(RaftSettings settings, RaftDirectory directory) {
        return RatisStart.start(settings, directory);
    }

    @Override
    public CompletableFuture<ApplyReply> submit(MetadataCommand command) {
        byte[] bytes = CommandCodec.encode(command);
        if (bytes.length > MetadataCommand.MAX_BYTES) {
            return CompletableFuture.failedFuture(MetadataRejection.notApplied(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "a metadata command of " + Sizes.of(bytes.length, MetadataCommand.MAX_BYTES)
                            + " is above the limit of " + Sizes.of(MetadataCommand.MAX_BYTES, bytes.length)
                            + ": split the request into smaller ones"));
        }
        return submit(bytes);
    }

    /** Submits raw bytes. Tests use this to append invalid commands. */
    CompletableFuture<ApplyReply> submit(byte[] bytes) {
        try {
            return CompletableFuture.supplyAsync(() -> append(bytes), submitter).thenCompose(reply -> reply);
        } catch (RejectedExecutionException e) {
            return CompletableFuture.failedFuture(Rejections.tooMany());
        }
    }

    private CompletableFuture<ApplyReply> append(byte[] bytes) {
        try {
            if (closed || !division.getInfo().isLeader()) {
                return CompletableFuture.failedFuture(Rejections.notLeader(leader().nodeId()));
            }
            return server.submitClientRequestAsync(request(bytes)).handle(RatisQuorum::reply);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(Rejections.of(e));
        }
    }

    private RaftClientRequest request(byte[] bytes) {
        return RaftClientRequest.newBuilder()
                .setClientId(client)
                .setServerId(server.getId())
                .setGroupId(group)
                .setCallId(CallId.getAndIncrement())
                .setMessage(Message.valueOf(UnsafeByteOperations.unsafeWrap(bytes)))
                .setType(RaftClientRequest.writeRequestType())
                .build();
    }

    private static ApplyReply reply(RaftClientReply reply, Throwable failure) {
        if (failure != null) {
            throw new CompletionException(Rejections.of(failure));
        }
        if (reply.getException() != null) {
            throw new CompletionException(Rejections.of(reply.getException()));
        }
        // The submitter is in this process, so the reply needs no decoding.
        if (reply.getMessage() instanceof ReplyMessage message) {
            return message.reply();
        }
        throw new CompletionException(MetadataRejection.indeterminate(
                ErrorReason.ERROR_REASON_UNKNOWN_SERVER_ERROR, "a reply has an unknown type: " + reply));
    }

    @Override
    public MetadataImage image() {
        return listeners.image();
    }

    @Override
    public void addListener(QuorumListener listener) {
        listeners.add(listener);
    }

    @Override
    public LeaderInfo leader() {
        var info = division.getInfo();
        var leader = info.getLeaderId();
        return new LeaderInfo(
                leader == null ? 0 : nodeId(leader), info.getCurrentTerm(), info.isLeader() && info.isLeaderReady());
    }

    @Override
    public Backlog flushes() {
        return DivisionState.flushes(division);
    }

    @Override
    public Optional<Thread> applyingThread() {
        return stateMachine.applyingThread();
    }

    @Override
    public void shun(int nodeId) {
        gate.shun(nodeId);
    }

    /** A voter that is shutting down shuns no other, so the mark counts too. */
    private boolean isStalled(String voter) {
        return gate.shuns(voter)
                || image().broker(VoterPeers.nodeId(voter))
                        .filter(BrokerImage::isStalled)
                        .isPresent();
    }

    @Override
    public QuorumState state() {
        return DivisionState.of(division, leader(), stateMachine.snapshotImageIndex());
    }

    RaftServer.Division division() {
        return division;
    }

    static int nodeId(RaftPeerId peer) {
        return VoterPeers.nodeId(peer.toString());
    }

    @Override
    public VoterSet voters() {
        return directory.voters();
    }

    /** Returns the name that this voter has, or will have, in {@link #voters()}. */
    public String name() {
        return directory.voterName();
    }

    /** Stores the voters from just before this one is added, so that an older set is not mistaken for its removal. */
    public void noteVoters(VoterSet voters) throws IOException {
        directory.noteVoters(voters);
    }

    @Override
    public CompletableFuture<Void> changeVoters(VoterSet from, List<Voter> to) {
        var arguments = SetConfigurationRequest.Arguments.newBuilder()
                .setServersInCurrentConf(VoterPeers.peers(from.voters()))
                .setServersInNewConf(VoterPeers.peers(to))
                .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
                .build();
        return invoke(() -> server.setConfigurationAsync(
                new SetConfigurationRequest(client, server.getId(), group, CallId.getAndIncrement(), arguments)));
    }

    @Override
    public CompletableFuture<Void> handOver(String voter) {
        if (isStalled(voter)) {
            return CompletableFuture.failedFuture(Rejections.stalled(VoterPeers.nodeId(voter)));
        }
        return invoke(() -> server.transferLeadershipAsync(new TransferLeadershipRequest(
                client, server.getId(), group, CallId.getAndIncrement(), RaftPeerId.valueOf(voter), TRANSFER_MILLIS)));
    }

    private interface AdminCall {
        CompletableFuture<RaftClientReply> send() throws IOException;
    }

    private static CompletableFuture<Void> invoke(AdminCall call) {
        try {
            return call.send().handle((reply, failure) -> {
                var why = failure == null ? reply.getException() : failure;
                if (why != null) {
                    throw new CompletionException(Rejections.of(why));
                }
                return null;
            });
        } catch (IOException e) {
            return CompletableFuture.failedFuture(Rejections.of(e));
        }
    }

    /** Stops this voter because other voters report that it was restored from an older copy. They report it again at its next start. */
    public void endAsOlderCopy() {
        listeners.fatal(new RaftStartException(
                Kind.SET_BACK,
                "other voters report that this voter was restored from an older copy of its disk",
                "the voter rebuilds its metadata log from the other voters"));
    }

    /** Stops this voter because other voters report that it was removed from the quorum. */
    public void endWithoutVote() {
        listeners.fatal(MetaStateMachine.noVote());
    }

    /** Writes a snapshot of what is applied now, so that the next start replays less. */
    public CompletableFuture<Void> snapshot() {
        var request = SnapshotManagementRequest.newCreate(
                client, server.getId(), group, CallId.getAndIncrement(), SNAPSHOT_MILLIS);
        return server.snapshotManagementAsync(request).thenAccept(r -> {
            if (r.getException() != null) {
                throw new CompletionException(r.getException());
            }
        });
    }

    @Override
    public void close() {
        if (closed) {
            return;
        }
        try {
            transferLeadership();
        } finally {
            end(true);
        }
    }

    /** Returns whether no thread of this closed voter still uses its directory. */
    public boolean hasEnded() {
        return server.getLifeCycleState() == LifeCycle.State.CLOSED;
    }

    /** Stops without a leadership transfer or a snapshot, so that tests can simulate a crash. */
    void kill() {
        end(false);
    }

    private void end(boolean withSnapshot) {
        closed = true;
        watchdog.close();
        connections.close();
        stateMachine.expectClose();
        try {
            if (withSnapshot && !listeners.hasFailed() && isSnapshotDue()) {
                await(snapshot(), SNAPSHOT_MILLIS);
            }
            shutdown.run();
            directory.close();
        } catch (IOException e) {
            LOG.warn("closing the metadata quorum failed", e);
        }
        listeners.close();
    }

    private boolean isSnapshotDue() {
        return stateMachine.snapshotImageIndex() < image().index();
    }

    /** A plain close of the leader would cost the others an election timeout. */
    private void transferLeadership() {
        try {
            if (!division.getInfo().isLeader() || listeners.hasFailed()) { // Ratis closes a log that has failed.
                return;
            }
            long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(TRANSFER_MILLIS);
            for (RaftPeerId peer : DivisionState.successors(division)) {
                long millis = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
                if (millis <= 0) {
                    return;
                }
                var request = new TransferLeadershipRequest(
                        client, server.getId(), group, CallId.getAndIncrement(), peer, millis);
                if (!isStalled(peer.toString()) && await(server.transferLeadershipAsync(request), millis)) {
                    return;
                }
            }
        } catch (IOException e) {
            LOG.warn("could not transfer the leadership of the metadata quorum", e);
        }
    }

    private static boolean await(CompletableFuture<?> future, long millis) {
        try {
            return !(future.get(millis, TimeUnit.MILLISECONDS) instanceof RaftClientReply reply) || reply.isSuccess();
        } catch (ExecutionException | TimeoutException e) {
            if (!(e.getCause() instanceof RejectedExecutionException)) { // a voter that lost its vote is closed already
                LOG.warn("an error occurred while closing the metadata quorum: {}", e.toString());
            }
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** This voter as its watchdog sees it. */
    private final class Division implements Watchdog.Target {

        @Override
        public boolean alive() {
            return closed || division.getInfo().isAlive();
        }

        @Override
        public boolean closing() {
            return division.getInfo().getLifeCycleState() == LifeCycle.State.CLOSING;
        }

        @Override
        public void died() {
            boolean votes = !voters().isKnown() || voters().contains(name()) || !directory.isEstablished();
            listeners.fatal(votes ? stateMachine.unexplainedStop() : MetaStateMachine.noVote());
        }

        @Override
        public void noteApplied() {
            stateMachine.noteApplied();
        }

        @Override
        public void checkElection() {
            if (election.check(!closed && division.getInfo().isCandidate())) {
                listeners.fatal(AbandonedElection.failure());
            }
        }

        @Override
        public boolean behind() {
            Backlog flushes = flushes(); // A disk that hangs says nothing about the log.
            return filter.leaderCommit() > position()
                    && flushes.finished() >= flushes.started()
                    && !DescriptorShortage.isPresent();
        }

        @Override
        public long position() {
            return closed ? Long.MAX_VALUE : division.getRaftLog().getLastCommittedIndex();
        }

        @Override
        public void stuck() {
            var why = new RaftStartException(
                    Kind.SET_BACK,
                    "the leader has committed entry %d of the metadata log, but this voter is stuck at entry %d"
                            .formatted(filter.leaderCommit(), position()),
                    "the voter rebuilds its metadata log from the other voters");
            try {
                directory.wantRebuild();
                listeners.fatal(why);
            } catch (IOException e) {
                listeners.fatal(e);
            }
        }

        @Override
        public boolean snapshotDue() {
            return isSnapshotDue();
        }

        @Override
        public void takeSnapshot() {
            var unused = snapshot().exceptionally(e -> {
                LOG.warn("could not write a metadata snapshot: {}", e.toString());
                return null;
            });
        }
    }
}
