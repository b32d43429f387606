// SPDX-License-Identifier: Apache-2.0
package io.varve.node.api;

import io.grpc.stub.StreamObserver;
import io.varve.grpc.call.Replies;
import io.varve.metadata.MetadataRejection;
import io.varve.node.peer.PeerChannels;
import io.varve.node.quorum.KnownVoters;
import io.varve.node.quorum.VoterChanges;
import io.varve.proto.ErrorReasons;
import io.varve.proto.internal.v1.LeadVoterChangeRequest;
import io.varve.proto.internal.v1.LeadVoterChangeResponse;
import io.varve.proto.internal.v1.VoteServiceGrpc;
import io.varve.proto.v1.ChangeVotersRequest;
import io.varve.proto.v1.ChangeVotersResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.QuorumServiceGrpc;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import java.util.stream.Stream;

/** Who votes in the metadata quorum, for operators: only its leader can change that, so it is asked. <i>Thread-safe.</i> */
public final class QuorumGrpcService extends QuorumServiceGrpc.QuorumServiceImplBase {

    /** The leader answers sooner, also when the change takes longer. */
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    private final VoterChanges here;
    private final KnownVoters voters;
    private final IntSupplier controller;
    private final PeerQuestions peers;

    /** @param controller the node that led last, as far as this one knows; 0 for none */
    public QuorumGrpcService(VoterChanges here, KnownVoters voters, IntSupplier controller, PeerChannels channels) {
        this.here = here;
        this.voters = voters;
        this.controller = controller;
        this.peers = new PeerQuestions(channels, PATIENCE);
    }

    @Override
    public void changeVoters(ChangeVotersRequest request, StreamObserver<ChangeVotersResponse> observer) {
        // It may hand over before it answers.
        Replies.send(
                here.ask(request)
                        .exceptionallyCompose(failure -> isNotLeading(failure)
                                ? anyOf(others(), request)
                                : CompletableFuture.failedFuture(failure)),
                observer);
    }

    private List<Integer> others() {
        return Stream.concat(Stream.of(controller.getAsInt()), voters.toAsk().stream())
                .filter(node -> node != 0)
                .distinct()
                .toList();
    }

    /** The first one that leads, or refuses for another reason than that it does not. */
    private CompletableFuture<ChangeVotersResponse> anyOf(List<Integer> nodes, ChangeVotersRequest request) {
        if (nodes.isEmpty()) {
            return CompletableFuture.failedFuture(MetadataRejection.notApplied(
                    ErrorReason.ERROR_REASON_QUORUM_UNAVAILABLE,
                    "the metadata quorum has no leader that answers, so nobody can decide who votes"));
        }
        LeadVoterChangeRequest question =
                LeadVoterChangeRequest.newBuilder().setChange(request).build();
        return peers.ask(nodes.get(0), VoteServiceGrpc.getLeadVoterChangeMethod(), question)
                .thenApply(LeadVoterChangeResponse::getAnswer)
                .handle((answer, failure) -> {
                    if (failure == null) {
                        return CompletableFuture.completedFuture(answer);
                    }
                    return isNotLeading(failure)
                            ? anyOf(nodes.subList(1, nodes.size()), request)
                            : CompletableFuture.<ChangeVotersResponse>failedFuture(failure);
                })
                .thenCompose(answer -> answer);
    }

    private static boolean isNotLeading(Throwable why) {
        return ErrorReasons.fromThrowable(why)
                .map(error -> error.getReason() == ErrorReason.ERROR_REASON_NOT_CONTROLLER)
                .orElse(true); // it was not even reached
    }
}
