// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.producer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.record.BatchHeader;
import io.varve.replication.TestBatches;
import io.varve.storage.AbortedRange;
import io.varve.storage.Chunk;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TransactionsTest {
    /** Producer 7 in epoch 2 with sequences 0 to 4 in two batches, and producer 9, as a release without transactions encoded them. */
    private static final byte[] VERSION_1 = HexFormat.of()
            .parseHex(
                    "0001000000020000000000000009000000000000000007d0010000000000000001000000000000000300000000000000070002"
                            + "0000000000000bb8020000000000000003000000000000000000000003000000020000000000000004");

    private ProducerStates states = new ProducerStates();
    private long endOffset;

    @Test
    void shouldReadVersionOneAndWriteItUntilTheLogHasATransaction() { // T24
        states = ProducerStates.decode(ByteBuffer.wrap(VERSION_1));
        assertThat(states.view())
                .containsExactlyInAnyOrder(
                        new ProducerView(7, (short) 2, 4, 3000, -1, -1),
                        new ProducerView(9, (short) 0, 0, 2000, -1, -1));
        assertThat(states.check(7, (short) 2, 3, 2)).isEqualTo(new SequenceVerdict.Duplicate(4, 6));
        assertThat(states.encode().array()).isEqualTo(VERSION_1);

        write(1, 0, 0);
        assertThat(states.encode().getShort(0)).isEqualTo((short) 2);
    }

    @Test
    void shouldHoldTheLastStableOffsetUntilTheMarkerIsCommitted() { // T15
        replay(TestBatches.of(2));
        write(1, 0, 0);
        write(2, 0, 0);
        end(1, 0, true);
        end(2, 0, false);

        assertThat(LongStream.rangeClosed(0, 6).map(states.transactions()::lastStableOffset))
                .containsExactly(0L, 1L, 2L, 2L, 2L, 3L, 6L);
    }

    @Test
    void shouldOpenNothingForABatchWithoutRecordsAndAbortNothingForALoneMarker() { // T17
        Chunk emptied = TestBatches.transactional(1, 0, 0, 3);
        emptied.nioBuffer().putInt(BatchHeader.RECORD_COUNT_AT, 0);
        replay(emptied);
        assertThat(states.openTransaction(1)).isNull();
        end(1, 0, false);
        assertThat(states.transactions().aborted().isEmpty()).isTrue();
        assertThat(states.check(1, (short) 0, 3, 1)).isEqualTo(SequenceVerdict.NEXT);
    }

    @Test
    void shouldNeverDropAnOpenTransaction() { // T17
        write(1, 0, 0);
        for (int id = 2; id < 2 * ProducerStates.IDLE_KEPT; id++) {
            end(id, 0, true);
        }
        states.expire(Long.MAX_VALUE);
        assertThat(states.size()).isEqualTo(ProducerStates.IDLE_KEPT + 1);
        assertThat(ProducerStates.decode(states.encode(1)).view())
                .containsExactly(new ProducerView(1, (short) 0, 0, 0, -1, 0));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void shouldContinueFromASnapshotAsFromTheLog(long seed) { // I36
        Random random = new Random(seed);
        ProducerStates restored = new ProducerStates();
        int[] epochs = new int[4];
        int[] sequences = new int[4];
        long highWatermark = 0;
        for (int step = 0; step < 200; step++) {
            int id = random.nextInt(epochs.length);
            Chunk chunk;
            if (random.nextBoolean()) {
                chunk = TestBatches.transactional(id, epochs[id], sequences[id]++, 1);
            } else {
                if (random.nextBoolean()) {
                    epochs[id]++;
                    sequences[id] = 0;
                }
                chunk = TestBatches.marker(id, epochs[id], random.nextBoolean(), step);
            }
            replay(chunk.retain());
            restored.replay(chunk.nioBuffer(), 0, 0);
            chunk.release();
            highWatermark = Math.min(endOffset, highWatermark + random.nextInt(3));
            restored.transactions().committedUpTo(highWatermark);
            restored = ProducerStates.decode(restored.encode());

            assertThat(restored.sameAs(states)).as("step %d", step).isTrue();
            assertThat(restored.transactions().undecided(highWatermark))
                    .isEqualTo(states.transactions().undecided(highWatermark));
            assertThat(restored.check(id, (short) epochs[id], 99, 1))
                    .isEqualTo(states.check(id, (short) epochs[id], 99, 1));
        }
    }

    @Test
    void shouldRefuseATruncatedSnapshotOfVersionTwo() {
        write(1, 0, 0);
        end(1, 1, false);
        ByteBuffer bytes = states.encode();
        for (int length = 0; length < bytes.limit(); length++) {
            ByteBuffer cut = bytes.duplicate().limit(length);
            assertThatThrownBy(() -> ProducerStates.decode(cut)).isInstanceOf(IllegalArgumentException.class);
        }
    }

    @Test
    void shouldKeepOnlyRecentRangesInMemoryAndNameOnlyTheFilesThatCanMatch() { // T18
        AbortedRanges ranges = new AbortedRanges();
        long total = 1_000_000;
        for (long i = 1; i <= total; i++) {
            ranges.add(1, i == 900_000 ? 0 : 2 * i, 2 * i + 1); // One transaction was open from the beginning.
            if (ranges.isFileDue(2 * i)) {
                ranges.moveToFiles(ranges.view().dueFiles(2 * i));
            }
        }
        assertThat(ranges.countInMemory()).isLessThan(2 * AbortedRanges.RANGES_PER_FILE);
        assertThat(ranges.view().files(100_000, 100_100))
                .satisfiesExactly(
                        near -> assertThat(100_000L).isBetween(near.startOffset(), near.endOffset()),
                        far -> assertThat(1_800_001L).isBetween(far.startOffset(), far.endOffset()));
        assertThat(ranges.view().inMemory(2 * total, 2 * total + 1))
                .containsExactly(new AbortedRange(1, 2 * total, 2 * total + 1));

        ranges.dropBelow(2 * total + 2);
        assertThat(ranges.isEmpty()).isTrue();
    }

    @Test
    void shouldNotMoveUncommittedRangesToAFile() { // T18
        AbortedRanges ranges = new AbortedRanges();
        for (long i = 0; i < 3 * AbortedRanges.RANGES_PER_FILE; i++) {
            ranges.add(1, 2 * i, 2 * i + 1);
        }
        assertThat(ranges.isFileDue(100)).isFalse();
        assertThat(ranges.view().dueFiles(100)).isEmpty();
        assertThat(ranges.view().dueFiles(Long.MAX_VALUE)).hasSize(2);
    }

    private void write(long producerId, int epoch, int sequence) {
        replay(TestBatches.transactional(producerId, epoch, sequence, 1));
    }

    private void end(long producerId, int epoch, boolean commit) {
        replay(TestBatches.marker(producerId, epoch, commit, 1));
    }

    private void replay(Chunk chunk) {
        chunk.assign(endOffset, 1);
        endOffset = chunk.endOffset();
        states.replay(chunk.nioBuffer(), 0, 0);
        chunk.release();
    }
}
