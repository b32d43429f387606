// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.data;

import io.varve.broker.fixture.TestDataPlane;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Starts a {@link DataServer} when a test has adjusted {@link #setup}, and closes it after the test. */
@Timeout(60)
abstract class DataServerFixture {
    final TestDataPlane.Setup setup = new TestDataPlane.Setup();

    @AutoClose
    DataServer server;

    @TempDir
    private Path path;

    void start() {
        server = new DataServer(path, setup);
    }

    /** Starts with clients whose flow control soon stops the server. */
    void startWithSmallWindow() {
        server = new DataServer(path, setup, 64 << 10);
    }
}
