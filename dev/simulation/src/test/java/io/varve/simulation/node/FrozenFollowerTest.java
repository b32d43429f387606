// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.simulation.engine.Fault;
import io.varve.simulation.engine.FaultClass;
import io.varve.simulation.engine.FaultPlan;
import io.varve.simulation.engine.Shape;
import io.varve.simulation.engine.Trace;
import io.varve.storage.Chunk;
import io.varve.storage.LogId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A node that is stopped for 9 to 12 s, runs for 3, and is stopped again. */
@Tag("slow")
class FrozenFollowerTest {
    /** Other tests of this process may have left chunks open. */
    private final long openBefore = Chunk.openCount();

    private static final long SECOND = 1_000_000_000L;
    private static final int FROZEN = 4;
    private static final int TIMES = 4;

    @AfterEach
    void everyBufferIsGivenBack() {
        assertThat(Chunk.openCount()).isEqualTo(openBefore);
    }

    @Test
    void shouldNotLetAFollowerInAgainAndAgainThatFreezesEachTime() {
        assertThat(changes()).as("P23: out, in, and out for good").isEqualTo(3);
    }

    private static FaultPlan plan() {
        List<Fault> freezes = new ArrayList<>();
        long at = 8 * SECOND;
        for (int i = 0; i < TIMES; i++) {
            long nanos = (9 + i % 4) * SECOND;
            freezes.add(new Fault(at, FaultClass.PAUSE, List.of(FROZEN), nanos, 0));
            at += nanos + 3 * SECOND;
        }
        return new FaultPlan(1, new Shape(4, 3, 2, 2, 0, at, at), freezes);
    }

    /** How often that node joined or left the in-sync set of a partition, at most. */
    private static int changes() {
        FaultPlan plan = plan();
        World world = new World(plan, new Trace());
        ClientWorkload traffic = new ClientWorkload(world, world.operatorView());
        world.administration(traffic);
        InSyncCount count = new InSyncCount();
        world.begin();
        world.log().onCommit(image -> {
            world.checker().committed(image);
            count.committed(image);
        });
        world.scheduler().at(SECOND, "traffic begins", traffic::begin);
        while (world.scheduler().nextNanos() <= plan.shape().endNanos()
                && world.scheduler().step()) {
            assertThat(world.checker().violations()).isEmpty();
        }
        world.end();
        return count.most();
    }

    private static final class InSyncCount {
        private final Map<LogId, Boolean> inSync = new TreeMap<>();
        private final Map<LogId, Integer> changes = new TreeMap<>();

        void committed(MetadataImage image) {
            for (TopicImage topic : image.topics().all()) {
                for (PartitionImage p : topic.partitions()) {
                    LogId id = new LogId(topic.id(), p.partition());
                    boolean now = p.isr().contains(FROZEN);
                    Boolean before = inSync.put(id, now);
                    if (before != null && before != now) {
                        changes.merge(id, 1, Integer::sum);
                    }
                }
            }
        }

        int most() {
            return changes.values().stream().mapToInt(Integer::intValue).max().orElse(0);
        }
    }
}
