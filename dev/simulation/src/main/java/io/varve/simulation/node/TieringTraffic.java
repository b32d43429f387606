// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.broker.error.BrokerException;
import io.varve.group.GroupClient;
import io.varve.group.GroupCoordinator;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.RemotePrefix;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.image.TopicRestore;
import io.varve.metadata.topic.TieringConfigs;
import io.varve.proto.Uuids;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.OffsetToCommit;
import io.varve.proto.v1.PurgeRemotePrefixRequest;
import io.varve.proto.v1.RestoreTopicsRequest;
import io.varve.simulation.check.Violation;
import io.varve.simulation.client.ProducerKind;
import io.varve.simulation.client.ProducerSetup;
import io.varve.simulation.client.SimOperator;
import io.varve.simulation.client.SimProducer;
import io.varve.simulation.engine.FaultClass;
import io.varve.simulation.engine.FaultPlanner;
import io.varve.simulation.engine.NodeClock;
import io.varve.simulation.engine.SimRandom;
import io.varve.simulation.mirror.SourceClients;
import io.varve.simulation.tiering.Conflicts;
import io.varve.simulation.tiering.TierChecks;
import io.varve.simulation.tiering.TierReader;
import io.varve.simulation.tiering.TierWriter;
import io.varve.storage.Durability;
import io.varve.storage.LogId;
import io.varve.tiering.backup.Backups;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The scenario of tiered storage. Clients write, trim and read a topic with local retention and a compacted one, and a group commits its offsets. An
 * operator then disables and enables tiering, suspends uploads, or restores deleted topics, live ones or those of another cluster.
 */
final class TieringTraffic {
    /** It belongs to the first partition of the offsets topic. */
    static final String GROUP = "first";

    static final String EVENTS = "events";
    private static final String COPY = "copy";
    private static final long MILLI = 1_000_000L;
    private static final int REPLICAS = 3;

    /** The slowest recovery of the replication takes 37 s, and a partition is then written within seconds. */
    private static final long OUTAGE_NANOS_MAX = 50_000 * MILLI;

    private final World world;
    private final SimOperator operator;
    private final SimRandom random;
    private final SimReplicas replicas;
    private final TierChecks checks;
    private final TierWriter writer;
    private final TierReader reader;
    private final Conflicts conflicts;
    private final SimProducer producer;
    private final CutTraffic cuts;
    private final Map<String, SortedMap<String, String>> configs = new TreeMap<>();
    private final SortedMap<String, RemotePrefix> foreign = new TreeMap<>();
    private final boolean recoversQuorum;
    private final String table;
    private String step = "the set-up";
    private String lastRefusal = "";
    private long restoreBusyUntilNanos;
    private boolean mustForce;
    private long commits;
    private boolean isStopped;

    TieringTraffic(World world, SimOperator operator, List<Integer> nodes) {
        this.world = world;
        this.operator = operator;
        this.table = world.plan().shape().mirroring() ? "local-table" : "table";
        this.random = world.random().stream("tiering");
        this.replicas = new SimReplicas(world, nodes, random.stream("replicas"));
        this.recoversQuorum = world.plan().classes().contains(FaultClass.QUORUM_LOSS);
        Map<Integer, NodeClock> nodeClocks = new TreeMap<>();
        nodes.forEach(node -> nodeClocks.put(node, world.host(node).process().clock()));
        var clocks = new TierChecks.Clocks(world.scheduler(), world::trueWallMillis, nodeClocks);
        this.checks = new TierChecks(world.checker(), clocks, random.stream("store"), world.plan());
        checks.setWrittenTopics(List.of(EVENTS, table, COPY));
        this.writer = new TierWriter(checks, replicas, world.scheduler(), random.stream("writer"));
        this.reader = new TierReader(checks, replicas, world.scheduler(), random.stream("reader"));
        this.cuts = new CutTraffic(world, operator, replicas, checks, writer);
        this.conflicts = new Conflicts(checks, replicas, writer, operator);
        var setup = new ProducerSetup(
                0, ProducerKind.IDEMPOTENT, EVENTS, nodes, 700 * MILLI, 5, 4_000 * MILLI, 1_000 * MILLI);
        this.producer = new SimProducer(world.newClient(), setup, world.checker());
        nodes.forEach(node -> world.host(node).connect(checks));
        configs.put(EVENTS, eventsConfigs());
        configs.put(table, commonConfigs());
        configsOf(table)
                .putAll(Map.of(
                        "cleanup.policy",
                        "compact",
                        "min.cleanable.dirty.ratio",
                        "0.1",
                        TieringConfigs.LOCAL_RETENTION_MS,
                        "1000",
                        "delete.retention.ms",
                        Long.toString(random.logUniform(1, 2_000))));
    }

