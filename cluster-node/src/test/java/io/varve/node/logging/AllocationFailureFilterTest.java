// SPDX-License-Identifier: Apache-2.0
package io.varve.node.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import io.varve.transport.DirectMemory;
import org.junit.jupiter.api.Test;

class AllocationFailureFilterTest {
    @Test
    void aFailureThatALibraryLogsAtADisabledLevelIsCounted() {
        var context = new LoggerContext();
        context.addTurboFilter(new AllocationFailureFilter());
        var library = context.getLogger("library");
        library.setLevel(Level.OFF);
        long before = DirectMemory.failures().count();

        library.debug("failed", new OutOfMemoryError("Cannot reserve 1 bytes of direct buffer memory"));
        library.warn("{} failed", "stream", new OutOfMemoryError("Cannot reserve 2 bytes of direct buffer memory"));
        library.warn("{} failed", "stream");

        assertThat(DirectMemory.failures().count() - before).isEqualTo(2);
    }
}
