// SPDX-License-Identifier: Apache-2.0
package io.varve.node.partition;

import static org.awaitility.Awaitility.await;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.broker.fixture.TestRemoteLogs;
import io.varve.replication.LoopGroup;
import io.varve.replication.NodeFacts;
import io.varve.replication.Partition;
import io.varve.replication.PartitionEvents;
import io.varve.replication.PartitionRuntime;
import io.varve.replication.PeerDeliveries;
import io.varve.replication.PeerPort;
import io.varve.replication.RemoteLog;
import io.varve.replication.WriteMode;
import io.varve.replication.protocol.LinkId;
import io.varve.replication.protocol.NodeRegistry;
import io.varve.replication.protocol.PartitionState;
import io.varve.replication.protocol.ReplicaMessage;
import io.varve.storage.Chunk;
import io.varve.storage.DataDirectory;
import io.varve.storage.DirectoryIdentity;
import io.varve.storage.DirectorySettings;
import io.varve.storage.LogId;
import io.varve.storage.LogSettings;
import io.varve.storage.PartitionLog;
import io.varve.storage.testkit.SimFs;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * The replicas of one partition, each with its own loop, log, compactor and simulated disk. Their messages are passed in memory, and the test acts as
 * the controller. Confined to the test's thread, except for the links.
 */
final class ReplicaSet implements AutoCloseable {
    private static final Path DATA = Path.of("/data");
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    final TestRemoteLogs remote = new TestRemoteLogs();

    private final Map<Integer, Node> nodes = new TreeMap<>();
    private final LogSettings settings;
    private final int tailCacheBytes;
    private final Path watchedDirectory;
    private final AtomicLong sessions = new AtomicLong();
    private final Object links = new Object();
    private int leader;
    private int leaderEpoch;
    private int partitionEpoch;
    private int lastUncleanEpoch;
    private List<Integer> isr = List.of();
    private WriteMode mode = WriteMode.WRITABLE;

    /** Starts nodes 1 to {@code count}, and elects node 1. */
    ReplicaSet(int count, LogSettings settings, int tailCacheBytes, Path watchedDirectory) throws Exception {
        this.settings = settings;
        this.tailCacheBytes = tailCacheBytes;
        this.watchedDirectory = watchedDirectory;
        for (int id = 1; id <= count; id++) {
            nodes.put(id, new Node(id));
        }
        for (Node node : nodes.values()) {
            node.start();
        }
        nodes.values().forEach(node -> link(node, true));
        elect(nodes.get(1));
    }

    Node node(int id) {
        return nodes.get(id);
    }

    Node leader() {
        return node(leader);
    }

    List<Node> inSync() {
        return isr.stream().map(this::node).toList();
    }

    /** Starts a leader epoch whose ISR is all connected nodes, and waits until they have the whole log. */
    void elect(Node node) throws Exception {
        leader = node.id;
        leaderEpoch++;
        isr = connected().stream().map(one -> one.id).toList();
        publish();
        awaitReplication();
    }

    /** As {@link #elect(Node)}, for an epoch in another mode. */
    void elect(Node node, WriteMode next) throws Exception {
        mode = next;
        elect(node);
    }

    /** Connects a node, and makes it the leader and the only member of the ISR. The future completes when it leads. */
    CompletableFuture<Void> electUncleanly(Node node) {
        link(node, true);
        leader = node.id;
        lastUncleanEpoch = ++leaderEpoch;
        isr = List.of(node.id);
        return CompletableFuture.allOf(connected().stream().map(nextMetadata()).toArray(CompletableFuture<?>[]::new));
    }

    /** Waits until every connected node has committed the leader's whole log. */
    void awaitReplication() {
        long endOffset = leader().log.stagedEndOffset();
        until(() -> connected().stream()
                .allMatch(node ->
                        node.partition.highWatermark() == endOffset && node.log.flushedEndOffset() == endOffset));
    }

    /** Cuts a node's links, without a change of the metadata. */
    void isolate(Node node) {
        link(node, false);
    }

    /** Cuts a follower's links, and removes it from the ISR. It keeps its node epoch. */
    void disconnect(Node node) throws Exception {
        isolate(node);
        isr = isr.stream().filter(id -> id != node.id).toList();
        publish();
    }

    /** Restores a follower's links. It receives only the batches that begin below {@code endOffset}, and joins the ISR at the next election. */
    void connect(Node node, long endOffset) throws Exception {
        synchronized (links) {
            node.receivesBelow = endOffset;
        }
        link(node, true);
        publish();
    }

    /** Restarts a disconnected node under a new node epoch. */
    void restart(Node node, boolean isClean) throws Exception {
        restart(node, isClean, () -> {});
    }

    interface Step {
        void run() throws Exception;
    }

    void restart(Node node, boolean isClean, Step whileDown) throws Exception {
        node.stop(isClean);
        whileDown.run();
        node.start();
    }

    private List<Node> connected() {
        return nodes.values().stream().filter(node -> node.isConnected).toList();
    }

    private void link(Node node, boolean isUp) {
        synchronized (links) {
            node.isConnected = isUp;
            for (Node other : connected()) {
                if (other != node && isUp) {
                    other.loops.linkUp(LinkId.only(node.id));
                    node.loops.linkUp(LinkId.only(other.id));
                } else if (other != node) {
                    other.loops.linkDown(LinkId.only(node.id));
                    node.loops.linkDown(LinkId.only(other.id));
                }
            }
        }
    }

