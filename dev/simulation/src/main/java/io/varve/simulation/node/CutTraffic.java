// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.netty.buffer.Unpooled;
import io.varve.broker.transaction.WriteAdmissions;
import io.varve.group.GroupCoordinator;
import io.varve.metadata.image.ClusterConfigCatalog;
import io.varve.metadata.image.ClusterConfigs;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.topic.TieringConfigs;
import io.varve.proto.v1.CommitOffsetsRequest;
import io.varve.proto.v1.CommitOffsetsResponse;
import io.varve.proto.v1.OffsetToCommit;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.replication.AckLevel;
import io.varve.replication.Append;
import io.varve.replication.AppendResult;
import io.varve.replication.CoordinatorCheck;
import io.varve.replication.Partition;
import io.varve.simulation.check.TransactionEvents;
import io.varve.simulation.check.Violation;
import io.varve.simulation.client.SimOperator;
import io.varve.simulation.client.TransactionRequest;
import io.varve.simulation.engine.FaultClass;
import io.varve.simulation.engine.FaultPlan;
import io.varve.simulation.engine.FaultPlanner;
import io.varve.simulation.engine.SimRandom;
import io.varve.simulation.tiering.CutChecks;
import io.varve.simulation.tiering.TierChecks;
import io.varve.simulation.tiering.TierWriter;
import io.varve.storage.Chunk;
import io.varve.storage.LogId;
import io.varve.transaction.machine.ProducerIdAndEpoch;
import io.varve.transaction.machine.TransactionSettings;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Backs up the whole cluster while an application commits to a compacted topic, a trimmed one and a group, through the real coordinator (I61). */
final class CutTraffic {
    private static final long MILLI = 1_000_000L;
    private static final long TIMEOUT_NANOS = 3_000 * MILLI;
    private static final int REPLICAS = 3;
    private static final String ID = Stream.iterate(0, n -> n + 1)
            .map(n -> "counter-" + n)
            .filter(id -> TransactionSettings.TOPIC.shardOf(id) == 0)
            .findFirst()
            .orElseThrow();

    private final World world;
    private final SimOperator operator;
    private final SimReplicas replicas;
    private final TierChecks tiers;
    private final TierWriter writer;
    private final CutChecks checks;
    private final SimRandom random;
    private int pointsDuringFaults;
    private boolean isStopped;

    CutTraffic(World world, SimOperator operator, SimReplicas replicas, TierChecks tiers, TierWriter writer) {
        this.world = world;
        this.operator = operator;
        this.replicas = replicas;
        this.tiers = tiers;
        this.writer = writer;
        this.checks = new CutChecks(tiers);
        this.random = world.random().stream("cuts");
    }

    /** The other scenarios choose their tiered topics themselves, and the checks cannot follow a recovery that forgets the setting. */
    static boolean isIn(FaultPlan plan) {
        return plan.shape().tiering()
                && !plan.shape().mirroring()
                && plan.seed() % 5 == 2
                && !plan.classes().contains(FaultClass.QUORUM_LOSS);
    }

    private MetadataImage image() {
        return world.log().committed();
    }

    void start() {
        if (isIn(world.plan())) {
            setUp();
            check();
        }
    }

    private void setUp() {
        if (image().topic(TransactionSettings.TOPIC.name()).isEmpty()) {
            operator.createInternalTopic(TransactionSettings.TOPIC.name(), 1, REPLICAS, 4_000);
        } else if (!ClusterConfigs.of(image()).isBackupEnabled()) {
            operator.setClusterConfigs(Map.of(ClusterConfigCatalog.BACKUP, "true"));
        } else if (image().topic(CutChecks.MOVES).isEmpty()) {
            create(CutChecks.MOVES, "delete");
        } else if (image().topic(CutChecks.LEDGER).isEmpty()) {
            create(CutChecks.LEDGER, "compact");
        } else {
            next(null);
            return;
        }
        world.scheduler().after(200 * MILLI, "the backup is set up", this::setUp);
    }

    private void create(String name, String policy) {
        operator.createTopic(
                name,
                1,
                REPLICAS,
                new TreeMap<>(Map.of(
                        "cleanup.policy",
                        policy,
                        "durability",
                        FaultPlanner.favoursLostUploads(world.plan().seed()) ? "written" : "flushed",
                        "min.cleanable.dirty.ratio",
                        "0.1",
                        TieringConfigs.DELETE_ON_DISABLE,
                        "true")));
    }

    private void check() {
        checks.check(image());
        if (world.scheduler().now() < world.plan().shape().faultsEndNanos()) {
            pointsDuringFaults = checks.points();
        }
        world.scheduler().after(100 * MILLI, "the points are checked", this::check);
    }

