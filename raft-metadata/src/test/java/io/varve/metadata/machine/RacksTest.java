// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.command.CommandBody.RegisterBroker;
import io.varve.metadata.image.BrokerImage.Identity;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.Racks;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The placement of new partitions on racks. A node's rack is its id modulo the number of racks. */
class RacksTest {

    private static World world(int nodes, int racks, int level) {
        var world = new World().atLevel(level);
        for (int id = 1; id <= nodes; id++) {
            world.apply(new RegisterBroker(
                    id,
                    new Identity(World.uuid("dir" + id), World.uuid("incarnation" + id)),
                    List.of(),
                    "rack" + id % racks,
                    FeatureRange.SUPPORTED,
                    0,
                    true,
                    List.of()));
            world.unfence(id);
        }
        return world;
    }

    /** Counts the partitions whose replicas span the wanted number of racks. */
    private static long onRacks(World world, int racks, int wanted) {
        return world.image().topic("t").orElseThrow().partitions().stream()
                .filter(p -> p.replicas().stream()
                                .map(node -> node % racks)
                                .distinct()
                                .count()
                        == wanted)
                .count();
    }

    @Test
    void shouldPutReplicasOnDifferentRacksHoweverManyPartitionsThereAre() {
        var world = world(6, 3, FeatureRange.MOVES);
        world.create("t", 60, 3, Map.of());

        assertThat(onRacks(world, 3, 3)).isEqualTo(60);
        var held = IntStream.rangeClosed(1, 6)
                .mapToLong(node -> world.image().topic("t").orElseThrow().partitions().stream()
                        .filter(p -> p.replicas().contains(node))
                        .count());
        assertThat(held).containsOnly(30L);
    }

    @Test
    void shouldPutReplicasTogetherWhenThereAreTooFewRacks() {
        var world = world(6, 2, FeatureRange.MOVES);
        world.create("t", 20, 5, Map.of());

        assertThat(world.image().topic("t").orElseThrow().partitions())
                .allSatisfy(p -> assertThat(p.replicas()).hasSize(5).doesNotHaveDuplicates());
    }

    /** Older voters ignore rack limits, and all voters must choose the same nodes. */
    @Test
    void shouldChooseAsBeforeBelowTheLevelOfMoves() {
        var world = world(6, 3, FeatureRange.GROUPS);
        world.create("t", 12, 3, Map.of());

        assertThat(onRacks(world, 3, 3)).isEqualTo(6);
    }

    @Test
    void shouldComputeTheLowestPossibleLimitPerRack() {
        var racks = new Racks(world(6, 3, 1).image().brokers().values());
        assertThat(IntStream.rangeClosed(1, 7).map(racks::most)).containsExactly(1, 1, 1, 2, 2, 2, 7);
        var unknown = new Racks(new World().nodes(1, 2, 3).image().brokers().values());
        assertThat(IntStream.rangeClosed(1, 3).map(unknown::most)).containsExactly(1, 2, 3);
    }
}
