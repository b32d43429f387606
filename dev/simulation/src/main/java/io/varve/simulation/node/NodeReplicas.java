// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.loop.Ages;
import io.varve.loop.Loop;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.stream.MetadataUpdate;
import io.varve.node.partition.DamagedReplicas;
import io.varve.node.partition.NodePartitions;
import io.varve.replication.DamageException;
import io.varve.replication.LoopGroup;
import io.varve.replication.NodeFacts;
import io.varve.replication.Partition;
import io.varve.replication.PartitionEvents;
import io.varve.replication.PartitionRuntime;
import io.varve.replication.PeerPort;
import io.varve.replication.RemoteLog;
import io.varve.replication.port.Resignation;
import io.varve.replication.producer.ProducerMemory;
import io.varve.simulation.check.MqttChecks;
import io.varve.simulation.engine.SimRandom;
import io.varve.storage.DataDirectory;
import io.varve.storage.LogId;
import io.varve.storage.LogSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** The partitions of a simulated process: a node's own classes, on loops in virtual time, seen by the checks. */
final class NodeReplicas implements NodeFacts, PartitionEvents {
    private static final int ONE_IN_TRIM = 12;

    private final NodeServices node;
    private final boolean isTiering;
    private final List<VirtualLoop> virtual;
    private final LoopGroup loops;
    private final ReplicaWatch watch;
    private final DamagedReplicas damaged;
    private final NodePartitions partitions;
    private MetadataImage heard = MetadataImage.EMPTY;
    private MetadataImage image = MetadataImage.EMPTY;
    private @Nullable MetadataUpdate early; // what came before the node was registered
    private boolean following;
    private final ProducerMemory producerMemory;
    private long sessions;

    /**
     * What the replicas need of their process.
     *
     * @param virtual every loop that was opened
     * @param disk runs what blocks on files
     * @param onChange hears every image that was taken up
     */
    record Process(
            List<VirtualLoop> virtual,
            LoopGroup partitionLoops,
            Loop.Factory loops,
            Executor disk,
            PeerPort peers,
            DamagedReplicas damaged,
            Consumer<MetadataImage> onChange) {}

    NodeReplicas(NodeServices node, DataDirectory directory, Process process, SimHost host) {
        this.node = node;
        this.isTiering = host.isTiering();
        this.producerMemory = host.newProducerMemory();
        this.virtual = process.virtual();
        this.watch = new ReplicaWatch(node.nodeId(), directory, node.events(), host);
        this.loops = process.partitionLoops();
        this.damaged = process.damaged();
        Executor disk = task -> process.disk().execute(() -> {
            task.run();
            watch.lookForRemoved();
        });
        this.partitions = new NodePartitions(
                process.loops(),
                node.nodeId(),
                directory,
                new PartitionRuntime(loops, disk, ReplicaWatch.HEAP, this, this, process.peers(), watch),
                damaged,
                isTiering ? TightLimits::configuredTopic : TightLimits::topic,
                now -> {
                    image = now;
                    process.onChange().accept(now);
                },
                failure -> {
                    throw new IllegalStateException("the metadata is followed no further", failure);
                });
    }

    ReplicaWatch watch() {
        return watch;
    }

    LoopGroup loops() {
        return loops;
    }

    NodePartitions partitions() {
        return partitions;
    }

    /** The newest of all. */
    MetadataImage heard() {
        return heard;
    }

    /** The newest that all replicas have taken up. */
    MetadataImage image() {
        return image;
    }

    @Nullable
    HostedReplica find(LogId id) {
        return watch.find(id);
    }

    /**
     * The metadata moved. As on a node nothing is done before an image has this process' registration: what an older one does not know would be set aside.
     */
    void follow(MetadataUpdate update) {
        heard = update.image();
        if (following) {
            partitions.follower().note(update);
        } else {
            early = MetadataUpdate.reset(update.image());
            registered();
        }
    }

