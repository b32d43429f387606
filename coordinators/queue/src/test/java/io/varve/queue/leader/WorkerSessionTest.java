// SPDX-License-Identifier: Apache-2.0
package io.varve.queue.leader;

import static io.varve.proto.v1.ErrorReason.ERROR_REASON_NOT_LEADER_OR_FOLLOWER;
import static io.varve.queue.core.Ack.Action.ACCEPT;
import static io.varve.queue.core.Ack.Action.RELEASE;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.queue.core.QueueCore.Departure;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class WorkerSessionTest {
    private static final Error NOT_LEADER = ErrorReasons.error(ERROR_REASON_NOT_LEADER_OR_FOLLOWER, "node 2 leads");

    private final TestLeader leader = new TestLeader(LeaderCores.Limits.DEFAULT);

    @AfterEach
    void checkThatAllIsReleased() {
        leader.run(() -> leader.cores.closeAll(NOT_LEADER));
        assertThat(leader.references).isZero();
        assertThat(leader.failures).isEmpty();
    }

    @Test
    void shouldShareCreditAmongPartitionsInTurn() {
        leader.append(0, 10);
        leader.append(1, 10);
        TestClient worker = new TestClient(leader, 0, 1);

        for (int i = 0; i < 4; i++) {
            worker.credit(2);
        }

        assertThat(worker.grants).containsExactlyInAnyOrder("0:0-1#1", "1:0-1#1", "0:2-3#1", "1:2-3#1");
    }

    @Test
    void shouldCountWithdrawnCreditBelowZero() {
        TestClient worker = new TestClient(leader, 0).credit(2).credit(-3);
        leader.append(0, 5);
        assertThat(worker.credit(1).grants).isEmpty();

        assertThat(worker.credit(1).grants).containsExactly("0:0-0#1");
    }

    @Test
    void shouldAcquireNothingWhileTheClientHasNoRoom() {
        leader.append(0, 5);
        TestClient worker = new TestClient(leader, 0);
        worker.roomBytes = 2 * TestLeader.BATCH_BYTES;
        assertThat(worker.credit(5).grants).containsExactly("0:0-1#1");

        worker.roomBytes = Long.MAX_VALUE;
        leader.run(worker.session::resume);

        assertThat(worker.grants).containsExactly("0:0-1#1", "0:2-4#1");
    }

    @Test
    void shouldRestoreTheCreditOfACancelledReservation() {
        leader.settings = TestLeader.settings(30_000, true);
        leader.holdsWrites = true;
        leader.append(0, 2);
        TestClient worker = new TestClient(leader, 0, 1).credit(2);
        leader.append(1, 3);

        leader.log(0).refusal = NOT_LEADER;
        leader.run(leader.cores::recheck);
        leader.releaseWrites();

        assertThat(worker.grants).containsExactly("1:0-1#1");
    }

    @Test
    void shouldAnswerAFetchWhenRecordsArriveOrItsWaitIsOver() {
        TestClient worker = new TestClient(leader, 0);
        CompletableFuture<List<String>> empty = worker.fetch(5, 300);
        leader.loop.advance(299);
        assertThat(empty).isNotDone();
        leader.loop.advance(1);
        assertThat(empty).isCompletedWithValue(List.of());

        CompletableFuture<List<String>> waiting = worker.fetch(5, 300);
        leader.append(0, 2);
        leader.append(0, 1);

        assertThat(waiting).isCompletedWithValue(List.of("0:0-1#1"));
        assertThat(new TestClient(leader, 0).credit(5).grants)
                .as("nothing is acquired between fetches")
                .containsExactly("0:2-2#1");
    }

    @Test
    void shouldNotStarveAPartitionWhenEachFetchFollowsAnAcknowledgement() {
        leader.append(0, 10);
        leader.append(1, 10);
        TestClient worker = new TestClient(leader, 0, 1);
        List<String> taken = new ArrayList<>();

        for (int i = 0; i < 6; i++) {
            leader.run(() -> {
                worker.session.acknowledge(leader.log(0).key, List.of(), true, true, none -> {});
                worker.session.fetch(
                        new WorkerSession.Fetch(1, 1 << 20, 100, false, 0),
                        fetched -> fetched.forEach(one -> taken.add(TestLeader.take(one.partition(), one.grant()))));
            });
        }

        assertThat(taken).filteredOn(grant -> grant.startsWith("1:")).hasSize(3);
    }

    @Test
    void shouldFillAFetchFromSeveralPartitionsButSendASuspectAlone() {
        leader.append(0, 4);
        leader.append(1, 4);
        TestClient worker = new TestClient(leader, 0, 1);
        worker.fetch(1, 100); // Both cores read for it.
        assertThat(worker.fetch(8, 100).join()).hasSize(2);
        worker.acknowledge(0, 0, RELEASE, true);
        assertThat(worker.fetch(8, 100).join()).containsExactly("0:0-0#2");
        worker.acknowledge(0, 0, RELEASE, true);
        worker.acknowledge(1, 0, RELEASE, true);

        List<List<String>> next =
                List.of(worker.fetch(8, 100).join(), worker.fetch(8, 100).join());

        assertThat(next).containsExactlyInAnyOrder(List.of("0:0-0#3"), List.of("1:0-0#2"));
    }

    @Test
    void shouldLetAShortFetchWaitForItsLocksToBeStored() {
        leader.settings = TestLeader.settings(30_000, true);
        leader.append(0, 2);
        TestClient worker = new TestClient(leader, 0);
        worker.fetch(1, 100);
        leader.holdsWrites = true;

        CompletableFuture<List<String>> fetch = worker.fetch(1, 0);
        leader.loop.advance(PendingFetch.STORE_WAIT_MILLIS - 1);
        leader.releaseWrites();

        assertThat(fetch).isCompletedWithValue(List.of("0:1-1#1"));
    }

    @Test
    void shouldReturnRecordsThatArriveAfterTheirFetchWithoutAFailure() {
        leader.settings = TestLeader.settings(30_000, true);
        leader.holdsWrites = true;
        leader.append(0, 1);
        CompletableFuture<List<String>> fetch = new TestClient(leader, 0).fetch(1, 100);
        leader.loop.advance(100);
        leader.loop.advance(PendingFetch.STORE_WAIT_MILLIS);
        assertThat(fetch).isCompletedWithValue(List.of());

        leader.releaseWrites();
        TestClient other = new TestClient(leader, 0).credit(1);
        leader.loop.advance(20);

        assertThat(other.grants).containsExactly("0:0-0#1");
    }

    @Test
    void shouldEndAFetchForADetachedPartitionAnotherFetchOrTheClose() {
        TestClient worker = new TestClient(leader, 0, 1);
        CompletableFuture<List<String>> first = worker.fetch(1, 10_000);
        leader.log(1).refusal = NOT_LEADER;
        leader.run(leader.cores::recheck);
        assertThat(first).isCompletedWithValue(List.of());

        CompletableFuture<List<String>> second = worker.fetch(1, 10_000);
        assertThat(second).isNotDone();
        CompletableFuture<List<String>> third = worker.fetch(1, 10_000);
        assertThat(second).isCompletedWithValue(List.of());
        leader.run(() -> worker.session.close(Departure.LOST));
        assertThat(third).isCompletedWithValue(List.of());
    }

    @Test
    void shouldKeepTheLocksOfAPausedPartitionForTheirHolderAlone() {
        leader.append(0, 2);
        TestClient worker = new TestClient(leader, 0).credit(1);
        leader.run(() -> worker.session.pause(leader.log(0).key));

        assertThat(worker.credit(1).grants).hasSize(1);
        assertThat(new TestClient(leader).acknowledge(0, 0, ACCEPT, true)).isCompletedWithValue("INVALID_RECORD_STATE");
        assertThat(worker.acknowledge(0, 0, ACCEPT, true)).isCompletedWithValue("ok");
        leader.run(() -> worker.session.attach(leader.log(0).key));
        assertThat(worker.grants).containsExactly("0:0-0#1", "0:1-1#1");
    }

    @Test
    void shouldEndLocksAsTheDepartureSays() {
        leader.append(0, 3);
        List<Departure> departures = List.of(Departure.LOST, Departure.RETURNED, Departure.KEEP_LOCKS);
        List<TestClient> workers = departures.stream()
                .map(departure -> new TestClient(leader, 0).credit(1))
                .toList();

        for (int i = 0; i < workers.size(); i++) {
            int index = i;
            leader.run(() -> workers.get(index).session.close(departures.get(index)));
        }
        leader.loop.advance(20);

        assertThat(new TestClient(leader, 0).credit(3).grants).containsExactly("0:0-0#2,1-1#1");
    }
}
