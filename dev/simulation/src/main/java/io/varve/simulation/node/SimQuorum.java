// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.metadata.ApplyReply;
import io.varve.metadata.LeaderInfo;
import io.varve.metadata.MetadataQuorum;
import io.varve.metadata.MetadataRejection;
import io.varve.metadata.QuorumListener;
import io.varve.metadata.QuorumState;
import io.varve.metadata.VoterSet;
import io.varve.metadata.command.MetadataCommand;
import io.varve.metadata.controller.CommandPort;
import io.varve.metadata.image.MetadataDelta;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.progress.Backlog;
import io.varve.simulation.engine.IdealLog;
import io.varve.simulation.engine.Voter;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

/** The voter of one simulated process: the quorum is the {@link IdealLog}. */
final class SimQuorum implements MetadataQuorum {
    private final int nodeId;
    private final IdealLog log;
    private final Voter port;
    private final List<QuorumListener> listeners = new CopyOnWriteArrayList<>(); // one may join while all are told
    private MetadataImage image = MetadataImage.EMPTY;
    private long leadingTerm; // 0 while it does not lead

    SimQuorum(int nodeId, IdealLog log) {
        this.nodeId = nodeId;
        this.log = log;
        this.port = log.start(nodeId, new Heard());
    }

    @Override
    public CompletableFuture<ApplyReply> submit(MetadataCommand command) {
        CompletableFuture<ApplyReply> answer = new CompletableFuture<>();
        port.submit(command, new CommandPort.Completion() {
            @Override
            public void applied(ApplyReply reply) {
                answer.complete(reply);
            }

            @Override
            public void failed(MetadataRejection rejection) {
                answer.completeExceptionally(rejection);
            }
        });
        return answer;
    }

    @Override
    public MetadataImage image() {
        return image;
    }

    @Override
    public void addListener(QuorumListener listener) {
        listener.onImageReset(image);
        if (leadingTerm != 0) {
            listener.onLeaderReady(leadingTerm);
        }
        listeners.add(listener);
    }

    /** One that was deposed may take itself for the leader. */
    @Override
    public LeaderInfo leader() {
        boolean self = leadingTerm != 0;
        int leader = self ? nodeId : log.isInTouch(nodeId) ? log.leader() : 0;
        return new LeaderInfo(leader, log.term(), self);
    }

    @Override
    public QuorumState state() {
        return new QuorumState(
                leader(),
                image.index(),
                0,
                log.voters().voters().stream()
                        .map(voter ->
                                new QuorumState.Voter(voter.nodeId(), "", QuorumState.UNKNOWN, QuorumState.UNKNOWN, 0))
                        .toList());
    }

    @Override
    public Backlog flushes() {
        return port.flushes();
    }

    @Override
    public void shun(int node) {
        port.shun(node);
    }

    void hang(Voter.Hang how) {
        port.hang(how);
    }

    @Override
    public void close() {}

    private final class Heard implements QuorumListener {
        @Override
        public void onApplied(long index, long term, MetadataDelta delta, MetadataImage now) {
            image = now;
            listeners.forEach(listener -> listener.onApplied(index, term, delta, now));
        }

        @Override
        public void onImageReset(MetadataImage whole) {
            image = whole;
            listeners.forEach(listener -> listener.onImageReset(whole));
        }

        @Override
        public void onLeaderReady(long term) {
            leadingTerm = term;
            listeners.forEach(listener -> listener.onLeaderReady(term));
        }

        @Override
        public void onVoters(VoterSet voters) {
            listeners.forEach(listener -> listener.onVoters(voters));
        }

        @Override
        public void onNotLeader() {
            leadingTerm = 0;
            listeners.forEach(QuorumListener::onNotLeader);
        }
    }
}
