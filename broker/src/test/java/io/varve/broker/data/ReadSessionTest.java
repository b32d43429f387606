// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.varve.broker.fixture.TestBatch;
import io.varve.broker.fixture.TestDataPlane;
import io.varve.broker.security.Caller;
import io.varve.proto.v1.ReadRequest;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The read budget is 1 MiB. Each parameterized case runs once on the tail cache and once on the disk. */
@Timeout(60)
class ReadSessionTest {
    private static final int BUDGET = 1 << 20;
    private static final int VALUE = 100_000;
    private static final int BATCH = TestBatch.of(1, VALUE).length;
    private static final int BATCHES = 20;
    private static final int WINDOW = 4 << 20;

    @TempDir
    private Path path;

    private final TestDataPlane.Setup setup = new TestDataPlane.Setup();
    private final List<TestReader> readers = new ArrayList<>();
    private TestDataPlane node;

    @Retention(RetentionPolicy.RUNTIME)
    @ParameterizedTest(name = "tail cache of {0} bytes")
    @ValueSource(longs = {0, 8 << 20})
    private @interface HotAndCold {}

    private void start(long tailBytes) {
        setup.readBudgetBytes = BUDGET;
        setup.tailBytes = tailBytes;
        node = new TestDataPlane(path, setup);
        node.fill(0, BATCHES, VALUE);
    }

    @AfterEach
    void stop() {
        readers.forEach(TestReader::close);
        node.close();
    }

    private TestReader reader(int windowBytes) {
        TestReader reader = new TestReader(node, 0, 0, windowBytes);
        readers.add(reader);
        return reader;
    }

    /** Adds readers that take nothing, until the budget is used up. */
    private List<TestReader> exhaust() {
        List<TestReader> stalled = new ArrayList<>();
        while (node.readBudget().usedBytes() < BUDGET) {
            TestReader reader = reader(1);
            await().pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofMillis(1))
                    .until(() -> reader.readyDeliveries() == 1);
            // Otherwise a second read races with the close, and its charge or its wait for the budget would count here.
            reader.handles.get(0).demand(false);
            reader.sendUnread();
            reader.handles.get(0).close();
            stalled.add(reader);
        }
        return stalled;
    }

    @HotAndCold
    void shouldExceedTheBudgetByAtMostOneDeliveryPerThreadHoweverManyRead(long tailBytes) {
        start(tailBytes);

        for (int i = 0; i < 200; i++) {
            reader(BATCH);
        }

        await().until(() ->
                readers.stream().allMatch(reader -> reader.readyDeliveries() + reader.emptyDeliveries() > 0));
        assertThat(node.readBudget().usedBytes()).isBetween((long) BUDGET, BUDGET + 3L * BATCH);
    }

    @HotAndCold
    void shouldServeEveryReaderCompletelyThroughASmallBudget(long tailBytes) throws Exception {
        start(tailBytes);
        ExecutorService clients = Executors.newCachedThreadPool();
        List<Callable<Long>> reads = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            TestReader reader = reader(WINDOW);
            reads.add(() -> {
                long bytes = 0;
                while (bytes < (long) BATCHES * BATCH) {
                    bytes += reader.take().length;
                }
                return bytes;
            });
        }

        for (Future<Long> read : clients.invokeAll(reads)) {
            assertThat(read.get()).isEqualTo((long) BATCHES * BATCH);
        }
        clients.shutdown();
    }

    @HotAndCold
    void shouldAnnounceTheOffsetsAtOnceAndDeliverWhenASocketTakesItsBytes(long tailBytes) {
        start(tailBytes);
        List<TestReader> stalled = exhaust();

        TestReader late = reader(WINDOW);

        await().until(() ->
                late.emptyDeliveries() == 1 && node.readBudget().usage().waiting() == 1);
        assertThat(late.readyDeliveries()).isZero();
        stalled.get(0).session.flushed(BATCH);
        assertThat(late.take()).hasSize(BATCH);
    }

    @HotAndCold
    void shouldReadAheadOnlyWhileLessThanHalfIsUsed(long tailBytes) {
        start(tailBytes);
        TestReader reader = reader(1);
        await().until(() -> reader.readyDeliveries() == 1);
        TestReader other = new TestReader(node, Caller.cluster());
        readers.add(other);
        other.session.sending(BUDGET / 2);

        reader.handles.get(0).demand(false);
        reader.take();

        await().during(Duration.ofMillis(100)).until(() -> reader.readyDeliveries() == 0);
        reader.handles.get(0).demand(true);
        assertThat(reader.take()).hasSize(BATCH);
    }

    @Test
    void shouldLetThePartitionsOfOneConnectionTakeTurns() {
        setup.connectionBytes = 1;
        start(0);
        node.fill(1, BATCHES, VALUE);
        TestReader reader = reader(WINDOW);
        await().until(() -> reader.readyDeliveries() == 1);
        reader.open(1, 0, WINDOW);
        await().until(() -> reader.emptyDeliveries() == 1);

        List<Integer> order = Stream.generate(() -> {
                    await().until(node.cold::isIdle); // A reader gets in line only when its thread has run.
                    return reader.takeFrom();
                })
                .limit(BATCHES)
                .toList();

        assertThat(Collections.frequency(order, 1)).as("%s", order).isGreaterThan(BATCHES / 4);
    }

    @Test
    void shouldReportAStallEarlyOnlyWhileOthersWait() {
        setup.contendedStallTimeout = Duration.ofMillis(20);
        start(0);
        TestReader stalled = exhaust().get(0);
        await().during(Duration.ofMillis(100)).until(() -> stalled.stalls.isEmpty());

        TestReader waiting = reader(WINDOW);

        await().until(() -> stalled.stalls.contains(true));
        assertThat(waiting.stalls).isEmpty();
    }

    @Test
    void shouldHoldNoMoreThanASecondOfQuotaAndReadNothingWhileInDebt() {
        start(8 << 20);
        node.security.quota("slow", 0, 1_000);
        TestReader reader = new TestReader(node, node.security.user("slow"));
        readers.add(reader);
        reader.open(0, 0, WINDOW);

        assertThat(reader.take()).hasSize(BATCH);

        assertThat(reader.session.throttleMillis()).isPositive();
        await().during(Duration.ofMillis(100)).until(() -> node.readBudget().usedBytes() == 0);
    }

    @Test
    void shouldRefuseTheReaderThatIsOneTooManyForTheNode() {
        setup.readersMax = 2;
        start(0);
        TestReader first = reader(1);
        reader(1);

        assertThatThrownBy(() -> reader(1))
                .hasMessageContaining("reading 2 partitions on this node, and the limit is 2");

        first.close();
        assertThat(reader(1).take()).hasSize(BATCH);
    }

    @Test
    void shouldLetAUnaryReadWaitForTheBudgetInsteadOfReportingNoRecords() {
        start(0);
        List<TestReader> stalled = exhaust();
        try (ReadSession call = node.plane.reads(Caller.cluster(), (why, othersWait) -> {})) {
            var response = call.read(
                    ReadRequest.newBuilder().setTopic(TestDataPlane.NAME).build());
            await().until(() -> node.readBudget().usage().waiting() == 1);

            stalled.get(0).close();

            assertThat(response.orTimeout(20, TimeUnit.SECONDS).join().getRecordsCount())
                    .isPositive();
        }
    }
}
