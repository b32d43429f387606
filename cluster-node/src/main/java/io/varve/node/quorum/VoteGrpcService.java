// SPDX-License-Identifier: Apache-2.0
package io.varve.node.quorum;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.varve.grpc.call.Replies;
import io.varve.metadata.MetadataQuorum;
import io.varve.metadata.VoterSet;
import io.varve.proto.internal.v1.GrantVoteRequest;
import io.varve.proto.internal.v1.GrantVoteResponse;
import io.varve.proto.internal.v1.LeadVoterChangeRequest;
import io.varve.proto.internal.v1.LeadVoterChangeResponse;
import io.varve.proto.internal.v1.ListVotersRequest;
import io.varve.proto.internal.v1.ListVotersResponse;
import io.varve.proto.internal.v1.VoteServiceGrpc;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The peer service that lists the voters, makes this node a voter, and changes the voter set. <i>Thread-safe.</i> */
public final class VoteGrpcService extends VoteServiceGrpc.VoteServiceImplBase {

    private static final Logger LOG = LoggerFactory.getLogger(VoteGrpcService.class);

    private final String clusterId;
    private final KnownVoters known;
    private final Supplier<@Nullable MetadataQuorum> own;
    private final Grant grant;
    private final Executor executor;
    private final VoterChanges changes;

    /** Makes this node a voter. */
    @FunctionalInterface
    public interface Grant {

        /** Starts this node's voter if necessary, and returns the entry with which it is, or will be, in the voter set. */
        VoterSet.Voter give(VoterSet voters) throws Exception;
    }

    /**
     * @param own this node's voter, if it has one
     * @param executor runs the starts and stops of this node's voter, one at a time
     */
    public VoteGrpcService(
            String clusterId,
            KnownVoters known,
            Supplier<@Nullable MetadataQuorum> own,
            Grant grant,
            Executor executor,
            VoterChanges changes) {
        this.clusterId = clusterId;
        this.known = known;
        this.own = own;
        this.grant = grant;
        this.executor = executor;
        this.changes = changes;
    }

    @Override
    public void listVoters(ListVotersRequest request, StreamObserver<ListVotersResponse> observer) {
        var answer = ListVotersResponse.newBuilder().setClusterId(clusterId);
        MetadataQuorum voter = own.get();
        VoterSet voters = known.decided();
        if (voter != null) {
            answer.setAppliedIndex(voter.image().index()); // Read first, so that the voter set is at least as new.
            voters = voter.voters();
        }
        if (voters.isKnown()) {
            answer.setVoters(VoterMessages.list(voters));
        }
        observer.onNext(answer.build());
        observer.onCompleted();
    }

    @Override
    public void grantVote(GrantVoteRequest request, StreamObserver<GrantVoteResponse> observer) {
        if (!request.getClusterId().equals(clusterId)) {
            observer.onError(Status.FAILED_PRECONDITION
                    .withDescription("the node belongs to cluster %s, not to cluster %s"
                            .formatted(clusterId, request.getClusterId()))
                    .asRuntimeException());
            return;
        }
        try {
            executor.execute(() -> {
                try {
                    VoterSet.Voter voter = grant.give(VoterMessages.set(request.getVoters()));
                    observer.onNext(GrantVoteResponse.newBuilder()
                            .setVoter(VoterMessages.voter(voter))
                            .build());
                    observer.onCompleted();
                } catch (Exception e) {
                    LOG.warn("this node could not become a voter of the metadata quorum", e);
                    observer.onError(failed(e));
                }
            });
        } catch (RejectedExecutionException e) {
            observer.onError(Status.UNAVAILABLE
                    .withDescription("the node is shutting down")
                    .asRuntimeException());
        }
    }

    private static StatusRuntimeException failed(Exception e) {
        return Status.FAILED_PRECONDITION
                .withDescription(String.valueOf(e.getMessage()))
                .asRuntimeException();
    }

    @Override
    public void leadVoterChange(LeadVoterChangeRequest request, StreamObserver<LeadVoterChangeResponse> observer) {
        var unused = changes.ask(request.getChange()).whenComplete((answer, failure) -> {
            if (failure != null) {
                observer.onError(Replies.status(failure));
            } else {
                observer.onNext(
                        LeadVoterChangeResponse.newBuilder().setAnswer(answer).build());
                observer.onCompleted();
            }
        });
    }
}
