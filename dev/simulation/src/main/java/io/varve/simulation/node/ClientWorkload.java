// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.simulation.check.MqttChecks;
import io.varve.simulation.check.Violation;
import io.varve.simulation.client.OperatorView;
import io.varve.simulation.client.ProducerKind;
import io.varve.simulation.client.ProducerSetup;
import io.varve.simulation.client.SimConsumer;
import io.varve.simulation.client.SimOperator;
import io.varve.simulation.client.SimProducer;
import io.varve.simulation.engine.Fault;
import io.varve.simulation.engine.SimRandom;
import io.varve.storage.Durability;
import io.varve.storage.LogId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Who uses the simulated cluster: producers and consumers of two topics, one of each durability, and an administrator. */
final class ClientWorkload implements World.Administration {
    private static final long MILLI = 1_000_000L;
    private static final int REPLICAS = 3;
    private static final int MAX_PARTITIONS = 6;
    private static final int MAX_TOPICS = 4;
    private static final int VISITORS = 12;
    private static final int FIRST_VISITOR = 50;
    private static final List<String> TOPICS = List.of("flushed", "written");
    private static final List<ProducerKind> KINDS = List.of(
            ProducerKind.IDEMPOTENT,
            ProducerKind.IDEMPOTENT,
            ProducerKind.ONE_IN_FLIGHT,
            ProducerKind.LEADER_ONLY,
            ProducerKind.IDEMPOTENT,
            ProducerKind.UNACKNOWLEDGED);

    private final World world;
    private final OperatorView view;
    private final SimRandom random;
    private final SimOperator operator;
    private final List<SimProducer> producers = new ArrayList<>();
    private final List<SimConsumer> consumers = new ArrayList<>();
    private final boolean manual; // whether an administrator, and nobody else, decides about lost records
    private final Set<UUID> minimaChanged = new TreeSet<>();
    private final GroupTraffic groups;
    private final MoveTraffic moves;
    private final VoterTraffic voters;
    private final TransactionTraffic transactions;
    private final QueueTraffic queues;
    private final MqttTraffic devices;
    private final @Nullable HealingTraffic healing;
    private final @Nullable MirroringTraffic mirroring;
    private final @Nullable TieringTraffic tiering;
    private final @Nullable StallScenario stalls;
    private int created;
    private boolean hasStopped;

    ClientWorkload(World world, OperatorView view) {
        this.world = world;
        this.view = view;
        this.random = world.random().stream("traffic");
        this.operator = new SimOperator(world.newClient(), nodes(), view);
        String recovery = List.of("manual", "balanced", "").get(random.nextInt(3));
        this.manual = recovery.equals("manual");
        operator.recoverBy(recovery);
        // Transactions and queues replace half of the plain clients, so that their runs take no longer than others.
        int share = world.plan().shape().transactions() || world.plan().shape().queues() ? 2 : 1;
        for (int i = 0; i * share < world.plan().shape().producers(); i++) {
            producers.add(new SimProducer(world.newClient(), setup(i), world.checker()));
        }
        for (int i = 0; i * share < world.plan().shape().consumers(); i++) {
            int partition = random.nextInt(Math.max(1, partitionsEach()));
            consumers.add(new SimConsumer(
                    world.newClient(), i, TOPICS.get(i % TOPICS.size()), partition, nodes(), world.checker()));
        }
        this.groups = new GroupTraffic(world, view, operator, TOPICS, REPLICAS);
        this.moves = new MoveTraffic(world, view, operator, this::beginsToChangeMinimum);
        this.voters = new VoterTraffic(world);
        this.transactions = new TransactionTraffic(world, view, operator, TOPICS, partitionsEach());
        this.queues = new QueueTraffic(world, view, operator);
        this.devices = new MqttTraffic(world, view, operator);
        this.healing = world.plan().shape().healing() ? new HealingTraffic(world, view, operator, nodes()) : null;
        this.mirroring = world.plan().shape().mirroring() ? new MirroringTraffic(world, view, operator, nodes()) : null;
        this.tiering = world.plan().shape().tiering() ? new TieringTraffic(world, operator, nodes()) : null;
        this.stalls = world.plan().shape().stalls() ? new StallScenario(world, operator, nodes()) : null;
    }

