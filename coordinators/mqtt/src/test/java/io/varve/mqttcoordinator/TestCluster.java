// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.varve.coordinator.CoordinatorLoops;
import io.varve.coordinator.ManualLoops;
import io.varve.loop.Loop;
import io.varve.memory.StateMemory;
import io.varve.mqttcoordinator.dispatch.DataLogs;
import io.varve.mqttcoordinator.dispatch.Page;
import io.varve.mqttcoordinator.link.MqttLimits;
import io.varve.mqttcoordinator.link.MqttNetwork;
import io.varve.mqttcoordinator.link.MqttObserver;
import io.varve.mqttcoordinator.link.MqttStatus;
import io.varve.mqttcoordinator.link.MqttView;
import io.varve.mqttcoordinator.link.TopicOrigins;
import io.varve.mqttcoordinator.route.DataPartition;
import io.varve.mqttcoordinator.route.Route;
import io.varve.mqttcoordinator.route.Routes;
import io.varve.proto.internal.v1.LinkMessage;
import io.varve.proto.internal.v1.MqttFrame;
import io.varve.proto.v1.MqttMessage;
import io.varve.record.BatchHeader;
import io.varve.record.Murmur2;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The cores of three nodes in virtual time, with three shards and the route {@code #} to a topic of two partitions. Each shard has its own loop. */
final class TestCluster {
    static final int NODES = 3;
    static final long POOL_BYTES = 1L << 30;

    static final UUID TOPIC = new UUID(0, 1);
    static final Routes ROUTES = new Routes(1, List.of(new Route("#", TOPIC, true, true, List.of())));
    private static final int STEP_MILLIS = 10;

    final Random random;

    /** The batches of all topics are only as large as this packet size requires. */
    final int packetBytes;

    private int allowedPacketBytes;

    final List<MemoryPartition> shards = IntStream.range(0, NODES)
            .mapToObj(node -> new MemoryPartition(this, node))
            .toList();
    final List<MemoryPartition> data = List.of(new MemoryPartition(this, 0), new MemoryPartition(this, 1));
    final List<TestDevice> devices = new ArrayList<>();
    final MqttNode[] nodes = new MqttNode[NODES];
    final StateMemory[] pools = new StateMemory[NODES];

    /** The probability with which a frame is lost, a link is congested or an append fails. */
    double faultRate;
    /** Each of these delivers a lost frame after all. */
    final List<Runnable> lostFrames = new ArrayList<>();
    /** Frames with such a message are lost. */
    Predicate<LinkMessage> loses = message -> false;
    /** Whether a receiver gets its own copy of a frame, as it does from a real network. */
    boolean serializesFrames;
    /** What the network reports for every link. It still carries all frames. */
    boolean isCongested;

    final Map<MqttObserver.Drop, Long> dropped = new EnumMap<>(MqttObserver.Drop.class);
    /** The topic name and the limit of each message that was refused or not retained. */
    final List<String> reported = new ArrayList<>();

    /** What the loop of each node's first shard calls when an event has thrown. */
    private final Map<Integer, Consumer<Throwable>> exceptionHandlers = new HashMap<>();

    BiConsumer<String, Throwable> onFailure = (doing, cause) -> {
        throw new AssertionError(doing, cause);
    };

    /** This node's disk hangs: it keeps running, but applies no metadata and completes no write. */
    int staleNode = -1;

    private final MqttLimits limits;
    private final MqttObserver observer = new MqttObserver() {
        @Override
        public void dropped(MqttObserver.Drop reason, long messages) {
            dropped.merge(reason, messages, Long::sum);
        }

        @Override
        public void notRetained(MqttMessage message, String why) {
            reported.add(message.getTopic() + ": " + why);
        }

        @Override
        public void publishRefused(MqttMessage message, String why) {
            notRetained(message, why);
        }
    };

    private final ManualLoops[] loops = new ManualLoops[NODES];
    private final Deque<Runnable> nextStep = new ArrayDeque<>();
    private Routes routes = ROUTES;

    private TopicOrigins origins = new TopicOrigins(Map.of(TOPIC, "mqtt"), Map.of(), List.of());
    private long nowMillis;

    TestCluster(long seed) {
        this(seed, MqttLimits.DEFAULT);
    }

    TestCluster(long seed, MqttLimits limits) {
        this(seed, limits, MqttView.PACKET_BYTES_MIN);
    }

    TestCluster(long seed, MqttLimits limits, int packetBytes) {
        this.packetBytes = packetBytes;
        this.allowedPacketBytes = packetBytes;
        this.limits = limits;
        random = new Random(seed);
        IntStream.range(0, NODES).forEach(this::start);
        publishView();
        IntStream.range(0, NODES).forEach(shard -> nodes[shard].runtime().onLeading(shard, 1, shards.get(shard)));
    }

    private void start(int node) {
        loops[node] = new ManualLoops(CoordinatorLoops.LOOPS_MAX);
        loops[node].advance(nowMillis);
        MqttNetwork network = new MqttNetwork() {
            @Override
            public boolean isCongested(int to) {
                return isCongested || fault();
            }

            @Override
            public void send(int to, MqttFrame frame) {
                if (!fault() && frame.getMessagesList().stream().noneMatch(loses)) {
                    later(() -> nodes[to].receive(
                            serializesFrames
                                    ? assertDoesNotThrow(() -> MqttFrame.parseFrom(frame.toByteArray()))
                                    : frame));
                } else {
                    lostFrames.add(() -> nodes[to].receive(frame));
                }
            }
        };
        Loop.Factory factory = (name, endOfTurn, handler) -> {
            if (name.equals("mqtt-loop-" + (node + 1))) {
                exceptionHandlers.put(node, handler);
            }
            return loops[node].open(name, endOfTurn, handler);
        };
        pools[node] = new StateMemory(POOL_BYTES);
        nodes[node] = new MqttNode(
                node,
                random.nextLong(),
                limits,
                pools[node],
                new MqttNode.Ports(network, new Logs(node), observer),
                factory.withParallelism(loops[node].parallelism()),
                (doing, cause) -> onFailure.accept(doing, cause));
    }

    /** The shard must be on the node that led it first. */
    void throwOnLoopOfShard(int shard, Throwable cause) {
        loops[shard].get(shard).post(() -> exceptionHandlers.get(shard).accept(cause));
    }

    void advanceClock(int node, long millis) {
        loops[node].advance(millis);
    }

    /** See {@link ManualLoops#jumpClock}. */
    void jumpClocks(long millis) {
        Arrays.stream(loops).forEach(loop -> loop.jumpClock(millis));
    }

    long wallMillis() {
        return loops[0].get(0).nowMillis();
    }

    /** Returns a client id or a topic name that hashes to this shard or data partition. */
    static String keyOf(String prefix, int partition, int partitions) {
        return IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> prefix + i)
                .filter(key -> Murmur2.partitionOf(key.getBytes(UTF_8), partitions) == partition)
                .findFirst()
                .orElseThrow();
    }

    DataLogs logsOf(int node) {
        return new Logs(node);
    }

    boolean fault() {
        return random.nextDouble() < faultRate;
    }

    void later(Runnable task) {
        nextStep.add(task);
    }

    /** Replaces a node's process. Its sockets close, and its partitions get other leaders. */
    void crash(int node) {
        start(node);
        devices.stream().filter(device -> device.node == node).forEach(TestDevice::socketClosed);
        moveLeaders(node);
    }

    /** Moves the leaderships of a node to the next one. */
    void moveLeaders(int from) {
        int to = (from + 1) % NODES;
        List<MemoryPartition> moved = Stream.concat(shards.stream(), data.stream())
                .filter(partition -> partition.leader == from)
                .toList();
        moved.forEach(partition -> {
            partition.leader = to;
            partition.epoch++;
        });
        publishView();
        for (MemoryPartition shard : moved.stream().filter(shards::contains).toList()) {
            if (from != staleNode) {
                nodes[from].runtime().onLeadingEnded(shards.indexOf(shard), shard.epoch);
            }
            nodes[to].runtime().onLeading(shards.indexOf(shard), shard.epoch, shard);
        }
    }

    void setRoutes(Route... next) {
        routes = new Routes(routes.version() + 1, List.of(next));
        publishView();
    }

    /** @param copiedBy null unless the topic is a copy */
    void setOrigin(String copiedBy, String... holders) {
        origins = new TopicOrigins(
                origins.names(), copiedBy == null ? Map.of() : Map.of(TOPIC, copiedBy), List.of(holders));
        publishView();
    }

    void limitPackets(int bytes) {
        allowedPacketBytes = bytes;
        publishView();
    }

    private void publishView() {
        MqttView view =
                new MqttView(leaders(shards), routes, Map.of(TOPIC, leaders(data)), allowedPacketBytes, origins);
        IntStream.range(0, NODES).filter(node -> node != staleNode).forEach(node -> nodes[node].viewChanged(view));
    }

    private static List<MqttView.Leader> leaders(List<MemoryPartition> partitions) {
        return partitions.stream()
                .map(one -> new MqttView.Leader(one.leader, one.epoch))
                .toList();
    }

    void run(long millis) {
        for (long end = nowMillis + millis; nowMillis < end; nowMillis += STEP_MILLIS) {
            for (int left = nextStep.size(); left > 0; left--) {
                nextStep.remove().run();
            }
            Arrays.stream(loops).forEach(loop -> loop.advance(STEP_MILLIS));
        }
    }

    void runUntil(BooleanSupplier condition) {
        for (long deadline = nowMillis + 120_000; !condition.getAsBoolean(); run(STEP_MILLIS)) {
            assertThat(nowMillis)
                    .as("the virtual time at which the condition still does not hold")
                    .isLessThan(deadline);
        }
    }

    List<String> loggedPayloads() {
        return data.stream()
                .flatMap(partition -> partition.records().stream())
                .map(record -> UTF_8.decode(record.value()).toString())
                .toList();
    }

    int sum(ToIntFunction<MqttStatus> gauge) {
        var futures = Arrays.stream(nodes).map(MqttNode::status).toList();
        run(STEP_MILLIS);
        return futures.stream()
                .flatMap(future -> future.join().stream())
                .mapToInt(gauge)
                .sum();
    }

    private final class Logs implements DataLogs {
        private final int node;

        Logs(int node) {
            this.node = node;
        }

        @Override
        public Positions positions(DataPartition partition, int leaderEpoch) {
            MemoryPartition log = data.get(partition.partition());
            return log.leader == node && log.epoch == leaderEpoch
                    ? new Positions(log.logStartOffset, log.committedOffset, log.committedOffset, log.endOffset())
                    : null;
        }

        @Override
        public int maxBatchBytes(UUID topicId) {
            return packetBytes + MqttView.BATCH_OVERHEAD_BYTES;
        }

        @Override
        public void append(DataPartition partition, int leaderEpoch, ByteBuffer batch, Appending appending) {
            data.get(partition.partition()).write(leaderEpoch, batch).whenComplete((offset, failure) -> {
                if (failure == null) {
                    appending.onAppended(offset);
                } else {
                    appending.onFailed(failure.getMessage());
                }
            });
        }

        @Override
        public Runnable read(
                DataPartition partition,
                int leaderEpoch,
                long offset,
                boolean stable,
                Parser parser,
                Consumer<Page> done) {
            data.get(partition.partition())
                    .read(offset, batch -> done.accept(parser.parse(batch, BatchHeader.nextOffset(batch, 0))));
            return () -> {};
        }
    }
}
