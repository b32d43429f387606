// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Fetches of stable offsets (T22). */
class StableFetchTest extends OffsetsFixture {
    @Test
    void shouldAnswerAStableFetchWhenTheMarkerIsCommitted() {
        open(PRODUCER, 0, 10);
        var fetch = stable();
        log.isHolding = true;
        end(PRODUCER, 1, true);
        assertThat(fetch).isNotDone();

        log.release();
        loop.runUntilIdle();
        assertThat(fetch.getNow(List.of()))
                .extracting(CommittedOffset::getOffset)
                .containsExactly(10L);
    }

    @Test
    void shouldReportAnUnstableOffsetAfterASecondAlsoOnANewLeader() {
        open(PRODUCER, 0, 10);
        lead();
        var fetch = stable();
        loop.advance(StableReads.TIMEOUT.toMillis() - 1);
        assertThat(fetch).isNotDone();

        loop.advance(1);
        assertThat(fetch.getNow(List.of()))
                .extracting(one -> one.getError().getReason())
                .containsExactly(ErrorReason.ERROR_REASON_UNSTABLE_OFFSET_COMMIT);
    }

    /** An offset that stayed pending would keep every consumer from starting its partition. */
    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    @Tag("slow")
    void shouldBecomeStableAfterAnyOrderOfWritesRollbacksAndLoads(long seed) {
        Random random = new Random(seed);
        for (int step = 1; step <= 300; step++) {
            long producer = random.nextInt(3);
            switch (random.nextInt(10)) {
                case 0, 1, 2 -> {
                    commit(producer, 0, step);
                    while (!questions.isEmpty()) {
                        admit(1, step);
                    }
                }
                case 3, 4 -> marker(producer, 0, random.nextBoolean(), 1, step);
                case 5 -> settled(groups.commit(GroupClient.NODE, request(step).build()));
                case 6, 7 -> log.isHolding = true;
                case 8 -> endHeldWrite(random.nextBoolean());
                default -> {
                    endHeldWrite(random.nextBoolean());
                    lead();
                }
            }
            if (step % 30 == 0) {
                endHeldWrite(random.nextBoolean());
                for (int each = 0; each < 3; each++) {
                    assertThat(marker(each, 0, random.nextBoolean(), 1, step)).isCompleted();
                }
                List<CommittedOffset> found = stable().getNow(List.of());
                assertThat(found).as("step %d", step).hasSize(1).noneMatch(CommittedOffset::hasError);
                lead();
                assertThat(stable()).as("step %d", step).isCompletedWithValue(found);
            }
        }
    }

    private void endHeldWrite(boolean isCommitted) {
        log.isHolding = false;
        if (!log.pending.isEmpty() && isCommitted) {
            log.release();
        } else if (!log.pending.isEmpty()) {
            log.refuse();
        }
        loop.runUntilIdle();
    }

    @Test
    void shouldBoundTheWaitingFetches() {
        open(PRODUCER, 0, 10);
        for (int i = 0; i < StableReads.WAITING_MAX; i++) {
            assertThat(stable()).isNotDone();
        }
        assertThat(stable()).isCompleted();
    }

    @Test
    void shouldNotAnswerAStableFetchOnACoordinatorThatHasBeenReplaced() { // I37
        createTopics("orders", "__transactions");
        settled(groups.commit(GroupClient.NODE, request(10).build()));
        log.isHolding = true; // The followers have a new leader, where a transaction may have committed offset 20.

        var fetch = stable();
        loop.advance(StableReads.TIMEOUT.toMillis());
        assertThat(fetch).isNotDone();
        assertThat(committed()).as("a plain fetch does not wait").isEqualTo(10);

        groups.runtime().onLeadingEnded(SHARD, leaderEpoch);
        assertThat(refusal(fetch)).isEqualTo("NOT_COORDINATOR");
    }

    @Test
    void shouldNotTakeAWriteFromBeforeAStableFetchAsProofOfLeadership() {
        createTopics("orders", "__transactions");
        log.isHolding = true;
        settled(groups.commit(GroupClient.NODE, request(10).build()));
        var fetches = List.of(stable(), stable(), stable());
        log.release();
        log.isHolding = true;
        loop.runUntilIdle();
        assertThat(fetches).noneMatch(CompletableFuture::isDone);

        log.release();
        loop.runUntilIdle();
        assertThat(fetches).allMatch(one -> one.isDone() && !one.isCompletedExceptionally());
        assertThat(log.writes).as("the fetches share one write").isEqualTo(2);
        lead();
        assertThat(committed()).isEqualTo(10);
        assertThat(settled(groups.list(SHARD)).join()).hasSize(1);
    }

    @Test
    void shouldNotMakeAStableFetchWaitForTheLogInAClusterWithoutTransactions() {
        settled(groups.commit(GroupClient.NODE, request(10).build()));
        log.isHolding = true;
        settled(groups.commit(GroupClient.NODE, request(30).build()));

        assertThat(stable().getNow(List.of()))
                .extracting(CommittedOffset::getOffset)
                .containsExactly(10L);
    }
}