    private ProducerSetup setup(int number) {
        return new ProducerSetup(
                number,
                KINDS.get(number % KINDS.size()),
                TOPICS.get((number / 2 + number) % TOPICS.size()),
                nodes(),
                random.between(40, 200) * MILLI,
                20,
                random.between(4_000, 12_000) * MILLI,
                random.between(500, 2_000) * MILLI);
    }

    private List<Integer> nodes() {
        List<Integer> nodes = new ArrayList<>();
        for (int node = 1; node <= world.plan().shape().nodes(); node++) {
            nodes.add(node);
        }
        return nodes;
    }

    private int partitionsEach() {
        return Math.max(1, world.plan().shape().partitions() / TOPICS.size());
    }

    /** Returns the scenario of healing, if this run has it. */
    @Nullable
    HealingTraffic healing() {
        return healing;
    }

    /** Returns the scenario of mirroring, if this run has it. */
    @Nullable
    MirroringTraffic mirroring() {
        return mirroring;
    }

    /** Returns the scenario of tiered storage, if this run has it. */
    @Nullable
    TieringTraffic tiering() {
        return tiering;
    }

    /** Returns the scenario of a lasting fault, if this run has it. */
    @Nullable
    StallScenario stalls() {
        return stalls;
    }

    /** As soon as there is a cluster. */
    void begin() {
        if (tiering != null) {
            tiering.begin();
        }
        if (mirroring != null) {
            mirroring.begin();
        }
        if (healing != null) {
            healing.begin();
        }
        if (world.plan().shape().hasScenario()) {
            queues.begin();
            return;
        }
        createTopics();
        if (manual) {
            operator.startRecovering();
        }
        producers.forEach(SimProducer::start);
        if (world.plan().hasTinyProducerMemory()) {
            addVisitors();
        }
        consumers.forEach(SimConsumer::start);
        groups.begin();
        transactions.begin();
        queues.begin();
        devices.begin();
        if (stalls == null) {
            new AccessTraffic(world, operator).begin();
        } else {
            stalls.start();
        }
    }

    /** Adds short-lived idempotent producers, which fill the nodes' memory. Every third one returns after it may have been evicted (P57). */
    private void addVisitors() {
        for (int i = 0; i < VISITORS; i++) {
            var setup = new ProducerSetup(
                    FIRST_VISITOR + i,
                    ProducerKind.IDEMPOTENT,
                    TOPICS.get(i % TOPICS.size()),
                    nodes(),
                    60 * MILLI,
                    20,
                    8_000 * MILLI,
                    1_000 * MILLI);
            SimProducer visitor = new SimProducer(world.newClient(), setup, world.checker());
            producers.add(visitor);
            visit(visitor, 2_000 * MILLI * (i + 1));
            if (i % 3 == 0) {
                visit(visitor, 2_000 * MILLI * (i + 10));
            }
        }
    }

    private void visit(SimProducer visitor, long afterNanos) {
        world.scheduler().after(afterNanos, "a short-lived producer starts", () -> {
            if (!hasStopped) {
                visitor.start();
            }
        });
        world.scheduler().after(afterNanos + 800 * MILLI, "a short-lived producer stops", visitor::stop);
    }

    /** Until both topics are there: the first attempts may come before there are enough nodes. */
    private void createTopics() {
        if (world.plan().shape().mqtt() || mirroring != null || tiering != null) {
            return;
        }
        MetadataImage image = view.committed();
        boolean all = true;
        for (String topic : TOPICS) {
            if (image.topic(topic).isEmpty()) {
                all = false;
                Durability durability = topic.equals("written") ? Durability.WRITTEN : Durability.FLUSHED;
                operator.createTopic(topic, partitionsEach(), REPLICAS, 0, durability);
            }
        }
        if (!all) {
            world.scheduler().after(500 * MILLI, "create topics", this::createTopics);
        }
    }

    /** No more batches: what is open comes to its end. */
    void stopProducing() {
        hasStopped = true;
        producers.forEach(SimProducer::stop);
        transactions.stop();
        queues.stop();
        devices.stop();
        if (healing != null) {
            healing.stop();
        }
        if (mirroring != null) {
            mirroring.stop();
        }
        if (tiering != null) {
            tiering.stop();
        }
    }

    /** Batches of which nobody has heard yet what became of them. */
    int waiting() {
        return producers.stream().mapToInt(SimProducer::waiting).sum()
                + (healing == null ? 0 : healing.waiting())
                + (mirroring == null ? 0 : mirroring.waiting())
                + (tiering == null ? 0 : tiering.waiting());
    }

