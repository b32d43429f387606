// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.storage.Chunk;
import org.junit.jupiter.api.AfterEach;

/** A test that plays a {@link Script}. No invariant may be broken when it ends, and every chunk must have been released. */
abstract class ScriptFixture {
    /** Other tests of this process may have left chunks open. */
    private final long openBefore = Chunk.openCount();

    final Script script = new Script();

    @AfterEach
    void nothingIsBrokenAndEveryChunkIsReleased() {
        String broken = script.broken();
        script.close();
        assertThat(broken).withFailMessage(() -> String.valueOf(broken)).isNull();
        assertThat(Chunk.openCount()).isEqualTo(openBefore);
    }

    void append(int leader, int records) {
        for (int i = 0; i < records; i++) {
            script.node(leader).append();
        }
    }
}
