// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.broker.coordinator.InternalTopic;
import io.varve.memory.StateMemory;
import io.varve.metadata.command.BrokerRef;
import io.varve.metadata.command.CommandBody.ResignLeadership;
import io.varve.node.control.ReplicaGrpcService;
import io.varve.node.feature.NodeStep;
import io.varve.node.partition.DamagedReplicas;
import io.varve.node.partition.IsrRemovalLog;
import io.varve.node.partition.NodePartitions;
import io.varve.node.partition.PartitionMemory;
import io.varve.node.partition.ReplicaReports;
import io.varve.node.partition.Resignations;
import io.varve.node.partition.TopicSettings;
import io.varve.node.registration.BrokerSession;
import io.varve.node.repair.HoleRepair;
import io.varve.replication.NodeFacts;
import io.varve.replication.Partition;
import io.varve.replication.PartitionEvents;
import io.varve.replication.PartitionRuntime;
import io.varve.replication.RemoteLog;
import io.varve.replication.ReplicaProbe;
import io.varve.replication.leader.LeaderSettings;
import io.varve.replication.port.Resignation;
import io.varve.replication.producer.ProducerMemory;
import io.varve.storage.LogId;
import io.varve.transport.BufferPool;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens the replicas that the metadata assigns to this node, and waits until the controller has unfenced the node. */
final class PartitionsStep implements NodeStep {

    private static final Logger LOG = LoggerFactory.getLogger(PartitionsStep.class);

    private final CoreSteps base;
    private final PushStep push;
    private final Features features;
    private final ChangeNotifier changes;
    private final BooleanSupplier stopWanted;
    private final Consumer<Throwable> onFatal;
    private volatile @Nullable NodePartitions partitions; // written at the start, read by loops

    /** Notifies its listeners after the replicas have applied a metadata change. */
    static final class ChangeNotifier {

        private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

        void listen(Runnable listener) {
            listeners.add(listener);
        }

        void notifyListeners() {
            listeners.forEach(Runnable::run);
        }
    }

    /**
     * @param stopWanted polled while the step waits for the quorum
     * @param onFatal called if this node's replicas cannot apply a metadata change
     */
    PartitionsStep(
            CoreSteps base,
            PushStep push,
            Features features,
            ChangeNotifier changes,
            BooleanSupplier stopWanted,
            Consumer<Throwable> onFatal) {
        this.base = base;
        this.push = push;
        this.features = features;
        this.changes = changes;
        this.stopWanted = stopWanted;
        this.onFatal = onFatal;
    }

    @Override
    public String name() {
        return "partitions";
    }

    @Override
    public void start() throws Exception {
        BrokerSession session = base.registration().session();
        DamagedReplicas damaged = new DamagedReplicas(
                () -> base.registration().broker(), base.controller().controller()::report);
        Resignations resignations = new Resignations(base.threads().timer(), this::resign, damaged::found);
        List<InternalTopic> coordinators = features.observeTopics();
        PartitionRuntime runtime = new PartitionRuntime(
                base.threads().loops(),
                base.threads().coldReads(),
                BufferPool.DEFAULT,
                new EventRouter(resignations, coordinators, features.repair.repair()),
                new Facts(),
                push.push(),
                ReplicaProbe.of(LeaderSettings.DEFAULT.scaled(
                        base.config().cluster().membership().timeoutFactor())),
                base.threads().backlogReads());
        NodePartitions replicas = new NodePartitions(
                base.threads().watchedLoops(),
                base.nodeId(),
                base.data().directory(),
                runtime,
                damaged,
                (topic, nodeId) ->
                        TopicSettings.of(topic, nodeId).within(base.config().disk()),
                image -> {
                    push.imageApplied(image);
                    features.imageChanged();
                    session.imageApplied(image);
                    changes.notifyListeners();
                },
                onFatal);
        partitions = replicas;
        features.node.use(replicas);
        base.registration().onIsolated(isolated -> {
            base.threads().loops().isolated(isolated);
            features.onIsolated(isolated);
        });
        var reports = new ReplicaReports(
                base.data().directory(),
                replicas.table(),
                () -> base.registration().broker().brokerEpoch());
        base.serve(new ReplicaGrpcService(reports::report));
        // Logs that the image does not know are set aside, so wait for an image that contains this registration and all
        // earlier changes.
        awaitQuorum(
                base.controller().client().reached(base.registration().broker().brokerEpoch()), "send it the metadata");
        InitialSecurity.requireChosenMode(
                base.config(), base.image()); // The node is still fenced, so it leads nothing.
        chargePartitions(session);
        logIsrRemovals();
        replicas.follow(base.metadata().source());
        awaitQuorum(session.unfenced(), "unfence it");
    }