    private SortedMap<String, String> configsOf(String topic) {
        return Objects.requireNonNull(configs.get(topic));
    }

    private SortedMap<String, String> commonConfigs() {
        boolean isFlushed = random.nextInt(3) == 0
                && !FaultPlanner.favoursLostUploads(world.plan().seed());
        return new TreeMap<>(Map.of(
                TieringConfigs.ENABLE,
                "true",
                TieringConfigs.DELETE_ON_DISABLE,
                "true",
                "durability",
                (isFlushed ? Durability.FLUSHED : Durability.WRITTEN).word()));
    }

    private SortedMap<String, String> eventsConfigs() {
        SortedMap<String, String> events = commonConfigs();
        events.put(
                random.nextBoolean() ? TieringConfigs.LOCAL_RETENTION_MS : TieringConfigs.LOCAL_RETENTION_BYTES,
                Long.toString(random.between(1, 1_500)));
        switch (random.nextInt(3)) {
            case 0 -> events.put("retention.ms", Long.toString(random.between(2_000, 9_000)));
            case 1 -> events.put("retention.bytes", Long.toString(random.between(2_000, 7_000)));
            default -> {}
        }
        return events;
    }

    private MetadataImage image() {
        return world.log().committed();
    }

    void begin() {
        operator.startRecovering();
        if (checks.faults().hasLastingOutage()) {
            world.scheduler()
                    .after(faultsLeftNanos(), "only the store hangs", () -> watchOutage(checks.independentEnds()));
        }
        world.scheduler().after(faultsLeftNanos(), "the operator looks for conflicts", this::resolveConflicts);
        int goal = random.nextInt(10);
        if (goal == 0 && !recoversQuorum) {
            configsOf(EVENTS).remove(TieringConfigs.ENABLE);
        }
        createTopics(() -> {
            producer.start();
            writer.start();
            reader.start();
            cuts.start();
            commitOffsets();
            if (random.nextInt(3) > 0) {
                trim();
            }
            // The checks cannot tell what a forgotten command leaves behind, so the operator waits for the recovery.
            long nanos = recoversQuorum ? faultsLeftNanos() + 2_000 * MILLI : random.between(1_500, 11_000) * MILLI;
            world.scheduler().after(nanos, "the operator begins", () -> createTopics(() -> play(goal)));
        });
    }

    private long faultsLeftNanos() {
        return Math.max(
                0, world.plan().shape().faultsEndNanos() - world.scheduler().now());
    }

    private void createTopics(Runnable next) {
        List<String> names = List.of(EVENTS, table, GroupCoordinator.TOPIC);
        until(
                "the creation of the topics",
                () -> names.stream().allMatch(name -> image().topic(name).isPresent()),
                () -> {
                    if (image().topic(GroupCoordinator.TOPIC).isEmpty()) {
                        int partitions = world.plan().shape().mirroring() ? LinkOperator.GROUP_PARTITIONS : 1;
                        operator.createInternalTopic(GroupCoordinator.TOPIC, partitions, REPLICAS, 4_000);
                    }
                    configs.forEach((name, wanted) -> {
                        if (image().topic(name).isEmpty()) {
                            operator.createTopic(name, name.equals(EVENTS) ? 2 : 1, REPLICAS, wanted);
                        }
                    });
                },
                next);
    }

    /** Repeats an attempt until the condition holds. */
    private void until(String what, BooleanSupplier condition, Runnable attempt, Runnable next) {
        step = what;
        if (condition.getAsBoolean()) {
            next.run();
        } else {
            attempt.run();
            world.scheduler()
                    .after(random.between(200, 600) * MILLI, what, () -> until(what, condition, attempt, next));
        }
    }

    private void after(long maxMillis, Runnable next) {
        world.scheduler().after(random.nextLong(maxMillis * MILLI), "the operator continues", next);
    }

    // ---- clients

    private void trim() {
        if (faultsLeftNanos() > 0) {
            writer.trim();
            after(4_000, this::trim);
        }
    }

