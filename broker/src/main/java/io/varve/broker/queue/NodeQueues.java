// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.queue;

import io.varve.broker.data.DataPlane;
import io.varve.broker.data.PartitionLookup;
import io.varve.broker.data.SkippedOffsets;
import io.varve.broker.error.BrokerException;
import io.varve.broker.queue.admin.QueueLeaderCalls;
import io.varve.broker.queue.dead.DeadLetterWriter;
import io.varve.broker.queue.state.QueueStateCalls;
import io.varve.broker.security.ClientText;
import io.varve.coordinator.core.CoordinatorException;
import io.varve.loop.BoundedPool;
import io.varve.loop.Loop;
import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.queue.QueueCoordinator;
import io.varve.queue.core.Grant;
import io.varve.queue.core.PendingBudget;
import io.varve.queue.core.QueueObserver;
import io.varve.queue.core.QueuePartition;
import io.varve.queue.core.QueuePort;
import io.varve.queue.leader.LeaderCores;
import io.varve.queue.leader.LeaderHost;
import io.varve.queue.leader.OpenCore;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The queues of the partitions that one node leads, connected to its logs and to the coordinators of their state. <i>Thread-safe.</i> */
public final class NodeQueues implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeQueues.class);
    private static final int NAME_CHARS_MAX = 255;

    /** A scan can hold 64 MiB of decompressed records, so there is one thread for each 512 MiB of heap. */
    private static final long HEAP_PER_SCAN_THREAD = 512L << 20;

    private static final int SCANS_QUEUED_MAX = 10_000;

    /**
     * What workers can make one node hold. <i>Immutable.</i>
     *
     * @param pendingBytes the heap for the unfinished records of all cores (Q9)
     * @param acks acknowledgements that are not answered yet; one session may have a quarter of them
     */
    public record Limits(long pendingBytes, int sessions, int acks, LeaderCores.Limits cores) {
        public static Limits of(long pendingBytes) {
            return new Limits(pendingBytes, 50_000, 400_000, LeaderCores.Limits.DEFAULT);
        }
    }

    /** The cores and the sessions of the queues of one loop. */
    final class Part {
        final LeaderCores cores;
        final Set<QueueSession> sessions = ConcurrentHashMap.newKeySet();
        private final AtomicBoolean isRecheckPosted = new AtomicBoolean();
        private MetadataImage checked = image.get(); // confined to the loop

        Part(LeaderCores cores) {
            this.cores = cores;
        }

        private void recheck() {
            if (isRecheckPosted.compareAndSet(false, true)) {
                cores.loop().post(() -> {
                    isRecheckPosted.set(false);
                    MetadataImage before = checked;
                    checked = image.get();
                    cores.recheck();
                    for (QueueSession session : sessions) {
                        if (before.security() != checked.security() || session.readsDeadLetters) { // Q22, Q25
                            session.recheckAccess();
                        }
                    }
                });
            }
        }
    }

    final QueueStateCalls states;
    final DataPlane data;
    final PartitionLookup lookup;

    final Supplier<MetadataImage> image;

    final Limits limits;
    final DeadLetterWriter deadLetters;
    final ExecutorService scans = BoundedPool.of("queue-scan", scanThreads(), SCANS_QUEUED_MAX);
    final PendingBudget budget;
    final StateMemory.Account workers;
    final AtomicInteger sessionCount = new AtomicInteger();
    final AtomicInteger unansweredAcks = new AtomicInteger();
    final AtomicLong slicersBytes = new AtomicLong();
    /** Makes a dead-letter topic ready for the records of a partition. The broker sets it before any worker can attach. */
    volatile BiFunction<QueuePartition, String, CompletableFuture<?>> prepareDeadLetters =
            (partition, topic) -> CompletableFuture.completedFuture(null);

    private final Function<QueuePartition, QueueObserver> observers;
    private final QueueCoordinator coordinator;
    private final List<Part> parts = new ArrayList<>();
    private final SkippedOffsets skipped = new SkippedOffsets(LOG::warn);
    private volatile boolean isIsolated; // volatile: set by the node's session, read by the loops and by listeners

    /**
     * @param coordinator provides the queue loops; close it after this
     * @param observers returns the observer of a new core
     */
    public NodeQueues(
            QueueCoordinator coordinator,
            QueueStateCalls states,
            DataPlane data,
            PartitionLookup lookup,
            Supplier<MetadataImage> image,
            Limits limits,
            Function<QueuePartition, QueueObserver> observers) {
        this.coordinator = coordinator;
        this.states = states;
        this.data = data;
        this.lookup = lookup;

        this.image = image;

        this.limits = limits;
        this.observers = observers;
        this.deadLetters = new DeadLetterWriter(data, image, coordinator.pool());
        this.budget = new PendingBudget(limits.pendingBytes(), coordinator.pool());
        this.workers = coordinator.pool().open(StateShare.QUEUES, "workers");
        for (Loop loop : coordinator.loops()) {
            LeaderCores cores = parts.isEmpty()
                    ? new LeaderCores(loop, new Host(), budget, limits.cores())
                    : parts.getFirst().cores.forAnotherLoop(loop);
            coordinator.onEndOfTurn(parts.size(), cores::endOfTurn);
            parts.add(new Part(cores));
        }
    }

    private static int scanThreads() {
        Runtime runtime = Runtime.getRuntime();
        return (int) Math.max(1, Math.min(runtime.availableProcessors(), runtime.maxMemory() / HEAP_PER_SCAN_THREAD));
    }

    public QueueLeaderCalls cores() {
        return new QueueLeaderCalls(parts.stream().map(part -> part.cores).toList(), queue -> partOf(queue).cores);
    }

    public QueueStateCalls states() {
        return states;
    }

    /** The node calls this for every new image. It never blocks. */
    public void imageChanged() {
        states.imageChanged();

        parts.forEach(Part::recheck);
    }

    /** A node without contact with the controller may have been replaced as a leader, so it closes its cores (Q8). */
    public void onIsolated(boolean isolated) {
        isIsolated = isolated;
        parts.forEach(Part::recheck);
    }

    Part partOf(String queue) {
        return parts.get(coordinator.indexOf(queue));
    }

    /** @throws BrokerException if the topic was deleted */
    TopicImage topic(QueuePartition partition) {
        return lookup.topic(partition.topicId());
    }

    /**
     * Returns the leader epoch of a partition that this node may serve.
     *
     * @throws BrokerException otherwise, with the leader in the error's metadata if it is another node
     */
    int leaderEpoch(TopicImage topic, int partition) {
        int epoch = lookup.leaderEpochHere(topic, partition);
        if (isIsolated) {
            throw new BrokerException(
                    ErrorReason.ERROR_REASON_NOT_LEADER_OR_FOLLOWER,
                    "partition " + topic.name() + "-" + partition + ": node "
                            + data.router().peers().self()
                            + " has no contact with the controller, so another node may be the leader by now",
                    "refresh the metadata from another node");
        }
        return epoch;
    }

    /** Closes all cores, so that the connections that end afterwards count no failures (Q8). Idempotent. */
    @Override
    public void close() {
        Error why = ErrorReasons.error(
                ErrorReason.ERROR_REASON_NOT_LEADER_OR_FOLLOWER,
                "node " + data.router().peers().self() + " is shutting down");
        var unused = cores().closeAll(why).whenComplete((closed, failure) -> {
            scans.shutdown();
            skipped.flush();
        });
    }

    private final class Host implements LeaderHost {
        @Override
        public Leadership leadership(QueuePartition partition) {
            try {
                TopicImage topic = topic(partition);
                return new Leadership(
                        "queue " + ClientText.escaped(partition.queue(), NAME_CHARS_MAX) + ", " + topic.name() + "-"
                                + partition.partition(),
                        leaderEpoch(topic, partition.partition()),
                        QueueConfigs.settings(image.get(), partition.queue(), topic));
            } catch (BrokerException refusal) {
                throw new CoordinatorException(refusal.error());
            }
        }

        @Override
        public QueuePort port(OpenCore core) {
            return new CorePort(NodeQueues.this, core);
        }

        @Override
        public QueueObserver observer(OpenCore core) {
            QueueObserver counts = observers.apply(core.partition());
            return new QueueObserver() {
                @Override
                public void acquired(Grant grant) {
                    counts.acquired(grant);
                }

                @Override
                public void outcome(long firstOffset, long lastOffset, QueueObserver.Outcome outcome) {
                    if (outcome == QueueObserver.Outcome.UNREADABLE) { // Q10: there may be no dead letter to name them.
                        skipped.add(
                                core.leadership().name(), firstOffset, lastOffset, "they are malformed or too large");
                    }
                    counts.outcome(firstOffset, lastOffset, outcome);
                }

                @Override
                public void confirmed(long millis) {
                    counts.confirmed(millis);
                }
            };
        }

        @Override
        public void failed(String doing, Throwable cause) {
            LOG.error("{} failed, so its state in memory was dropped and will be loaded again", doing, cause);
        }
    }
}
