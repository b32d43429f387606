// SPDX-License-Identifier: Apache-2.0
package io.varve.it.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A {@code varve} command in a process of its own, for those that take long while other things happen. Confined to one thread.
 */
public final class OperatorCommand implements AutoCloseable {
    private static final String MAIN = "io.varve.cli.VarveCommand";

    private final Process process;
    private final Path output;

    private OperatorCommand(Process process, Path output) {
        this.process = process;
        this.output = output;
    }

    /**
     * Returns at once.
     *
     * @param output where everything is added that it says
     */
    public static OperatorCommand start(String bootstrap, Path output, List<String> arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Commands.JAVA,
                "-Xmx128m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "--enable-native-access=ALL-UNNAMED",
                "-Dsun.misc.unsafe.memory.access=allow",
                MAIN));
        command.addAll(arguments);
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(output.toFile()));
        builder.environment().put("CLASSPATH", System.getProperty("java.class.path"));
        builder.environment().put("VARVE_BOOTSTRAP", bootstrap);
        Process process = builder.start();
        process.getOutputStream().close();
        return new OperatorCommand(process, output);
    }

    public boolean isRunning() {
        return process.isAlive();
    }

    /** Only after its end. */
    public int exitCode() {
        return process.exitValue();
    }

    /** What it, and those before it with the same file, have said so far. */
    public String output() throws IOException {
        return Files.readString(output);
    }

    @Override
    public void close() {
        process.destroyForcibly();
        process.onExit().join();
    }
}
