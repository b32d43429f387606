// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.broker.fixture.TestImage;
import io.varve.coordinator.Coordinator;
import io.varve.coordinator.CoordinatorLoops;
import io.varve.coordinator.CoordinatorTopic;
import io.varve.coordinator.core.CoordinatorMemory;
import io.varve.coordinator.core.StateMachine;
import io.varve.loop.LoopThread;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The keys "c", "a" and "b" hash to shards 0, 1 and 2, which are led by this node, node 2 and no node. */
class InternalTopicTest {
    private static final List<Integer> NODES = List.of(1, 2);

    private final TestImage image = new TestImage()
            .nodes(1, 2)
            .topic("__locks")
            .partition("__locks", 1, NODES, NODES)
            .partition("__locks", 2, NODES, NODES)
            .partition("__locks", 0, NODES, List.of());

    @AutoClose
    private final CoordinatorLoops<Coordinator<StateMachine>> coordinator = new CoordinatorLoops<>(
            LoopThread.factory(),
            CoordinatorMemory.unbounded(),
            (index, loop, memory) -> new Coordinator<>(
                    new CoordinatorTopic("__locks", 3, "lock"),
                    (shard, timers) -> unused(),
                    memory,
                    loop,
                    () -> {},
                    error -> {},
                    (doing, cause) -> {}),
            part -> part);

    private final InternalTopic topic = new InternalTopic(coordinator, 1, image, partition -> unused());

    @Test
    void shouldAcceptAKeyWhoseShardItLeads() {
        assertThat(topic.refusal("c")).isNull();
    }

    @Test
    void shouldRedirectToTheLeaderOfTheKeysShard() {
        Error error = Objects.requireNonNull(topic.refusal("a"));

        assertThat(error.getReason()).isEqualTo(ErrorReason.ERROR_REASON_NOT_COORDINATOR);
        assertThat(error.getMessage()).isEqualTo("the coordinator of lock a is node 2, not node 1");
        assertThat(error.getMetadataMap()).containsEntry("coordinator", "2");
    }

    @Test
    void shouldNameTheShardThatHasNoLeader() {
        Error error = Objects.requireNonNull(topic.refusal("b"));

        assertThat(error.getReason()).isEqualTo(ErrorReason.ERROR_REASON_COORDINATOR_NOT_AVAILABLE);
        assertThat(error.getMessage()).contains("__locks-2 has no leader");
    }

    /** The runtime can learn that it was deposed before the metadata says so. */
    @Test
    void shouldNotRedirectToItself() {
        Error deposed = ErrorReasons.error(ErrorReason.ERROR_REASON_NOT_COORDINATOR, "no longer the leader");

        assertThat(topic.withCoordinator(deposed, "c").getMetadataMap()).containsEntry("coordinator", "0");
    }

    private static <T> T unused() {
        throw new AssertionError("no shard is loaded in these tests");
    }
}
