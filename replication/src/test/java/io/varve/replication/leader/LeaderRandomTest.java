// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.replication.AckLevel;
import io.varve.replication.Append;
import io.varve.replication.AppendResult;
import io.varve.replication.MemoryLog;
import io.varve.replication.RejectReason;
import io.varve.replication.ReplicaSettings;
import io.varve.replication.TestBatches;
import io.varve.replication.producer.ProducerStates;
import io.varve.storage.Chunk;
import io.varve.storage.Durability;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Random events against a naive account of what must hold. A failure prints its seed and step. */
@Tag("slow")
class LeaderRandomTest {
    private static final int SEEDS = 150;
    private static final int STEPS = 300;
    private static final List<AckLevel> ACKS = List.of(AckLevel.NONE, AckLevel.LEADER, AckLevel.ALL);

    @Test
    void shouldNeitherLoseNorDoubleNorAcknowledgeTooEarlyWhateverHappens() {
        for (long seed = 1; seed <= SEEDS; seed++) {
            new World(seed).run();
            assertThat(Chunk.openCount()).as("seed %d", seed).isZero();
        }
    }

    private static final class World {
        private record Sent(long producerId, short epoch, int sequence, int records, AckLevel acks) {}

        private final long seed;
        private final Random random;
        private final Durability durability;
        private final MemoryLog log = new MemoryLog();
        private final Lead lead;

        @SuppressWarnings("NullAway.Init") // of the epoch that was begun last
        private Leader leader;

        private ProducerStates producers = new ProducerStates();
        private final Map<Long, Integer> nextSequence = new HashMap<>();
        private final List<Sent> sent = new ArrayList<>();
        private int unanswered;
        private int step;
        private int leaderEpoch;
        private long highWatermark;
        private long now;
        private boolean resigned;

        World(long seed) {
            this.seed = seed;
            this.random = new Random(seed);
            this.durability = random.nextInt(4) == 0 ? Durability.WRITTEN : Durability.FLUSHED;
            ReplicaSettings settings = new ReplicaSettings(
                    1, durability, random.nextBoolean(), 1 << 20, ReplicaSettings.DEFAULT_STAGED_BYTES_MAX);
            this.lead = new Lead(settings, 0, log, new SolePort());
        }

        void run() {
            lead();
            for (step = 0; step < STEPS; step++) {
                act();
                check();
            }
            lead.stop(RejectReason.NETWORK_EXCEPTION, "the end");
            log.close();
            assertThat(unanswered).as(where("every append has one answer")).isZero();
        }

        private void act() {
            now += random.nextInt(10);
            int what = random.nextInt(100);
            if (resigned) {
                log.restart(Long.MAX_VALUE);
                lead();
            } else if (what < 45) {
                sendNew();
            } else if (what < 60 && !sent.isEmpty()) {
                send(sent.get(Math.max(0, sent.size() - 1 - random.nextInt(8))));
            } else if (what < 65) {
                send(new Sent(random.nextInt(3), (short) 0, random.nextInt(20), 1 + random.nextInt(3), AckLevel.ALL));
            } else if (what < 90) {
                progress();
            } else if (what < 94) {
                leader.tick(now);
                leader.endOfTurn(now);
            } else if (what < 96) {
                fail();
            } else if (what < 98) {
                lead();
            }
        }

        private void sendNew() {
            int records = 1 + random.nextInt(3);
            if (random.nextInt(3) == 0) {
                send(new Sent(-1, (short) -1, -1, records, ACKS.get(random.nextInt(3))));
                return;
            }
            long producer = random.nextInt(3);
            send(new Sent(producer, (short) 0, nextSequence.getOrDefault(producer, 0), records, AckLevel.ALL));
        }

