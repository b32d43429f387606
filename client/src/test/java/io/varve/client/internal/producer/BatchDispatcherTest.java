// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BatchDispatcherTest {
    private static final long MS = 1_000_000;
    private static final long TIMEOUT = 30_000 * MS;
    private static final int PER_ROUND = 32;
    private static final int FIRST_SENT = NodeLink.LOADED_BATCHES + Rounds.MAX_IN_FLIGHT * PER_ROUND;

    private final RecordingPort port = new RecordingPort();
    private final ProducerCore core =
            new ProducerCore(new CoreSettings(true, true, 5, TIMEOUT, TIMEOUT, TIMEOUT), port);
    private long now = 1;

    BatchDispatcherTest() {
        lead(1);
        core.producerId(7, (short) 0, now);
    }

    @Test
    void shouldSendANodesLingeringBatchesWithTheFirstThatIsDue() {
        open(0, 2 * MS);
        open(1, 3 * MS);
        assertThat(port.sent).isEmpty();
        tickAtDeadline();
        assertThat(now).isEqualTo(1 + 2 * MS);
        assertThat(port.sent).hasSize(2);
    }

    @Test
    void shouldKeepLingeringWhenTheBatchThatWasDueFirstHasFilled() {
        open(0, 2 * MS);
        open(1, 3 * MS);
        fill(0);
        tickAtDeadline();
        assertThat(port.sent).hasSize(1);
        tickAtDeadline();
        assertThat(now).isEqualTo(1 + 3 * MS);
        assertThat(port.sent).hasSize(2);
    }

    @Test
    void shouldLeaveBatchesOpenUntilHalfOfARoundIsAnsweredAndThenSendTheOldest() {
        load();
        for (int i = 0; i < PER_ROUND / 2; i++) {
            assertThat(port.sent).hasSize(FIRST_SENT);
            core.stored(port.sent.get(NodeLink.LOADED_BATCHES + i), 0, -1, now);
            core.tick(now);
        }
        assertThat(port.sent)
                .extracting(SendAttempt::partition)
                .isEqualTo(IntStream.range(0, FIRST_SENT + PER_ROUND).boxed().toList());
    }

    @Test
    void shouldSendAFullBatchWithoutARound() {
        load();
        fill(599);
        assertThat(port.sent).hasSize(FIRST_SENT + 1);
    }

    @Test
    void shouldNotWaitForRoundsOfStalledPartitionsBeyondTheTimeout() {
        load();
        tickAtDeadline();
        assertThat(now).isEqualTo(1 + Rounds.TIMEOUT_NANOS);
        assertThat(port.sent).hasSize(FIRST_SENT + Rounds.MAX_IN_FLIGHT * PER_ROUND);
    }

    @Test
    void shouldFollowANewLeaderWithoutATimerThoughItsStreamIsAlwaysFull() {
        load();
        port.sent.clear();
        port.full = true;
        lead(2);
        for (int i = 0; i < port.sent.size(); i++) {
            core.stored(port.sent.get(i), 0, -1, now);
            core.nodeReady(2, now);
            core.tick(now);
        }
        assertThat(port.reported).hasSize(600);
        assertThat(core.nextDeadlineNanos()).isGreaterThan(now);
    }

    @Test
    void shouldWaitOnlyAQuarterOfALongRoundTripForTheBatchInFlight() {
        respondAfter(40 * MS);
        long sentNanos = now;
        open(0, 0);
        open(0, 0);
        assertThat(port.sent).hasSize(2);

        tickAtDeadline();

        assertThat(now).isEqualTo(sentNanos + 10 * MS);
        assertThat(port.sent).hasSize(3);
    }

    @Test
    void shouldWaitForTheBatchInFlightToANearbyNode() {
        respondAfter(2 * MS);
        open(0, 0);
        open(0, 0);

        core.tick(now + 100 * MS);

        assertThat(port.sent).hasSize(2);
    }

    private void respondAfter(long nanos) {
        open(0, 0);
        now += nanos;
        core.stored(port.sent.get(0), 0, -1, now);
    }

    private void lead(int node) {
        core.metadata(
                new TopicView(
                        "t", new UUID(0, 1), null, Collections.nCopies(600, new TopicView.Leader(node, node)), 1 << 20),
                now);
        core.nodeReady(node, now);
    }

    private void load() {
        for (int partition = 0; partition < 600; partition++) {
            open(partition, 0);
        }
        core.tick(now);
        assertThat(port.sent).hasSize(FIRST_SENT);
    }

    private void open(int partition, long lingerNanos) {
        port.openByPartition.put(
                partition, new Batch("open", 1, Rounds.MAX_BYTES / PER_ROUND, now + TIMEOUT, Batch.UNCONDITIONAL));
        core.collected("t", partition, List.of(), now + lingerNanos, now + TIMEOUT, now);
    }

    private void fill(int partition) {
        List<Batch> full = new ArrayList<>();
        port.seal("t", partition, full);
        core.collected("t", partition, full, PartitionQueue.NEVER, PartitionQueue.NEVER, now);
    }

    private void tickAtDeadline() {
        now = core.nextDeadlineNanos();
        core.tick(now);
    }
}
