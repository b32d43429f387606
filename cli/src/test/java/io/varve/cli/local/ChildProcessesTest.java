// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class ChildProcessesTest {

    @Test
    void shouldKillOnlyItsOwnProcessesAndThenStartNoMore() throws IOException {
        ChildProcesses children = new ChildProcesses();
        ProcessBuilder waitsForInput = new ProcessBuilder("cat");
        Process other = waitsForInput.start();
        try {
            Process own = children.start(waitsForInput);

            children.killAll(Duration.ofMinutes(1));

            assertThat(own.isAlive()).isFalse();
            assertThat(other.isAlive()).isTrue();
            assertThatIOException().isThrownBy(() -> children.start(waitsForInput));
        } finally {
            other.destroyForcibly();
        }
    }
}
