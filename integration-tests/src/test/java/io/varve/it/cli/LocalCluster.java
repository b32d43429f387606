// SPDX-License-Identifier: Apache-2.0
package io.varve.it.cli;

import io.varve.it.process.Directories;
import io.varve.proto.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** {@code varve local up} of one node before all tests of a class, {@code down --wipe} after them. Confined to one thread. */
final class LocalCluster implements BeforeAllCallback, AfterAllCallback {
    /** Of one node of {@code varve local}. */
    static final int PORTS = 10;

    private Path directory = Path.of("");
    private int portBase;

    @Override
    public void beforeAll(ExtensionContext context) throws IOException {
        directory = Files.createTempDirectory("varve-cli-");
        portBase = Ports.run(PORTS);
        varve().ok("local", "up", "--nodes", "1", "--dir", "cluster", "--port-base", String.valueOf(portBase));
    }

    @Override
    public void afterAll(ExtensionContext context) throws IOException {
        varve().ok("local", "down", "--dir", "cluster", "--wipe", "-y");
        Directories.delete(directory);
    }

    /** Commands that find the cluster by the environment. */
    Varve varve() {
        return Varve.in(directory).with("VARVE_BOOTSTRAP", bootstrap());
    }

    String bootstrap() {
        return "localhost:" + portBase;
    }

    int portBase() {
        return portBase;
    }

    /** Where the commands run; the cluster is in {@code cluster}. */
    Path directory() {
        return directory;
    }

    Path nodeDirectory() {
        return directory.resolve("cluster/node-1");
    }
}
