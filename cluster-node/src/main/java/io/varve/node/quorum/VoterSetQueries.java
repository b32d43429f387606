// SPDX-License-Identifier: Apache-2.0
package io.varve.node.quorum;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.varve.metadata.VoterSet;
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

/** Queries other nodes for the voter set. Stateless. */
final class VoterSetQueries {

    private static final long ANSWER_MILLIS = 1_000;

    private VoterSetQueries() {}

    /** Queries one node without blocking. The listener receives its voter set on an event loop. */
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
                                // The next poll tries another node.
                            }

                            @Override
                            public void onCompleted() {
                                // The response has already been handled.
                            }
                        }));
    }

    /** Returns the voter set at the image's last entry or later, or empty if no voter that has applied the entry responds. */
    static Optional<VoterSet> votersAt(MetadataImage image, List<Integer> voters, PeerChannels channels) {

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
                // Try the next voter. The caller retries if none responds.
            }
        }
        return Optional.empty();
    }
}
