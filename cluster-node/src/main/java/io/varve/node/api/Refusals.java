// SPDX-License-Identifier: Apache-2.0
package io.varve.node.api;

import io.grpc.stub.StreamObserver;
import io.varve.broker.security.DenialLog;
import io.varve.metadata.image.MetadataImage;
import io.varve.node.peer.PeerChannels;
import io.varve.proto.internal.v1.ReadRefusalsRequest;
import io.varve.proto.internal.v1.ReadRefusalsResponse;
import io.varve.proto.internal.v1.RefusalServiceGrpc;
import io.varve.proto.v1.Refusal;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** What was refused, on this node and on all others, which are asked over their peer ports. <i>Thread-safe.</i> */
public final class Refusals extends RefusalServiceGrpc.RefusalServiceImplBase {

    private final int nodeId;
    private final Supplier<MetadataImage> image;
    private final DenialLog own;
    private final PeerQuestions peers;

    /** @param patience how long another node may take to answer */
    public Refusals(
            int nodeId, Supplier<MetadataImage> image, DenialLog own, PeerChannels channels, Duration patience) {
        this.nodeId = nodeId;
        this.image = image;
        this.own = own;
        this.peers = new PeerQuestions(channels, patience);
    }

    @Override
    public void readRefusals(ReadRefusalsRequest request, StreamObserver<ReadRefusalsResponse> observer) {
        observer.onNext(ReadRefusalsResponse.newBuilder().addAllRefusals(own()).build());
        observer.onCompleted();
    }

    private List<Refusal> own() {
        return own.all().stream()
                .map(r -> Refusal.newBuilder()
                        .setPrincipal(r.who().principal())
                        .setHost(r.who().host())
                        .setOperation(r.operation())
                        .setResource(r.resource())
                        .setName(r.name())
                        .setCount(r.count())
                        .setLastMs(r.lastMillis())
                        .build())
                .toList();
    }

    /** Of all nodes that answer, the latest first; the same question counts as one. Never fails. */
    CompletableFuture<List<Refusal>> all() {
        return peers.askOthers(
                        image.get(),
                        nodeId,
                        RefusalServiceGrpc.getReadRefusalsMethod(),
                        ReadRefusalsRequest.getDefaultInstance())
                .thenApply(others -> {
                    Map<Refusal, Refusal> merged = new LinkedHashMap<>();
                    own().forEach(r -> merge(merged, r));
                    others.values().forEach(answer -> answer.getRefusalsList().forEach(r -> merge(merged, r)));
                    return merged.values().stream()
                            .sorted(Comparator.comparingLong(Refusal::getLastMs).reversed())
                            .toList();
                });
    }

    private static void merge(Map<Refusal, Refusal> all, Refusal one) {
        Refusal question =
                one.toBuilder().clearHost().clearCount().clearLastMs().build();
        all.merge(
                question,
                one,
                (a, b) -> (a.getLastMs() >= b.getLastMs() ? a : b)
                        .toBuilder().setCount(a.getCount() + b.getCount()).build());
    }
}
