// SPDX-License-Identifier: Apache-2.0
package io.varve.node.quorum;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.varve.broker.error.BrokerException;
import io.varve.metadata.MetadataQuorum;
import io.varve.metadata.MetadataRejection;
import io.varve.metadata.QuorumState;
import io.varve.metadata.VoterPlan;
import io.varve.metadata.VoterPlan.Change;
import io.varve.metadata.VoterPlan.ChangeRequest;
import io.varve.metadata.VoterPlan.Done;
import io.varve.metadata.VoterPlan.HandOver;
import io.varve.metadata.VoterPlan.Refused;
import io.varve.metadata.VoterPlan.Step;
import io.varve.metadata.VoterPlan.View;
import io.varve.metadata.VoterSet;
import io.varve.metadata.VoterSet.Voter;
import io.varve.metadata.command.CommandBody;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.controller.DialResult;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataError;
import io.varve.node.config.HostPort;
import io.varve.node.control.NodeDialler;
import io.varve.node.peer.PeerChannels;
import io.varve.node.peer.PeerChannels.Use;
import io.varve.proto.internal.v1.GrantVoteRequest;
import io.varve.proto.internal.v1.VoteServiceGrpc;
import io.varve.proto.v1.ChangeVotersRequest;
import io.varve.proto.v1.ChangeVotersResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import io.varve.transport.CallFailure;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes the voter set on the quorum's leader, one change at a time, in the steps of {@link VoterPlan}. The client repeats its request until the
 * change is done, so the change continues under a new leader. <i>Thread-safe.</i> Futures fail with an error that gives the reason.
 */
public final class VoterChanges {

    private static final Logger LOG = LoggerFactory.getLogger(VoterChanges.class);

    /** After this time, the client gets a response that says what the change is waiting for. */
    private static final long ANSWER_MILLIS = 1_500;

    /** A new voter first checks with the other voters, and waits a while for those that do not respond. */
    private static final long GRANT_SECONDS = 20;

    private static final long RECONNECT_SECONDS = 3;

    /** A new voter may have to be sent a whole image. */
    private static final long STEP_SECONDS = 120;

    private static final long SILENT_MILLIS = 2_000;
    private static final long PAUSE_MILLIS = 20;

    private final int self;
    private final String clusterId;
    private final Supplier<@Nullable MetadataQuorum> own;
    private final PeerChannels channels;
    private final Executor executor;
    private @Nullable Running running; // guarded by this

    /**
     * @param own this node's voter, if it has one
     * @param executor runs the changes, which block
     */
    public VoterChanges(
            int self,
            String clusterId,
            Supplier<@Nullable MetadataQuorum> own,
            PeerChannels channels,
            Executor executor) {
        this.self = self;
        this.clusterId = clusterId;
        this.own = own;
        this.channels = channels;
        this.executor = executor;
    }

    /** Starts the change, or joins it if it is running. Completes when it is done, or after a short time with its progress. */
    public CompletableFuture<ChangeVotersResponse> ask(ChangeVotersRequest request) {
        ChangeRequest wish = new ChangeRequest(request.getRemove(), request.getAdd(), request.getAgain());
        MetadataQuorum quorum = own.get();
        if (quorum == null || !quorum.leader().self()) {
            return CompletableFuture.failedFuture(failed(
                    ErrorReason.ERROR_REASON_NOT_CONTROLLER,
                    "node " + self + " does not lead the metadata quorum",
                    ""));
        }
        Running now;
        synchronized (this) {
            now = running;
            if (now == null || now.answer.isDone()) {
                now = new Running(wish, quorum);
                running = now;
                try {
                    executor.execute(now);
                } catch (RejectedExecutionException e) {
                    now.answer.completeExceptionally(
                            failed(ErrorReason.ERROR_REASON_NOT_CONTROLLER, "node " + self + " is shutting down", ""));
                }
            } else if (!now.wish.isSame(wish)) {
                return CompletableFuture.failedFuture(failed(
                        ErrorReason.ERROR_REASON_VOTER_CHANGE_IN_PROGRESS,
                        "another change of the metadata quorum's voters is in progress: " + now.wish,
                        "wait until it finishes; varve quorum status shows the current voters"));
            }
        }
        return now.resultOrProgress();
    }

    private static BrokerException failed(ErrorReason reason, String message, String hint) {
        return failed(MetadataError.of(reason, message, hint), Outcome.OUTCOME_NOT_APPLIED);
    }

    private static BrokerException failed(MetadataError why, Outcome outcome) {
        return new BrokerException(BrokerException.errorOf(why, outcome));
    }

