// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.replica;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.replication.DamageException;
import io.varve.replication.MemoryLog;
import io.varve.replication.TestRegistry;
import io.varve.replication.protocol.PartitionState;
import io.varve.storage.Hole;
import java.util.List;
import org.junit.jupiter.api.Test;

class FoundDamageTest {
    @Test
    void shouldKeepAReplicaWithAHoleInService() { // H6
        assertThatCode(withHole(List.of(), List.of(2))::stopIfReplaceable).doesNotThrowAnyException();
        assertThatCode(withHole(List.of(1), List.of(2, 1))::stopIfReplaceable).doesNotThrowAnyException();
    }

    @Test
    void shouldStopAReplicaWithAHoleBeforeItCompletesAReassignment() { // H10
        assertThatThrownBy(withHole(List.of(1), List.of(2))::stopIfReplaceable).isInstanceOf(DamageException.class);
    }

    /** Returns the state of node 1, which follows node 2. */
    private static FoundDamage withHole(List<Integer> added, List<Integer> isr) {
        PartitionState state = new PartitionState(
                2, 1, 1, new PartitionState.Assignment(List.of(2, 1), added, 0), isr, List.of(), 1, 0);
        MemoryLog log = new MemoryLog();
        log.holes.add(new Hole(3, 5, "a wrong checksum"));
        FoundDamage damage = new FoundDamage("orders-0", 1, log);
        damage.onMetadata(state);
        damage.onMembers(new TestRegistry(1, _ -> 1));
        return damage;
    }
}