    private void logIsrRemovals() {
        var log = new IsrRemovalLog(base.threads().push().counters());
        base.metadata().source().listen(log);
        var unused = base.threads().timer().every("logging ISR removals", IsrRemovalLog.INTERVAL, log::logProposals);
    }

    /** Ends the start before any replica is opened if they cannot all fit. */
    private void chargePartitions(BrokerSession session) throws StartFailure {
        int nodeId = base.nodeId();
        StateMemory pool = base.threads().stateMemory();
        PartitionMemory memory = new PartitionMemory(nodeId, pool);
        Runnable update = () -> memory.update(base.image(), partitions().table());
        update.run();
        StoredStateCheck.require(nodeId, pool.storedBytes());
        var unused = base.threads().timer().every("charging partitions", PartitionMemory.INTERVAL, update::run);
        session.reportPartitionLimit(
                memory::limitBytes, bytes -> base.threads().timer().execute(() -> memory.refused(bytes)));
    }

    NodePartitions partitions() {
        return Objects.requireNonNull(partitions);
    }

    @Override
    public void stop() throws Exception {
        NodePartitions replicas = partitions;
        if (replicas != null) {
            replicas.close();
        }
    }

    private void awaitQuorum(CompletableFuture<Void> step, String what) throws Exception {
        int nodeId = base.nodeId();
        StepSequence.await(
                step,
                stopWanted,
                "node %d was stopped before the quorum could %s".formatted(nodeId, what),
                () -> LOG.warn("node {}: waiting for the quorum to {}", nodeId, what));
    }

    /** Routes failures and resignations to their handler, and leadership changes to the coordinators. */
    private record EventRouter(PartitionEvents failures, List<InternalTopic> coordinators, HoleRepair repair)
            implements PartitionEvents {
        @Override
        public void onHoles(Partition partition) {
            repair.check(partition.id());
        }

        @Override
        public void onResigned(Partition partition, Resignation resignation) {
            failures.onResigned(partition, resignation);
        }

        @Override
        public void onFailed(Partition partition, Throwable cause) {
            failures.onFailed(partition, cause);
        }

        @Override
        public void onLeading(Partition partition, int leaderEpoch) {
            coordinators.forEach(topic -> topic.onLeading(partition, leaderEpoch));
        }

        @Override
        public void onLeadingEnded(Partition partition, int leaderEpoch) {
            coordinators.forEach(topic -> topic.onLeadingEnded(partition, leaderEpoch));
        }
    }

    /** The state of this node that its partitions read. */
    private final class Facts implements NodeFacts {

        private final AtomicLong sessions = new AtomicLong();

        @Override
        public long brokerEpoch() {
            return base.registration().broker().brokerEpoch();
        }

        @Override
        public long metadataIndex() {
            return features.node.appliedIndex();
        }

        @Override
        public ProducerMemory producerMemory() {
            return base.threads().producerMemory();
        }

        @Override
        public RemoteLog.Opener remoteLogs() {
            return features.tiering.remoteLogs();
        }

        @Override
        public long nextSession() {
            return sessions.incrementAndGet();
        }
    }

    private CompletableFuture<?> resign(LogId replica, Resignation resignation) {
        BrokerRef self = base.registration().broker();
        return base.controller()
                .controller()
                .resignLeadership(new ResignLeadership(
                        self,
                        replica.topicId(),
                        replica.partition(),
                        resignation.leaderEpoch(),
                        resignation.reason().name(),
                        resignation.reopened(),
                        resignation.recordsLost()));
    }
}
