// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.loop.Ages;
import io.varve.loop.Loop;
import io.varve.metadata.DiskSpace;
import io.varve.metadata.VoterSet;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody.ResignLeadership;
import io.varve.metadata.controller.ReplicaAnswer;
import io.varve.metadata.image.MetadataError;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.runtime.TaskWatch;
import io.varve.metadata.stream.MetadataUpdate;
import io.varve.node.config.MembershipConfig;
import io.varve.node.health.LatencySampler;
import io.varve.node.health.TimedPeers;
import io.varve.node.partition.DamagedReplicas;
import io.varve.node.partition.ReplicaMetadata;
import io.varve.node.partition.ReplicaReports;
import io.varve.node.push.InSyncRequests;
import io.varve.node.push.PushDependencies;
import io.varve.node.push.PushSettings;
import io.varve.node.push.ReplicaPush;
import io.varve.node.registration.BrokerEpochs;
import io.varve.node.registration.BrokerSession;
import io.varve.node.registration.ProducerIdBlocks;
import io.varve.node.upkeep.Maintenance;
import io.varve.replication.LoopGroup;
import io.varve.replication.Partition;
import io.varve.replication.link.NodeIdentity;
import io.varve.replication.link.ProtocolRange;
import io.varve.replication.port.Resignation;
import io.varve.simulation.check.WorldEvents;
import io.varve.simulation.engine.NetStream;
import io.varve.simulation.engine.NodeProcess;
import io.varve.simulation.engine.StreamHandler;
import io.varve.storage.DataDirectory;
import io.varve.storage.DirectorySettings;
import io.varve.storage.LogException;
import io.varve.storage.LogId;
import io.varve.storage.LogSettings;
import io.varve.storage.file.FileStore;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One process of a simulated node, from its start to its end: everything that is forgotten with it. */
final class RunningNode implements NodeServices, BrokerSession.Owner, PushDependencies.Metadata {
    /** Nothing that is done again and again may fail. */
    static final TaskWatch TASKS = new TaskWatch() {
        @Override
        public void ran(String task, @Nullable Throwable failure) {
            if (failure != null) {
                throw new IllegalStateException(task + " failed", failure);
            }
        }

        @Override
        public void broke(String timer, Throwable failure) {
            throw new IllegalStateException("an event of " + timer + " failed", failure);
        }
    };

    private static final int PARTITION_LOOPS = 2;
    private static final int MAX_BATCH_BYTES = 16 << 10;
    private static final long TAIL_CACHE_BYTES =
            48 << 10; // small: followers that are a little behind read from the disk
    private static final Duration HEARTBEAT = Duration.ofMillis(500);
    private static final Duration SESSION = Duration.ofSeconds(3);
    private static final long TICK_NANOS = 100_000_000L;
    private static final long CHECKPOINT_NANOS = 1_500_000_000L;
    private static final long RETENTION_NANOS = 2_100_000_000L;
    private static final long OFFLINE_NANOS = 1_000_000_000L;

    private final SimHost host;
    private final NodeWorld world;
    private final NodeProcess process;
    private final NodeLoop loop;
    private final BrokerEpochs epochs;
    private final DataDirectory directory;
    private final SimIo io;
    private final List<VirtualLoop> loops = new ArrayList<>();
    private final NodeReplicas replicas;
    final NodeDisk disk;
    final NodeRepair repair;
    private final SimPeers peers;
    private final NodeProgress progress;
    private final ReplicaPush push;
    private final BrokerSession broker;
    private final ControlPlane control;
    private final FrontDoor front;
    private final NodeGroups groups;
    private long bytesInFlight; // when somebody last looked
    private boolean stopping;
    private boolean marked;