        private void send(Sent request) {
            Chunk chunk = request.producerId() < 0
                    ? TestBatches.of(request.records())
                    : TestBatches.idempotent(
                            request.producerId(), request.epoch(), request.sequence(), request.records());
            int before = log.chunks.size();
            unanswered++;
            boolean[] answered = {false};
            long deadline = now + random.nextInt(200) - 2;
            leader.append(
                    new Append(chunk, request.acks(), Append.ANY_EPOCH, deadline, result -> {
                        assertThat(answered[0]).as(where("answered twice")).isFalse();
                        answered[0] = true;
                        unanswered--;
                        judge(request, result, log.chunks.size() - before);
                    }),
                    now,
                    now);
            if (log.chunks.size() > before) {
                sent.add(request);
                if (request.producerId() >= 0) {
                    nextSequence.put(request.producerId(), request.sequence() + request.records());
                }
            }
        }

        private void judge(Sent request, AppendResult result, int appendedSince) {
            if (result instanceof AppendResult.Rejected) {
                assertThat(appendedSince).as(where("rejected but appended")).isZero();
            } else if (result instanceof AppendResult.Appended appended) {
                Chunk batch = log.chunks.stream()
                        .filter(b -> b.baseOffset() == appended.baseOffset())
                        .findFirst()
                        .orElseThrow(() -> new AssertionError(
                                where("acknowledged but not there").get()));
                assertThat(batch.producerId()).as(where("wrong batch")).isEqualTo(request.producerId());
                assertThat(batch.baseSequence()).as(where("wrong batch")).isEqualTo(request.sequence());
                assertThat(batch.endOffset() - batch.baseOffset())
                        .as(where("wrong batch"))
                        .isEqualTo(request.records());
                assertThat(batch.endOffset())
                        .as(where("acknowledged too early"))
                        .isLessThanOrEqualTo(safeEndOffset(request.acks()));
            }
        }

        private long safeEndOffset(AckLevel acks) {
            return acks == AckLevel.NONE || durability == Durability.WRITTEN ? log.written : log.flushed;
        }

        private void progress() {
            List<Long> ends = log.chunks.stream()
                    .map(Chunk::endOffset)
                    .filter(end -> end >= log.written)
                    .toList();
            if (ends.isEmpty()) {
                return;
            }
            log.written = ends.get(random.nextInt(ends.size()));
            if (random.nextBoolean()) {
                log.flushed = log.written;
            }
            leader.logProgressed(log.written, log.flushed);
        }

        private void fail() {
            log.fail();
            if (random.nextBoolean()) {
                sendNew(); // before the notice arrives
            }
            leader.logFailed(RejectReason.KAFKA_STORAGE_ERROR, "write failed", log.written, log.flushed);
            resigned = true;
        }

        private void lead() {
            leaderEpoch++;
            resigned = false;
            producers = log.replayed();
            leader = lead.on(Lead.state(leaderEpoch, leaderEpoch, List.of(1), 1), Lead.NOBODY, producers, 0);
            nextSequence.clear();
            for (Chunk batch : log.chunks) { // what a producer finds out by retrying
                nextSequence.put(
                        batch.producerId(), batch.baseSequence() + (int) (batch.endOffset() - batch.baseOffset()));
            }
        }

        private void check() {
            assertThat(leader.highWatermark()).as(where("high watermark fell")).isGreaterThanOrEqualTo(highWatermark);
            highWatermark = leader.highWatermark();
            assertThat(highWatermark)
                    .as(where("high watermark is ahead"))
                    .isLessThanOrEqualTo(durability == Durability.FLUSHED ? log.flushed : log.written);
            Set<Long> places = new HashSet<>();
            for (Chunk batch : log.chunks) {
                if (batch.producerId() >= 0) {
                    assertThat(places.add(batch.producerId() << 32 | batch.baseSequence()))
                            .as(where("appended twice"))
                            .isTrue();
                }
            }
            if (!resigned) {
                assertThat(producers.sameAs(log.replayed())).as(where("I18")).isTrue();
            }
        }

        /** Lazy: building the text would take longer than the events. */
        private Supplier<String> where(String what) {
            int at = step;
            return () -> "seed " + seed + " step " + at + ": " + what;
        }
    }
}
