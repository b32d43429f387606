// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.transaction;

import io.varve.broker.peer.PeerCalls;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.internal.v1.WriteMarkersRequest;
import io.varve.proto.internal.v1.WriteMarkersResponse;
import io.varve.transaction.MarkerPort;
import io.varve.transaction.machine.PartitionId;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Takes a coordinator's markers to the leaders of their partitions. <i>Thread-safe.</i> */
public record MarkerRoutes(Supplier<MetadataImage> image, PeerCalls peers, MarkerWriter local) implements MarkerPort {
    private static final Duration TIMEOUT = MarkerWriter.TIMEOUT.plusSeconds(1);

    @Override
    public MarkerPort.@Nullable Leader leader(PartitionId partition) {
        return image.get()
                .partition(partition.topicId(), partition.partition())
                .map(found -> new MarkerPort.Leader(found.leader(), found.leaderEpoch()))
                .orElse(null);
    }

    @Override
    public CompletableFuture<WriteMarkersResponse> send(int node, WriteMarkersRequest request) {
        return node == peers.self()
                ? local.write(request)
                : peers.call(node, request, WriteMarkersResponse.class, TIMEOUT);
    }
}