    /** Opens what is on the disk; throws if that cannot be done, and then there is no process. */
    RunningNode(SimHost host, NodeWorld world, FileStore disk) throws IOException {
        this.host = host;
        this.world = world;
        this.process = host.process();
        this.loop = new NodeLoop(process, this::turnEnded);
        this.epochs = new BrokerEpochs(
                disk, SimHost.DATA, DataDirectory.identify(disk, SimHost.DATA).directoryId());
        boolean stoppedCleanly = epochs.takeCleanStop(); // before any log is opened (P29)
        this.io = new SimIo(process, host.pace(), host.random(), this::turnEnded);
        InstantSource clock = () -> Instant.ofEpochMilli(process.time().currentTimeMillis());
        this.directory = DataDirectory.open(
                disk,
                SimHost.DATA,
                new DirectorySettings(io, LogSettings.DEFAULT, clock, TightLimits.journal(host.nodeId())));
        UUID incarnation = host.incarnation();
        NodeIdentity self = new NodeIdentity(world.clusterId(), host.nodeId(), incarnation, ProtocolRange.CURRENT);
        this.control = new ControlPlane(world, process, this::openLoop, incarnation);
        this.peers = new SimPeers(host.nodeId(), world.network(), this::openLoop);
        TimedPeers timedPeers = new TimedPeers(peers);
        this.progress = new NodeProgress(process, world.network(), control, timedPeers, io, loops, disk);
        LoopGroup partitionLoops =
                new LoopGroup(PARTITION_LOOPS, TAIL_CACHE_BYTES, this::openLoop, TightLimits.push(host.nodeId()));
        this.push = new ReplicaPush(
                self,
                new PushDependencies(partitionLoops, this::partition, this),
                PushSettings.forBatchesUpTo(MAX_BATCH_BYTES, "simulation")
                        .withLinksMax(TightLimits.linksMax(host.nodeId())),
                new InSyncRequests(host.nodeId(), control.controller()::alterPartition),
                timedPeers,
                host::linkSettings);
        this.replicas = new NodeReplicas(
                this,
                directory,
                new NodeReplicas.Process(
                        loops,
                        partitionLoops,
                        this::openLoop,
                        this::afterRead,
                        push,
                        new DamagedReplicas(this::self, control.controller()::report),
                        this::applied),
                host);
        this.repair = new NodeRepair(host, world, this, directory, this::openLoop, this::afterRead);
        this.disk = new NodeDisk(host, loop, replicas, directory, this::openLoop, this::afterRead);
        this.broker = new BrokerSession(
                this::openLoop,
                control.voters(),
                host.registration(directory, epochs, stoppedCleanly),
                epochs,
                new MembershipConfig(HEARTBEAT, SESSION),
                TASKS,
                this);
        this.groups = new NodeGroups(this, replicas::heard, this::openLoop);
        this.front = new FrontDoor(
                this,
                replicas,
                replicas::image,
                new ProducerIdBlocks(() -> control.controller().allocateProducerIds(host.nodeId(), brokerEpoch())),
                control::administer);
    }

    /** Begins to work. */
    void start() {
        if (world.plan().shape().transactions() || CutTraffic.isIn(world.plan())) {
            groups.attach(new NodeTransactions(host, world, this, front, this::openLoop));
        }
        if (world.plan().shape().queues()) {
            groups.attach(new NodeQueues(host, world, this, front, control.controller(), this::openLoop));
        }
        if (world.plan().shape().mqtt()) {
            groups.attach(new SimMqtt(host, world, this, this::openLoop));
        }
        if (world.plan().shape().mirroring()) {
            groups.attach(new NodeLinks(host, world, this, control, this::openLoop));
        }
        if (world.plan().shape().tiering()) {
            groups.attach(new NodeTiering(host, world, this, control, this::openLoop));
        }
        directory.onOffline(cause -> loop.post("directory offline", this::directoryFailed));
        replicas.watch().tellAllRecovered();
        world.network().listen(host.nodeId(), this::accept);
        progress.whenTimeIsKnown(world, this::openLoop, broker, new LateMetadata(host, loop, this::apply));
        var unused = broker.registered().thenAccept(self -> {
            replicas.registered();
            push.registered(self.brokerEpoch());
        });
        broker.start();
        progress.start(this::openLoop, broker, replicas.loops()::cutOff);
        every(LatencySampler.INTERVAL.toNanos(), "sample latencies", () -> progress.sampleLatencies(image()));
        every(TICK_NANOS, "tick", this::tick);
        every(CHECKPOINT_NANOS, "checkpoint", this::checkpoint);
        if (world.plan().shape().endNanos() > 0) { // A scripted run has no end, and its records must stay.
            every(RETENTION_NANOS / (world.plan().shape().tiering() ? 3 : 1), "retention", this::maintain);
        }
        if (host.hasRot()) {
            repair.beginScrub();
        }
    }