    private void commitOffsets() {
        if (isStopped) {
            return;
        }
        after(900, this::commitOffsets);
        RunningNode coordinator = image().topic(GroupCoordinator.TOPIC)
                .map(topic -> replicas.leaderNode(new LogId(topic.id(), 0)))
                .orElse(null);
        var request = CommitOffsetsRequest.newBuilder().setGroup(GROUP);
        for (TopicImage topic : image().topics().all()) {
            for (int partition = 0;
                    !topic.internal()
                            && !topic.isRestoring()
                            && partition < topic.partitions().size();
                    partition++) {
                request.addOffsets(OffsetToCommit.newBuilder()
                        .setTopic(topic.name())
                        .setTopicId(Uuids.toBytes(topic.id()))
                        .setPartition(partition)
                        .setOffset(checks.endOffset(new LogId(topic.id(), partition)))
                        .setMetadata("reader/" + commits++));
            }
        }
        if (coordinator != null && request.getOffsetsCount() > 0) {
            var unused = coordinator.groups().coordinator().commit(GroupClient.NODE, request.build());
        }
    }

    // ---- the operator

    private void play(int goal) {
        List<String> names = random.pick(List.of(List.of(EVENTS), List.of(table), List.of(EVENTS, table)));
        String name = names.get(0);
        SortedMap<String, RemotePrefix> own = new TreeMap<>();
        for (String each : names) {
            TopicImage topic = image().topic(each).orElseThrow();
            own.put(each, topic.remotePrefix());
            foreign.put(each, new RemotePrefix(new UUID(random.nextLong(), random.nextLong()), 0));
            checks.restores().duplicate(topic, Objects.requireNonNull(foreign.get(each)));
        }
        purgeInVain(Objects.requireNonNull((goal >= 7 && random.nextBoolean() ? own : foreign).get(name)));
        switch (goal) {
            case 0 -> finishWith(EVENTS, TieringConfigs.ENABLE, "true");
            case 1, 2 ->
                configure(
                        name,
                        Map.of(TieringConfigs.ENABLE, "false"),
                        () -> after(3_000, () -> finishWith(name, TieringConfigs.ENABLE, "true")));
            case 3 -> suspendUploads(name);
            case 4, 5 -> delete(names, () -> restore(own, ""));
            case 6 -> delete(names, () -> restore(foreign, ""));
            case 7 -> restore(own.headMap(name + " "), COPY);
            case 8 -> restore(foreign.headMap(name + " "), COPY);
            default -> restoreMirror();
        }
    }

    private void restoreMirror() {
        image().topic(SourceClients.OUTPUT)
                .filter(TopicImage::isTiered)
                .ifPresentOrElse(
                        topic -> restore(new TreeMap<>(Map.of(topic.name(), topic.remotePrefix())), COPY),
                        this::finish);
    }

    private void configure(String name, Map<String, String> changes, Runnable next) {
        until(
                "setting " + new TreeMap<>(changes) + " on " + name,
                () -> image().topic(name)
                        .map(topic -> topic.configs().entrySet().containsAll(changes.entrySet()))
                        .orElse(true),
                () -> operator.setConfigs(image().topic(name).orElseThrow(), changes),
                next);
    }

    private void suspendUploads(String name) {
        Map<String, String> suspended = Map.of(
                TieringConfigs.COPY_DISABLE,
                "true",
                TieringConfigs.LOCAL_RETENTION_MS,
                "-2",
                TieringConfigs.LOCAL_RETENTION_BYTES,
                "-2");
        configure(name, suspended, () -> after(10_000, () -> finishWith(name, TieringConfigs.COPY_DISABLE, "false")));
    }

    /** The prefix is live, or belongs to another cluster that has written to it today, so the purge must be refused (I56). */
    private void purgeInVain(RemotePrefix prefix) {
        for (int id : replicas.nodes()) {
            RunningNode node = world.running(id);
            if (node != null) {
                var unused = backups(node)
                        .purge(PurgeRemotePrefixRequest.newBuilder()
                                .setId(prefix.toString())
                                .build());
            }
        }
    }

    private static Backups backups(RunningNode node) {
        return Objects.requireNonNull(node.groups().tiering()).backups();
    }

    private void delete(List<String> names, Runnable next) {
        List<TopicImage> topics =
                names.stream().map(name -> image().topic(name).orElseThrow()).toList();
        until(
                "the deletion",
                () -> topics.stream()
                        .allMatch(topic -> image().topic(topic.id()).isEmpty()),
                () -> topics.forEach(operator::deleteTopic),
                next);
    }

