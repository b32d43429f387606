// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.pubsub.member;

import static io.varve.broker.pubsub.member.MemberWorld.PARTITIONS;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.ConsumeRequest;
import io.varve.proto.v1.ConsumeResponse;
import io.varve.proto.v1.EvictionCause;
import io.varve.proto.v1.HeartbeatRequest;
import io.varve.proto.v1.StoredRecord;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the usual kinds of callers against a backlog (P72). All times are virtual. */
class WindowTest {
    private MemberWorld world = backlog(ConsumeRequest.newBuilder(), 0);

    private static MemberWorld backlog(ConsumeRequest.Builder first, double gaps) {
        MemberWorld world = new MemberWorld(1, first, PARTITIONS);
        for (int partition = 0; partition < PARTITIONS; partition++) {
            world.append(partition, (int) (5_000 / (1 - gaps)), gaps);
        }
        return world;
    }

    private ConsumeResponse nextResponse() {
        for (long until = world.now + 3_600_000; world.inbox.isEmpty(); ) {
            assertThat(world.endError).isNull();
            assertThat(world.now).as("the time without a response").isLessThan(until);
            world.pass(5);
        }
        return world.inbox.remove();
    }

    /** Processes the responses in turn and acknowledges each, as the examples do. Returns the elapsed time. */
    private long process(long recordMillis, BooleanSupplier isDone) {
        long start = world.now;
        while (!isDone.getAsBoolean()) {
            ConsumeResponse response = nextResponse();
            world.pass(recordMillis * response.getRecordsCount());
            world.acknowledge(response.getPartition(), response.getAck().getOffset());
            world.pass(100 * Math.min(1, recordMillis / 1_000)); // A release needs less time than a slow call.
            assertThat(world.endError).isNull();
        }
        return world.now - start;
    }

    private void processFor(long recordMillis, long millis) {
        long until = world.now + millis;
        process(recordMillis, () -> world.now >= until);
    }

    private long committed() {
        return world.logs.stream().mapToLong(log -> Math.max(0, log.committed)).sum();
    }

    @ParameterizedTest
    @CsvSource({"1, 0", "15, 0", "300, 0", "300, 0.5", "300, 0.9", "700, 0", "5000, 0", "20000, 0"})
    void shouldCommitAndMovePartitionsWithinSecondsAndTwoCallsOfASequentialHandler(long recordMillis, double gaps) {
        world = backlog(ConsumeRequest.newBuilder(), gaps);
        processFor(recordMillis, Math.max(8_000, 50 * recordMillis));
        assertThat(committed()).isPositive();

        world.rebalance(Set.of(0));

        // The member learns of the rebalance with its next heartbeat, within 3 s.
        assertThat(process(recordMillis, () -> world.owned.size() == 1)).isLessThan(6_000 + 2 * recordMillis);
    }

    @Test
    void shouldGiveAFastHandlerTheFullWindowWithinASecondAndKeepItWhileIdle() {
        process(0, () -> world.logs.stream().allMatch(log -> log.firstUnprocessed == log.end));
        assertThat(world.now).isLessThan(1_500);
        world.pass(60_000);

        world.append(0, 3_000, 0);
        world.pass(1_000);

        assertThat(world.inbox)
                .extracting(ConsumeResponse::getRecordsCount)
                .allMatch(records -> records > 1 && records <= 50);
        assertThat(world.unacked()).isEqualTo(2_000);
    }

    @ParameterizedTest
    @CsvSource({"0, 700", "0, 5000", "1, 30000", "15, 240000"})
    void shouldKeepAHandlerThatSuddenlyBecomesSlow(long fastMillis, long slowMillis) {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            world.append(partition, 30_000, 0);
        }
        process(fastMillis, () -> world.now > 2_000 || committed() > 20_000);
        long before = committed();

        processFor(slowMillis, 1_200_000);

