// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.replication.AckLevel;
import io.varve.replication.Append;
import io.varve.replication.AppendResult;
import io.varve.replication.DiskShortage;
import io.varve.replication.RejectReason;
import io.varve.replication.ReplicaSettings;
import io.varve.replication.StartMoved;
import io.varve.replication.TestBatches;
import io.varve.storage.Chunk;
import io.varve.storage.Durability;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Three replicas with a min ISR of 2, of which node 1 leads, while disks are below their hard watermark (H14, H16). */
class FullFollowerTest {
    private static final long SECOND = 1_000_000_000L;
    private static final DiskShortage FULL = new DiskShortage("the disk is full", false);

    private final List<String> wire = new ArrayList<>();
    private final ReplicaWorld world = new ReplicaWorld(Durability.FLUSHED, wire::add);

    @AfterEach
    void close() {
        world.close();
        world.nodes.values().forEach(node -> assertThat(node.failures).isEmpty());
        assertThat(Chunk.openCount()).isZero();
    }

    @Test
    void shouldTrimFullFollowersAndResumeWhenTheyHaveRoom() {
        begin();
        setDisks(FULL, 2, 3);
        produce();
        assertThat(world.state.isr()).containsExactly(1);

        assertThat(trim()).containsExactly("moved to 10");
        assertThat(world.nodes.values())
                .allSatisfy(node -> assertThat(node.log.durableStart).isEqualTo(10));

        setDisks(null, 2);
        assertThat(produce()).isInstanceOf(AppendResult.Appended.class);
    }

    @Test
    void shouldSendNoBatchesToFullFollowersAndNotReadmitThemAtAFrozenHighWatermark() {
        begin();
        setDisks(FULL, 2, 3);
        produce();
        int partitionEpoch = world.state.partitionEpoch();
        wire.clear();
        pass(60);
        assertThat(wire).isEmpty();
        assertThat(world.state.partitionEpoch()).isEqualTo(partitionEpoch);
    }

    @Test
    void shouldEndTheSessionOfABatchInFlightAndOpenAnother() {
        begin();
        List<AppendResult> results = new ArrayList<>();
        append(results);
        world.node(3).replica.diskFull(FULL);
        pass(1);
        assertThat(results).singleElement().isInstanceOf(AppendResult.Appended.class);
        assertThat(world.state.isr()).containsExactly(1, 2);
        assertThat(world.node(3).log.written).isEqualTo(10);

        setDisks(null, 3);
        assertThat(world.state.isr()).containsExactly(1, 2, 3);
    }

    @Test
    void shouldTellItsNodeForAsLongAsAFollowerIsFull() {
        begin();
        var counters = world.node(1).push().counters();
        setDisks(FULL, 2, 3);
        setDisks(null, 2);
        assertThat(counters.hasFullFollowers()).isTrue();
        world.elect(2);
        pass(1);
        assertThat(counters.hasFullFollowers()).isFalse();
    }

    @Test
    void shouldKeepFullFollowersInSyncThroughAnElection() {
        begin();
        setDisks(FULL, 1, 2, 3);
        world.elect(2);
        pass(30);
        assertThat(world.state.isr()).containsExactly(1, 2, 3);
        assertThat(world.node(2).replica.leader().knowsLatestOffset()).isTrue();
    }

    @Test
    void shouldResetAFullFollowerOnceWhenTheLogStartPassesItsEnd() {
        begin();
        setDisks(FULL, 3);
        produce();
        trim();
        assertThat(world.node(3).log.start).isEqualTo(12);
        produce();
        trim();
        assertThat(resets(3)).isEqualTo(1);
    }

    @Test
    void shouldLetAnInternalTopicUseItsPartOfTheReserve() {
        configure(true, true);
        begin();
        setDisks(FULL, 1, 2, 3);
        assertThat(produce()).isInstanceOf(AppendResult.Appended.class);
        assertThat(world.state.isr()).hasSize(3);

        setDisks(new DiskShortage("the reserve is used", true), 1, 2, 3);
        assertThat(produce()).isEqualTo(new AppendResult.Rejected(RejectReason.DISK_FULL, "the reserve is used"));
    }

    @Test
    void shouldRebuildAFullFollowerWhoseCompactedLogIsTwiceAsLarge() {
        fallBehindWithSupersededRecords(true, 3);
        pass(5);
        assertThat(resets(3)).as("its own compaction comes first").isZero();
        pass(60);
        assertThat(resets(3)).isEqualTo(1);
    }

    @Test
    void shouldNotRebuildFromALeaderThatCannotReadItsLog() {
        fallBehindWithSupersededRecords(true, 3);
        world.node(1).log.damaged = true;
        world.node(2).log.damaged = true;
        pass(60);
        assertThat(resets(3)).isZero();
        assertThat(world.node(1).log.failedReads).isPositive();
    }

    @Test
    void shouldNotRebuildAnEligibleLeaderReplica() {
        fallBehindWithSupersededRecords(true, 2, 3);
        assertThat(world.state.elr()).containsExactly(2, 3);
        pass(60);
        assertThat(resets(2) + resets(3)).isZero();
    }

    @Test
    void shouldNotRebuildAReplicaOfATopicWithoutCompaction() {
        fallBehindWithSupersededRecords(false, 3);
        pass(60);
        assertThat(resets(3)).isZero();
    }

    private void fallBehindWithSupersededRecords(boolean compacted, int... followers) {
        configure(false, compacted);
        begin();
        for (int follower : followers) {
            world.node(follower).log.supersededBytes = 1 << 20;
        }
        setDisks(FULL, followers);
        produce();
    }

    private void configure(boolean internal, boolean compacted) {
        world.nodes.forEach((id, node) -> node.replica.configure(
                new ReplicaSettings(id, Durability.FLUSHED, false, 1 << 20, 1 << 20).withKind(internal, compacted)));
    }

    /** Commits ten records. */
    private void begin() {
        world.nodes.values().forEach(node -> world.nodes.keySet().forEach(node::connect));
        pass(1);
        for (int i = 0; i < 5; i++) {
            assertThat(produce()).isInstanceOf(AppendResult.Appended.class);
        }
    }

    private void setDisks(DiskShortage shortage, int... nodes) {
        for (int node : nodes) {
            world.node(node).replica.diskFull(shortage);
        }
        pass(2);
    }

    private AppendResult produce() {
        List<AppendResult> results = new ArrayList<>();
        append(results);
        pass(1);
        return results.get(0);
    }

    private void append(List<AppendResult> results) {
        var leader = world.node(1).replica;
        leader.append(
                new Append(TestBatches.of(2), AckLevel.ALL, Append.ANY_EPOCH, world.now + 60 * SECOND, results::add),
                world.now,
                0);
        leader.endOfTurn(world.now);
    }

    private List<String> trim() {
        List<String> answers = new ArrayList<>();
        world.node(1).replica.trim(-1, new StartMoved() {
            @Override
            public void moved(long logStartOffset) {
                answers.add("moved to " + logStartOffset);
            }

            @Override
            public void refused(RejectReason reason, String message) {
                answers.add(message);
            }
        });
        pass(3);
        return answers;
    }

    private long resets(int node) {
        return world.node(node).log.calls.stream()
                .filter(call -> call.startsWith("reset"))
                .count();
    }

    private void pass(int seconds) {
        for (int i = 0; i < 10 * seconds; i++) {
            world.pass(SECOND / 10);
            world.settle();
        }
    }
}