    /** @param producer null after a failure, which a new instance resolves */
    private void next(@Nullable ProducerIdAndEpoch producer) {
        if (isStopped) {
            return;
        }
        CompletableFuture<ProducerIdAndEpoch> step = CompletableFuture.completedFuture(null)
                .thenCompose(start -> producer == null
                        ? ask(TransactionSettings.TOPIC.name(), new TransactionRequest.Init(ID, 4_000, null))
                                .thenApply(ProducerIdAndEpoch.class::cast)
                        : transact(producer));
        world.scheduler().after(TIMEOUT_NANOS, "a transaction is given up", () -> step.cancel(false));
        var unused = step.whenComplete((identity, failure) -> world.scheduler()
                .after(
                        random.nextLong(failure == null ? 150 * MILLI : 600 * MILLI),
                        "the application continues",
                        () -> next(identity)));
    }

    private CompletableFuture<ProducerIdAndEpoch> transact(ProducerIdAndEpoch producer) {
        TransactionEvents events = world.checker().transactions();
        int number = events.begins(ID, producer, true);
        long offset = tiers.endOffset(log(CutChecks.MOVES));
        boolean commit = random.nextInt(8) > 0;
        var offsets = CommitOffsetsRequest.newBuilder()
                .setGroup(CutChecks.GROUP)
                .setTransactionalId(ID)
                .setProducerId(producer.id())
                .setProducerEpoch(producer.epoch())
                .addOffsets(OffsetToCommit.newBuilder()
                        .setTopic(CutChecks.MOVES)
                        .setOffset(offset)
                        .setMetadata(number + " "));
        return CompletableFuture.allOf(
                        write(CutChecks.MOVES, producer, number),
                        write(CutChecks.LEDGER, producer, number),
                        ask(
                                        GroupCoordinator.TOPIC,
                                        new TransactionRequest.Offsets(
                                                offsets.build(), log(GroupCoordinator.TOPIC), true))
                                .thenAccept(response -> require(!((CommitOffsetsResponse) response)
                                        .getResults(0)
                                        .hasError())))
                .thenCompose(written -> {
                    if (commit) {
                        events.commits(number);
                    }
                    return ask(
                            TransactionSettings.TOPIC.name(), new TransactionRequest.End(ID, producer, commit, true));
                })
                .thenApply(identity -> {
                    Partition leader = replicas.leader(log(CutChecks.MOVES));
                    if (commit && leader != null && random.nextInt(4) == 0) {
                        checks.trim(writer, leader, offset);
                    }
                    return (ProducerIdAndEpoch) identity;
                });
    }

    private CompletableFuture<Void> write(String topic, ProducerIdAndEpoch producer, int number) {
        LogId log = log(topic);
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 1 << 10, 1 << 8);
        builder.tryAppend(
                world.trueWallMillis(),
                ("k" + random.nextInt(3)).getBytes(StandardCharsets.US_ASCII),
                Integer.toString(number).getBytes(StandardCharsets.US_ASCII),
                List.of());
        ByteBuffer batch = builder.build();
        BatchHeader.setProducer(batch, 0, producer.id(), producer.epoch(), 0, true);
        CoordinatorCheck check = node(topic)
                .admissions()
                .check(() -> WriteAdmissions.request(ID, producer.id(), producer.epoch(), log.topicId(), 0, true));
        CompletableFuture<AppendResult> result = new CompletableFuture<>();
        Optional.ofNullable(replicas.leader(log))
                .orElseThrow()
                .append(new Append(
                        Chunk.of(Unpooled.wrappedBuffer(batch)),
                        AckLevel.ALL,
                        Append.ANY_EPOCH,
                        replicas.leaderNanos(log) + TIMEOUT_NANOS,
                        result::complete,
                        false,
                        check,
                        Append.ANY_OFFSET));
        return result.thenAccept(outcome -> require(outcome instanceof AppendResult.Appended));
    }

    private static void require(boolean isAccepted) {
        if (!isAccepted) {
            throw new IllegalStateException("a write was refused");
        }
    }

    private CompletableFuture<?> ask(String topic, TransactionRequest request) {
        return node(topic).coordinate(request);
    }

    /** It throws without a leader, which fails the transaction. */
    private NodeTransactions node(String topic) {
        return Optional.ofNullable(replicas.leaderNode(log(topic)))
                .orElseThrow()
                .groups()
                .transactions();
    }

    private LogId log(String topic) {
        return new LogId(image().topic(topic).orElseThrow().id(), 0);
    }

    void stop() {
        isStopped = true;
    }

    @Nullable
    Violation missing() {
        boolean isBlocked = checks.mayBeBlockedForGood()
                || image().topics().all().stream()
                        .anyMatch(topic ->
                                topic.internal() && world.checker().hasOnlyDamagedCopy(new LogId(topic.id(), 0)));
        return !isIn(world.plan()) || isBlocked || checks.points() > pointsDuringFaults
                ? null
                : new Violation("L14", null, "no consistent point has followed the faults");
    }
}
