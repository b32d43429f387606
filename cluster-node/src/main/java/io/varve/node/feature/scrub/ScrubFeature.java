// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.scrub;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.varve.broker.Broker;
import io.varve.broker.admin.ScrubAdmin;
import io.varve.broker.diagnostics.HoleProblems;
import io.varve.grpc.call.ServiceBinder;
import io.varve.metadata.image.MetadataImage;
import io.varve.node.feature.Feature;
import io.varve.node.feature.FeatureContext;
import io.varve.node.feature.repair.RepairFeature;
import io.varve.node.health.NodeHealth;
import io.varve.node.repair.HoleRepair;
import io.varve.proto.HealthReason;
import io.varve.proto.internal.v1.DescribeHolesRequest;
import io.varve.proto.v1.ScrubServiceGrpc;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/** Lets operators scrub on request, and shows this node's damage in health and in the metrics (H6). */
public record ScrubFeature(FeatureContext node, RepairFeature repair) implements Feature {

    @Override
    public String name() {
        return "scrub requests";
    }

    @Override
    public void serve(Broker broker) {
        var admin = new ScrubAdmin(node::image, node.router().peers());
        node.servePublic(new ServiceBinder(ScrubServiceGrpc.getServiceDescriptor(), node.calls())
                .sync(ScrubServiceGrpc.getPlanScrubMethod(), admin::plan)
                .async(ScrubServiceGrpc.getScrubStepMethod(), admin::step));
        HoleRepair holes = repair.repair();
        var reported = DescribeHolesRequest.newBuilder()
                .setLimit(HoleProblems.MAX_REPORTED)
                .build();
        node.health().watchHoles(() -> holes.describe(reported).getHolesList());
        gauge(
                "varve.holes.open",
                "Ranges of offsets that replicas on this node cannot read, and that are not repaired yet.",
                () -> holes.describe(reported).getTotal());
        gauge(
                "varve.holes.without.copy",
                "Open holes of which no reachable replica has a usable copy.",
                () -> node.health().holes().stream()
                        .filter(HoleProblems::lacksCopy)
                        .count());
        gauge(
                "varve.replicas.damaged",
                "Replicas on this node that are marked as damaged, and must catch up or be rebuilt. A voter that has lost its vote with its Raft files counts as one.",
                () -> damagedReplicas(node.image(), node.nodeId(), node.health()));
        count(
                "varve.repair.bytes",
                "Bytes that this node has fetched to repair holes.",
                holes,
                HoleRepair::patchedBytes);
        count("varve.repair.patches", "Patches that were written into holes.", holes, HoleRepair::patches);
        count(
                "varve.repair.rebuilds",
                "Replicas that were rebuilt because a hole could not be patched.",
                holes,
                HoleRepair::rebuilds);
    }

    /** A voter with damaged Raft files keeps running, so no other alert shows that the quorum lacks its vote. */
    static long damagedReplicas(MetadataImage image, int nodeId, NodeHealth health) {
        return image.damagedReplicas(nodeId).size()
                + health.warnings().stream()
                        .filter(warning -> warning.reason() == HealthReason.DISK_LOST)
                        .count();
    }

    private void gauge(String name, String meaning, Supplier<Number> value) {
        Gauge.builder(name, value).description(meaning).register(node.metrics().registry());
    }

    private void count(String name, String meaning, HoleRepair holes, ToDoubleFunction<HoleRepair> value) {
        FunctionCounter.builder(name, holes, value)
                .description(meaning)
                .register(node.metrics().registry());
    }
}
