// SPDX-License-Identifier: Apache-2.0
package io.varve.node.peer;

import com.google.protobuf.ByteString;
import io.grpc.BindableService;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.varve.loop.Ages.Gap;
import io.varve.node.clock.ClusterTime.Sample;
import io.varve.node.peer.PeerChannels.Use;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.ClockServiceGrpc;
import io.varve.proto.internal.v1.ReadClockRequest;
import io.varve.proto.internal.v1.ReadClockResponse;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Carries samples of clocks between nodes (K2), on the connections of the progress reports. <i>Thread-safe.</i> */
public final class GrpcClocks {
    private final ByteString clusterId;
    private final PeerChannels channels;

    public GrpcClocks(UUID clusterId, PeerChannels channels) {
        this.clusterId = Uuids.toBytes(clusterId);
        this.channels = channels;
    }

    /** Returns a voter's sample. The future fails after a second. */
    public CompletableFuture<Sample> sample(int voter) {
        var request = ReadClockRequest.getDefaultInstance();
        return channels.call(voter, Use.PROGRESS, ClockServiceGrpc.getReadClockMethod(), request, Duration.ofSeconds(1))
                .thenApply(response -> {
                    if (!response.getClusterId().equals(clusterId)) {
                        throw Status.FAILED_PRECONDITION.asRuntimeException();
                    }
                    return decode(response);
                });
    }

    public BindableService service(Supplier<Sample> own) {
        return new ClockServiceGrpc.ClockServiceImplBase() {
            @Override
            public void readClock(ReadClockRequest request, StreamObserver<ReadClockResponse> observer) {
                observer.onNext(encode(own.get()));
                observer.onCompleted();
            }
        };
    }

    private ReadClockResponse encode(Sample sample) {
        var out = ReadClockResponse.newBuilder()
                .setClusterId(clusterId)
                .setWallMs(sample.wallMillis())
                .setClusterMs(sample.clusterMillis())
                .setStepsBack(sample.stepsBack())
                .setSettled(sample.isSettled());
        sample.gaps()
                .forEach(gap ->
                        out.addGapsBuilder().setStartMs(gap.startMillis()).setEndMs(gap.endMillis()));
        return out.build();
    }

    private static Sample decode(ReadClockResponse in) {
        return new Sample(
                in.getWallMs(),
                in.getClusterMs(),
                in.getGapsList().stream()
                        .map(gap -> new Gap(gap.getStartMs(), gap.getEndMs()))
                        .toList(),
                in.getStepsBack(),
                in.getSettled());
    }
}
