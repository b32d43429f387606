// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.CommittedOffset;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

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