    private void publish() throws Exception {
        Function<Node, CompletableFuture<Void>> apply = nextMetadata();
        for (Node node : connected()) {
            get(apply.apply(node));
        }
    }

    private Function<Node, CompletableFuture<Void>> nextMetadata() {
        PartitionState state = new PartitionState(
                        leader,
                        leaderEpoch,
                        ++partitionEpoch,
                        List.copyOf(nodes.keySet()),
                        isr,
                        List.of(),
                        1,
                        lastUncleanEpoch)
                .withMode(mode);
        Registry registry = new Registry(
                nodes.values().stream().map(node -> node.epoch).toList(),
                connected().stream().map(node -> node.id).toList());
        return node -> node.partition.onMetadata(state, registry);
    }

    static <T> T get(CompletableFuture<T> future) throws Exception {
        return future.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    static void until(Callable<Boolean> condition) {
        await().pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(1))
                .atMost(TIMEOUT)
                .until(condition);
    }

    @Override
    public void close() throws Exception {
        nodes.values().forEach(node -> link(node, false));
        for (Node node : nodes.values()) {
            node.stop(true);
        }
    }

    private record Registry(List<Long> epochs, List<Integer> eligible) implements NodeRegistry {
        @Override
        public long metadataIndex() {
            return 0;
        }

        @Override
        public OptionalLong brokerEpoch(int nodeId) {
            return OptionalLong.of(epochs.get(nodeId - 1));
        }

        @Override
        public boolean isEligible(int nodeId) {
            return eligible.contains(nodeId);
        }

        @Override
        public boolean allowsArrivals() {
            return true;
        }
    }

    @SuppressWarnings("NullAway.Init") // start() sets the fields
    final class Node implements NodeFacts, PeerPort {
        final int id;
        final SimFs files;
        PartitionLog log;
        Partition partition;
        private DataDirectory directory;
        private LoopGroup loops;
        private volatile long epoch;
        private boolean isConnected; // written under the lock of the links, like the next field
        private long receivesBelow = Long.MAX_VALUE;

        private Node(int id) throws Exception {
            this.id = id;
            files = new SimFs(id);
            DataDirectory.format(files, DATA, new DirectoryIdentity(new UUID(1, 1), id, new UUID(2, id), 1));
        }

        private void start() throws Exception {
            epoch++;
            directory = DataDirectory.open(files.newProcess(), DATA, DirectorySettings.of(Runnable::run));
            log = directory.create(new LogId(new UUID(3, 3), 0), settings);
            loops = new LoopGroup(1, tailCacheBytes);
            partition = Partition.open(
                    "keys-0",
                    TestReplicas.settings(id),
                    log,
                    new PartitionRuntime(
                            loops, Runnable::run, UnpooledByteBufAllocator.DEFAULT, PartitionEvents.NONE, this, this));
        }

        private void stop(boolean isClean) throws Exception {
            if (!isClean) {
                files.crash();
            }
            var unused = get(partition.close("the node stops").exceptionally(failure -> null));
            loops.close();
            if (isClean) {
                directory.close();
            } else {
                directory.abandon();
            }
        }

        /** Seals the active segment, and runs a compaction pass if one is due. */
        void compact(long nowMillis) throws Exception {
            get(log.roll());
            TestReplicas.compactor(partition, log, watchedDirectory, nowMillis).compactDueLogs();
        }

        @Override
        public long brokerEpoch() {
            return epoch;
        }

        @Override
        public long metadataIndex() {
            return 0;
        }

        @Override
        public RemoteLog.Opener remoteLogs() {
            return remote;
        }

        @Override
        public long nextSession() {
            return sessions.incrementAndGet();
        }

        @Override
        public void send(int to, int loop, List<Outgoing> messages) {
            Node follower = node(to);
            synchronized (links) {
                if (isConnected && follower.isConnected) {
                    PeerDeliveries deliveries = new PeerDeliveries();
                    Partition sender = partition;
                    for (Outgoing one : messages) {
                        if (!(one.message() instanceof ReplicaMessage.Append append)
                                || append.baseOffset() < follower.receivesBelow) {
                            deliveries.message(
                                    follower.partition,
                                    id,
                                    follower.copy(one.message()),
                                    answer -> answer(follower, sender, answer));
                        }
                    }
                    deliveries.flush();
                }
            }
            messages.forEach(Outgoing::release);
        }

        private ReplicaMessage.ToFollower copy(ReplicaMessage.ToFollower message) {
            if (!(message instanceof ReplicaMessage.Append append)) {
                return message;
            }
            List<Chunk> chunks = new ArrayList<>();
            for (Chunk chunk : append.chunks()) {
                if (chunk.baseOffset() < receivesBelow) {
                    chunks.add(Chunk.of(chunk.buffer().copy()));
                }
            }
            return new ReplicaMessage.Append(
                    append.partition(),
                    append.leaderEpoch(),
                    append.session(),
                    append.baseOffset(),
                    append.prevEpoch(),
                    chunks,
                    append.leader());
        }

        private void answer(Node follower, Partition sender, ReplicaMessage.ToLeader answer) {
            synchronized (links) {
                if (isConnected && follower.isConnected && sender == partition) {
                    PeerDeliveries deliveries = new PeerDeliveries();
                    deliveries.answer(sender, follower.id, answer);
                    deliveries.flush();
                }
            }
        }

        @Override
        public void answer(List<Answer> answers) {
            answers.forEach(Answer::deliver);
        }

        @Override
        public void propose(List<Proposal> proposals) {}

        @Override
        public void metadataWanted(LogId partition, int leaderEpoch) {}
    }
}