    private void maintain() {
        Ages ages = loop.clock().ages();
        groups.retain(heldOffsets -> {
            if (isAlive() && directory.failure().isEmpty()) {
                replicas.maintain(ages, heldOffsets, host.random());
            }
        });
    }

    void every(long nanos, String label, Runnable task) {
        loop.after(nanos, label, () -> {
            task.run();
            every(nanos, label, task);
        });
    }

    private void tick() {
        var unused = push.links()
                .thenAccept(all -> bytesInFlight = all.stream()
                        .mapToLong(link -> link.dataInFlightBytes() + link.catchUpInFlightBytes())
                        .sum());
    }

    @Nullable
    Partition partition(LogId id) {
        HostedReplica found = replicas.find(id);
        return found == null ? null : found.partition();
    }

    /** What is thrown ends the run: nothing here may fail. */
    private Loop openLoop(String name, Runnable endOfTurn, Consumer<Throwable> onFailure) {
        VirtualLoop opened = new VirtualLoop(process, host.random(), name, endOfTurn, this::turnEnded);
        loops.add(opened);
        return opened;
    }

    private void afterRead(Runnable reading) {
        if (process.alive()) {
            process.afterVirtual(host.pace().readNanos(host.random()), "read", null, () -> {
                reading.run();
                turnEnded();
            });
        }
    }

    private void checkpoint() {
        try {
            if (directory.failure().isEmpty()) {
                directory.checkpoint();
            }
        } catch (LogException e) {
            // Tried again; a failed flush takes the directory offline by itself.
        }
    }

    private void turnEnded() {
        world.events().stepped();
        host.lookAtDisk();
    }

    private @Nullable StreamHandler accept(NetStream stream, int from, Object hello) {
        return switch (stream.kind()) {
            case DATA, CATCH_UP, CONTROL -> peers.accept(stream);
            case METADATA -> control.accept(stream);
            case CONTROLLER ->
                hello.equals(SimReach.HELLO)
                        ? SimReach.accept(stream, this::report)
                        : control.voters().accept(stream);
            case PROGRESS -> progress.accept(stream, hello);
            case MQTT -> groups.mqtt().accept(stream, hello);
            case PRODUCE, CLIENT -> host.clientDoor().accept(stream, loop, front, groups, repair);
        };
    }

    // ---- metadata

    private void apply(MetadataUpdate update) {
        if (!stopping) {
            replicas.follow(update);
        }
    }

    /** All replicas have taken up an image. */
    private void applied(MetadataImage now) {
        world.events().applied(host.nodeId(), now);
        broker.imageApplied(now);
        push.registered(brokerEpoch()); // a registration that was sent twice may have given it another epoch
        push.imageApplied(ReplicaMetadata.members(now), now.brokers().keySet());
        groups.imageChanged();
    }

    // ---- what the life of the registration asks for

    @Override
    public void metadataWanted(long index) {
        wanted(index);
    }

    @Override
    public void isolated(boolean now) {
        replicas.loops().isolated(now);
        groups.isolated(now);
    }

    @Override
    public DiskSpace diskSpace() {
        return disk.space();
    }

    @Override
    public void mustStop(MetadataError why) {
        exit(false);
    }

    /** A rolling restart begins: others lead what this node leads, then everything is flushed. */
    void shutDown() {
        var unused = broker.leave().thenRun(() -> {
            stopping = true;
            var closed = replicas.close("the node shuts down")
                    .thenRun(() -> loop.post("flush and mark", () -> exit(flush())));
        });
    }

