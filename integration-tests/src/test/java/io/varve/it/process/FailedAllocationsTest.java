// SPDX-License-Identifier: Apache-2.0
package io.varve.it.process;

import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FailedAllocationsTest {
    private final FailedAllocations failures = new FailedAllocations();

    @Test
    void shouldFindALineThatWasWrittenInTwoPartsAndKeepReportingIt(@TempDir Path directory) throws IOException {
        Path log = Files.writeString(directory.resolve("node.log"), "gr\u00fc\u00df\njava.lang.OutOfMem");
        assertThat(failures.in(log)).isEmpty();

        Files.writeString(log, "oryError\n", APPEND);
        assertThat(failures.in(log)).containsExactly("java.lang.OutOfMemoryError");
        assertThat(failures.in(log)).containsExactly("java.lang.OutOfMemoryError");
    }

    @Test
    void shouldNotSearchALineTwice(@TempDir Path directory) throws IOException {
        Path log = Files.writeString(directory.resolve("node.log"), "nothing happened\n");
        assertThat(failures.in(log)).isEmpty();

        Files.writeString(log, "OutOfMemoryError\n");
        assertThat(failures.in(log)).isEmpty();
    }
}
