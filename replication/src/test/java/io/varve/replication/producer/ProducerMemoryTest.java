// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.producer;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.loop.Ages;
import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.record.TransactionMarker;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ProducerMemoryTest {
    private static final long MIN_IDLE = 60_000;
    private static final short EPOCH = 0;
    private static final int CHURN = 1;
    private static final int OTHER = 2;

    private final StateMemory pool = new StateMemory(1 << 20);
    private final ProducerMemory memory = ProducerMemory.of(pool, Duration.ofMillis(MIN_IDLE));
    private final ProducerStates states = charged("orders", false);
    private long now = 1_000_000;
    private long next; // the next producer id and offset

    @Test
    void shouldEvictNothingWhileThePoolHasRoom() {
        write(states, 5_000);
        now += 100 * MIN_IDLE;
        write(states, 1);
        memory.tick(now);

        assertThat(states.size()).isEqualTo(5_001);
        assertThat(pool.usage(StateShare.PRODUCERS).largest())
                .containsExactly(new StateMemory.Holder("orders", 5_001L * ProducerState.NEW_ENTRY_BYTES));
    }

    @Test
    void shouldKeepYoungEntriesAndRefuseTheClientThatCausesTheTurnoverFirst() {
        int admitted = fill(states, CHURN);
        now += MIN_IDLE - 1;

        assertThat(states.refusal(next, CHURN, now)).contains("producer.min.idle.ms", "VARVE_MEMORY", "this client");
        assertThat(memory.shouldWait(CHURN, now)).isTrue();
        assertThat(memory.shouldWait(OTHER, now)).isFalse();
        assertThat(states.refusal(next, OTHER, now)).isNull();
        assertThat(states.refusal(0, CHURN, now)).as("a known producer").isNull();
        assertThat(states.size()).isEqualTo(admitted);

        fill(states, OTHER);
        assertThat(pool.freeBytes(StateShare.PRODUCERS)).isBetween(0L, 200L);
        assertThat(states.refusal(InternalProducers.idFor(1), OTHER, now)).isNull();
    }

    @Test
    void shouldKeepAFollowersYoungEntriesInMemoryThatIsOnlyReservedUntilAFailoverNeedsIt() {
        pool.open(StateShare.GROUPS, "failover reserve").set(800_000);
        pool.addReserved(800_000);
        write(states, 13_000);
        assertThat(memory.evictedEarly()).isZero();

        pool.addReserved(-800_000);
        memory.tick(now);
        assertThat(memory.evictedEarly()).isPositive();
    }

    @Test
    void shouldEvictTheOldestEntriesOfAnIdlePartitionFirst() {
        ProducerStates idle = charged("idle", false);
        write(idle, 3_000);
        now += 1;
        int own = fill(states, CHURN);
        now += MIN_IDLE + 1;

        assertThat(states.refusal(next, CHURN, now)).isNull();

        assertThat(states.size()).isEqualTo(own);
        assertThat(idle.size()).isBetween(2_500, 2_999);
        assertThat(idle.highestEvictedId()).isEqualTo(2_999 - idle.size());
        assertThat(memory.evictedEarly()).isZero();
    }

    @Test
    void shouldEvictEndedTransactionsFirstAndNeverPinnedOrUncommittedEntries() {
        long internal = InternalProducers.idFor(7);
        states.append(internal, EPOCH, 0, 1, next++, now);
        long open = begin();
        long plain = next;
        write(states, 1);
        long ended = begin();
        states.replay(at(new TransactionMarker(ended, EPOCH, true, 0).encode(now)), 0, now);
        long uncommitted = next;
        states.append(uncommitted, EPOCH, 0, 1, next, now);
        states.settle(next, now);
        now += 2 * MIN_IDLE;

        ProducerStates filler = charged("filler", false);
        fill(filler, OTHER);

        assertThat(states.producerIds()).containsExactlyInAnyOrder(internal, open, uncommitted);
        assertThat(states.highestEvictedId()).isEqualTo(Math.max(plain, ended));
    }

    @Test
    void shouldPreferAnEndedTransactionToAnOlderIdempotentProducer() {
        write(states, 3_000);
        now += 1;
        long ended = begin();
        states.replay(at(new TransactionMarker(ended, EPOCH, true, 0).encode(now)), 0, now);
        states.settle(next, now);
        memory.tick(now + 2 * MIN_IDLE);

        assertThat(pool.admit(StateShare.GROUPS, pool.freeBytes(StateShare.GROUPS) + 1))
                .isTrue();

        assertThat(states.view(ended)).isNull();
        assertThat(states.size()).isEqualTo(3_000);
    }

    @Test
    void shouldGiveWayToOtherSharesDownToItsGuaranteeAndStillAdmitProducers() {
        fill(states, CHURN);
        assertThat(pool.admit(StateShare.GROUPS, 200_000))
                .as("young entries stay")
                .isFalse();
        now += MIN_IDLE + 1;
        memory.tick(now);

        assertThat(pool.admit(StateShare.GROUPS, 200_000)).isTrue();
        assertThat(pool.admit(StateShare.GROUPS, pool.limitBytes())).isFalse();
        assertThat(pool.usedBytes(StateShare.PRODUCERS))
                .isGreaterThan(pool.guaranteedBytes() - ProducerState.NEW_ENTRY_BYTES);

        pool.open(StateShare.GROUPS, "groups").add(pool.limitBytes());
        assertThat(fill(states, OTHER)).isGreaterThan(200);
    }

    @Test
    void shouldBoundAFollowerByEvictingEarlyFromTheLargestPartition() {
        ProducerStates quiet = charged("quiet", false);
        write(quiet, 100);

        write(states, 50_000);

        assertThat(pool.usedBytes(StateShare.PRODUCERS)).isLessThan(2 << 20);
        assertThat(quiet.size()).isEqualTo(100);
        assertThat(memory.evictedEarly()).isEqualTo(50_000 - states.size());
        assertThat(states.view(next - 1)).isNotNull();
    }

    @Test
    void shouldLoadAnOversizedSnapshotOfTheLastReleaseAndKeepItsNewestProducers() {
        int producers = 40_000;
        ByteBuffer old =
                ByteBuffer.allocate(6 + 35 * producers).putShort((short) 1).putInt(producers);
        for (int i = 0; i < producers; i++) {
            long id = i * 7_919L % producers; // That release wrote them in the order of a hash table.
            old.putLong(id).putShort(EPOCH).putLong(now + id).put((byte) 1);
            old.putInt(0).putInt(3).putLong(3 * id);
        }

        states.decode(old.flip(), Long.MAX_VALUE, now + 10 * MIN_IDLE);

        assertThat(pool.freeBytes(StateShare.PRODUCERS)).isBetween(0L, 64_000L);
        assertThat(states.highestEvictedId()).isEqualTo(producers - states.size() - 1);
        assertThat(states.check(producers - 1, EPOCH, 0, 3))
                .isEqualTo(new SequenceVerdict.Duplicate(3L * producers - 3, 3L * producers));
        ProducerStates reloaded = ProducerStates.decode(states.encode());
        assertThat(reloaded.sameAs(states)).isTrue();
        assertThat(reloaded.highestEvictedId()).isEqualTo(states.highestEvictedId());
    }

    @Test
    void shouldBoundATemporaryCopyWithoutEvictingFromReplicas() {
        write(states, 6_000);
        now += 2 * MIN_IDLE;
        ProducerStates copy = charged("orders", true);

        write(copy, 50_000);
        memory.tick(now);

        assertThat(copy.size()).isLessThan(5_000);
        assertThat(states.size()).isEqualTo(6_000);
        copy.release();
        states.release();
        assertThat(pool.usedBytes()).isZero();
    }

    @Test
    void shouldKeepTheRoomOfOtherSharesWhileATemporaryCopyExists() {
        write(states, 6_000);
        long freeBytes = pool.freeBytes(StateShare.PARTITIONS);
        ProducerStates copy = charged("orders", true);

        write(copy, 4_000);

        assertThat(pool.freeBytes(StateShare.PARTITIONS)).isPositive().isEqualTo(freeBytes);
        copy.release();
        assertThat(pool.freeBytes(StateShare.PARTITIONS)).isEqualTo(freeBytes);
    }

    @Test
    void shouldChargeOtherSharesForTemporaryCopiesBeyondTheOverdraft() {
        write(states, 6_000);

        for (int copies = 0; copies < 4; copies++) {
            write(charged("orders", true), 4_000);
        }

        assertThat(pool.freeBytes(StateShare.PARTITIONS)).isEqualTo(pool.guaranteedBytes());
    }

    @Test
    void shouldEvictNoProducerAsIdleBecauseAllClocksJump() { // K7
        fill(states, CHURN);
        var gap = new Ages.Gap(now, now + 1_000 * MIN_IDLE);
        memory.aged(new Ages(gap.endMillis(), List.of(gap)));
        memory.tick(gap.endMillis());

        assertThat(memory.evictedIdle()).isZero();
    }

    @Test
    void shouldRecoverFromAClockThatWasFarAhead() {
        now += 1_000 * MIN_IDLE;
        fill(states, CHURN);
        now -= 1_000 * MIN_IDLE;
        memory.tick(now);

        assertThat(states.refusal(next, CHURN, now + MIN_IDLE + 1)).isNull();
    }

    @Test
    void shouldFindEveryEntryAfterRandomWritesAndEvictions() {
        long seed = 57;
        Random random = new Random(seed);
        Map<Long, Integer> sequences = new HashMap<>();
        for (int step = 0; step < 20_000; step++) {
            if (random.nextInt(10) < (step / 2_500 % 2 == 0 ? 1 : 8) && states.size() > 0) {
                sequences.remove(states.producerIds()[0]);
                states.evictOldest();
            } else {
                long id = random.nextInt(600);
                states.append(id, EPOCH, sequences.merge(id, 1, Integer::sum) - 1, 1, next++, now);
            }
            long probed = random.nextInt(600);
            ProducerView view = states.view(probed);
            assertThat(view == null ? null : view.lastSequence() + 1)
                    .as("seed %d", seed)
                    .isEqualTo(sequences.get(probed));
        }
    }

    private ProducerStates charged(String topic, boolean isCopy) {
        ProducerStates created = new ProducerStates();
        created.chargeTo(memory, topic, isCopy);
        return created;
    }

    private void write(ProducerStates to, int producers) {
        for (int i = 0; i < producers; i++) {
            to.append(next, EPOCH, 0, 1, next++, now);
            to.settle(next, now);
        }
    }

    /** Adds producers until one is refused. */
    private int fill(ProducerStates to, int client) {
        int admitted = 0;
        for (; to.refusal(next, client, now) == null; admitted++) {
            write(to, 1);
        }
        return admitted;
    }

    /** Opens a transaction, and returns its producer. */
    private long begin() {
        long id = next;
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 1024);
        builder.tryAppend(now, null, new byte[1], List.of());
        ByteBuffer batch = builder.build(id, EPOCH, 0);
        batch.putShort(BatchHeader.ATTRIBUTES_AT, (short) BatchHeader.TRANSACTIONAL_BIT);
        states.replay(at(batch), 0, now);
        return id;
    }

    private ByteBuffer at(ByteBuffer batch) {
        return batch.putLong(BatchHeader.BASE_OFFSET_AT, next++);
    }
}
