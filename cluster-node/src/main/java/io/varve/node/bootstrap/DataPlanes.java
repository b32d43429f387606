// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.broker.data.DataLimits;
import io.varve.broker.data.DataMetrics;
import io.varve.broker.data.DataPlane;
import io.varve.broker.data.DataResources;
import io.varve.broker.data.MemoryBudget;
import io.varve.broker.data.PartitionLookup;
import io.varve.broker.data.ProducerIdThrottle;
import io.varve.broker.data.ProducerIds;
import io.varve.broker.transaction.WriteAdmissions;
import io.varve.node.config.MemoryConfig;
import io.varve.node.metrics.BudgetMetrics;
import io.varve.node.metrics.FetchSessionMetrics;
import io.varve.node.metrics.NodeMetrics;
import io.varve.node.metrics.ProducerMetrics;
import io.varve.node.metrics.RackMetrics;
import io.varve.node.metrics.RefusedBatchMetrics;
import io.varve.node.peer.ForwardGrpcService;
import io.varve.node.registration.ProducerIdBlocks;
import io.varve.transport.BufferPool;

/** Assembles the broker's data plane from the parts of a node. */
final class DataPlanes {
    private DataPlanes() {}

    static DataPlane create(NodeContext node, PartitionLookup lookup, WriteAdmissions admissions) {
        CoreSteps base = node.base;
        NodeMetrics metrics = node.metrics();
        ThreadsStep threads = base.threads();
        var resources =
                new DataResources(threads.network().workers(), threads.calls(), threads.codecs(), BufferPool.DEFAULT);
        var throttle =
                new ProducerIdThrottle(threads.producerMemory(), threads.clock().instants(), resources::schedule);
        ProducerIdBlocks blocks = node.producerIds();
        ProducerIds producerIds = new ProducerIds(blocks::next, blocks::retireBelow, throttle::turn);
        base.metadata().source().listen(producerIds);
        MemoryConfig memory = base.config().memory();
        DataPlane plane = new DataPlane(
                lookup,
                node.router(),
                node.writer(),
                producerIds,
                resources,
                new DataLimits(memory.maxBatchBytes(), memory.chunkBudgetBytes(), memory.readBudgetBytes()),
                new DataMetrics(metrics.times(), new RefusedBatchMetrics(metrics.registry(), metrics.refusals())),
                admissions);
        plane.budget(MemoryBudget.Kind.READ).lendTo(threads.backlogReads().cache());
        metrics.collect(new BudgetMetrics(plane.budgets()));
        base.serve(ForwardGrpcService.of(plane));
        base.serve(ForwardGrpcService.ofConditionalAppends(plane));
        base.serve(ForwardGrpcService.ofPubSub(plane));
        metrics.collect(new ProducerMetrics(threads.producerMemory()));
        metrics.collect(new RackMetrics(plane.rackTraffic()));
        plane.fetchSessions().chargeTo(node.memory());
        metrics.collect(new FetchSessionMetrics(plane.fetchSessions()));
        return plane;
    }
}
