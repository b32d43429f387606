// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.metadata.command.MirrorCommand;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.MirrorConfigs;
import io.varve.replication.WriteMode;
import io.varve.simulation.check.Violation;
import io.varve.simulation.client.OperatorView;
import io.varve.simulation.client.ProducerKind;
import io.varve.simulation.client.ProducerSetup;
import io.varve.simulation.client.SimConsumer;
import io.varve.simulation.client.SimOperator;
import io.varve.simulation.client.SimProducer;
import io.varve.simulation.engine.Fault;
import io.varve.simulation.engine.FaultClass;
import io.varve.simulation.engine.SimRandom;
import io.varve.simulation.mirror.Batch;
import io.varve.simulation.mirror.MirrorChecks;
import io.varve.simulation.mirror.SourceClients;
import io.varve.simulation.mirror.SourceCluster;
import io.varve.simulation.mirror.SourceFaults;
import io.varve.storage.LogId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BooleanSupplier;

/**
 * The scenario of mirroring. An operator links the cluster to the model source, and in most runs promotes it, as planned or by force. Local producers
 * try to write all the time. Some runs then demote the topics, and adopt them for a second link: its source has either taken over the cluster's
 * records, as in a failback, or is the first source, which has diverged.
 */
final class MirroringTraffic {
    /** Both names have their task on the leader of the first partition of the offsets topic. */
    static final List<String> LINKS = List.of("first", "other");

    private static final String FIRST = LINKS.get(0);
    private static final String SECOND = LINKS.get(1);
    private static final long MILLI = 1_000_000L;

    private final World world;
    private final OperatorView view;
    private final SimOperator operator;
    private final SimRandom random;
    private final SourceCluster source;
    private final SourceClients clients;
    private final SourceFaults faults;
    private final MirrorChecks checks;
    private final LinkOperator links;
    private final List<SimProducer> producers = new ArrayList<>();
    private final SimConsumer consumer;
    private String step = "the set-up";

    MirroringTraffic(World world, OperatorView view, SimOperator operator, List<Integer> nodes) {
        this.world = world;
        this.view = view;
        this.operator = operator;
        this.random = world.random().stream("mirroring");
        this.source = new SourceCluster(random.stream("source"));
        this.clients = new SourceClients(source, world.scheduler(), random.stream("clients"), world::trueWallMillis);
        this.faults = new SourceFaults(source, clients, world.scheduler(), random.stream("faults"), world.plan());
        this.checks = new MirrorChecks(source, clients, world.checker());
        this.links = new LinkOperator(world, view, operator, source, clients, checks);

        nodes.forEach(node -> world.host(node).connect(source));
        for (String topic : List.of(SourceClients.INPUT, SourceClients.OUTPUT)) {
            var setup = new ProducerSetup(
                    producers.size() + (world.plan().shape().tiering() ? 1 : 0), // Tiering has producer 0.
                    ProducerKind.IDEMPOTENT,
                    topic,
                    nodes,
                    900 * MILLI,
                    5,
                    4_000 * MILLI,
                    1_000 * MILLI);
            producers.add(new SimProducer(world.newClient(), setup, world.checker()));
        }
        // I11 compares whole batches, and with tiering the nodes really compact the table.
        String consumed = world.plan().shape().tiering() ? SourceClients.OUTPUT : SourceClients.TABLE;
        this.consumer = new SimConsumer(world.newClient(), 0, consumed, 0, nodes, world.checker());
    }

    void begin() {
        clients.begin(random.between(3_000, 9_000));
        faults.begin();
        operator.startRecovering();
        links.keep(FIRST, false);
        until("the creation of the link", () -> !image().mirrorTopics(FIRST).isEmpty(), () -> {}, this::play);
    }

    private MetadataImage image() {
        return view.committed();
    }

    /** Repeats an attempt until the condition holds. */
    private void until(String what, BooleanSupplier condition, Runnable attempt, Runnable next) {
        step = what;
        if (condition.getAsBoolean()) {
            step = "";
            next.run();
        } else {
            attempt.run();
            world.scheduler()
                    .after(random.between(200, 600) * MILLI, what, () -> until(what, condition, attempt, next));
        }
    }

    private void after(long maxMillis, String what, Runnable next) {
        step = what;
        world.scheduler().after(random.nextLong(maxMillis * MILLI), what, next);
    }

    private void play() {
        producers.forEach(SimProducer::start);
        if (random.nextInt(4) == 0) {
            consumer.start();
        }
        links.disturb();
        int goal = random.nextInt(10);
        Optional<Fault> recovery = world.plan().faults().stream()
                .filter(fault -> fault.what() == FaultClass.QUORUM_LOSS)
                .findFirst();
        if (recovery.isPresent() && random.nextBoolean()) { // The surviving voter misses this promotion (X14).
            step = "the forced promotion";
            world.scheduler()
                    .at(Math.max(world.scheduler().now(), recovery.get().atNanos()), step, this::promoteByForce);
        } else if (goal < 4) {
            after(14_000, "the planned promotion", this::promoteAsPlanned);
        } else if (goal < 7) {
            after(14_000, "the forced promotion", this::promoteByForce);
        }
    }

