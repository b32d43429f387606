// SPDX-License-Identifier: Apache-2.0
package io.varve.replication.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.storage.Chunk;
import io.varve.storage.Durability;
import org.junit.jupiter.api.AfterEach;

/** A test on a {@link LeaderStage}. Every chunk must have been released when it ends. */
abstract class LeaderFixture {
    LeaderStage stage = new LeaderStage();

    @AfterEach
    void everyChunkIsReleased() {
        stage.close();
        assertThat(Chunk.openCount()).isZero();
    }

    void replaceStage(Durability durability, LeaderSettings settings) {
        stage.close();
        stage = new LeaderStage(durability, settings);
    }
}
