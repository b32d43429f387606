// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import com.google.protobuf.Message;
import io.varve.broker.error.BrokerException;
import io.varve.broker.peer.PeerCalls;
import io.varve.loop.Loop;
import io.varve.metadata.DiskSpace;
import io.varve.node.config.ScrubConfig;
import io.varve.node.health.NodeHealth;
import io.varve.node.repair.Donor;
import io.varve.node.repair.HoleRepair;
import io.varve.node.repair.RepairNode;
import io.varve.node.repair.ReplacedLogs;
import io.varve.node.upkeep.Job;
import io.varve.node.upkeep.JobScheduler;
import io.varve.node.upkeep.Scrubber;
import io.varve.proto.internal.v1.RepairReadRequest;
import io.varve.proto.internal.v1.RepairReadResponse;
import io.varve.proto.internal.v1.ScrubReplicaRequest;
import io.varve.replication.MissingSnapshots;
import io.varve.simulation.client.ClientAnswer;
import io.varve.simulation.client.NodeFront;
import io.varve.simulation.engine.Shape;
import io.varve.simulation.engine.SimRandom;
import io.varve.storage.DataDirectory;
import io.varve.storage.LogId;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a node's scrub, repairs and donations in a simulated process. Nothing starts before there is damage, so that runs without any have no further
 * events.
 */
final class NodeRepair implements PeerCalls {
    private static final Duration SWEEP = Duration.ofSeconds(1);
    private static final ScrubConfig SCRUB = new ScrubConfig(80 << 10, Duration.ofMillis(500));
    private static final int ONE_IN_CRASH = 8;
    private static final int PATCH_OPERATIONS_MAX = 12;

    private final SimHost host;
    private final NodeWorld world;
    private final RunningNode node;
    private final Loop.Factory loops;
    private final SimRandom random;
    private final PeerCalls peers;
    private final RepairNode resources;
    private @Nullable HoleRepair repair;
    private boolean scrubs;

    NodeRepair(
            SimHost host,
            NodeWorld world,
            RunningNode node,
            DataDirectory directory,
            Loop.Factory loops,
            Executor disk) {
        this.host = host;
        this.world = world;
        this.node = node;
        this.loops = loops;
        this.random = host.random().stream("repair", (int) host.starts());
        this.peers = new SimPeerCalls(node, new ClientMachine(host.process(), world.network(), random));
        this.resources =
                new RepairNode(directory, node::image, id -> Optional.ofNullable(node.partition(id)), this, disk);
    }

    void beginScrub() {
        if (!scrubs) {
            scrubs = true;
            var scrubber = new Scrubber(
                    resources.directory(),
                    SCRUB,
                    this::addSnapshot,
                    new NodeHealth(),
                    () -> Instant.ofEpochMilli(node.loop().clock().currentTimeMillis()));
            node.jobs().add(scrubber, Job.Kind.SCRUB, new JobScheduler.Rate(SCRUB::bytesPerSecond), Duration.ZERO);
            repair().sweep(new ReplacedLogs(
                    resources,
                    () -> node.diskSpace() == DiskSpace.FULL,
                    () -> CompletableFuture.completedFuture(
                            node.brokerEpoch() > 0 && node.image().index() >= node.brokerEpoch()),
                    SWEEP));
        }
    }

    private CompletableFuture<Optional<MissingSnapshots.Added>> addSnapshot(LogId id, long fromOffset) {
        return resources
                .replicas()
                .apply(id)
                .map(replica -> replica.addMissingSnapshot(fromOffset))
                .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()));
    }

    void check(LogId id) {
        repair().check(id);
    }

    private HoleRepair repair() {
        if (repair == null) {
            repair = new HoleRepair(resources, loops.open("repair", () -> {}, failure -> {}));
        }
        return repair;
    }

    static boolean serves(Message request) {
        return request instanceof RepairReadRequest || request instanceof ScrubReplicaRequest;
    }

    void receive(Message request, NodeFront.Reply reply) {
        Donor donor = new Donor(resources);
        CompletableFuture<? extends Message> response = request instanceof RepairReadRequest read
                ? donor.read(read)
                : donor.scrub((ScrubReplicaRequest) request);
        var unused = response.whenComplete((value, failure) ->
                reply.answer(new ClientAnswer.Value(failure == null ? value : BrokerException.errorOf(failure))));
    }

    @Override
    public <R extends Message> CompletableFuture<R> call(
            int nodeId, Message request, Class<R> responseType, Duration timeout) {
        return peers.call(nodeId, request, responseType, timeout).thenApply(response -> {
            if (response instanceof RepairReadResponse read
                    && !read.getBatches().isEmpty()) {
                mayCrash();
            }
            return response;
        });
    }

    /** Ends the process or its power in one of the next disk operations, which are likely to be those of the patch. */
    private void mayCrash() {
        Shape shape = world.plan().shape();
        if (shape.damage() && world.scheduler().now() < shape.faultsEndNanos() && random.nextInt(ONE_IN_CRASH) == 0) {
            host.disk().crashAfter(1 + random.nextInt(PATCH_OPERATIONS_MAX), random.nextBoolean());
            host.countRepair("crashes planned in a patch", 1);
        }
    }

    @Override
    public int self() {
        return node.nodeId();
    }

    /** Reports what this process has repaired. */
    void count(ObjLongConsumer<String> counter) {
        if (repair != null) {
            counter.accept("patches", repair.patches());
            counter.accept("patched bytes", repair.patchedBytes());
            counter.accept("rebuilds", repair.rebuilds());
        }
    }
}