    /** One change in progress. <i>Runs on one thread.</i> */
    private final class Running implements Runnable {

        private final ChangeRequest wish;
        private final MetadataQuorum quorum;
        private final CompletableFuture<ChangeVotersResponse> answer = new CompletableFuture<>();
        private volatile String waitsFor; // volatile: written by its thread, read for responses

        Running(ChangeRequest wish, MetadataQuorum quorum) {
            this.wish = wish;
            this.quorum = quorum;
            this.waitsFor = "the leader of the metadata quorum is checking the current voters";
        }

        CompletableFuture<ChangeVotersResponse> resultOrProgress() {
            return answer.copy().orTimeout(ANSWER_MILLIS, TimeUnit.MILLISECONDS).exceptionally(failure -> {
                if (failure instanceof TimeoutException) {
                    return response(false, waitsFor);
                }
                throw failure instanceof CompletionException known ? known : new CompletionException(failure);
            });
        }

        private ChangeVotersResponse response(boolean done, String message) {
            return ChangeVotersResponse.newBuilder()
                    .setDone(done)
                    .setMessage(message)
                    .addAllVoters(
                            quorum.voters().voters().stream().map(Voter::nodeId).toList())
                    .build();
        }

        @Override
        public void run() {
            try {
                ChangeRequest wanted = wish;
                while (!answer.isDone()) {
                    step(wanted);
                    wanted = new ChangeRequest(wish.remove(), wish.add(), true);
                }
            } catch (BrokerException e) {
                answer.completeExceptionally(e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                answer.completeExceptionally(
                        failed(ErrorReason.ERROR_REASON_NOT_CONTROLLER, "node " + self + " is shutting down", ""));
            } catch (RuntimeException e) {
                LOG.error("could not change the voters of the metadata quorum", e);
                answer.completeExceptionally(e);
            }
        }

        private void step(ChangeRequest wanted) throws InterruptedException {
            VoterSet now = quorum.voters();
            refuse(VoterPlan.refusal(wanted, now));
            Optional<Voter> newcomer = wanted.add() == 0 ? Optional.empty() : Optional.of(grant(wanted.add(), now));
            String leader = now.on(self).map(Voter::name).orElse("");
            Step next = VoterPlan.next(wanted, new View(now, leader, reachable(now), newcomer));
            if (next instanceof Done done) {
                LOG.info("{}", done.message());
                answer.complete(response(true, done.message()));
            } else if (next instanceof Refused refused) {
                refuse(Optional.of(refused.why()));
            } else if (next instanceof HandOver handOver) {
                int to = handOver.to().nodeId();
                waitsFor = "node " + self + " is transferring the quorum's leadership to node " + to
                        + " before it is removed as a voter";
                await(quorum.handOver(handOver.to().name()), STEP_SECONDS);
                throw failed(
                        ErrorReason.ERROR_REASON_NOT_CONTROLLER, "node " + to + " leads the metadata quorum now", "");
            } else if (next instanceof Change change) {
                waitsFor = newcomer.filter(voter -> !now.contains(voter.name()))
                        .map(voter -> "node " + voter.nodeId()
                                + " must catch up with the metadata log before it becomes a voter")
                        .orElse("waiting for a majority to commit the change: " + wish);
                LOG.info("{}: changing the voters to {} from {}", wish, names(change.to()), names(now.voters()));
                awaitWithEntries(quorum.changeVoters(
                        now, change.to().stream().map(this::complete).toList()));
                while (quorum.voters().index() <= now.index() && quorum.leader().self()) {
                    Thread.sleep(PAUSE_MILLIS); // The change is committed, and about to be applied.
                }
            }
        }

        private static void refuse(Optional<MetadataError> why) {
            if (why.isPresent()) {
                throw failed(why.get(), Outcome.OUTCOME_NOT_APPLIED);
            }
        }

        private static List<String> names(List<Voter> voters) {
            return voters.stream().map(Voter::name).toList();
        }

        /** Adds the peer address that an initial voter lacks, so that nodes can find it even if their configuration does not name it. */
        private Voter complete(Voter voter) {
            return voter.peer().isEmpty()
                    ? new Voter(
                            voter.name(),
                            voter.nodeId(),
                            voter.raft(),
                            channels.address(voter.nodeId())
                                    .map(HostPort::toString)
                                    .orElse(""))
                    : voter;
        }

        private Voter grant(int node, VoterSet now) {
            if (node == self) {
                return now.on(self).orElseThrow();
            }
            waitsFor = "node " + node + " is preparing to become a voter";
            Optional<ManagedChannel> channel = channels.channel(node, Use.CALLS);
            if (channel.isEmpty()) {
                throw failed(
                        ErrorReason.ERROR_REASON_BROKER_ID_NOT_REGISTERED,
                        "the address of node " + node + " is unknown because it has never registered with this cluster",
                        "start the node, and wait until varve broker list shows it");
            }
            awaitReconnection(channel.get());
            Voter voter;
            try {
                voter = VoterMessages.voter(VoteServiceGrpc.newBlockingStub(channel.get())
                        .withDeadlineAfter(GRANT_SECONDS, TimeUnit.SECONDS)
                        .grantVote(GrantVoteRequest.newBuilder()
                                .setClusterId(clusterId)
                                .setVoters(VoterMessages.list(now))
                                .build())
                        .getVoter());
            } catch (StatusRuntimeException e) {
                boolean refused = e.getStatus().getCode() == Status.Code.FAILED_PRECONDITION;
                throw failed(
                        refused ? ErrorReason.ERROR_REASON_INVALID_REQUEST : ErrorReason.ERROR_REASON_VOTER_UNREACHABLE,
                        refused
                                ? String.valueOf(e.getStatus().getDescription())
                                : "node " + node + " cannot be reached, so it cannot become a voter: "
                                        + CallFailure.text(e),
                        refused ? "" : "start the node first, with an empty disk if it lost its disk");
            }
            if (NodeDialler.connect(HostPort.parse(voter.raft())) != DialResult.ANSWERED) {
                throw failed(
                        ErrorReason.ERROR_REASON_VOTER_UNREACHABLE,
                        "node " + node + " cannot be reached at " + voter.raft()
                                + ", where it listens for other voters",
                        "check its raft.bind, and any firewall between the two nodes");
            }
            return voter;
        }

        /** Returns the reachable voters. It also dials each one, because a new leader may briefly report recent contact with all of them. */
        private Set<Integer> reachable(VoterSet now) {
            Set<Integer> reachable = new HashSet<>(Set.of(self));
            Map<Integer, Long> silence = new HashMap<>();
            for (QuorumState.Voter voter : quorum.state().voters()) {
                silence.put(voter.nodeId(), voter.lastContactMillis());
            }
            for (Voter voter : now.voters()) {
                if (silence.getOrDefault(voter.nodeId(), QuorumState.UNKNOWN) < SILENT_MILLIS
                        && quorum.image()
                                .broker(voter.nodeId())
                                .filter(BrokerImage::isStalled)
                                .isEmpty()
                        && NodeDialler.connect(HostPort.parse(voter.raft())) == DialResult.ANSWERED) {
                    reachable.add(voter.nodeId());
                }
            }
            return reachable;
        }

        /**
         * Appends no-op entries while it waits, because Ratis learns a voter's progress only from its responses to entries. In an idle cluster, a
         * voter that already has all entries, as after a lost response or a leader change, would never count as caught up.
         */
        private void awaitWithEntries(CompletableFuture<Void> step) throws InterruptedException {
            CountDownLatch ended = new CountDownLatch(1);
            var unused = step.whenComplete((done, failure) -> ended.countDown());
            for (int i = 0; i < STEP_SECONDS && !ended.await(1, TimeUnit.SECONDS); i++) {
                var unusedAnswer = quorum.submit(MetadataCommand.unfenced(new CommandBody.NoOp(0, 0)));
            }
            await(step, 0);
        }

        private static void await(CompletableFuture<Void> step, long seconds) throws InterruptedException {
            try {
                step.get(seconds, TimeUnit.SECONDS);
            } catch (TimeoutException e) {
                throw failed(
                        ErrorReason.ERROR_REASON_REQUEST_TIMED_OUT,
                        "the metadata quorum did not commit the voter change within " + STEP_SECONDS + " s",
                        "check the current voters with varve quorum status, then try again");
            } catch (ExecutionException e) {
                if (e.getCause() instanceof MetadataRejection rejection) {
                    throw failed(rejection.error(), rejection.outcome());
                }
                throw new IllegalStateException(e.getCause());
            }
        }
    }

    /** A call fails at once while the channel is in its backoff, which may date from before the node started. */
    private static void awaitReconnection(ManagedChannel channel) {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(RECONNECT_SECONDS);
        while (channel.getState(true) == ConnectivityState.TRANSIENT_FAILURE && System.nanoTime() - deadline < 0) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(PAUSE_MILLIS));
        }
    }
}
