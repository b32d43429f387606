// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.varve.memory.StateMemory;
import io.varve.record.BatchCopy;
import io.varve.record.BatchFilter;
import io.varve.record.CoordinatorPosition;
import io.varve.replication.AckLevel;
import io.varve.replication.Append;
import io.varve.replication.AppendResult;
import io.varve.replication.CopyAppend;
import io.varve.replication.InvariantException;
import io.varve.replication.MemoryLog;
import io.varve.replication.RejectReason;
import io.varve.replication.ReplicaSettings;
import io.varve.replication.TestBatches;
import io.varve.replication.WriteMode;
import io.varve.replication.producer.ProducerMemory;
import io.varve.replication.producer.ProducerStates;
import io.varve.storage.Chunk;
import io.varve.storage.Durability;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A leader whose topic is read-only or a mirror (X4, X5, X22). */
class WriteModeTest {
    private static final long LATE = Long.MAX_VALUE / 2;
    private static final long LOCAL = 7;
    private static final long COPIED = BatchCopy.copiedProducerId(LOCAL);

    private final MemoryLog log = new MemoryLog();
    private final Lead lead =
            new Lead(new ReplicaSettings(1, Durability.FLUSHED, true, 1 << 20, 1 << 20), 0, log, new SolePort());
    private final List<AppendResult> results = new ArrayList<>();
    private ProducerStates producers = new ProducerStates();
    private int epoch;
    private Leader leader = lead(WriteMode.WRITABLE, 1);

    @AfterEach
    void stateEqualsAReplayAndEveryChunkIsReleased() { // I36
        lead.stop(RejectReason.NETWORK_EXCEPTION, "the test ends");
        boolean same = producers.sameAs(log.replayed());
        log.close();
        assertThat(same).isTrue();
        assertThat(Chunk.openCount()).isZero();
    }

    @Test
    void shouldWriteTheMarkerOfAnOpenTransactionOnceOnADemotedTopic() {
        leader.append(append(TestBatches.transactional(LOCAL, 0, -1, 1)), 0, 0);
        commit();
        lead(WriteMode.READ_ONLY, 1);
        assertThat(leader.state(0, 0).openTransactions()).hasSize(1);

        sendMarker();
        sendMarker();
        assertThat(leader.state(0, 0).isCommitted()).isFalse();
        commit();
        sendMarker();

        assertThat(outcomes()).containsExactly("appended", "LEADER_NOT_AVAILABLE", "appended", "appended");
        assertThat(log.chunks).hasSize(2);
        assertThat(leader.state(0, 0).openTransactions()).isEmpty();
    }

    @Test
    void shouldAnswerACopyOnceWhenAllOfItIsCommittedAndKeepItsTimestamps() {
        lead(WriteMode.MIRROR, 1);

        copy(TestBatches.sized(2, 1, 500), TestBatches.sized(1, 1, 700));
        leader.logProgressed(2, 2);
        assertThat(results).isEmpty();
        commit();

        assertThat(outcomes()).containsExactly("appended");
        assertThat(log.chunks).extracting(Chunk::maxTimestamp).containsExactly(501L, 700L);
        assertThat(log.chunks).extracting(Chunk::leaderEpoch).containsOnly(epoch);
    }

    @Test
    void shouldAbortCopiedTransactionsBeforeAnyOtherAppendEvenWithoutEnoughReplicas() {
        lead(WriteMode.MIRROR, 1);
        copy(TestBatches.transactional(COPIED, 3, 90, 1));
        lead(WriteMode.MIRROR, 2);
        copy(TestBatches.of(1));
        assertThat(outcomes()).endsWith("NOT_ENOUGH_REPLICAS");
        assertThat(log.chunks).hasSize(1);

        lead(WriteMode.WRITABLE, 2);

        assertThat(log.chunks).extracting(Chunk::producerId).containsExactly(COPIED, COPIED);
        assertThat(producers.openTransactions()).isEmpty();
    }

    @Test
    void shouldOpenNoCopiedTransactionWhileProducerMemoryIsFull() { // P57
        lead(WriteMode.MIRROR, 1);
        copy(TestBatches.transactional(COPIED, 0, 0, 1));
        commit();
        producers.chargeTo(ProducerMemory.of(new StateMemory(0), ProducerMemory.DEFAULT_MIN_IDLE), "t", false);

        copy(TestBatches.of(1), TestBatches.transactional(COPIED + 1, 0, 0, 1));
        copy(TestBatches.of(1), TestBatches.marker(COPIED, 0, true, 1));
        commit();

        assertThat(outcomes()).containsExactly("appended", "THROTTLING_QUOTA_EXCEEDED", "appended");
        assertThat(producers.size()).isZero();
    }

    @Test
    void shouldAcknowledgeALocalMarkerWhileACopyIsUncommitted() {
        lead(WriteMode.MIRROR, 1);
        copy(TestBatches.of(1));

        sendMarker();

        assertThat(outcomes()).containsExactly("appended");
        assertThat(log.chunks).hasSize(1);
    }

    @Test
    void shouldRefuseBatchesThatSpanMoreOffsetsThanItsSegmentsShould() {
        lead(WriteMode.MIRROR, 1);
        ByteBuffer wide = BatchFilter.empty(0, Integer.MAX_VALUE - 1, 0, 0);

        copy(Stream.generate(() -> Chunk.copyOf(wide, UnpooledByteBufAllocator.DEFAULT))
                .limit(4_097)
                .toArray(Chunk[]::new));

        assertThat(outcomes()).containsExactly("INVALID_REQUEST");
        assertThat(log.chunks).isEmpty();
    }

    @Test
    void shouldStopIfTheModeChangesWithinAnEpoch() {
        assertThatThrownBy(() -> leader.onMetadata(
                        Lead.state(epoch, 9, List.of(1), 1).withMode(WriteMode.MIRROR), Lead.NOBODY, 0))
                .isInstanceOf(InvariantException.class);
    }

    private Leader lead(WriteMode mode, int minIsr) {
        epoch++;
        producers = log.replayed();
        leader = lead.on(Lead.state(epoch, epoch, List.of(1), minIsr).withMode(mode), Lead.NOBODY, producers, 0);
        return leader;
    }

    private Append append(Chunk chunk) {
        return new Append(chunk, AckLevel.ALL, epoch, LATE, results::add);
    }

    private void sendMarker() {
        leader.appendMarker(append(TestBatches.marker(LOCAL, 0, true, 1)), new CoordinatorPosition(1, 1), 0, 0);
    }

    private void copy(Chunk... chunks) {
        long offset = log.stagedEndOffset();
        for (Chunk chunk : chunks) {
            chunk.assign(offset, 900);
            offset = chunk.endOffset();
        }
        leader.appendCopy(new CopyAppend(List.of(chunks), epoch, LATE, results::add), 0, 123_456);
    }

    private void commit() {
        leader.logProgressed(log.stagedEndOffset(), log.stagedEndOffset());
    }

    private List<String> outcomes() {
        return results.stream()
                .map(result -> result instanceof AppendResult.Rejected rejected
                        ? rejected.reason().name()
                        : result instanceof AppendResult.Appended ? "appended" : "indeterminate")
                .toList();
    }
}