    /** Returns the number of calls to transaction coordinators that have no final answer. */
    int waitingForCoordinators() {
        return transactions.waiting();
    }

    /** Returns what MQTT devices and their sessions (L12), a mirror link (L15) or the uploads (L14) still lack. */
    List<Violation> missing() {
        List<Violation> missing = mirroring == null ? devices.missing() : mirroring.missing();
        return tiering != null && missing.isEmpty() ? tiering.missing() : missing;
    }

    // ---- the administrator

    @Override
    public void begin(Fault fault) {
        List<TopicImage> all = new ArrayList<>(view.committed().topics().all());
        List<TopicImage> topics = ofUsers(all);
        if (topics.isEmpty()) {
            return;
        }
        TopicImage topic = topics.get((int) (fault.amount() % topics.size()));
        switch (fault.what()) {
            case TOPIC_CREATE -> {
                if (topics.size() < MAX_TOPICS + (world.plan().shape().queues() ? QueueTraffic.TOPICS.size() : 0)) {
                    Durability durability = random.nextBoolean() ? Durability.FLUSHED : Durability.WRITTEN;
                    operator.createTopic("extra" + ++created, (int) fault.amount(), REPLICAS, 0, durability);
                }
            }
            case TOPIC_DELETE -> {
                if (!TOPICS.contains(topic.name()) && !topic.name().equals(MqttChecks.TOPIC)) {
                    operator.deleteTopic(topic);
                }
            }
            case TOPIC_RECREATE -> {
                if (!topic.name().equals(MqttChecks.TOPIC)) {
                    operator.recreateTopic(topic);
                }
            }
            case PARTITION_ADD -> {
                if (topic.partitions().size() < MAX_PARTITIONS) {
                    operator.addPartitions(topic, topic.partitions().size() + 1);
                }
            }
            case MIN_ISR -> changeMinimum(all.get((int) (fault.amount() % all.size())));
            case PREFERRED_ELECTION -> moveLeaders(all, random.nextInt(4));
            case MOVE, DUTY, EVACUATION -> moves.begin(fault);
            case VOTERS -> voters.begin(fault);
            default -> {
                if (manual) {
                    operator.startRecovering();
                }
            }
        }
    }

    @Override
    public void quorumRecovered() {
        voters.restore();
        if (manual) {
            operator.startRecovering();
        }
    }

    /** Those that are not the cluster's own. */
    private static List<TopicImage> ofUsers(List<TopicImage> all) {
        return all.stream().filter(topic -> !topic.internal()).toList();
    }

    private void changeMinimum(TopicImage topic) {
        if (beginsToChangeMinimum(topic)) {
            operator.changeMinIsr(topic, random.nextBoolean() ? 1 : REPLICAS);
        }
    }

    private boolean beginsToChangeMinimum(TopicImage topic) {
        boolean may = world.mayChangeMinimum(topic);
        if (may) {
            minimaChanged.add(topic.id());
        }
        return may;
    }

    /** For ever once it was asked for: nobody knows when a request that got lost is found again. */
    @Override
    public boolean mayChangeMinimum(UUID topicId) {
        return minimaChanged.contains(topicId);
    }

    private void moveLeaders(List<TopicImage> topics, int again) {
        for (TopicImage topic : topics) {
            for (PartitionImage p : topic.partitions()) {
                LogId id = new LogId(topic.id(), p.partition());
                if (random.nextBoolean()) {
                    operator.electPreferred(id);
                } else if (p.isr().size() > 1) {
                    operator.transfer(id, random.pick(p.isr()));
                }
            }
        }
        if (again > 0) { // before everybody has heard of it
            world.scheduler()
                    .after(
                            random.logUniform(5 * MILLI, 500 * MILLI),
                            "move leaders",
                            () -> moveLeaders(
                                    new ArrayList<>(view.committed().topics().all()), again - 1));
        }
    }

    @Override
    public void end(Fault fault) {
        List<TopicImage> topics = new ArrayList<>(view.committed().topics().all());
        switch (fault.what()) {
            case MIN_ISR ->
                topics.forEach(topic -> {
                    if (topic.partitions().get(0).minIsr() != 2) {
                        operator.changeMinIsr(topic, 2);
                    }
                });
            case DUTY, EVACUATION -> moves.end(fault);
            default -> createTopics();
        }
    }
}