    /** Begins as soon as there is an image with the newest registration. */
    void registered() {
        MetadataUpdate first = early;
        if (!following
                && first != null
                && node.brokerEpoch() > 0
                && first.image().index() >= node.brokerEpoch()) {
            following = true;
            early = null;
            partitions.follower().note(first);
        }
    }

    /** What a node does from time to time: retention; and what a person asks for now and then. */
    void maintain(Ages ages, ToLongFunction<LogId> heldOffsets, SimRandom random) {
        for (HostedReplica each : watch.all()) {
            Partition partition = each.partition();
            if (each.log().settings().retentionBytes() != LogSettings.UNLIMITED) {
                node.events().queues().mayDelete(partition.id(), Long.MAX_VALUE);
            }
            boolean isKept = isTiering // Its scenario has an operator for trims.
                    || partition.name().startsWith("__")
                    || partition
                            .name()
                            .equals(MqttChecks.TOPIC + "-" + partition.id().partition());
            if (!isKept && random.nextInt(ONE_IN_TRIM) == 0) {
                long start = each.log().logStartOffset();
                long length = Math.max(0, partition.highWatermark() - start);
                long offset = start + random.nextLong(length + 1);
                node.events().queues().mayDelete(partition.id(), offset);
                var unused = partition.trim(offset).thenAccept(answer -> watch.trimAnswered(partition.id(), answer));
            } else {
                partition.hold().moveTo(heldOffsets.applyAsLong(partition.id()));
                // H19: faults prevent snapshots in every mode, but the scrubber that adds them runs only after damage.
                var unused = partition.maintain(ages).thenCompose(start -> partition.addMissingSnapshot(0));
            }
        }
    }

    List<HostedReplica> all() {
        return List.copyOf(watch.all());
    }

    /** Completes when nothing of them is under way any more. */
    CompletableFuture<Void> close(String why) {
        List<CompletableFuture<Void>> closed = new ArrayList<>();
        for (HostedReplica each : watch.all()) {
            closed.add(each.partition().close(why));
        }
        return CompletableFuture.allOf(closed.toArray(CompletableFuture<?>[]::new));
    }

    /** The process has ended: gives back what is held in memory. */
    void release() {
        watch.end();
        virtual.forEach(VirtualLoop::end);
        var unused = close("the process ended");
        List.copyOf(virtual).forEach(VirtualLoop::close); // what runs late may open another one
        loops.close();
    }

    // ---- what partitions know of the node

    @Override
    public long brokerEpoch() {
        return node.brokerEpoch();
    }

    @Override
    public ProducerMemory producerMemory() {
        return producerMemory;
    }

    @Override
    public long metadataIndex() {
        return partitions.follower().appliedIndex();
    }

    @Override
    public long nextSession() {
        return ++sessions;
    }

    @Override
    public RemoteLog.Opener remoteLogs() {
        return (local, reconciles) ->
                Objects.requireNonNull(node.groups().tiering()).open(local, reconciles);
    }

    // ---- what they tell it

    @Override
    public void onResigned(Partition partition, Resignation resignation) {
        node.resign(partition.id(), resignation);
    }

    @Override
    public void onFailed(Partition partition, Throwable cause) {
        String why = String.valueOf(cause.getMessage());
        if (cause instanceof DamageException) {
            damaged.found(partition.id(), why);
            node.replicaDamaged(partition.id(), why);
        } else {
            node.replicaStopped(partition.id(), why);
        }
    }

    @Override
    public void onHoles(Partition partition) {
        node.holesFound(partition.id());
    }

    @Override
    public void onLeading(Partition partition, int leaderEpoch) {
        node.groups().onLeading(partition, leaderEpoch);
    }

    @Override
    public void onLeadingEnded(Partition partition, int leaderEpoch) {
        node.groups().onLeadingEnded(partition, leaderEpoch);
    }
}