    private boolean flush() {
        try {
            boolean healthy = directory.failure().isEmpty();
            progress.time.store();
            directory.close();
            if (healthy) {
                marked = true; // from here on everything is on the disk, and the proof may be, too
                epochs.noteCleanStop();
            }
            return healthy;
        } catch (IOException e) {
            return false;
        }
    }

    /** After this turn: nothing of the process may be left in the middle of something. */
    private void exit(boolean clean) {
        host.exitSoon(clean);
    }

    private void directoryFailed() {
        broker.directoryFailed();
        loop.after(OFFLINE_NANOS, "exit after a failed directory", () -> exit(false));
    }

    /** Gives back the memory of a process that ended. */
    void release() {
        loop.stop();
        replicas.release();
        try {
            push.close(); // its loops run what comes at once by now
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        directory.abandon();
    }

    // ---- services

    @Override
    public int nodeId() {
        return host.nodeId();
    }

    @Override
    public NodeLoop loop() {
        return loop;
    }

    @Override
    public boolean isAlive() {
        return process.alive();
    }

    @Override
    public WorldEvents events() {
        return world.events();
    }

    @Override
    public NodeGroups groups() {
        return groups;
    }

    @Override
    public long brokerEpoch() {
        return broker.brokerEpoch();
    }

    BrokerRef self() {
        return new BrokerRef(host.nodeId(), brokerEpoch());
    }

    @Override
    public long appliedMetadataIndex() {
        return replicas.metadataIndex();
    }

    // ---- what the links ask of the metadata

    @Override
    public long appliedIndex() {
        return appliedMetadataIndex();
    }

    @Override
    public void wanted(long index) {
        control.source().wanted(index);
    }

    @Override
    public void resign(LogId id, Resignation resignation) {
        var unused = control.controller()
                .resignLeadership(new ResignLeadership(
                        self(),
                        id.topicId(),
                        id.partition(),
                        resignation.leaderEpoch(),
                        resignation.reason().name(),
                        resignation.reopened(),
                        resignation.recordsLost()));
    }

    /** After an I/O error somebody looks at it and starts the node anew; without one, a broken invariant has stopped it. */
    @Override
    public void replicaStopped(LogId id, String why) {
        if (host.hasIoFaults()) {
            loop.after(OFFLINE_NANOS, "exit after a failed replica", () -> exit(false));
        } else {
            world.events().replicaStopped(host.nodeId(), id, why);
        }
    }

    @Override
    public void replicaDamaged(LogId id, String why) {
        if (host.hasRot()) {
            world.events().rotted(host.nodeId(), id, 0); // nobody can be given anything of it from now on
        }
        if (!host.hasIoFaults() && !host.hasRot()) {
            world.events().replicaStopped(host.nodeId(), id, why);
        }
    }

    @Override
    public void holesFound(LogId id) {
        repair.check(id);
    }

    // ---- who votes

    VoterSet.Voter grantVote() {
        return control.grantVote();
    }

    void learn(VoterSet voters) {
        control.learn(voters);
    }

    // ---- for those who see everything

    /** Whether everything is on the disk, and the proof of that may be, too. */
    boolean isMarked() {
        return marked;
    }

    MetadataImage image() {
        return replicas.image();
    }

    /** On the links that are up. */
    long bytesInFlight() {
        return bytesInFlight;
    }

    NodeReplicas replicas() {
        return replicas;
    }

    /** What this process has of a partition that nobody leads. */
    private ReplicaAnswer report(SimReach.Question asked) {
        return new ReplicaReports(directory, replicas.partitions().table(), this::brokerEpoch)
                .report(asked.broker().brokerEpoch(), asked.replica());
    }

    Maintenance jobs() {
        return disk.jobs();
    }

    NodeProgress progress() {
        return progress;
    }

    SimIo io() {
        return io;
    }
}