        assertThat(committed()).isGreaterThan(before);
    }

    @Test
    void shouldSendLargeResponsesToAFastCallerThatAcknowledgesItsProgress() {
        world = backlog(ConsumeRequest.newBuilder().setAcksProgress(true), 0);

        process(0, () -> world.inbox.stream().anyMatch(response -> response.getRecordsCount() == 500));
    }

    @Test
    void shouldKeepAFixedWindowFromTheStart() {
        world = backlog(ConsumeRequest.newBuilder().setMaxUnackedRecords(400), 0);

        world.pass(60_000);

        assertThat(world.inbox).extracting(ConsumeResponse::getRecordsCount).containsExactly(100, 100, 100, 100);
    }

    @Test
    void shouldKeepAHandlerOfNinetySecondsAndMoveThePartitionsOfWhichItHoldsNothing() {
        processFor(90_000, 270_000);
        assertThat(world.inbox).hasSizeGreaterThan(1_900).allMatch(response -> response.getRecordsCount() == 1);

        world.rebalance(Set.of());
        world.pass(4_000);
        assertThat(world.owned).hasSize(1);

        processFor(90_000, 3_600_000);
        assertThat(committed()).isGreaterThan(40);
        assertThat(world.heartbeats).allMatch(request -> request.getRebalanceTimeoutMs() == Integer.MAX_VALUE);
    }

    @Test
    void shouldReturnToASmallWindowAfterAFastHandlerBecomesSlow() {
        process(1, () -> world.now > 5_000);
        assertThat(world.unacked()).isGreaterThan(1_000);

        processFor(300, 1_500_000);

        assertThat(world.unacked()).isLessThan(10);
    }

    @ParameterizedTest
    @CsvSource({"300, 0, 0", "300, 30, 0", "300, 300, 0", "1500, 1, 0", "300, 30, 15000"})
    void shouldPauseOnlyOnceForACallerThatAcknowledgesEveryFewHundredRecords(
            int batch, long recordMillis, int ackTimeoutMillis) {
        world = backlog(ConsumeRequest.newBuilder().setAckTimeoutMs(ackTimeoutMillis), 0);
        Map<Integer, Long> processed = new TreeMap<>();
        List<Long> pauses = new ArrayList<>();

        for (int records = 0; records < 9_000; ) {
            long before = world.now;
            ConsumeResponse response = nextResponse();
            pauses.add(world.now - before);
            for (StoredRecord record : response.getRecordsList()) {
                world.pass(recordMillis);
                processed.put(response.getPartition(), record.getOffset());
                if (++records % batch == 0) {
                    processed.forEach(world::acknowledge);
                }
            }
        }

        assertThat(world.endError).isNull();
        assertThat(pauses).filteredOn(pause -> pause > 1_000).singleElement().matches(pause -> pause < 30_000);
    }

    @ParameterizedTest
    @ValueSource(ints = {1_000, 5_000, 20_000})
    void shouldReachTheFullWindowForACallerThatAcknowledgesPeriodically(int periodMillis) {
        for (int round = 0; round < 11; round++) {
            world.acknowledgeAll();
            world.pass(periodMillis);
        }

        assertThat(world.unacked()).isGreaterThan(1_500);
    }

    @Test
    void shouldKeepManyConcurrentSlowCallsBusy() {
        record Call(ConsumeResponse response, long endMillis) {}
        List<Call> calls = new ArrayList<>();

        while (world.now < 180_000 && world.unacked() < 500) {
            world.pass(100);
            while (!world.inbox.isEmpty()) {
                calls.add(new Call(world.inbox.remove(), world.now + 5_000 + world.random.nextInt(10_000)));
            }
            Set<Integer> blocked = new HashSet<>();
            calls.removeIf(call -> {
                int partition = call.response.getPartition();
                if (call.endMillis > world.now || blocked.contains(partition)) {
                    blocked.add(partition);
                    return false;
                }
                world.acknowledge(partition, call.response.getAck().getOffset());
                return true;
            });
        }

        assertThat(world.unacked()).isGreaterThanOrEqualTo(500);
    }

    @Test
    void shouldNotLetHangingLeadersOccupyASmallWindow() {
        world.hanging = Set.of(0, 1, 2);

        processFor(300, 10_000);

        assertThat(committed()).isGreaterThan(20);
    }

    @Test
    void shouldEvictASilentCallerAndTellTheCoordinatorWhy() {
        world.pass(330_000);

        assertThat(world.endError.getMessage()).contains("member member acknowledged none of 2000 records");
        HeartbeatRequest leave = world.heartbeats.get(world.heartbeats.size() - 1);
        assertThat(leave.getEvictionCause()).isEqualTo(EvictionCause.EVICTION_CAUSE_ACK_TIMEOUT);
        assertThat(leave.getEvictionTimeoutMs()).isEqualTo(300_000);
    }

    @Test
    void shouldEvictACallerThatAcknowledgesEverythingButARevokedPartition() {
        world = backlog(ConsumeRequest.newBuilder().setMaxUnackedRecords(16).setAckTimeoutMs(10_000), 0);
        world.pass(1_000);
        world.rebalance(Set.of(1, 2, 3));

        while (!world.hasEnded && world.now < 60_000) {
            world.pass(100);
            for (ConsumeResponse response; (response = world.inbox.poll()) != null; ) {
                if (response.getPartition() != 0) {
                    world.acknowledge(response.getPartition(), response.getAck().getOffset());
                }
            }
        }

        assertThat(world.endError.getMessage()).contains("of the revoked partition orders-0");
    }
}
