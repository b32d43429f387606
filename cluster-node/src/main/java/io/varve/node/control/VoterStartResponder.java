// SPDX-License-Identifier: Apache-2.0
package io.varve.node.control;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.varve.metadata.VoterIncarnation;
import io.varve.metadata.ratis.RaftDirectory;
import io.varve.metadata.ratis.VoterId;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.NoteDiskRequest;
import io.varve.proto.internal.v1.NoteDiskResponse;
import io.varve.proto.internal.v1.NoteDiskResponse.Verdict;
import io.varve.proto.internal.v1.VoterServiceGrpc;
import io.varve.transport.CertifiedNode;
import java.io.IOException;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks the disk and incarnation of another voter against this voter's Raft directory (see {@code VoterStart}). <i>Thread-safe.</i> */
public final class VoterStartResponder extends VoterServiceGrpc.VoterServiceImplBase implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(VoterStartResponder.class);

    private final RaftDirectory directory;
    private final Executor executor;
    private volatile boolean setBack; // volatile: set during start-up, read by the executor
    private volatile boolean closed; // volatile: set during shutdown, read by the executor

    /** @param executor may write files */
    public VoterStartResponder(RaftDirectory directory, Executor executor) {
        this.directory = directory;
        this.executor = executor;
    }

    @Override
    public void noteDisk(NoteDiskRequest request, StreamObserver<NoteDiskResponse> observer) {
        CertifiedNode.require(request.getNodeId());
        executor.execute(() -> {
            try {
                if (closed) {
                    observer.onError(Status.UNAVAILABLE
                            .withDescription("the node is shutting down")
                            .asRuntimeException());
                    return;
                }
                NoteDiskResponse response =
                        answer(request).toBuilder().setSetBack(setBack).build();
                observer.onNext(response);
                observer.onCompleted();
            } catch (IllegalArgumentException e) {
                observer.onError(
                        Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asRuntimeException());
            } catch (IOException e) {
                LOG.error("could not store the liveness note of node {}", request.getNodeId(), e);
                observer.onError(Status.INTERNAL
                        .withDescription("could not write to the raft directory")
                        .asRuntimeException());
            }
        });
    }

    private NoteDiskResponse answer(NoteDiskRequest request) throws IOException {
        var own = directory.format();
        var cluster = Uuids.toText(own.identity().clusterId());
        var voters = own.voters().stream().map(VoterId::toString).toList();
        if (!request.getClusterId().equals(cluster)) {
            return refusal(Verdict.VERDICT_OTHER_CLUSTER, "node %d belongs to cluster %s", cluster);
        }
        boolean isInitialVoter = !request.getVotersList().isEmpty();
        boolean joined = own.joinedAs().isPresent();
        if (isInitialVoter && !joined && !request.getVotersList().equals(voters)) {
            return refusal(Verdict.VERDICT_OTHER_VOTERS, "node %d was formatted for the voters %s", voters);
        }
        var requester = new VoterId(request.getNodeId(), Uuids.fromText(request.getDirectoryId()));
        var known = directory.voters();
        if (known.isKnown() && known.index() >= request.getVotersKnown() && !known.contains(requester.peerName())) {
            return refusal(
                    Verdict.VERDICT_NO_VOTE,
                    "node %d reports that this voter of node %s was removed from the metadata quorum",
                    request.getNodeId());
        }
        if (isInitialVoter
                && joined
                && request.getVotersKnown() == 0
                && request.getLastLife() == VoterIncarnation.NONE) {
            return refusal(
                    Verdict.VERDICT_OTHER_DISK,
                    "node %d joined a quorum in which node %s was already a voter",
                    request.getNodeId());
        }
        var disk = Uuids.fromText(request.getDiskId());
        return switch (directory.note(requester, disk, request.getLastLife(), request.getLife())) {
            case NOTED ->
                NoteDiskResponse.newBuilder()
                        .setVerdict(Verdict.VERDICT_NOTED)
                        .setNodeId(own.identity().nodeId())
                        .build();
            case OTHER_DISK ->
                refusal(
                        Verdict.VERDICT_OTHER_DISK,
                        "node %d has a record of node %s with another disk",
                        request.getNodeId());
            case OLDER_COPY ->
                refusal(
                                Verdict.VERDICT_OLDER_COPY,
                                "node %d has recorded a later incarnation of node %s than its raft directory contains",
                                request.getNodeId())
                        .toBuilder()
                        .setNotedLife(directory.recordedIncarnation(requester))
                        .build();
        };
    }

    private NoteDiskResponse refusal(Verdict verdict, String template, Object what) {
        int self = directory.format().identity().nodeId();
        return NoteDiskResponse.newBuilder()
                .setVerdict(verdict)
                .setNodeId(self)
                .setMessage(template.formatted(self, what))
                .build();
    }

    /** Sets whether responses report that this voter was itself restored from an older copy. */
    public void setBack(boolean is) {
        setBack = is;
    }

    /** Rejects all later requests, so that they write nothing to the directory. */
    @Override
    public void close() {
        closed = true;
    }
}
