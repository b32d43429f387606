// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import static io.varve.replication.leader.LeaderStage.EPOCH;
import static io.varve.replication.leader.LeaderStage.MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.replication.TestBatches;
import io.varve.storage.Chunk;
import java.util.List;
import org.junit.jupiter.api.Test;

/** P43: the limit of a reassignment, for records that are still in the leader's memory. */
class ThrottledMoveTest extends LeaderFixture {
    private static final int BATCHES = 20;

    @Test
    void shouldSendRecordsFromMemoryNoFasterThanTheLimit() {
        stage.lead(EPOCH, List.of(1), 1).links(2).adds(2, batchBytes());
        for (int i = 0; i < BATCHES; i++) {
            stage.appendDurably(1);
        }
        stage.streams(2, 0);
        assertThat(stage.view(2).inFlightBytes()).isEqualTo(batchBytes());

        for (int tick = 0; tick < 500; tick++) {
            stage.pass(10 * MILLIS);
        }
        assertThat(stage.view(2).inFlightBytes()).isBetween(5 * batchBytes(), 6 * batchBytes());

        stage.adds(2, 0);
        assertThat(stage.view(2).inFlightBytes()).isEqualTo(BATCHES * batchBytes());
    }

    @Test
    void shouldNotDelayCommitsOnceTheReplicaIsProposedForTheIsr() {
        stage.lead(EPOCH, List.of(1), 1).links(2).adds(2, 1);
        stage.appendDurably(1).streams(2, 0).ack(2, 1);
        assertThat(stage.lastProposed()).containsExactly(1, 2);

        stage.appendDurably(1).appendDurably(1);

        assertThat(stage.view(2).inFlightBytes()).isEqualTo(2 * batchBytes());
    }

    private static long batchBytes() {
        Chunk batch = TestBatches.of(1);
        long bytes = batch.sizeBytes();
        batch.release();
        return bytes;
    }
}
