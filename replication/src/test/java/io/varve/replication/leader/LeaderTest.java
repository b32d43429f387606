// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.replication.AckLevel;
import io.varve.replication.Append;
import io.varve.replication.AppendResult;
import io.varve.replication.AppendResult.Appended;
import io.varve.replication.AppendResult.Indeterminate;
import io.varve.replication.AppendResult.Rejected;
import io.varve.replication.InvariantException;
import io.varve.replication.MemoryLog;
import io.varve.replication.RejectReason;
import io.varve.replication.ReplicaSettings;
import io.varve.replication.TestBatches;
import io.varve.replication.TimestampBounds;
import io.varve.replication.producer.ProducerStates;
import io.varve.storage.Chunk;
import io.varve.storage.Durability;
import io.varve.storage.EpochEntry;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LeaderTest {
    private static final long NOW = 1_000;
    private static final long LATE = 5_000;
    private static final int EPOCH = 3;

    private final MemoryLog log = new MemoryLog();
    private final List<String> said = new ArrayList<>();
    private ProducerStates producers = new ProducerStates();
    private Lead lead = lead(Durability.FLUSHED, false);
    private Leader leader = lead(EPOCH, 1, List.of(1), 1);

    @AfterEach
    void everyChunkIsReleased() {
        log.close();
        assertThat(Chunk.openCount()).isZero();
    }

    @Test
    void shouldAcknowledgeAllOnlyWhenFlushed() {
        Answer answer = append(TestBatches.of(3), AckLevel.ALL);
        assertThat(log.chunks).hasSize(1);
        leader.logProgressed(3, 0);
        assertThat(answer.result).isNull();
        leader.logProgressed(3, 3);
        assertThat(answer.result).isEqualTo(new Appended(0, AppendResult.NO_TIME, 0));
        assertThat(said).containsExactly("hw 3");
    }

    @Test
    void shouldAcknowledgeAllWhenWrittenIfTheTopicAsksForNoMore() {
        lead = lead(Durability.WRITTEN, false);
        lead(EPOCH, 1, List.of(1), 1);
        Answer answer = append(TestBatches.of(3), AckLevel.ALL);
        leader.logProgressed(3, 0);
        assertThat(answer.result).isInstanceOf(Appended.class);
    }

    @Test
    void shouldAcknowledgeTheLeadersOwnCopyBeforeItIsCommitted() {
        lead(EPOCH + 1, 2, List.of(1, 2), 2);
        Answer leaderOnly = append(TestBatches.of(3), AckLevel.LEADER);
        Answer all = append(TestBatches.of(3), AckLevel.ALL);
        leader.logProgressed(6, 6);
        assertThat(leaderOnly.result).isInstanceOf(Appended.class);
        assertThat(all.result).isNull();
        assertThat(leader.highWatermark()).isZero(); // P18: invisible
    }

    @Test
    void shouldCompleteAcksNoneWhenTheKernelHasTheBytes() {
        Answer answer = append(TestBatches.of(3), AckLevel.NONE);
        assertThat(answer.result).isNull();
        leader.logProgressed(3, 0);
        assertThat(answer.result).isInstanceOf(Appended.class);
    }

    @Test
    void shouldRejectAppendWhenEpochIsStaleOrUnknown() {
        assertRejected(append(TestBatches.of(1), AckLevel.ALL, EPOCH - 1), RejectReason.FENCED_LEADER_EPOCH);
        assertRejected(append(TestBatches.of(1), AckLevel.ALL, EPOCH + 1), RejectReason.UNKNOWN_LEADER_EPOCH);
        assertThat(append(TestBatches.of(1), AckLevel.ALL, EPOCH).result).isNull();
        assertThat(log.chunks).hasSize(1);
    }

    @Test
    void shouldRejectAppendWhoseDeadlineHasPassed() {
        Answer answer = new Answer();
        leader.append(new Append(TestBatches.of(1), AckLevel.ALL, 0, NOW, answer::take), NOW, 0);
        assertRejected(answer, RejectReason.REQUEST_TIMED_OUT);
        assertThat(log.chunks).isEmpty();
    }

    @Test
    void shouldRejectIdempotenceWithoutAcksAll() {
        for (AckLevel acks : List.of(AckLevel.NONE, AckLevel.LEADER)) {
            assertRejected(append(TestBatches.idempotent(1, 0, 0, 1), acks), RejectReason.INVALID_REQUIRED_ACKS);
        }
    }

    @Test
    void shouldRejectWhenTooMuchWaitsForTheDisk() {
        log.extraStagedBytes = ReplicaSettings.DEFAULT_STAGED_BYTES_MAX;
        assertRejected(append(TestBatches.of(1), AckLevel.ALL), RejectReason.THROTTLING_QUOTA_EXCEEDED);
    }

    @Test
    void shouldRejectAllAndTakeOthersWhileTheInSyncSetIsTooSmall() {
        lead(EPOCH + 1, 2, List.of(1), 2);
        assertRejected(append(TestBatches.of(1), AckLevel.ALL), RejectReason.NOT_ENOUGH_REPLICAS); // P26
        Answer leaderOnly = append(TestBatches.of(1), AckLevel.LEADER);
        leader.logProgressed(1, 1);
        assertThat(leaderOnly.result).isInstanceOf(Appended.class);
        assertThat(leader.highWatermark()).isZero();
    }

    @Test
    void shouldAnswerNotEnoughReplicasAfterAppendWhenTheSetShrinks() {
        lead(EPOCH + 1, 2, List.of(1, 2), 2);
        Answer answer = append(TestBatches.of(1), AckLevel.ALL);
        lead(EPOCH + 1, 3, List.of(1), 2);
        assertIndeterminate(answer, RejectReason.NOT_ENOUGH_REPLICAS_AFTER_APPEND);
    }

    @Test
    void shouldAnswerTimedOutAppendsIndeterminate() {
        Answer answer = append(TestBatches.of(1), AckLevel.ALL);
        leader.tick(LATE - 1);
        assertThat(answer.result).isNull();
        leader.tick(LATE);
        assertIndeterminate(answer, RejectReason.REQUEST_TIMED_OUT);
    }

    @Test
    void shouldNotAcknowledgeADuplicateBeforeItsOriginalIsCommitted() {
        Answer first = append(TestBatches.idempotent(1, 0, 0, 3), AckLevel.ALL);
        Answer again = append(TestBatches.idempotent(1, 0, 0, 3), AckLevel.ALL);
        assertThat(again.result).isNull(); // P39
        assertThat(log.chunks).hasSize(1);
        leader.logProgressed(3, 3);
        assertThat(first.result).isEqualTo(again.result).isEqualTo(new Appended(0, AppendResult.NO_TIME, 0));
        assertThat(append(TestBatches.idempotent(1, 0, 0, 3), AckLevel.ALL).result)
                .isEqualTo(new Appended(0, AppendResult.NO_TIME, 0));
        assertThat(log.chunks).hasSize(1);
    }

    @Test
    void shouldNotAcknowledgeADuplicateOfAnEarlierEpochBeforeItIsCommittedInThisOne() {
        append(TestBatches.idempotent(1, 0, 0, 3), AckLevel.ALL);
        lead(EPOCH + 1, 2, List.of(1), 1);
        Answer again = append(TestBatches.idempotent(1, 0, 0, 3), AckLevel.ALL);
        assertThat(again.result).isNull();
        leader.logProgressed(3, 3);
        assertThat(again.result).isInstanceOf(Appended.class);
    }

    @Test
    void shouldGiveAnOldDuplicateNoDefiniteAnswer() {
        for (int i = 0; i < 6; i++) {
            append(TestBatches.idempotent(1, 0, i, 1), AckLevel.ALL);
        }
        assertIndeterminate(
                append(TestBatches.idempotent(1, 0, 0, 1), AckLevel.ALL), RejectReason.DUPLICATE_SEQUENCE_NUMBER);
        assertThat(log.chunks).hasSize(6);
        leader.stop(RejectReason.NETWORK_EXCEPTION, "closed");
    }

    @Test
    void shouldFailWhatWaitsBeforeANewEpochBegins() {
        Answer answer = append(TestBatches.of(1), AckLevel.ALL);
        lead(EPOCH + 1, 2, List.of(1), 1);
        assertIndeterminate(answer, RejectReason.NOT_LEADER_OR_FOLLOWER); // P5
        leader.logProgressed(1, 1); // completes nobody by its offset alone
        assertThat(answer.count).isEqualTo(1);
        assertThat(log.epochChain()).containsExactly(new EpochEntry(3, 0), new EpochEntry(4, 1));
    }

    @Test
    void shouldAnswerWhatIsCertainWhenAWriteFails() {
        Answer flushed = append(TestBatches.of(2), AckLevel.ALL);
        Answer lost = append(TestBatches.of(2), AckLevel.ALL);
        log.written = 2;
        log.fail();
        leader.logFailed(RejectReason.KAFKA_STORAGE_ERROR, "write at 2 failed", 2, 2);
        assertThat(flushed.result).isInstanceOf(Appended.class); // its end was certain
        assertIndeterminate(lost, RejectReason.KAFKA_STORAGE_ERROR);
        assertThat(said).containsExactly("hw 2");
        log.restart(Long.MAX_VALUE);
        lead(EPOCH + 1, 3, List.of(1), 1);
        assertThat(append(TestBatches.of(1), AckLevel.ALL).result).isNull();
        assertThat(log.epochChain()).containsExactly(new EpochEntry(3, 0), new EpochEntry(4, 2));
    }

    @Test
    void shouldRejectAppendThatTheLogNoLongerTakes() {
        Answer before = append(TestBatches.of(1), AckLevel.ALL);
        log.failed = true; // its notice is still on the way
        assertRejected(append(TestBatches.idempotent(1, 0, 0, 1), AckLevel.ALL), RejectReason.KAFKA_STORAGE_ERROR);
        assertThat(producers.size()).isZero();
        leader.logFailed(RejectReason.DISK_FULL, "no space", 1, 1);
        assertThat(before.result).isInstanceOf(Appended.class);
    }

    @Test
    void shouldStampTheLeadersClockWhenTheTopicWantsIt() {
        lead = lead(Durability.FLUSHED, true);
        lead(EPOCH, 1, List.of(1), 1);
        Answer answer = new Answer();
        leader.append(new Append(TestBatches.of(2), AckLevel.ALL, 0, LATE, answer::take), NOW, 123_456);
        leader.logProgressed(2, 2);
        assertThat(answer.result).isEqualTo(new Appended(0, 123_456, 0));
    }

    @Test
    void shouldRefuseATimestampOnlyIfNoPossibleTimeAllowsIt() { // K8
        long[] latestMillis = {0};
        var settings = new ReplicaSettings(
                1,
                Durability.FLUSHED,
                false,
                new TimestampBounds(0, 0),
                1 << 20,
                ReplicaSettings.DEFAULT_STAGED_BYTES_MAX);
        lead = new Lead(settings, 0, log, new SolePort() {
            @Override
            public long nearestMillis(long timestampMillis, long nowMillis) {
                return Math.min(timestampMillis, latestMillis[0]);
            }
        });
        lead(EPOCH, 1, List.of(1), 1);
        assertRejected(append(TestBatches.of(1), AckLevel.ALL), RejectReason.INVALID_TIMESTAMP);

        latestMillis[0] = Long.MAX_VALUE;
        append(TestBatches.of(1), AckLevel.ALL);
        assertThat(log.chunks).hasSize(1);
    }

    @Test
    void shouldKnowTheLatestOffsetOnlyWhenItsEpochsStartIsCommitted() {
        append(TestBatches.of(4), AckLevel.LEADER);
        lead(EPOCH + 1, 2, List.of(1), 1);
        assertThat(leader.knowsLatestOffset()).isFalse(); // P17
        leader.logProgressed(4, 4);
        assertThat(leader.knowsLatestOffset()).isTrue();
    }

    @Test
    void shouldStopLoudlyWhenTheLogClaimsMoreThanWasStaged() {
        assertThatThrownBy(() -> leader.logProgressed(1, 1))
                .isInstanceOf(InvariantException.class)
                .hasMessageContaining("t-0");
    }

    @Test
    void shouldRefuseAHighWatermarkBeyondTheLog() {
        lead.stop(RejectReason.NOT_LEADER_OR_FOLLOWER, "node 2 leads");
        lead.followed(1);
        assertThatThrownBy(() -> lead(EPOCH + 1, 2, List.of(1), 1))
                .isInstanceOf(InvariantException.class)
                .hasMessageContaining("high watermark 1 <= log end 0");
    }

    private static final class Answer {
        @Nullable
        AppendResult result;

        int count;

        void take(AppendResult answered) {
            result = answered;
            count++;
        }
    }

    private Answer append(Chunk chunk, AckLevel acks) {
        return append(chunk, acks, Append.ANY_EPOCH);
    }

    private Answer append(Chunk chunk, AckLevel acks, int leaderEpoch) {
        Answer answer = new Answer();
        leader.append(new Append(chunk, acks, leaderEpoch, LATE, answer::take), NOW, 0);
        return answer;
    }

    private Leader lead(int leaderEpoch, int partitionEpoch, List<Integer> isr, int minIsr) {
        producers = log.replayed();
        leader = lead.on(Lead.state(leaderEpoch, partitionEpoch, isr, minIsr), Lead.NOBODY, producers, 0);
        return leader;
    }

    private Lead lead(Durability durability, boolean logAppendTime) {
        ReplicaSettings settings =
                new ReplicaSettings(1, durability, logAppendTime, 1 << 20, ReplicaSettings.DEFAULT_STAGED_BYTES_MAX);
        return new Lead(settings, 0, log, new SolePort() {
            @Override
            public void highWatermarkMoved(long highWatermark) {
                said.add("hw " + highWatermark);
            }
        });
    }

    private static void assertRejected(Answer answer, RejectReason reason) {
        assertThat(answer.result)
                .isInstanceOfSatisfying(
                        Rejected.class,
                        rejected -> assertThat(rejected.reason()).isEqualTo(reason));
    }

    private static void assertIndeterminate(Answer answer, RejectReason reason) {
        assertThat(answer.result)
                .isInstanceOfSatisfying(
                        Indeterminate.class,
                        result -> assertThat(result.reason()).isEqualTo(reason));
    }
}
