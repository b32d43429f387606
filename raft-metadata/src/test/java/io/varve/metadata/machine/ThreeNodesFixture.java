// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metadata.command.CommandBody.ElectLeaders;
import io.varve.metadata.command.CommandBody.ElectionType;
import io.varve.metadata.command.CommandBody.PartitionToElect;
import io.varve.metadata.command.CommandBody.UncleanChoice;
import io.varve.metadata.image.NodeReport;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import java.util.Optional;

/** Three unfenced nodes, and commands for the first partition of topic t. */
abstract class ThreeNodesFixture {
    /** What {@link World#reasonOf} returns for a command that is not refused. */
    static final ErrorReason OK = ErrorReason.UNRECOGNIZED;

    final World world = new World().nodes(1, 2, 3);

    void expect(int leader, int leaderEpoch, List<Integer> isr, List<Integer> elr) {
        var p = world.partition("t");
        assertThat(p.leader()).isEqualTo(leader);
        assertThat(p.leaderEpoch()).isEqualTo(leaderEpoch);
        assertThat(p.isr()).isEqualTo(isr);
        assertThat(p.elr()).isEqualTo(elr);
    }

    ElectLeaders unclean(int candidate, NodeReport... reports) {
        var choice =
                new UncleanChoice(world.ref(candidate), world.partition("t").partitionEpoch(), List.of(reports));
        return new ElectLeaders(
                ElectionType.UNCLEAN, List.of(new PartitionToElect(World.uuid("t"), 0, Optional.of(choice))));
    }
}
