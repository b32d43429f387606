// SPDX-License-Identifier: Apache-2.0
package io.varve.node.quorum;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.varve.metadata.VoterSet;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.MetadataImage;
import io.varve.node.peer.PeerChannels;
import io.varve.node.peer.PeerChannels.Use;
import io.varve.proto.internal.v1.ListVotersRequest;
import io.varve.proto.internal.v1.ListVotersResponse;
import io.varve.proto.internal.v1.VoteServiceGrpc;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Asks other nodes who votes. Stateless. */
final class VoterSetQueries {

    private static final long ANSWER_MILLIS = 1_000;

    private VoterSetQueries() {}

    /** Asks one node, without waiting; the listener hears of an answer on an event loop. */
    static void ask(int node, String clusterId, PeerChannels channels, Consumer<VoterSet> listener) {
        channels.channel(node, Use.CALLS)
                .ifPresent(channel -> VoteServiceGrpc.newStub(channel)
                        .withDeadlineAfter(ANSWER_MILLIS, TimeUnit.MILLISECONDS)
                        .listVoters(ListVotersRequest.getDefaultInstance(), new StreamObserver<>() {
                            @Override
                            public void onNext(ListVotersResponse answer) {
                                if (answer.hasVoters() && answer.getClusterId().equals(clusterId)) {
                                    listener.accept(VoterMessages.set(answer.getVoters()));
                                }
                            }

                            @Override
                            public void onError(Throwable why) {
                                // another one is asked next time
                            }

                            @Override
                            public void onCompleted() {
                                // it has answered
                            }
                        }));
    }

    /**
     * Who votes after the image's last entry; empty if nobody who has applied it answers. {@link VoterSet#NONE} if that cannot have
     * changed yet.
     */
    static Optional<VoterSet> votersAt(MetadataImage image, List<Integer> voters, PeerChannels channels) {
        if (image.featureLevel() < FeatureRange.MOVES) {
            return Optional.of(VoterSet.NONE);
        }
        for (int voter : voters) {
            Optional<ManagedChannel> channel = channels.channel(voter, Use.CALLS);
            if (channel.isEmpty()) {
                continue;
            }
            try {
                ListVotersResponse answer = VoteServiceGrpc.newBlockingStub(channel.get())
                        .withDeadlineAfter(ANSWER_MILLIS, TimeUnit.MILLISECONDS)
                        .listVoters(ListVotersRequest.getDefaultInstance());
                if (answer.getAppliedIndex() >= image.index() && answer.hasVoters()) {
                    return Optional.of(VoterMessages.set(answer.getVoters()));
                }
            } catch (StatusRuntimeException e) {
                // Another one is asked, and this one again.
            }
        }
        return Optional.empty();
    }
}
