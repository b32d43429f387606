// SPDX-License-Identifier: Apache-2.0
package io.varve.it.advice;

import io.varve.it.process.ClusterProcesses;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Gives each test a formatted node, which the test configures and starts. */
@Timeout(600)
abstract class OneNode {
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    ClusterProcesses nodes;
    Machines machines;
    Operator operator;

    @BeforeEach
    void format() throws IOException {
        nodes = ClusterProcesses.format(directory, 1, (id, files) -> files.withoutWatermarks());
        machines = new Machines(nodes);
        operator = machines.at(1);
    }

    @AfterEach
    void kill() {
        nodes.close();
    }
}
