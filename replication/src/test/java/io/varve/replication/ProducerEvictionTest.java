// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

import static io.varve.replication.ReplicaHouse.append;
import static io.varve.replication.ReplicaHouse.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.loop.LoopClock;
import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.replication.AppendResult.Appended;
import io.varve.replication.producer.ProducerMemory;
import io.varve.replication.protocol.LeaderPosition;
import io.varve.replication.protocol.ReplicaMessage;
import io.varve.storage.Chunk;
import io.varve.storage.LogSettings;
import io.varve.storage.testkit.SimFs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A real partition with too little memory for its producers (P57). Producer n writes one record, at offset n. */
@Timeout(60)
class ProducerEvictionTest implements LoopClock {
    private static final Duration MIN_IDLE = Duration.ofMinutes(15);

    private final SimFs files = new SimFs(1);
    private final AtomicLong nowMillis = new AtomicLong(1_700_000_000_000L);
    private final BlockingQueue<ReplicaMessage.ToLeader> answers = new LinkedBlockingQueue<>();
    private StateMemory pool;

    @Test
    void shouldRecognizeARetryWithinTheWindowAfterAFailoverAndARestart() throws InterruptedException {
        try (ReplicaHouse house = house()) {
            Partition partition = follower(house);
            copy(partition, 0, 400);
            nowMillis.addAndGet(MIN_IDLE.toMillis() + 1);
            copy(partition, 400, 800);
            nowMillis.addAndGet(MIN_IDLE.toMillis() - 1);

            get(ReplicaHouse.lead(partition, 2));

            assertKnowsOnlyTheYoung(partition);
        }
        assertThat(pool.usedBytes()).isZero();
        try (ReplicaHouse house = house()) {
            assertKnowsOnlyTheYoung(house.lead(0, 3));
        }
    }

    @Test
    @Tag("slow")
    void shouldReplayMoreProducersThanFitAndKeepTheNewest() throws InterruptedException {
        int producers = 20_000;
        ReplicaHouse crashing = house();
        Partition killed = follower(crashing);
        for (int from = 0; from < producers; from += 50) { // The last small groups are only in the journal.
            copy(killed, from, from + 50);
        }
        crashing.kill();

        try (ReplicaHouse house = house()) {
            Partition partition =
                    follower(house, 2, producers); // A follower verifies the checksums of what it replays.
            get(ReplicaHouse.lead(partition, 3));

            assertThat(pool.usedBytes(StateShare.PRODUCERS)).isBetween(1L << 20, 5L << 18);
            assertIsDuplicate(partition, producers - 1);
            assertThat(partition.mayHaveEvicted(0)).isTrue();
        }
    }

    private void assertKnowsOnlyTheYoung(Partition partition) {
        for (int producer = 400; producer < 800; producer += 57) {
            assertIsDuplicate(partition, producer);
        }
        await().until(() -> partition.mayHaveEvicted(300));
        assertThat(partition.mayHaveEvicted(400)).isFalse();
    }

    private static void assertIsDuplicate(Partition partition, int producer) {
        assertThat(get(append(partition, TestBatches.idempotent(producer, 0, 0, 1))))
                .isEqualTo(new Appended(producer, AppendResult.NO_TIME, 0));
    }

    /** A process with room for about 460 entries. */
    private ReplicaHouse house() {
        pool = new StateMemory(64 << 10);
        ReplicaHouse house = new ReplicaHouse(files, 1 << 20, LogSettings.DEFAULT, this);
        house.node.producerMemory = ProducerMemory.of(pool, MIN_IDLE);
        return house;
    }

    private Partition follower(ReplicaHouse house) throws InterruptedException {
        return follower(house, 1, 0);
    }

    private Partition follower(ReplicaHouse house, int epoch, long endOffset) throws InterruptedException {
        Partition partition = house.open(0);
        get(ReplicaHouse.follow(partition, epoch));
        send(partition, new ReplicaMessage.Open(partition.id(), epoch, 1, 1, 1, 1, 0, Integer.MAX_VALUE), any -> true);
        send(partition, new ReplicaMessage.Truncate(partition.id(), epoch, 1, endOffset, false), any -> true);
        return partition;
    }

    private void copy(Partition partition, int from, int to) throws InterruptedException {
        List<Chunk> chunks = new ArrayList<>();
        for (int producer = from; producer < to; producer++) {
            Chunk chunk = TestBatches.idempotent(producer, 0, 0, 1);
            chunk.assign(producer, 1);
            chunks.add(chunk);
        }
        send(
                partition,
                new ReplicaMessage.Append(
                        partition.id(), 1, 1, from, from == 0 ? 0 : 1, chunks, new LeaderPosition(to, 0, to)),
                answer -> ((ReplicaMessage.Ack) answer).flushedEndOffset() == to);
    }

    private void send(Partition to, ReplicaMessage.ToFollower message, Predicate<ReplicaMessage.ToLeader> isLast)
            throws InterruptedException {
        PeerDeliveries deliveries = new PeerDeliveries();
        deliveries.message(to, 2, message, answers::add);
        deliveries.flush();
        ReplicaMessage.ToLeader answer;
        do {
            answer = answers.take();
            assertThat(answer).isNotInstanceOf(ReplicaMessage.Nack.class);
        } while (!isLast.test(answer));
    }

    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public long currentTimeMillis() {
        return nowMillis.get();
    }
}
