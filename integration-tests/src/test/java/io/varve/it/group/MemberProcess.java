// SPDX-License-Identifier: Apache-2.0
package io.varve.it.group;

import io.varve.it.process.Commands;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** A {@link MemberMain} and its signals. Confined to one thread. */
final class MemberProcess implements AutoCloseable {
    private static final long LEAVE_SECONDS = 15;

    final String name;
    final Path log;
    private final Process process;
    private boolean frozen;

    private MemberProcess(String name, Path log, Process process) {
        this.name = name;
        this.log = log;
        this.process = process;
    }

    static MemberProcess start(Path directory, String name, String bootstrap, String group, String topic)
            throws IOException {
        Path log = directory.resolve(name);
        File said = directory.resolve(name + ".err").toFile();
        Process process = new ProcessBuilder(
                        Commands.JAVA,
                        "-Xmx96m",
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        MemberMain.class.getName(),
                        bootstrap,
                        group,
                        topic,
                        log.toString())
                .redirectErrorStream(true)
                .redirectOutput(said)
                .start();
        return new MemberProcess(name, log, process);
    }

    boolean isFrozen() {
        return frozen;
    }

    /** kill -9. */
    void kill() {
        process.destroyForcibly();
    }

    void freeze() throws IOException {
        signal("STOP");
        frozen = true;
    }

    void thaw() throws IOException {
        signal("CONT");
        frozen = false;
    }

    private void signal(String name) throws IOException {
        Commands.run(List.of("kill", "-" + name, Long.toString(process.pid())));
    }

    /** SIGTERM, and its end. */
    void leave() throws IOException {
        process.destroy();
        if (!Commands.endsWithin(process, Duration.ofSeconds(LEAVE_SECONDS))) {
            throw new IOException("member " + name + " does not leave within " + LEAVE_SECONDS + " s");
        }
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }
}
