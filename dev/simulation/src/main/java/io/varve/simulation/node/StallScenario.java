// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.group.GroupSettings;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.simulation.check.Checker;
import io.varve.simulation.check.ReplicaView;
import io.varve.simulation.check.StallCheck;
import io.varve.simulation.client.RoutedCalls;
import io.varve.simulation.client.SimOperator;
import io.varve.simulation.client.SimProber;
import io.varve.simulation.engine.Fault;
import io.varve.simulation.engine.Shape;
import io.varve.simulation.engine.SimRandom;
import io.varve.storage.LogId;
import io.varve.transaction.machine.TransactionSettings;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Injects the one fault of a run with {@code --stalls}, and probes the cluster for {@link StallCheck} while it lasts. */
final class StallScenario implements World.Administration {
    private static final long PROBE_NANOS = 250_000_000L;

    /** Ratis takes up to two election timeouts to replace a leader. */
    private static final long ELECTION_NANOS = 1_200_000_000L;

    /** Each node leads one partition of this topic, and has the only replica of one partition of {@link #SOLE}. */
    private static final String SPREAD = "spread";

    private static final String SOLE = "sole";
    private static final List<String> PROBED = List.of(SPREAD, "flushed", "written");

    private final World world;
    private final SimOperator operator;
    private final List<Integer> nodes;
    private final SimProber writes;
    private final SimProber changes;
    private final SimRandom random;
    private final boolean hasIdleMetadata;
    private Map<String, Long> workAtDeadline = Map.of();
    private @Nullable StallFault fault;
    private @Nullable StallCheck check;

    StallScenario(World world, SimOperator operator, List<Integer> nodes) {
        this.world = world;
        this.operator = operator;
        this.nodes = nodes;
        this.writes = new SimProber(new RoutedCalls(world.newClient(), world.operatorView()), world.checker());
        this.changes = new SimProber(new RoutedCalls(world.newClient(), world.operatorView()), world.checker());
        this.random = world.random().stream("probes");
        this.hasIdleMetadata = random.nextBoolean();
        world.log().electWithin(ELECTION_NANOS);
    }

    /** Creates the topics. The first attempts may come before there are enough nodes. */
    void start() {
        if (Stream.of(SPREAD, SOLE)
                .anyMatch(name -> world.log().committed().topic(name).isEmpty())) {
            operator.createTopic(
                    SPREAD,
                    nodes.stream()
                            .map(node -> List.of(node, node % nodes.size() + 1, (node + 1) % nodes.size() + 1))
                            .toList());
            operator.createTopic(SOLE, nodes.stream().map(node -> List.of(node)).toList());
            world.scheduler().after(2 * PROBE_NANOS, "create the probed topics", this::start);
        }
    }

    @Override
    public void begin(Fault planned) {
        StallFault begun = new StallFault(world, nodes, planned);
        String property = begun.kind().affectsAll() ? "L18" : "L17";
        fault = begun;
        check = new StallCheck(
                begun.kind(),
                begun.suspects(),
                world.log().committed(),
                world.scheduler(),
                text -> world.checker().broken(property, null, begun + ": " + text));
        begun.set(true);
        probe(begun, check, 0);
        world.scheduler()
                .after(StallCheck.DEADLINE_NANOS, "the cluster must work again", () -> workAtDeadline = finishedWork());
    }

    @Override
    public void end(Fault planned) {
        StallCheck checks = Objects.requireNonNull(check);
        if (checks.isDue()) {
            finishedWork()
                    .forEach(
                            (what, count) -> checks.expectProgress(what, workAtDeadline.getOrDefault(what, 0L), count));
        }
        checks.faultEnded();
        Objects.requireNonNull(fault).set(false);
    }

    private void probe(StallFault stall, StallCheck checks, int round) {
        if (!stall.isActive()) {
            return;
        }
        world.scheduler().after(PROBE_NANOS, "probe", () -> probe(stall, checks, round + 1));
        nodes.forEach(node -> checks.observed(
                node, Objects.requireNonNull(world.running(node)).progress().view()));
        // Only the last probes before the deadline need to be frequent.
        boolean isSparse = round % 3 == 0;
        boolean isFrequent = round * PROBE_NANOS >= StallCheck.DEADLINE_NANOS * 2 / 3
                && !checks.isDue()
                && !stall.kind().affectsAll();
        for (String name : PROBED) {
            world.log().committed().topic(name).ifPresent(topic -> probe(topic, checks, isSparse || isFrequent));
        }
        if (isSparse && (checks.isDue() || !hasIdleMetadata || stall.needsMetadataChanges())) {
            changeMetadata(
                    random.pick(nodes.stream()
                            .filter(node -> !stall.suspects().contains(node))
                            .toList()),
                    checks);
        }
    }

    private void probe(TopicImage topic, StallCheck checks, boolean sends) {
        for (PartitionImage p : topic.partitions()) {
            LogId id = new LogId(topic.id(), p.partition());
            checks.expectWrites(id, p);
            if (sends && p.hasLeader()) {
                writes.write(id, p, () -> checks.acknowledged(id));
            }
        }
    }

    private void changeMetadata(int node, StallCheck checks) {
        boolean isDue = checks.isDue();
        (isDue ? writes : changes).changeMetadata(node, applied -> {
            if (isDue && !applied) {
                checks.fail("a change of the metadata failed on node " + node);
            }
        });
    }

    /** Returns how much the clients of each feature have finished. */
    private Map<String, Long> finishedWork() {
        Shape shape = world.plan().shape();
        Checker checker = world.checker();
        Map<String, Long> work = new TreeMap<>();
        if (shape.members() > 0) {
            work.put("groups", checker.logCounts().getOrDefault("offset commits", 0L));
            addShards(GroupSettings.TOPIC.name(), work);
        }
        if (shape.transactions()) {
            work.put("transactions", checker.transactionCounts().getOrDefault("commits", 0L));
            addShards(TransactionSettings.TOPIC.name(), work);
        }
        if (shape.queues()) {
            work.put("queues", checker.queueCounts().getOrDefault("accepted", 0L));
        }
        if (shape.mqtt()) {
            work.put("MQTT", checker.mqtt().counts().getOrDefault("deliveries of QoS 1", 0L));
        }
        return work;
    }

    /** Adds the high watermark of each shard that is in use, so that one coordinator cannot hide the stall of another. */
    private void addShards(String name, Map<String, Long> work) {
        TopicImage topic = world.log().committed().topic(name).orElseThrow();
        for (PartitionImage p : topic.partitions()) {
            ReplicaView leader = world.leader(new LogId(topic.id(), p.partition()));
            if (leader != null && leader.highWatermark() > 0) {
                work.put(name + "-" + p.partition(), leader.highWatermark());
            }
        }
    }

    void committed(MetadataImage image) {
        if (check != null) {
            check.committed(image);
        }
    }

    Map<String, Long> counts() {
        return check == null ? Map.of() : check.counts();
    }
}