    private void promoteByForce() {
        until(
                "the forced promotion",
                () -> !checks.promotedTopics(FIRST).isEmpty() || isPromoted(),
                () -> links.promote(FIRST, true),
                () -> promoted(false));
    }

    private boolean isPromoted() {
        return image().mirrorTopics(FIRST).isEmpty() && image().link(FIRST).isPresent();
    }

    /** The operator may be early: consumers may still run, or one producer may. Either must hold the promotion up (X20). */
    private void promoteAsPlanned() {
        faults.setFrozen(true);
        clients.stopSoon(
                random.nextInt(3) == 0 ? random.between(0, 5_000) : 0,
                random.nextInt(3) == 0 ? random.between(0, 5_000) : 0);
        until(
                "the planned promotion",
                this::isPromoted,
                () -> links.promote(FIRST, links.mustForce(FIRST)),
                () -> promoted(true));
    }

    /** The source's clients continue, and nothing that they write may arrive. */
    private void promoted(boolean wasPlanned) {
        if (world.plan().classes().contains(FaultClass.QUORUM_LOSS)) {
            return; // A recovery may forget the promotion, and the operator then repeats it.
        }
        clients.setRunning(true);
        if (random.nextBoolean()) {
            after(4_000, "the demotion", () -> demote(wasPlanned || random.nextBoolean()));
        }
    }

    private List<TopicImage> topics() {
        return image().topics().all().stream()
                .filter(topic -> SourceClients.TOPICS.contains(topic.name()))
                .toList();
    }

    private void demote(boolean isTakenOver) {
        links.keep("", false);
        until(
                "the demotion",
                () -> image().link(FIRST).isEmpty() && topics().stream().allMatch(this::isDemoted),
                () -> {
                    List<UUID> writable = topics().stream()
                            .filter(topic -> topic.mode().isWritable())
                            .map(TopicImage::id)
                            .toList();
                    if (!image().mirrorTopics(FIRST).isEmpty()) {
                        links.promote(FIRST, true); // The source has a new topic.
                    } else if (image().link(FIRST).isPresent()) {
                        operator.mirror(new MirrorCommand.DeleteLink(FIRST));
                    } else if (!writable.isEmpty()) {
                        operator.mirror(new MirrorCommand.SetReadOnly(writable, true, world.trueWallMillis()));
                    }
                },
                () -> adopt(isTakenOver));
    }

    /** This is what {@code demote} waits for (X21). */
    private boolean isDemoted(TopicImage topic) {
        return topic.partitions().stream().allMatch(p -> {
            RunningNode node = p.hasLeader() ? world.running(p.leader()) : null;
            HostedReplica leader = node == null ? null : node.replicas().find(new LogId(topic.id(), p.partition()));
            return leader != null
                    && Optional.ofNullable(leader.replica().leader())
                            .map(leading -> leading.state(0, leader.replica().lastStableOffset()))
                            .filter(state -> state.mode() == WriteMode.READ_ONLY
                                    && state.isCommitted()
                                    && state.openTransactions().isEmpty())
                            .isPresent();
        });
    }

    private void adopt(boolean isTakenOver) {
        for (TopicImage topic : topics()) {
            List<List<Batch>> logs = checks.demoted(topic);
            if (isTakenOver) {
                Map<String, String> configs = new TreeMap<>(topic.configs());
                configs.keySet().removeIf(name -> !MirrorConfigs.isCopied(name));
                source.takeOver(topic.name(), configs, logs);
            }
        }
        faults.setFrozen(false);
        links.keep(SECOND, true);
        until(
                "the adoption",
                () -> image().link(SECOND).isPresent(),
                () -> {},
                () -> after(3_000, "the copy after the adoption", () -> step = ""));
    }

    /** Whether the operator has completed the scenario. */
    boolean isDone() {
        return step.isEmpty();
    }

    void stop() {
        producers.forEach(SimProducer::stop);
        clients.setRunning(false);
    }

    int waiting() {
        return producers.stream().mapToInt(SimProducer::waiting).sum();
    }

    /** Returns what the link or the operator has not achieved yet (L15). */
    List<Violation> missing() {
        if (!isDone() || !clients.isQuiet() || !links.isKept()) {
            return List.of(new Violation(
                    "L15",
                    null,
                    "the scenario is stuck in '" + step + "'; the last refusal was: " + links.lastRefusal()));
        }
        return checks.missing(links.kept(), world::leader);
    }

    Map<String, Long> counts() {
        return source.counts();
    }
}
