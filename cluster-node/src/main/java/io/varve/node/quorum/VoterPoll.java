// SPDX-License-Identifier: Apache-2.0
package io.varve.node.quorum;

import io.varve.metadata.VoterSet;
import io.varve.node.peer.PeerChannels;
import io.varve.node.peer.PeerChannels.Use;
import io.varve.proto.internal.v1.ListVotersRequest;
import io.varve.proto.internal.v1.ListVotersResponse;
import io.varve.proto.internal.v1.VoteServiceGrpc;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Polls the other nodes in turn for the voter set. <i>Confined to one thread.</i> */
public final class VoterPoll {

    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    private final int self;
    private final String clusterId;
    private final KnownVoters known;
    private final PeerChannels channels;
    private int turn;

    public VoterPoll(int self, String clusterId, KnownVoters known, PeerChannels channels) {
        this.self = self;
        this.clusterId = clusterId;
        this.known = known;
        this.channels = channels;
    }

    /** Queries the next node without blocking. The listener receives its voter set on an event loop. */
    public void ask(Consumer<VoterSet> listener) {
        List<Integer> others =
                known.toAsk().stream().filter(node -> node != self).toList();
        if (!others.isEmpty()) {
            turn = (turn + 1) % others.size();
            // After a failure, the next poll tries another node.
            var unused = query(others.get(turn), channels).thenAccept(answer -> {
                if (answer.hasVoters() && answer.getClusterId().equals(clusterId)) {
                    listener.accept(VoterMessages.set(answer.getVoters()));
                }
            });
        }
    }

    static CompletableFuture<ListVotersResponse> query(int node, PeerChannels channels) {
        return channels.call(
                node,
                Use.CALLS,
                VoteServiceGrpc.getListVotersMethod(),
                ListVotersRequest.getDefaultInstance(),
                TIMEOUT);
    }
}
