// SPDX-License-Identifier: Apache-2.0
package io.varve.node.peer;

import com.google.protobuf.ByteString;
import io.grpc.BindableService;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.image.RecordCodec;
import io.varve.metadata.progress.ProgressReport;
import io.varve.metadata.progress.Wait;
import io.varve.node.peer.PeerChannels.Use;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.ExchangeProgressRequest;
import io.varve.proto.internal.v1.ExchangeProgressResponse;
import io.varve.proto.internal.v1.NodeProgress;
import io.varve.proto.internal.v1.ProgressServiceGrpc;
import io.varve.transport.CertifiedNode;
import java.net.ConnectException;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Carries progress reports between nodes (P64), on connections of their own that no large message can block. <i>Thread-safe.</i> */
public final class GrpcProgress {
    private final ByteString clusterId;
    private final PeerChannels channels;
    private final Duration timeout;

    public GrpcProgress(UUID clusterId, PeerChannels channels, long timeoutNanos) {
        this.clusterId = Uuids.toBytes(clusterId);
        this.channels = channels;
        this.timeout = Duration.ofNanos(timeoutNanos);
    }

    /** Returns the voter's report, or empty if its host answers that it is not running yet or any more. */
    public CompletableFuture<Optional<ProgressReport>> exchange(int voter, ProgressReport report) {
        var request = ExchangeProgressRequest.newBuilder()
                .setClusterId(clusterId)
                .setReport(encode(report))
                .build();
        return channels.call(voter, Use.PROGRESS, ProgressServiceGrpc.getExchangeProgressMethod(), request, timeout)
                .thenApply(response -> Optional.of(response.getReport())
                        .filter(theirs -> theirs.getNodeId() == voter)
                        .map(GrpcProgress::decode))
                .exceptionallyCompose(failure -> isRefusal(Status.fromThrowable(failure))
                        ? CompletableFuture.completedFuture(Optional.empty())
                        : CompletableFuture.failedFuture(failure));
    }

    /** Netty also reports a timeout and an unreachable network as a ConnectException. */
    private static boolean isRefusal(Status status) {
        return status.getCode() == Status.Code.UNIMPLEMENTED
                || (status.getCause() instanceof ConnectException cause
                        && String.valueOf(cause.getMessage()).contains("refused"));
    }

    /** @param exchange takes a peer's report and returns this node's; it must not block */
    public BindableService service(Function<ProgressReport, Optional<ProgressReport>> exchange) {
        return new ProgressServiceGrpc.ProgressServiceImplBase() {
            @Override
            public void exchangeProgress(
                    ExchangeProgressRequest request, StreamObserver<ExchangeProgressResponse> observer) {
                CertifiedNode.require(request.getReport().getNodeId());
                var response = ExchangeProgressResponse.newBuilder();
                if (request.getClusterId().equals(clusterId)) {
                    exchange.apply(decode(request.getReport()))
                            .map(GrpcProgress::encode)
                            .ifPresent(response::setReport);
                }
                observer.onNext(response.build());
                observer.onCompleted();
            }
        };
    }

    static NodeProgress encode(ProgressReport report) {
        var out = NodeProgress.newBuilder();
        for (Wait wait : report.waits()) {
            out.addWaitsBuilder()
                    .setCause(RecordCodec.cause(wait.cause()))
                    .setPart(wait.part())
                    .setNanos(wait.nanos());
        }
        return out.setNodeId(report.nodeId())
                .setBrokerEpoch(report.broker().brokerEpoch())
                .setRecentDelayNanos(report.recentDelayNanos())
                .putAllLinkWaitNanos(report.linkWaitNanos())
                .setControllerTerm(report.quorum().controllerTerm())
                .setHeartbeatWaitNanos(report.quorum().heartbeatWaitNanos())
                .setCommitWaitNanos(report.quorum().commitWaitNanos())
                .setMetadataIndex(report.metadataIndex())
                .addAllExcluded(report.excluded())
                .setSuspect(report.suspect())
                .build();
    }

    static ProgressReport decode(NodeProgress in) {
        return new ProgressReport(
                new BrokerRef(in.getNodeId(), in.getBrokerEpoch()),
                in.getWaitsList().stream()
                        .map(wait -> new Wait(RecordCodec.cause(wait.getCause()), wait.getPart(), wait.getNanos()))
                        .toList(),
                in.getRecentDelayNanos(),
                in.getLinkWaitNanosMap(),
                new ProgressReport.Quorum(in.getControllerTerm(), in.getHeartbeatWaitNanos(), in.getCommitWaitNanos()),
                in.getMetadataIndex(),
                in.getExcludedList(),
                in.getSuspect());
    }
}
