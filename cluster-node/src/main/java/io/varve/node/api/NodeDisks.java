// SPDX-License-Identifier: Apache-2.0
package io.varve.node.api;

import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.node.peer.PeerChannels;
import io.varve.proto.internal.v1.InspectDiskRequest;
import io.varve.proto.internal.v1.InspectDiskResponse;
import io.varve.proto.internal.v1.InspectionServiceGrpc;
import io.varve.proto.v1.NodeDisk;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** How the nodes' disks are, asked of all of them at once. <i>Thread-safe.</i> */
public final class NodeDisks {

    /** A node that is silent for so long is told without its disk: something worse is told of it elsewhere. */
    public static final Duration PATIENCE = Duration.ofMillis(500);

    private final int nodeId;
    private final Supplier<InspectDiskResponse> own;
    private final PeerQuestions peers;

    /** @param own what this node says of itself */
    public NodeDisks(int nodeId, Supplier<InspectDiskResponse> own, PeerChannels channels, Duration patience) {
        this.nodeId = nodeId;
        this.own = own;
        this.peers = new PeerQuestions(channels, patience);
    }

    static Map<Integer, NodeDisk> disks(Map<Integer, InspectDiskResponse> reports) {
        Map<Integer, NodeDisk> disks = new TreeMap<>();
        reports.forEach((id, report) -> disks.put(id, report.getDisk()));
        return disks;
    }

    /** By node id, of those that are there to be asked and answer. Never fails. */
    CompletableFuture<Map<Integer, InspectDiskResponse>> reports(MetadataImage image) {
        Map<Integer, CompletableFuture<Optional<InspectDiskResponse>>> asked = new TreeMap<>();
        for (BrokerImage broker : image.brokers().values()) {
            if (!broker.fenced() || broker.liveness().directoryOffline()) {
                asked.put(broker.id(), of(broker.id()));
            }
        }
        return CompletableFuture.allOf(asked.values().toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> {
                    Map<Integer, InspectDiskResponse> told = new TreeMap<>();
                    asked.forEach((id, report) -> report.join().ifPresent(found -> told.put(id, found)));
                    return told;
                });
    }

    private CompletableFuture<Optional<InspectDiskResponse>> of(int id) {
        if (id == nodeId) {
            return CompletableFuture.completedFuture(Optional.of(own.get()));
        }
        return peers.ask(id, InspectionServiceGrpc.getInspectDiskMethod(), InspectDiskRequest.getDefaultInstance())
                .thenApply(Optional::of)
                .exceptionally(silent -> Optional.empty());
    }
}
