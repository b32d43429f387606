// SPDX-License-Identifier: Apache-2.0
package io.varve.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.coordinator.ManualLoops;
import io.varve.coordinator.MemoryCoordinatorLog;
import io.varve.coordinator.core.TopicsView;
import io.varve.memory.StateMemory;
import io.varve.memory.StateShare;
import io.varve.proto.v1.GroupListing;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A coordinator that leads all shards, on four loops. */
class GroupLoopsTest {
    private static final long POOL_BYTES = 1 << 20;
    private static final int GROUPS = 300;

    private final ManualLoops loops = new ManualLoops(4);
    private final StateMemory pool = new StateMemory(POOL_BYTES);
    private final GroupCoordinator groups = new GroupCoordinator(GroupSettings.DEFAULT, pool, loops, (doing, cause) -> {
        throw new AssertionError(doing, cause);
    });

    @Test
    void shouldEvictTheLongestIdleGroupsOfTheWholeNode() {
        var orders = new TopicsView.Topic(new UUID(1, 1), "orders", 1, false);
        groups.runtime().topicsChanged(new TopicsView(1, Map.of(orders.id(), orders), Map.of(orders.name(), orders)));
        shards().forEach(shard -> groups.runtime().onLeading(shard, 1, new MemoryCoordinatorLog(1 << 20)));
        loops.runUntilIdle();
        for (int i = 0; i < GROUPS; i++) {
            var unused = groups.commit(
                    GroupClient.NODE,
                    OffsetsFixture.request(1).setGroup("job-" + i).build());
            loops.advance(1000);
        }
        loops.advance(Duration.ofDays(30).toMillis());
        assertThat(names()).as("without a shortage").hasSize(GROUPS);

        pool.open(StateShare.MQTT, "sessions").set(POOL_BYTES * 7 / 10);
        IntStream.range(0, 600).forEach(second -> loops.advance(1000));

        int evicted = (int) groups.evictedGroups();
        assertThat(evicted).isBetween(1, GROUPS - 1);
        assertThat(names())
                .containsExactlyInAnyOrderElementsOf(IntStream.range(evicted, GROUPS)
                        .mapToObj(i -> "job-" + i)
                        .toList());
    }

    private static IntStream shards() {
        return IntStream.range(0, GroupSettings.PARTITIONS);
    }

    private List<String> names() {
        List<CompletableFuture<List<GroupListing>>> lists =
                shards().mapToObj(groups::list).toList();
        loops.runUntilIdle();
        return lists.stream()
                .flatMap(list -> list.resultNow().stream())
                .map(GroupListing::getGroup)
                .toList();
    }
}
