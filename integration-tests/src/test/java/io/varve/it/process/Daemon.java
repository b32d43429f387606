// SPDX-License-Identifier: Apache-2.0
package io.varve.it.process;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A server that is not ours, for the time of a test. */
public record Daemon(Process process) implements AutoCloseable {
    /** What it says goes to {@code target/PROGRAM.log}. */
    public static Daemon start(String program, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(Commands.assumed(program)));
        command.addAll(List.of(arguments));
        return new Daemon(new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(Path.of("target", program + ".log").toFile())
                .start());
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
