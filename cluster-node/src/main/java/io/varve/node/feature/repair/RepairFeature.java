// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.repair;

import io.varve.broker.error.BrokerException;
import io.varve.grpc.call.ServiceBinder;
import io.varve.loop.BoundedPool;
import io.varve.loop.Loop;
import io.varve.node.feature.Feature;
import io.varve.node.feature.FeatureContext;
import io.varve.node.repair.Donor;
import io.varve.node.repair.HoleRepair;
import io.varve.node.repair.RepairNode;
import io.varve.node.repair.ReplacedLogs;
import io.varve.proto.internal.v1.RepairServiceGrpc;
import io.varve.proto.v1.ErrorReason;
import io.varve.storage.DataDirectory;
import io.varve.storage.LogException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Repairs this node's logs, and serves its copies to the repairs of other nodes. <i>Thread-safe</i> once it has started. */
public final class RepairFeature implements Feature {
    private static final Duration SWEEP_INTERVAL = Duration.ofSeconds(30);

    /** Producers may wait for a repair, so it shares no threads with the consumers of a backlog. Each caller has one task at a time. */
    private final Executor disk = BoundedPool.of("repair-io", 4, Integer.MAX_VALUE);

    private final FeatureContext node;
    private final Supplier<DataDirectory> directory;
    private volatile @Nullable HoleRepair repair; // volatile: set at the start, read by loops
    private @Nullable Loop loop;

    public RepairFeature(FeatureContext node, Supplier<DataDirectory> directory) {
        this.node = node;
        this.directory = directory;
    }

    @Override
    public String name() {
        return "repair";
    }

    @Override
    public void start() {
        RepairNode resources = new RepairNode(
                directory.get(),
                node::image,
                id -> Optional.ofNullable(node.replica(id.topicId(), id.partition())),
                node.router().peers(),
                disk);
        loop = node.loops().open("repair", () -> {}, failure -> FeatureContext.failed("a repair", failure));
        HoleRepair started = new HoleRepair(resources, loop);
        repair = started;
        Donor donor = new Donor(resources);
        node.serve(new ServiceBinder(RepairServiceGrpc.getServiceDescriptor(), node.calls())
                .peer(RepairServiceGrpc.getRepairReadMethod(), request -> reported(donor.read(request)))
                .peer(RepairServiceGrpc.getScrubReplicaMethod(), request -> reported(donor.scrub(request)))
                .peer(
                        RepairServiceGrpc.getDescribeHolesMethod(),
                        request -> CompletableFuture.supplyAsync(() -> started.describe(request), node.calls())));
        // Only a node with a lease knows that its metadata is up to date.
        started.sweep(new ReplacedLogs(resources, () -> node.disk().refusal() != null, node::hasLease, SWEEP_INTERVAL));
    }

    /** A donor's log may itself be damaged or closed, which the caller expects. */
    private static <T> CompletableFuture<T> reported(CompletableFuture<T> answer) {
        return answer.exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                BrokerException.unwrap(failure) instanceof LogException known
                        ? new BrokerException(
                                ErrorReason.ERROR_REASON_KAFKA_STORAGE_ERROR, String.valueOf(known.getMessage()))
                        : failure));
    }

    /** Returns the repair of the started feature. */
    public HoleRepair repair() {
        return Objects.requireNonNull(repair);
    }

    @Override
    public void stop() {
        if (loop != null) {
            loop.close();
        }
    }
}