    /** @param sources by the topics' old names */
    private void restore(SortedMap<String, RemotePrefix> sources, String newName) {
        Supplier<List<String>> unfinished = () -> sources.keySet().stream()
                .filter(name -> image().topic(newName.isEmpty() ? name : newName)
                        .map(TopicImage::isRestoring)
                        .orElseGet(() -> checks.restores().isRestorable(Objects.requireNonNull(sources.get(name)))))
                .toList();
        until(
                "the restore",
                () -> unfinished.get().isEmpty(),
                () -> {
                    var request = RestoreTopicsRequest.newBuilder()
                            .setNewName(newName)
                            .setForce(mustForce)
                            .setExecute(true);
                    for (String name : unfinished.get()) {
                        RemotePrefix source = Objects.requireNonNull(sources.get(name));
                        TopicImage target = image().topic(newName.isEmpty() ? name : newName)
                                .orElse(null);
                        if (target == null) {
                            request.addTopics(name).addIds(source.toString());
                        } else if (!checks.restores().isRestorable(source)
                                && target.restore().orElseThrow().phase() == TopicRestore.Phase.COPYING) {
                            operator.deleteTopic(target); // The purge was faster.
                        }
                    }
                    askForRestore(request.build());
                },
                () -> after(3_000, () -> releaseHold(newName.isEmpty() ? sources.firstKey() : newName)));
    }

    private void askForRestore(RestoreTopicsRequest request) {
        RunningNode node = replicas.anyNode();
        if (node == null || request.getTopicsCount() == 0 || world.scheduler().now() < restoreBusyUntilNanos) {
            return;
        }
        restoreBusyUntilNanos = world.scheduler().now() + 3_000 * MILLI;
        var unused = backups(node).restore(request).whenComplete((response, failure) -> {
            restoreBusyUntilNanos = 0;
            if (failure != null) {
                var error = BrokerException.errorOf(failure);
                lastRefusal = error.getMessage();
                mustForce |= error.getReason() == ErrorReason.ERROR_REASON_NO_RESTORE_POINT;
            } else if (response.getForced()) {
                checks.count("forced restores");
            }
        });
    }

    private void releaseHold(String name) {
        image().topic(name).filter(topic -> topic.restore().isPresent()).ifPresent(checks.restores()::release);
        finishWith(name, TieringConfigs.RETENTION_HOLD, "false");
    }

    /** Sets a config, and keeps it set, because an earlier request that has timed out can still be applied. */
    private void finishWith(String name, String config, String value) {
        configure(name, Map.of(config, value), () -> {
            finish();
            world.scheduler().after(1_000 * MILLI, "the operator checks", () -> finishWith(name, config, value));
        });
    }

    private void finish() {
        step = "";
    }

    private void resolveConflicts() {
        if (isDone()) {
            conflicts.resolve();
        }
        world.scheduler().after(500 * MILLI, "the operator looks for conflicts", this::resolveConflicts);
    }

    /** I56: the cluster must recover from its other faults, and commit records, while the store still hangs. */
    private void watchOutage(Map<LogId, Long> ends) {
        Map<LogId, Long> now = checks.independentEnds();
        ends.entrySet().removeIf(end -> !end.getValue().equals(now.get(end.getKey())));
        if (ends.isEmpty()) {
            checks.count("outages outlasted");
            checks.faults().endOutage();
        } else if (world.scheduler().now() > world.plan().shape().faultsEndNanos() + OUTAGE_NANOS_MAX) {
            checks.fail("I56", "the partitions " + ends.keySet() + " commit nothing while the store hangs");
        } else {
            after(1_000, () -> watchOutage(ends));
        }
    }

    /** Whether the operator has completed the scenario, and the store works. */
    boolean isDone() {
        return step.isEmpty() && !checks.faults().hasLastingOutage();
    }

    void stop() {
        isStopped = true;
        producer.stop();
        writer.stop();
        reader.stop();
        cuts.stop();
    }

    int waiting() {
        return producer.waiting();
    }

    /** Returns what the uploads or the operator have not achieved yet (L14). */
    List<Violation> missing() {
        if (!isDone()) {
            return List.of(new Violation(
                    "L14",
                    null,
                    "the scenario is stuck in '" + step + "'; the last refusal was: " + lastRefusal
                            + "; the nodes report "
                            + replicas.nodes().stream()
                                    .map(world::running)
                                    .filter(Objects::nonNull)
                                    .map(node -> backups(node).status())
                                    .toList()));
        }
        Violation missing = checks.missing(replicas);
        missing = missing == null ? cuts.missing() : missing;
        return Stream.ofNullable(missing == null ? reader.unread() : missing).toList();
    }

    Map<String, Long> counts() {
        return checks.counts();
    }
}
