// SPDX-License-Identifier: Apache-2.0
package io.varve.it.container;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.github.dockerjava.api.command.InspectContainerResponse.ContainerState;
import io.varve.it.process.Commands;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.testcontainers.DockerClientFactory;

/**
 * What a user types: {@code docker-compose} (or {@code docker compose}) with this checkout's file, for one project.
 * <i>Immutable.</i>
 *
 * @param command {@code docker-compose}, or the two words
 * @param name of the project; empty for the one that the directory stands for
 * @param environment variables that the file knows
 */
record ComposeProject(List<String> command, String name, Map<String, String> environment) {
    static final Path SOURCES =
            Path.of(System.getProperty("varve.sources", "..")).toAbsolutePath();

    /** Longer than a node may take to stop, and than an image to build on a slow machine. */
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(10);

    private static final Duration READY_TIMEOUT = Duration.ofMinutes(2);

    /** How compose is called here; empty if there is none. */
    static Optional<List<String>> installed() {
        for (List<String> command : List.of(List.of("docker", "compose"), List.of("docker-compose"))) {
            try {
                new ComposeProject(command, "", Map.of()).run("version");
                return Optional.of(command);
            } catch (IOException e) {
                // the other one then
            }
        }
        return Optional.empty();
    }

    /** Whether it is {@code docker compose}, which names containers in another way than its predecessor. */
    boolean isPlugin() {
        return command.size() > 1;
    }

    /**
     * Runs a command of compose that must succeed.
     *
     * @return its standard output
     */
    String run(String... arguments) throws IOException {
        List<String> words = new ArrayList<>(command);
        words.addAll(List.of("-f", SOURCES.resolve("docker-compose.yml").toString()));
        if (!name.isEmpty()) {
            words.addAll(List.of("-p", name));
        }
        words.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(words);
        builder.environment().putAll(environment);
        Process process = builder.start();
        process.getOutputStream().close();
        CompletableFuture<String> out =
                Commands.drain(process.getInputStream()).thenApply(bytes -> new String(bytes, UTF_8));
        CompletableFuture<String> err =
                Commands.drain(process.getErrorStream()).thenApply(bytes -> new String(bytes, UTF_8));
        if (!Commands.endsWithin(process, COMMAND_TIMEOUT)) {
            String logs = arguments[0].equals("logs") ? "" : run("logs", "--no-color", "--tail", "20");
            throw new IOException(words + " takes more than " + COMMAND_TIMEOUT + "; the nodes said:\n" + logs);
        }

        if (process.exitValue() != 0) {
            throw new IOException(words + " ended with " + process.exitValue() + ": " + out.join() + err.join());
        }
        return out.join();
    }

    /** Runs {@code varve} in a service's container. */
    String varve(String service, String... arguments) throws IOException {
        List<String> words = new ArrayList<>(List.of("exec", "-T", service, "varve"));
        words.addAll(List.of(arguments));
        return run(words.toArray(String[]::new));
    }

    /** Waits until the containers of these services say that they are healthy. */
    void awaitHealthy(String... services) throws IOException {
        for (String service : services) {
            String id = container(service);
            await("health of " + service)
                    .atMost(READY_TIMEOUT)
                    .pollInterval(Duration.ofMillis(250))
                    .untilAsserted(() -> assertThat(health(id))
                            .as(() -> service + " says: " + logs(service))
                            .isEqualTo("healthy"));
        }
    }

    /** The exit code of a service whose container has ended. */
    long exitCode(String service) throws IOException {
        Long code = state(container(service)).getExitCodeLong();
        assertThat(code).as("exit code of " + service).isNotNull();
        return code;
    }

    /** When the engine starts the container of a service again by itself. */
    String restartPolicy(String service) throws IOException {
        var policy = DockerClientFactory.instance()
                .client()
                .inspectContainerCmd(container(service))
                .exec()
                .getHostConfig()
                .getRestartPolicy();
        return policy == null ? "" : policy.getName();
    }

    /** What a service has written; or why that is not known. */
    String logs(String service) {
        try {
            return run("logs", "--no-color", "--tail", "80", service);
        } catch (IOException e) {
            return String.valueOf(e.getMessage());
        }
    }

    /** Removes the container of a service, and its volume. */
    void loseVolume(String service) throws IOException {
        run("rm", "--stop", "--force", service);
        DockerClientFactory.instance()
                .client()
                .removeVolumeCmd(name + "_" + service)
                .exec();
    }

    /** The id of a service's container, whether it runs or not. */
    String container(String service) throws IOException {
        String id = run("ps", "-a", "-q", service).strip();
        assertThat(id).as("container of " + service).isNotEmpty();
        return id;
    }

    private static String health(String container) {
        var health = state(container).getHealth();
        return health == null ? "" : health.getStatus();
    }

    private static ContainerState state(String container) {
        return DockerClientFactory.instance()
                .client()
                .inspectContainerCmd(container)
                .exec()
                .getState();
    }
}
