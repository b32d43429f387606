// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.loss;

import io.grpc.ServiceDescriptor;
import io.varve.broker.error.BrokerException;
import io.varve.grpc.call.ServiceBinder;
import io.varve.node.feature.Feature;
import io.varve.node.feature.FeatureContext;
import io.varve.node.partition.HostedPartition;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.InspectRangeRequest;
import io.varve.proto.internal.v1.InspectRangeResponse;
import io.varve.proto.internal.v1.LostRangeServiceGrpc;
import io.varve.proto.v1.ErrorReason;
import io.varve.storage.LogException;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/** Answers the questions of {@code varve partition accept-loss}, and applies its result (H13). <i>Thread-safe.</i> */
public final class LossFeature implements Feature {
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    private final FeatureContext node;
    private final AbandonedRanges ranges; // confined to the periodic task

    public LossFeature(FeatureContext node, BiConsumer<LogId, ByteBuffer> fill) {
        this.node = node;
        this.ranges = new AbandonedRanges(fill);
    }

    @Override
    public String name() {
        return "abandoned ranges";
    }

    @Override
    public List<ServiceDescriptor> peerServices() {
        return List.of(LostRangeServiceGrpc.getServiceDescriptor());
    }

    @Override
    public void start() {
        node.serve(new ServiceBinder(LostRangeServiceGrpc.getServiceDescriptor(), node.calls())
                .peer(
                        LostRangeServiceGrpc.getInspectRangeMethod(),
                        request -> CompletableFuture.supplyAsync(() -> inspect(request), node.backlogReads())));
        node.every("filling abandoned ranges", CHECK_INTERVAL, () -> {
            if (node.image().topics().all().stream()
                    .anyMatch(topic -> !topic.abandoned().isEmpty())) {
                ranges.apply(
                        node.image(),
                        node.replicas().stream().map(HostedPartition::log).toList());
            }
        });
    }

    private InspectRangeResponse inspect(InspectRangeRequest request) {
        LogId id = new LogId(Uuids.fromBytes(request.getTopicId()), request.getPartition());
        HostedPartition replica = node.replicas().stream()
                .filter(one -> one.log().id().equals(id))
                .findFirst()
                .orElseThrow(() -> unavailable("log " + id + " is not open on node " + node.nodeId()));
        try {
            return RangeInspection.of(replica.log(), request.getRange());
        } catch (LogException e) {
            throw unavailable(String.valueOf(e.getMessage()));
        }
    }

    private static BrokerException unavailable(String message) {
        return new BrokerException(ErrorReason.ERROR_REASON_KAFKA_STORAGE_ERROR, message);
    }
}
