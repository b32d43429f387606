// SPDX-License-Identifier: Apache-2.0
package io.varve.node.push;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.config.MemoryPlan;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PushSettingsTest {
    @ParameterizedTest
    @CsvSource({
        "2, 4096, 1024, 2, 1",
        "8, 4096, 1024, 2, 4",
        "32, 4096, 1024, 1, 16",
        "128, 4096, 1024, 2, 16",
        "32, 4096, 1024, 4, 8",
        "32, 4096, 1024, 100, 1",
        "32, 1023, 1024, 2, 1",
        "32, 4096, 64, 2, 2"
    })
    void shouldKeepAsManyLinksAsTheLoopsMemoryAndFileLimitAllow(
            int loops, long directMib, int connections, int peers, int links) {
        MemoryPlan memory = new MemoryPlan(directMib << 20, directMib << 20);

        PushSettings settings = PushSettings.forBatchesUpTo(1, "test").forLoops(loops, memory, connections);

        assertThat(settings.linksPerPeer(peers)).isEqualTo(links);
    }
}
