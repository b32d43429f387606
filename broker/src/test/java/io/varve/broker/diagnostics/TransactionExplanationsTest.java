// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.broker.fixture.SoleNode;
import io.varve.broker.fixture.TestBatch;
import io.varve.broker.fixture.TestBroker;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.fixture.TestProducer;
import io.varve.broker.security.Caller;
import io.varve.proto.HealthReason;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.GroupDescription;
import io.varve.record.BatchCopy;
import io.varve.record.BatchHeader;
import io.varve.record.CoordinatorPosition;
import io.varve.replication.AckLevel;
import io.varve.replication.Append;
import io.varve.replication.AppendResult;
import io.varve.replication.CoordinatorCheck;
import io.varve.replication.WriteMode;
import io.varve.replication.protocol.PartitionState;
import io.varve.storage.Chunk;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class TransactionExplanationsTest {
    private static final int PARTITIONS = 22;

    private final TestDataPlane data;
    private final TestBroker node;

    TransactionExplanationsTest(@TempDir Path path) {
        TestDataPlane.Setup setup = new TestDataPlane.Setup();
        setup.partitions = PARTITIONS;
        data = new TestDataPlane(path, setup);
        node = new TestBroker(data);
    }

    @AfterEach
    void close() {
        node.close();
        data.close();
    }

    private List<ClusterProblem> explain(Caller caller, long nowMillis) {
        return explain(caller, nowMillis, Duration.ofMinutes(1));
    }

    private List<ClusterProblem> explain(Caller caller, long nowMillis, Duration timeout) {
        return new TransactionExplanations(node.broker.transactions(), data.plane.queries(), () -> nowMillis, timeout)
                .of(caller, data.image.get(), TestDataPlane.NAME, OptionalInt.empty())
                .join();
    }

    private long startMillis(int partition) {
        return data.partition(partition)
                .openTransactions()
                .join()
                .transactions()
                .get(0)
                .startMillis();
    }

    @Test
    void shouldNameTheTransactionThatReadersWaitForToThoseWhoMaySeeIt() {
        data.fill(1, 3, 10);
        TestProducer producer = new TestProducer(data, "billing-7");
        producer.send(1, 10);
        long later = startMillis(1) + 43_000;
        assertThat(explain(Caller.cluster(), startMillis(1)))
                .as("a young transaction")
                .isEmpty();

        assertThat(explain(Caller.cluster(), later)).singleElement().satisfies(found -> {
            assertThat(HealthReason.severityOf(found)).isEqualTo(HealthReason.Severity.NOTICE);
            assertThat(found.getMessage())
                    .contains("orders:1 wait at offset 3 for transaction billing-7", "open for 43 s", "aborts it in");
            assertThat(found.getNextStep()).contains("`varve transaction abort billing-7`");
        });
        Caller user = data.security.user("user");
        data.security.enforce();
        assertThat(explain(user, later))
                .singleElement()
                .asString()
                .contains("OPEN_TRANSACTION")
                .doesNotContain("billing-7");

        producer.end(true);
        assertThat(explain(Caller.cluster(), later)).isEmpty();
    }

    @Test
    void shouldExplainOnlyThePartitionsInWhichAGroupLags() {
        TestProducer producer = new TestProducer(data, "billing");
        GroupDescription.Builder group = GroupDescription.newBuilder();
        for (int partition = 0; partition < 2; partition++) {
            producer.send(partition, 10);
            group.addOffsetsBuilder()
                    .setTopic(TestDataPlane.NAME)
                    .setPartition(partition)
                    .setLag(partition);
        }
        long later = startMillis(1) + 43_000;
        var explanations = new TransactionExplanations(
                node.broker.transactions(), data.plane.queries(), () -> later, Duration.ofMinutes(1));

        assertThat(explanations
                        .of(Caller.cluster(), data.image.get(), group.build())
                        .join())
                .extracting(ClusterProblem::getSubject)
                .containsExactly("partition=orders:1");
    }

    @Test
    void shouldFindAnOldTransactionBehindManyPartitionsWithYoungOnes() {
        new TestProducer(data, "old").send(PARTITIONS - 1, 10);
        long startMillis = startMillis(PARTITIONS - 1);
        await().pollDelay(Duration.ofMillis(5)).until(() -> System.currentTimeMillis() > startMillis + 1);
        TestProducer busy = new TestProducer(data, "busy");
        for (int partition = 0; partition < PARTITIONS - 1; partition++) {
            busy.send(partition, 10);
        }

        assertThat(explain(Caller.cluster(), startMillis + 2_000))
                .singleElement()
                .asString()
                .contains("transaction old");
        assertThat(explain(Caller.cluster(), startMillis + 60_000))
                .hasSize(20)
                .first()
                .asString()
                .contains("transaction old");
    }

    @Test
    void shouldExplainTheOtherPartitionsWhileOneLeaderIsFrozen() {
        new TestProducer(data, "billing").send(0, 10);
        data.leader(1, 2);
        data.peers.isFrozen = true;

        assertThat(explain(Caller.cluster(), startMillis(0) + 43_000, Duration.ofMillis(100)))
                .extracting(ClusterProblem::getReason)
                .containsExactly("OPEN_TRANSACTION");
    }

    @Test
    void shouldPrintAnAbortCommandWithTheExactIdOrAPlaceholder() {
        List<String> ids = List.of("a\\b \"c\"", "-d", "line\nbreak", "x".repeat(201));
        for (int i = 0; i < ids.size(); i++) {
            new TestProducer(data, ids.get(i)).send(i, 10);
        }

        assertThat(explain(Caller.cluster(), startMillis(3) + 43_000))
                .extracting(found -> found.getNextStep().replaceAll(".*varve transaction abort |`", ""))
                .containsExactly("'a\\b \"c\"'", "-- -d", "ID", "ID");
    }

    @Test
    void shouldSayWhyTheMarkerOfAnEndedTransactionIsNotWritten() {
        TestProducer producer = new TestProducer(data, "billing");
        producer.send(0, 10);
        long later = startMillis(0) + 43_000;
        data.partition(0).onMetadata(minIsr(2, 100), SoleNode.ONE).join();
        data.transactions
                .parts
                .local()
                .end("billing", producer.identity(), true, true)
                .join();

        await().pollDelay(Duration.ZERO)
                .untilAsserted(() -> assertThat(explain(Caller.cluster(), later))
                        .singleElement()
                        .satisfies(found -> {
                            assertThat(found.getReason()).isEqualTo("TRANSACTION_MARKER_PENDING");
                            assertThat(HealthReason.severityOf(found)).isNotEqualTo(HealthReason.Severity.NOTICE);
                            assertThat(found.getMessage()).contains("transaction billing", "min.insync.replicas");
                            assertThat(found.getNextStep()).contains("`varve partition state orders:0`");
                        }));

        data.partition(0).onMetadata(minIsr(1, 101), SoleNode.ONE).join();
        await().pollDelay(Duration.ZERO)
                .until(() -> explain(Caller.cluster(), later).isEmpty());
    }

    private static PartitionState minIsr(int count, int partitionEpoch) {
        return new PartitionState(
                1, TestDataPlane.EPOCH, partitionEpoch, List.of(1, 2), List.of(1), List.of(), count, 0);
    }

    @Test
    void shouldTellAHangingTransactionFromOneWhoseCoordinatorIsUnavailable() {
        data.transactions.start();
        byte[] batch = TestBatch.of(1, 10);
        BatchHeader.setProducer(ByteBuffer.wrap(batch), 0, 77, (short) 0, 0, true);
        CompletableFuture<AppendResult> result = new CompletableFuture<>();
        CoordinatorCheck lost =
                callback -> callback.accept(new CoordinatorCheck.Admitted(new CoordinatorPosition(1, 0)));
        long deadlineNanos = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        data.partition(0)
                .append(new Append(
                        Chunk.of(data.buffer(batch)),
                        AckLevel.ALL,
                        0,
                        deadlineNanos,
                        result::complete,
                        false,
                        lost,
                        Append.ANY_OFFSET));
        assertThat(result.join()).isInstanceOf(AppendResult.Appended.class);
        long later = startMillis(0) + 43_000;

        assertThat(explain(Caller.cluster(), later)).singleElement().satisfies(found -> {
            assertThat(found.getReason()).isEqualTo("HANGING_TRANSACTION");
            assertThat(found.getNextStep()).contains("`varve transaction abort --partition orders:0 --offset 0`");
        });

        data.transactions.parts.coordinator().runtime().onLeadingEnded(0, 1);
        assertThat(explain(Caller.cluster(), later))
                .extracting(ClusterProblem::getReason)
                .containsExactly("COORDINATOR_NOT_AVAILABLE");
    }

    @Test
    void shouldNotCallACopiedTransactionHangingAlthoughNoCoordinatorKnowsIt() {
        data.transactions.start();
        int epoch = TestDataPlane.EPOCH + 1;
        data.partition(0)
                .onMetadata(SoleNode.leads(epoch).withMode(WriteMode.MIRROR), SoleNode.ONE)
                .join();
        ByteBuffer batch = ByteBuffer.wrap(TestBatch.of(1, 10));
        BatchHeader.setProducer(batch, 0, 77, (short) 0, 0, true);
        BatchCopy copy = new BatchCopy(0, TestDataPlane.MAX_BATCH);
        copy.addAll(batch);
        CompletableFuture<AppendResult> result = new CompletableFuture<>();
        data.plane.writer().appendCopy(data.partition(0), copy.batches(), epoch, 60_000, result::complete);
        assertThat(result.join()).isInstanceOf(AppendResult.Appended.class);

        assertThat(explain(Caller.cluster(), startMillis(0) + 43_000))
                .singleElement()
                .satisfies(found -> {
                    assertThat(found.getReason()).isEqualTo("OPEN_TRANSACTION");
                    assertThat(found.getMessage()).contains("a copied transaction");
                    assertThat(found.getNextStep()).contains("end the transaction on the source");
                });
    }
}
